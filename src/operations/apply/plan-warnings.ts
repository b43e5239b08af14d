import { rowsByAddon, type SetParts } from "../../controllers/addon/index.ts";
import { refKey } from "../../object/index.ts";
import type { PlanReport, StepReport } from "../reports.ts";

/** Warnings that a plan's steps do not show: upgrades that would not be rolled back, and stuck Pods of StatefulSets. */
export async function planWarnings(
  { engine, rollback, stuckPods }: SetParts,
  steps: readonly StepReport[],
): Promise<NonNullable<PlanReport["warnings"]>> {
  const rows = rowsByAddon(engine);
  const upgraded = new Set(
    steps.flatMap(({ action, addon, adopts }) => (action === "apply" && adopts !== true ? (addon ?? []) : [])),
  );
  const restarted = new Set(steps.filter(({ restarts }) => restarts).map(({ object }) => refKey(object)));
  const unprotected = await Promise.all(
    [...upgraded].map(async (addon) =>
      (await rollback.facts.preview(addon, rows.get(addon) ?? [])).map((message) => ({ addon, message })),
    ),
  );
  const stuck = await stuckPods.preview(({ key }) => restarted.has(key));
  return [...unprotected.flat(), ...stuck.map(([addon, message]) => ({ addon, message }))];
}
