// Detects a lag among Pods that mount the same ConfigMaps. Each kubelet updates its Pod's volume on its own schedule, so a
// Pod can become the leader before it has the files that the previous leader has already applied.
import type { Clock } from "../../../async/index.ts";
import type { RevisionSummary } from "../../../history/index.ts";
import type { Digest } from "../../../object/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import type { Lag, NodeSetsPorts } from "./node-sets.ts";

/** A kubelet updates a volume within two minutes. Older files that stay for longer than this are a revert. */
const VOLUME_DELAY_MS = 3 * 60_000;

/** The input of {@link volumeLagOf}. The times are in milliseconds since the epoch. */
interface VolumeInput {
  /** The digest of this Pod's files. */
  readonly directory: Digest;
  /** Oldest first. */
  readonly revisions: readonly Pick<RevisionSummary, "revision" | "digest" | "source" | "time">[];
  readonly startedAt: number;
  readonly now: number;
}

/**
 * The lag of a Pod whose files were superseded so recently that its volume may not be updated yet. A Pod that started after
 * they were superseded got a fresh volume, so its older files are a revert. Pure.
 */
export function volumeLagOf({ directory, revisions, startedAt, now }: VolumeInput): Lag | undefined {
  const at = revisions.findLastIndex((each) => (each.source ?? each).digest === directory);
  const [own, next, newest] = [revisions[at], revisions[at + 1], revisions.at(-1)];
  if (own === undefined || next === undefined || newest === undefined) return undefined;
  const supersededAt = Date.parse(next.time);
  if (startedAt > supersededAt || now > supersededAt + VOLUME_DELAY_MS) return undefined;
  return { own: own.revision, newest: newest.revision, has: "newest" };
}

/** Finds the lag of a Pod. Unlike `NodeSets`, it stores nothing, because the Pods' names change with every rollout. */
export function sharedSource(
  ports: Pick<NodeSetsPorts, "store" | "digests" | "evidence" | "resolve"> & { readonly clock: Clock },
): { findLag(snapshot: AddonSnapshot, signal: AbortSignal): Promise<Lag | undefined> } {
  const { store, digests, evidence, resolve, clock } = ports;
  const startedAt = clock.now();
  return {
    async findLag(snapshot, signal) {
      const [revisions, desired] = await Promise.all([store.list(signal), resolve(snapshot.addons.input, signal)]);
      const directory = digests.ofFiles(snapshot, desired, evidence.mounts);
      return volumeLagOf({ directory, revisions, startedAt, now: clock.now() });
    },
  };
}
