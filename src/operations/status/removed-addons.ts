import { addonOf } from "../../manifest/index.ts";
import { refKey } from "../../object/index.ts";
import type { OpenLoop } from "../apply/open-loop.ts";
import type { PlanReport } from "../reports.ts";

/**
 * The add-ons that the cluster has and the source has not. A hold, a pause or a pin does not hide one, because another cluster
 * may have none. An add-on whose objects have all moved to others is not removed.
 */
export function removedAddons(
  { steps }: Pick<PlanReport, "steps">,
  { parts: { engine }, directory }: OpenLoop,
): Pick<PlanReport, "removedAddons"> {
  const declared = new Set([...directory.snapshot.objects.map(addonOf), ...directory.packages.map(({ name }) => name)]);
  // An object that is never pruned would report its add-on in every later plan.
  const staysForGood = (key: string): boolean => {
    const objectStatus = engine.statusOfObject(key);
    return (
      objectStatus.kind === "kept" && (objectStatus.isLeftOver === true || objectStatus.filter === "prune-disabled")
    );
  };
  const removals = steps.filter(({ digest, object }) => digest === undefined && !staysForGood(refKey(object)));
  const names = [
    // If an object's add-on is unknown, the object's key is listed instead.
    ...removals.map(({ addon, object }) => addon ?? engine.addonOf(refKey(object)) ?? refKey(object)),
    ...[...engine.desired.objects.values()].flatMap(({ manifest, mode }) =>
      mode === "Absent" ? [] : [addonOf(manifest)],
    ),
  ];
  const removed = [...new Set(names)].filter((name) => !declared.has(name)).sort();
  return removed.length === 0 ? {} : { removedAddons: removed };
}
