import type { Engine } from "../../../engine/index.ts";
import type { RevisionDraft, RevisionObject, StuckObjects } from "../../../history/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import { isLongRunning } from "../../../object/index.ts";

/**
 * The desired objects whose latest manifest is not applied yet. An object that has only drifted is left out, because its
 * manifest was applied before. The count `failed` is the exception: it also includes failed attempts to revert drift.
 *
 * `hidden` has the revision's copies of the objects that a source error hides. If one of them is not applied, its add-on
 * cannot make progress until the error is fixed, so all of its copies count as stuck.
 */
export function stuckObjectsOf(
  engine: Pick<Engine, "desired" | "status" | "plan" | "object">,
  hidden: readonly RevisionObject[],
): Required<StuckObjects> & Pick<RevisionDraft, "failed"> {
  const unapplied = (keys: readonly string[]): readonly (readonly [key: string, addon: string])[] =>
    keys.flatMap((key) => {
      const { desired, live } = engine.object(key) ?? {};
      return desired === undefined || live?.applied === desired.digest ? [] : [[key, addonOf(desired.manifest)]];
    });
  const [plan, set] = [engine.plan(), engine.desired];
  const status = engine.status(plan);
  const paused = unapplied(status.paused.map(({ step }) => step.key));
  const outdated = hidden.filter(
    ({ key, mode, manifest }) =>
      mode === "Reconcile" && (engine.object(key)?.live?.applied ?? manifest.digest) !== manifest.digest,
  );
  const blocked = new Set(outdated.map(({ manifest }) => addonOf(manifest)));
  const copies = hidden
    .map(({ key, manifest }) => [key, addonOf(manifest)] as const)
    .filter(([, addon]) => blocked.has(addon));
  const isWorkload = (key: string): boolean => {
    const ref = set.objects.get(key)?.ref;
    return ref !== undefined && isLongRunning(ref);
  };
  const delayed = [...(set.delayed?.values() ?? [])].filter(({ ref }) => isLongRunning(ref));
  return {
    delayed: delayed.map(({ manifest }) => addonOf(manifest)),
    failed: status.failures.size,
    stuck: new Map([
      ...unapplied([...status.failures.keys(), ...[...status.blocked.keys()].filter(isWorkload)]),
      ...paused,
      ...copies,
    ]),
    paused: paused.map(([key]) => key),
    unfinished: unapplied(plan.steps.map(({ key }) => key)).map(([, addon]) => addon),
    isWorkload,
  };
}
