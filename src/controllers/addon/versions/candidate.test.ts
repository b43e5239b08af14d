import { expect, it } from "vitest";
import { MODE_LABEL } from "../../../object/index.ts";
import { configMap, directoryOf } from "../samples.case.ts";
import { candidateOf } from "./candidate.ts";
import { decide, SOURCE } from "./decide.ts";
import { digestsOf, rejectedBy } from "./digests.ts";

const reconciled = (name: string) => configMap(name, { [MODE_LABEL]: "Reconcile" });
const SCOPES = { defaultNamespace: "default" };
const KEPT = { "web/kept.yaml": reconciled("kept") };

/** The action for `web/`, which was rolled back with the files `rejected`, and now has `files`. */
function actionFor(rejected: Record<string, string>, files: Record<string, string>, chart: object) {
  const digests = digestsOf("web/", directoryOf(rejected), undefined, SCOPES)!;
  const version = { kind: "revision", revision: { revision: 1, contents: [] }, isAutomatic: true };
  const pin = { addon: "web/", version, rejected: rejectedBy(digests, undefined), objects: ["ConfigMap/default/left"] };
  const record = { addon: "web/", active: SOURCE, pin, rejected: [], members: [digests.objects!.members] } as never;
  const packages = [{ name: "chart", folder: "chart", input: "new", mayDeclare: () => true, ...chart }] as never;
  const directory = { ...directoryOf(files), packages };
  return decide(record, candidateOf(record, directory, new Map(), SCOPES), { isSettled: true }).action;
}

it.each([
  ["renders", { state: "rendering", mayDeclare: () => false }, undefined],
  ["runs pre hooks and declares the object", { state: "progressing" }, undefined],
  ["runs pre hooks and lacks the object", { state: "progressing", mayDeclare: () => false }, "unpin"],
  ["waits for a dependency", { state: "progressing", waitsFor: "dependency" }, "unpin"],
  ["has failed", { state: "failed" }, "unpin"],
])("decides an automatic rollback from which an object has left, while a chart %s", (_, chart, action) => {
  const rejected = { ...KEPT, "web/left.yaml": reconciled("left") };

  expect(actionFor(rejected, KEPT, chart)).toBe(action);
});

it("counts an EnsureExists object among those that may have moved", () => {
  const rejected = { ...KEPT, "web/left.yaml": configMap("left", { [MODE_LABEL]: "EnsureExists" }) };

  expect(actionFor(rejected, KEPT, { state: "rendering" })).toBeUndefined();
});

it("does not let a fix that adds an object wait for a render", () => {
  const [rejected, fixed] = ["left", "new"].map((name) => ({ ...KEPT, "web/other.yaml": reconciled(name) }));

  expect(actionFor(rejected!, fixed!, { state: "rendering" })).toBe("unpin");
});

it("gives an object the same digest whether or not it names the default namespace", () => {
  const named = reconciled("kept").replace('"name"', '"namespace":"default","name"');
  const [first, second] = [KEPT, { "web/kept.yaml": named }].map(
    (files) => digestsOf("web/", directoryOf(files), undefined, SCOPES)?.objects?.members,
  );

  expect(first).toHaveLength(1);
  expect(second).toEqual(first);
});
