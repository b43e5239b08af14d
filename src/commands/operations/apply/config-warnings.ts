// Says what a changed ConfigMap or Secret means for the Pods that read it.
import {
  activeOf,
  configChangesOf,
  isInstalled,
  isRolling,
  NO_VERSION,
  policyOf,
  type SetParts,
  usesOf,
} from "../../../addons/index.ts";
import { describeRef, ON_CONFIG_CHANGE_ANNOTATION, refKey } from "../../../kubernetes/object/index.ts";
import type { PlanReport, StepReport } from "../reports.ts";

/** Names each workload that reads changed data, and does not restart. */
export function configWarnings(
  { view, keeper, engine }: SetParts,
  steps: readonly StepReport[],
): NonNullable<PlanReport["warnings"]> {
  const { addons, inventory } = view.state;
  const written = new Set(steps.map(({ object }) => refKey(object)));
  const created = new Set(steps.flatMap(({ object, uid }) => (uid === undefined ? refKey(object) : [])));
  const changes = [...addons].flatMap(([name, addon]) => {
    const stored = keeper.stored.addons.get(name);
    const versions = [stored === undefined ? NO_VERSION : activeOf(stored), activeOf(addon)] as const;
    const all = isInstalled(versions[1])
      ? configChangesOf(addon, versions, view.bodies, (key) => keeper.stored.inventory.has(key))
      : [];
    return all.flatMap((change) =>
      (change.presence === "added" ? created : written).has(change.key) ? { name, change } : [],
    );
  });
  if (changes.length === 0) return [];
  const starting = new Set(
    steps.flatMap(({ object, uid, restarts, recreates }) =>
      uid === undefined || restarts || recreates ? refKey(object) : [],
    ),
  );
  const staying = [...engine.desired.objects.values()].filter(
    ({ key, ref, manifest }) =>
      isRolling(ref) &&
      !starting.has(key) &&
      policyOf(manifest, addons.get(inventory.get(key)?.addon ?? "")) !== "ignore",
  );
  return changes.flatMap(({ name, change }) =>
    staying.flatMap(({ key, ref, manifest }) => {
      if (usesOf(change, ref, manifest, addons.get(inventory.get(key)?.addon ?? "")).length === 0) return [];
      const canRoll = inventory.get(key)?.addon === name && change.presence !== "removed";
      const choices = canRoll ? "ignore, or to restart in this same change" : "ignore";
      const message = `${describeRef(change.ref)} changes, but ${describeRef(ref)}, which reads it, does not restart. The change is unproven until one of its Pods has, unless you set ${ON_CONFIG_CHANGE_ANNOTATION} to ${choices}`;
      return { addon: name, message };
    }),
  );
}
