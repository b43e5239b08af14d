import { describe, expect, it } from "vitest";
import { type AddonView, heldReport } from "../../addons/index.ts";
import { engineStatus, kept } from "../../addons/samples.case.ts";
import type { PlanReport, StepReport } from "../../operations/index.ts";
import type { RevisionDiff } from "../api/history-types.ts";
import { previewPrune, previewResume, previewRollback, previewUnpause } from "./previews.ts";
import { nameOf } from "./rows.ts";

const name = (kind: string, of: string) => ({ group: "", kind, namespace: "default", name: of });
const diff: RevisionDiff = {
  from: 9,
  to: 7,
  objects: [
    { object: name("ConfigMap", "a"), change: "changed", changes: [{ path: "data.v", before: "2", after: "1" }] },
    { object: name("ConfigMap", "b"), change: "added", changes: [] },
    { object: name("Namespace", "c"), change: "removed", changes: [] },
  ],
  more: 2,
};

const planOf = (...steps: readonly Partial<StepReport>[]) =>
  ({ steps: steps.map((step) => ({ reason: "", diff: [], ...step })), problems: [] }) as unknown as PlanReport;

describe("previewRollback", () => {
  const change = { path: "data.v", before: "2", after: "1" };
  const plan = planOf({ action: "apply", object: name("ConfigMap", "a"), diff: [change] });

  it("lists what the plan does, not how the revisions differ", () => {
    expect(previewRollback(diff, plan, undefined)).toMatchObject({
      summary: expect.stringContaining("revision 7 (1 object differs)"),
      steps: [{ action: "apply", object: { name: "a" }, changes: [change] }],
    });
  });

  it("says that the plan is incomplete, and then lists each deletion that the revisions suggest", () => {
    const problems = [{ file: "", line: 0, message: "Namespace: cannot be listed" }];

    const { steps, warnings, refused } = previewRollback(diff, { ...plan, problems }, undefined);

    expect(steps.map(({ action, object }) => `${action} ${object.name}`)).toEqual(["apply a", "delete c"]);
    expect(warnings).toContain("This preview may be incomplete: Namespace: cannot be listed");
    expect(warnings.join(" ")).toContain("Deleting a Namespace deletes everything");
    expect(refused).toBeUndefined();
  });
});

describe("previewResume", () => {
  it("warns that a version which was rolled back automatically has no second rollback", () => {
    expect(previewResume({ revision: 2, by: "keelson", automatic: true }, planOf()).warnings).toEqual([
      expect.stringContaining("not rolled back a second time"),
    ]);
  });
});

const CRD = { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition", namespace: "", name: "z" };
const many = Array.from({ length: 600 }, (_, at) => kept(`c${at}`, { addon: "big" }));

it("shows all that a long prune deletes: the CRD first, and the rest by name or by add-on and kind", () => {
  const held = [...many, kept("z", { live: { ...kept("z").live, ref: CRD } })];
  const view = { engine: { status: () => engineStatus({ kept: held }) } } as unknown as AddonView;

  const { summary, steps, warnings } = previewPrune(view, heldReport(held).digest ?? "");

  expect(summary).toContain("601 objects");
  expect(steps[0]?.object).toEqual(nameOf(CRD));
  expect(warnings.join()).toContain(`${601 - steps.length} more ConfigMap of big`);
});

it("warns of the hooks that a rollback skips", () => {
  const { warnings } = previewRollback({ ...diff, skippedHooks: ["pre-rollback Job undo of db"] }, planOf(), "db");

  expect(warnings).toContain("These hooks do not run: pre-rollback Job undo of db.");
});

it("passes on the warnings of the comparison", () => {
  expect(previewRollback({ ...diff, warnings: ["A chart is upgraded."] }, planOf(), "db").warnings).toContain(
    "A chart is upgraded.",
  );
});

it("shows every deletion of a long rollback, and counts the changes that it leaves out", () => {
  const plan = planOf(
    ...many.map(({ live }) => ({ action: "apply" as const, object: live.ref })),
    { action: "apply", object: name("Job", "again"), recreates: true },
    { action: "delete", object: CRD },
  );

  const { steps, more } = previewRollback(diff, plan, undefined);

  expect(steps[0]).toMatchObject({ action: "delete", object: nameOf(CRD) });
  expect(steps.at(-1)).toMatchObject({ action: "recreate", object: { name: "again" } });
  expect(steps.length + more).toBe(602);
});

it("shows an unpause's steps for its add-on, and every deletion that needs no confirmation", () => {
  const plan = planOf(
    { action: "apply", addon: "db", object: name("ConfigMap", "changed") },
    { action: "apply", addon: "web", object: name("ConfigMap", "unrelated") },
    { action: "wait", addon: "db", object: name("PersistentVolumeClaim", "later"), uid: "1" },
    { action: "hold", addon: "db", object: name("Secret", "protected"), uid: "2" },
    { action: "delete", addon: "web", object: name("ConfigMap", "freed") },
  );

  const { steps } = previewUnpause({ kind: "addon", addon: "db" }, plan);

  expect(steps.map(({ action, object }) => `${action} ${object.name}`)).toEqual([
    "apply changed",
    "delete later",
    "hold protected",
    "delete freed",
  ]);
});
