// Shows users an add-on's chart values and the changes in its pending version. Both come from in-memory state.

import { isKeelsonError } from "../../errors/index.ts";
import { addonOf, type ManifestObject, refOfManifest, secretMaskOf, treeOf } from "../../manifest/index.ts";
import { fieldDiff, refKey } from "../../object/index.ts";
import { type ShownValue, shownValues } from "../../source/index.ts";
import { latestOf } from "./install/records.ts";
import type { SetParts } from "./parts.ts";
import type { PendingChange } from "./status/addon-details.ts";

/**
 * Returns the chart values of the add-on's version in the source, or undefined if it is not a valid package with a chart.
 *
 * @param canReadFiles true if the user has access to the source files. If false, the values are masked until the current
 *   files have been rendered.
 */
export function valuesOfAddon(
  { packages, pipeline }: SetParts,
  addon: string,
  canReadFiles = false,
): readonly ShownValue[] | undefined {
  const state = packages.states.find(({ record }) => record.name === addon);
  const [found, render] = [state?.situation.found, state && latestOf(state.record)];
  if (found?.kind !== "valid" || found.descriptor.spec.chart === undefined) return undefined;
  // Also take the package's objects from the pipeline. `keelson plan` does not store the manifests that it renders, so they
  // are missing from `state.record`.
  const previewed = pipeline.current?.packages.find(({ name }) => name === addon)?.objects ?? [];
  const rendered = [...previewed, ...(render?.objects ?? []), ...(render?.hooks ?? [])];
  try {
    return shownValues(found, canReadFiles || render?.input === found.input ? rendered : undefined);
  } catch (error) {
    // Ignore the error here. Rendering the chart fails with the same error, and reports it.
    if (isKeelsonError(error)) return undefined;
    throw error;
  }
}

/**
 * Compares an add-on's active version with its version in the source. Changes that are not rendered yet are omitted.
 * Values are masked.
 */
export function pendingChanges({ packages, pipeline, engine }: SetParts, addon: string): readonly PendingChange[] {
  const next = packages.states.find(({ record }) => record.name === addon)?.record.next;
  const byKey = (manifests: readonly ManifestObject[]): ReadonlyMap<string, ManifestObject> =>
    new Map(manifests.filter((each) => addonOf(each) === addon).map((each) => [refKey(refOfManifest(each)), each]));
  const declared = byKey(pipeline.current?.addons.input.declared.map(({ manifest }) => manifest) ?? []);
  const active = byKey([...engine.desired.objects.values()].map(({ manifest }) => manifest));
  // Add the package's Namespace separately, because it is not among the rendered manifests.
  const namespaces = [...declared.values()].filter(
    ({ kind, name }) => kind === "Namespace" && name === next?.namespace,
  );
  const pending = next === undefined ? declared : byKey([...namespaces, ...pipeline.overridden(next.objects)]);
  const mask = secretMaskOf([
    ...pending.values(),
    ...Array.from(engine.desired.objects.values(), (each) => each.manifest),
  ]);
  return [...new Map([...active, ...pending])].flatMap(([key, shown]): PendingChange[] => {
    const [before, after, object] = [active.get(key), pending.get(key), refOfManifest(shown)];
    if (before === undefined || after === undefined)
      return [{ action: before === undefined ? "added" : "removed", object, fields: [] }];
    if (before.digest === after.digest) return [];
    return [
      { action: "changed", object, fields: mask.changes(fieldDiff(treeOf(before), treeOf(after), { ignore: [] })) },
    ];
  });
}
