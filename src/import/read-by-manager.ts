// Warns if Flux or Argo CD would read the packages as manifests once they are pushed.

import { isAborted, isKeelsonError } from "../errors/index.ts";
import { realPathOf } from "./clone.ts";
import type { Context } from "./entry.ts";
import { keyOf, type Unit } from "./unit.ts";

/** @param units all units, because it makes no difference which of them are imported */
export async function describeReaders(
  units: readonly Unit[],
  { clone, settings }: Context,
): Promise<readonly string[]> {
  const addons = realPathOf(settings.addonPath);
  const warnings: string[] = [];
  for (const unit of units)
    for (const found of await Promise.allSettled(unit.readsAddons(clone, addons))) {
      // A source whose files are not in the clone cannot have the add-on directory.
      if (found.status === "rejected" && (!isKeelsonError(found.reason) || isAborted(found.reason))) throw found.reason;
      if (found.status === "fulfilled" && found.value !== undefined) warnings.push(`${keyOf(unit)}: ${found.value}`);
    }
  return warnings;
}
