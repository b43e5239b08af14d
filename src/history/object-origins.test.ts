import { expect, it } from "vitest";
import { KeelsonError } from "../errors/index.ts";
import { addedByOthers } from "./object-origins.ts";

/** Each revision maps its objects to their files, or is the code of the error that reading it gives. */
type Stored = Record<string, string> | "Unreadable" | "NotFound";

it.each<[string, Stored[], string[]]>([
  ["another add-on added it", [{ data: "b.yaml" }], ["data"]],
  ["the add-on added it", [{}], []],
  ["the revision before it is damaged", ["Unreadable"], ["data"]],
  ["a readable revision lacks it after a damaged one", ["Unreadable", {}], []],
  ["the revision before it has just expired", ["NotFound"], []],
])("tells whether a rollback must keep an object if %s", async (_, between, expected) => {
  const revisions: Stored[] = [{}, ...between, { data: "a.yaml" }];
  const store = {
    list: async () => revisions.map((_, revision) => ({ revision })),
    members: async (revision: number) => {
      const stored = revisions[revision]!;
      if (typeof stored === "string") throw new KeelsonError(stored, `revision ${revision}`);
      return new Map(Object.entries({ app: "a.yaml", ...stored }).map(([key, file]) => [key, { file }]));
    },
  };
  const kept = await addedByOthers(store as never, { addon: "a.yaml", revision: 0 }, new AbortController().signal);
  expect([...kept]).toEqual(expected);
});
