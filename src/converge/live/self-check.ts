import { dryRunRecord } from "../actions/apply.ts";
import type { Cluster } from "../cluster.ts";
import type { Objects } from "../objects.ts";
import { equalsBaseline } from "./record.ts";

/**
 * The watch on the watches: one converged object, picked at random, is compared with what an apply would make of it (a dry
 * run). Returns its key where they differ although no event told; its baseline is spoilt then, so that it is applied.
 */
export async function checkOne(cluster: Cluster, objects: Objects, signal: AbortSignal): Promise<string | undefined> {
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
    const would = await dryRunRecord(cluster, { desired, baseline, isAdopted: live?.isAdopted === true }, signal);
    const isMoving = objects.get(key)?.live !== live;
    if (isMoving || equalsBaseline(would, baseline)) return undefined;
    // No state equals this baseline: the next decision is an apply.
    objects.setBaseline(key, { ...baseline, valueHash: "missed" });
    return key;
  } catch {
    // A check that cannot be made says nothing.
    return undefined;
  }
}
