import { expect, it } from "vitest";
import { loadText } from "../../../manifest/index.ts";
import { renderedIn, stillRuns } from "./applied-versions.ts";

/** Revisions 1, 2, … in which `db` has one object with each of these digests. */
function find(digests: string, running: object) {
  const revisions = {
    list: async () => [...digests].map((_, at) => ({ revision: at + 1 })),
    members: async (revision: number) =>
      new Map([
        ["ConfigMap/db/db", { digest: digests[revision - 1], file: "db/a.yaml", package: { name: "db" } }],
        ["ConfigMap/web/web", { digest: `${revision}`, file: "web.yaml" }],
      ]),
  };
  return renderedIn(running as never, "db", { revisions, signal: new AbortController().signal } as never);
}

it.each([
  ["an upgrade", "ab", { revision: 2 }, 2],
  ["a change of another add-on, or the start of an upgrade", "abb", { revision: 3 }, 2],
  ["a rollback", "aaba", { revision: 4 }, 1],
  ["a change during a rollback", "abaa", { revision: 4 }, 1],
  ["a version that was restored later", "aaba", { revision: 2 }, 1],
  ["a rollback that names its input", "aba", { revision: 3, inputs: { db: "input" } }, 3],
])("finds the revision that names a chart's files after %s", async (_, digests, running, expected) => {
  expect((await find(digests, running)).revision.revision).toBe(expected);
});

it.each([
  ["was never reconciled", {}, true],
  ["was reconciled in another version", { "keelson.dev/applied": "other" }, false],
])("judges an edit of an EnsureExists chart that %s, if the render lacks owesUpgrade", async (_, annotations, runs) => {
  const [earlier, later] = ["a", "b"].map((value) => ({
    isEnsureExists: true,
    objects: loadText(`{apiVersion: v1, kind: ConfigMap, metadata: {name: db}, data: {a: ${value}}}`, "a.yaml").objects,
  }));
  const client = { discovery: { find: async () => ({}) }, get: async () => ({ metadata: { annotations } }) };
  const context = { client, overridden: (objects: unknown) => objects };

  expect(await stillRuns(earlier as never, [later as never], context as never)).toBe(runs);
});
