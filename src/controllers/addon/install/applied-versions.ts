// Finds out from a package's live objects which of its versions is running.
import type { PackageRecord, Render, Revision } from "../../../history/index.ts";
import { APPLIED_ANNOTATION, type KubeObject, MODE_LABEL, PACKAGE_LABEL } from "../../../object/index.ts";
import { isFromCrds } from "../../../source/index.ts";
import type { DryRunContext } from "./take-over-dry-run.ts";
import { locate, mapInParallel } from "./take-over-managers.ts";

/**
 * Whether a package's objects were applied from a version that its restored record does not have. Applying the record
 * would then downgrade them. Missing objects are not a contradiction: a backup may be restoring the passwords into an
 * empty cluster.
 */
export async function isContradicted(
  { name, active, next }: PackageRecord,
  running: Revision | undefined,
  context: DryRunContext,
): Promise<boolean> {
  if (active === undefined) return false;
  const objects = context.overridden([...active.objects, ...(next?.objects ?? [])]);
  const known = new Set(
    [...objects, ...(running?.contents.map(({ manifest }) => manifest) ?? [])].map(({ digest }) => digest),
  );
  const reconciled = objects.filter(({ labels }) => labels[MODE_LABEL] === "Reconcile");
  return (await mapInParallel(reconciled, (object) => locate(object, context))).some(({ live }) => {
    const applied = appliedOf(live);
    return applied !== undefined && live?.metadata.labels?.[PACKAGE_LABEL] === name && !known.has(applied);
  });
}

/**
 * Whether the earlier render still runs because no object of the active one was applied: the API server rejected them,
 * or the leader stopped.
 */
export async function stillRuns(earlier: Render, active: Render, context: DryRunContext): Promise<boolean> {
  const known = new Set(context.overridden(earlier.objects).map(({ digest }) => digest));
  const changed = context
    .overridden(active.objects)
    .filter((each) => !known.has(each.digest) && each.labels[MODE_LABEL] === "Reconcile" && !isFromCrds(each));
  const located = await mapInParallel(changed, (object) => locate(object, context));
  return (
    located.some(({ live }) => known.has(appliedOf(live) ?? "")) &&
    located.every(({ object, live }) => appliedOf(live) !== object.digest)
  );
}

function appliedOf(live: KubeObject | undefined): string | undefined {
  return live?.metadata.annotations?.[APPLIED_ANNOTATION]?.split("@")[0];
}
