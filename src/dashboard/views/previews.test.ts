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

describe("previewRollback", () => {
  it("lists each object, and warns of what is deleted along with one", () => {
    const preview = previewRollback(diff);

    expect(preview.summary).toContain("revision 7 (5 objects differ)");
    expect(preview.steps.map(({ action, object }) => [action, object.name])).toEqual([
      ["apply", "a"],
      ["create", "b"],
      ["delete", "c"],
    ]);
    expect(preview.steps[0]?.changes).toEqual(diff.objects[0]?.changes);
    expect(preview.more).toBe(2);
    expect(preview.warnings.join(" ")).toContain("Deleting a Namespace deletes everything");
    expect(preview.refused).toBeUndefined();
  });
});

const planOf = (...steps: readonly Partial<StepReport>[]) =>
  ({ steps: steps.map((step) => ({ reason: "", diff: [], ...step })), problems: [] }) as unknown as PlanReport;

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
  const { warnings } = previewRollback({ ...diff, skippedHooks: ["pre-rollback Job undo of db"] });

  expect(warnings).toContain("These hooks do not run: pre-rollback Job undo of db.");
});

it("passes on the warnings of the comparison", () => {
  expect(previewRollback({ ...diff, warnings: ["A chart is upgraded."] }).warnings).toContain("A chart is upgraded.");
});

it("shows every deletion of a long rollback, and counts the changes that it leaves out", () => {
  const objects = [
    ...many.map(({ live }) => ({ object: nameOf(live.ref), change: "changed" as const, changes: [] })),
    { object: nameOf(CRD), change: "removed" as const, changes: [] },
  ];

  const { steps, more } = previewRollback({ from: 2, to: 1, objects, more: 5 });

  expect(steps[0]).toMatchObject({ action: "delete", object: nameOf(CRD) });
  expect(steps.length + more).toBe(606);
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
