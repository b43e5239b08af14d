import { expect, it } from "vitest";
import { type AddonView, heldReport, type StatusReport } from "../../../addons/index.ts";
import { engineStatus, kept } from "../../../addons/samples.case.ts";
import type { Effect, PlanReport, RollbackPreview, StepReport } from "../../operations/index.ts";
import { previewPlanned, previewPrune, previewRollback, resuming, UNPAUSING } from "./previews.ts";
import { nameOf } from "./rows.ts";

const name = (kind: string, of: string) => ({ group: "", kind, namespace: "default", name: of });
const rollback: RollbackPreview = { from: 9, to: 7, steps: [], warnings: [] };
const status = { objects: [] } as unknown as StatusReport;
const resume = { request: { kind: "resume" }, status, addon: "db" } as const;

const planOf = (...steps: readonly Partial<StepReport>[]) =>
  ({
    steps: steps.map((step) => ({ reason: "", diff: [], ...step })),
    problems: [],
    held: { objects: [] },
  }) as unknown as PlanReport;

it("warns that a version which was rolled back automatically has no second rollback", () => {
  const wording = resuming({ revision: 2, by: "keelson", automatic: true }, status);

  expect(previewPlanned({ before: planOf(), after: planOf() }, resume, wording).warnings).toEqual([
    expect.stringContaining("not rolled back a second time"),
  ]);
});

it("refuses an action whose plan is incomplete, but not a rollback", () => {
  const message = "Namespace: cannot be listed";
  const after = { ...planOf(), problems: [{ file: "", line: 0, message }] };

  for (const plans of [{ before: planOf(), after }, { lack: message }])
    expect(previewPlanned(plans, resume, UNPAUSING).refused).toContain(message);
  const preview = previewRollback({ ...rollback, unplanned: message }, "db");
  expect(preview.refused).toBeUndefined();
  expect(preview.warnings[0]).toContain(message);
});

it("shows the changed line of a long value, counts the other fields, and binds to what it leaves out", () => {
  const text = (last: string) => `${"a line of the file that stays\n".repeat(25)}${last}\n`;
  const previewOf = (hidden: string) => {
    const fields = Array.from({ length: 100 }, (_, at) => ({ path: `data.${at}`, before: at === 99 ? hidden : "a" }));
    const diff = [{ path: "data.Corefile", before: text("old"), after: text("new") }, ...fields];
    return previewRollback({ ...rollback, steps: [{ action: "apply", object: name("ConfigMap", "c"), diff }] }, "db");
  };

  const [step] = previewOf("one").steps;

  expect(step?.changes[0]?.lines?.slice(-2)).toEqual([
    ["-", "old"],
    ["+", "new"],
  ]);
  expect(step!.changes.length + step!.moreFields!).toBe(101);
  expect(previewOf("one").content).not.toBe(previewOf("two").content);
});

it("shows each step that has a dependency with its condition", () => {
  const base = { action: "apply", addon: "base", object: name("ConfigMap", "base") } as const;
  const app = { action: "apply", addon: "app", object: name("ConfigMap", "app"), after: ["base", "web"] } as const;

  const { steps } = previewPlanned({ before: planOf(), after: planOf(base, app) }, resume, UNPAUSING);

  expect(steps).toMatchObject([
    { addon: "base", reason: expect.not.stringContaining("Only once") },
    { addon: "app", reason: expect.stringContaining("Only once base, web are in sync and ready.") },
  ]);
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
  const { warnings } = previewRollback({ ...rollback, skippedHooks: ["pre-rollback Job undo of db"] }, "db");

  expect(warnings).toContain("These hooks do not run: pre-rollback Job undo of db.");
});

it("shows every deletion of a long rollback, and counts the changes that it leaves out", () => {
  const effects = [
    ...many.map(({ live }) => ({ action: "apply" as const, object: live.ref })),
    { action: "recreate", object: name("Job", "again") },
    { action: "delete", object: CRD },
  ].map((step) => ({ ...step, reason: "", diff: [] }) as Effect);

  const { steps, more } = previewRollback({ ...rollback, steps: effects }, undefined);

  expect(steps[0]).toMatchObject({ action: "delete", object: nameOf(CRD) });
  expect(steps.at(-1)).toMatchObject({ action: "recreate", object: { name: "again" } });
  expect(steps.length + more).toBe(602);
});

it("lists a step of both plans only if it waits for the add-on, or is one of its deletions", () => {
  const both = [
    { action: "apply", addon: "web", object: name("ConfigMap", "dependent") },
    { action: "delete", addon: "shop", object: name("ConfigMap", "indirect") },
    { action: "apply", addon: "db", object: name("ConfigMap", "drifted") },
    { action: "wait", addon: "db", object: name("PersistentVolumeClaim", "later"), uid: "1" },
    { action: "delete", addon: "dns", object: name("PersistentVolumeClaim", "unrelated") },
  ] as const;
  const claims = [name("PersistentVolumeClaim", "data-1")];
  const after = planOf(...both, {
    action: "apply",
    addon: "db",
    object: name("StatefulSet", "own"),
    deletesClaims: claims,
  });
  const dependencies = [
    { addon: "shop", after: ["web"], reason: "", since: "" },
    { addon: "web", after: ["db"], reason: "", since: "" },
  ];

  const { steps } = previewPlanned(
    { before: planOf(...both), after },
    { ...resume, status: { ...status, dependencies } },
    UNPAUSING,
  );

  expect(steps.map(({ action, object, addon }) => `${action} ${object.name} of ${addon}`)).toEqual([
    "apply dependent of web",
    "delete indirect of shop",
    "delete later of db",
    "apply own of db",
    "delete data-1 of db",
  ]);
});

it("says that another pause still holds what an unpause covers", () => {
  const pauses = [{ addon: "db/", until: "2030-01-01T00:00:00Z", by: "alice" }];
  const covered = [{ object: name("ConfigMap", "a"), file: "db/a.yaml", addon: "db/" }];
  const planned = { ...resume, status: { ...status, pauses }, covered };

  const { warnings } = previewPlanned({ before: planOf(), after: planOf() }, planned, UNPAUSING);

  expect(warnings).toEqual([expect.stringContaining("db/ is paused until 2030")]);
});
