import { type Engine, isLongRunning } from "../../../engine/index.ts";
import type { RevisionDraft, StuckObjects } from "../../../history/index.ts";
import { addonOf } from "../../../manifest/index.ts";

/**
 * The desired objects whose latest manifest is not applied yet. An object that has only drifted is left out, because its
 * manifest was applied before. The count `failed` is the exception: it also includes failed attempts to revert drift.
 */
export function stuckObjectsOf(
  engine: Pick<Engine, "desired" | "status" | "plan" | "object">,
): Required<StuckObjects> & Pick<RevisionDraft, "failed"> {
  const unapplied = (keys: readonly string[]): readonly (readonly [key: string, addon: string])[] =>
    keys.flatMap((key) => {
      const { desired, live } = engine.object(key) ?? {};
      return desired === undefined || live?.applied === desired.digest ? [] : [[key, addonOf(desired.manifest)]];
    });
  const plan = engine.plan();
  const status = engine.status(plan);
  const paused = unapplied(status.paused.map(({ step }) => step.key));
  return {
    failed: status.failures.size,
    stuck: new Map([...unapplied([...status.failures.keys()]), ...paused]),
    paused: paused.map(([key]) => key),
    unfinished: unapplied(plan.steps.map(({ key }) => key)).map(([, addon]) => addon),
    isWorkload(key) {
      const ref = engine.desired.objects.get(key)?.ref;
      return ref !== undefined && isLongRunning(ref);
    },
  };
}
