import { sendDroppingNulls } from "../actions/rejected-nulls.ts";
import { type Cluster, targetOf } from "../cluster.ts";
import { deniedDirections } from "../denied-directions.ts";
import type { DesiredObject } from "../desired.ts";
import { bodyOf, desiredTree, hasFillableFields, ignoresFields, withBareDigest } from "../desired-tree.ts";
import type { EngineOptions } from "../engine-types.ts";
import type { Objects } from "../objects.ts";
import { identityFor } from "../set.ts";
import { observe } from "./observe.ts";
import { type Baseline, equalsBaseline, type LiveRecord } from "./record.ts";

/**
 * Guards against missed watch events: compares one random in-sync object with the result of a dry-run apply. If they differ,
 * returns the object's key. It also invalidates the object's baseline (the recorded result of its last apply), which forces
 * a real apply.
 */
async function checkOne(cluster: Cluster, objects: Objects, signal: AbortSignal): Promise<string | undefined> {
  const all = [...objects.desired.objects.keys()];
  const row = objects.get(all[Math.floor(cluster.clock.random() * all.length)] ?? "");
  if (
    row?.desired === undefined ||
    row.live === undefined ||
    row.baseline === undefined ||
    row.decision.kind !== "converged"
  )
    return undefined;
  const { key, desired, baseline, live } = row;
  try {
    const would = await dryRunRecord(cluster, { desired, baseline, live }, signal);
    const isMoving = objects.get(key)?.live !== live;
    if (would === undefined || isMoving || equalsBaseline(would, baseline)) return undefined;
    // Store a baseline that no live state can equal, which forces an apply.
    objects.setBaseline(key, { ...baseline, valueHash: "missed" });
    return key;
  } catch {
    // Ignore errors: a failed check is no evidence of drift.
    return undefined;
  }
}

/**
 * Builds the object's record from a dry-run apply. Returns undefined if Keelson leaves some fields to other managers,
 * because the apply request then depends on live values, which are not cached.
 */
async function dryRunRecord(
  cluster: Cluster,
  known: { readonly desired: DesiredObject; readonly baseline: Baseline; readonly live: LiveRecord },
  signal: AbortSignal,
): Promise<LiveRecord | undefined> {
  const { client } = cluster;
  const { desired, baseline, live } = known;
  const { resource, ref } = desired;
  if (resource === undefined || ignoresFields(desired) || (live.mayBeFilled && hasFillableFields(desired)))
    return undefined;
  // Such a policy may be in sync without the marks that an apply would add.
  if (deniedDirections(desired).length > 0) return undefined;
  const identity = identityFor(cluster.identity, desired.manifest.package !== undefined);
  const tree = desiredTree(desired, identity, live.isAdopted);
  const options = { fieldManager: identity.manager, dryRun: true, signal } as const;
  const { object } = await sendDroppingNulls(
    live.hasBareDigest === true ? withBareDigest(tree, desired) : tree,
    (sent) => client.apply(resource, targetOf(ref), bodyOf(sent, undefined), options),
  );
  const servedVersions = await client.discovery.versions(ref, signal);
  return observe(object, { identity, desired, baseline, servedVersions, isSelected: true });
}

/** Checks one object at each interval while leading, until `signal` fires. Missed drift is reported and reverted. */
export async function checkForever(
  cluster: Cluster,
  {
    selfCheckMs = 0,
    listener,
    objects,
    isLeading,
  }: Pick<EngineOptions, "selfCheckMs" | "listener"> & { readonly objects: Objects; readonly isLeading: () => boolean },
  signal: AbortSignal,
): Promise<void> {
  while (selfCheckMs > 0 && !signal.aborted) {
    await cluster.clock.sleep(selfCheckMs, signal);
    const key = isLeading() ? await checkOne(cluster, objects, signal) : undefined;
    if (key !== undefined) listener.onSelfCheckMiss(key);
  }
}
