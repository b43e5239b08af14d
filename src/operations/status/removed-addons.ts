import { addonOf } from "../../manifest/index.ts";
import { refKey } from "../../object/index.ts";
import type { OpenLoop } from "../apply/open-loop.ts";
import type { PlanReport } from "../reports.ts";

/**
 * Lists the add-ons that are in the cluster but not in the source. An add-on is listed even if a held prune, a pause or a
 * pin prevents its deletion in this cluster, because the same source may delete it in other clusters. An add-on whose
 * objects have all moved to other add-ons does not count as removed.
 */
export function removedAddons(
  { steps }: Pick<PlanReport, "steps">,
  { parts: { engine }, directory }: OpenLoop,
): Pick<PlanReport, "removedAddons"> {
  const declared = new Set([...directory.snapshot.objects.map(addonOf), ...directory.packages.map(({ name }) => name)]);
  // Skip objects that are never pruned. Otherwise every later plan would report their add-on as removed.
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
