// Detects a lag among Pods that mount the same ConfigMaps. Each kubelet updates its Pod's volume on its own schedule, so a
// Pod can become the leader before it has the files that the previous leader has already applied.
import type { Clock } from "../../../async/index.ts";
import type { RevisionSummary } from "../../../history/index.ts";
import type { Digest } from "../../../object/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import { type Unrecorded, unrecordedSince } from "../state/unrecorded.ts";
import type { Lag } from "./node-lag.ts";
import type { NodeSetsPorts } from "./node-sets.ts";

/**
 * How long a Pod's volume may lag. A kubelet updates a volume within two minutes, so if a Pod still has older files after
 * this time, a user has reverted them.
 */
const VOLUME_DELAY_MS = 3 * 60_000;

/** The input of {@link volumeLagOf}. The times are in milliseconds since the epoch. */
interface VolumeInput {
  /** The digest of this Pod's files. */
  readonly directory: Digest;
  /** Oldest first. */
  readonly revisions: readonly Pick<RevisionSummary, "revision" | "digest" | "source" | "time">[];
  /** The digest of this Pod's files, computed like `Unrecorded.files.digest` so that the two can be compared. */
  readonly files?: string | undefined;
  readonly unrecorded?: Unrecorded | undefined;
  /** When this Pod got its files. */
  readonly arrivedAt: number;
  readonly now: number;
}

/**
 * Checks whether this Pod's volume may be outdated, because another Pod has just applied different files. If this Pod got
 * its files after that apply, they are the newer ones, even if they revert a change, so there is no lag. Pure.
 */
export function volumeLagOf({ directory, revisions, files, unrecorded, arrivedAt, now }: VolumeInput): Lag | undefined {
  const digests = revisions.map((each) => (each.source ?? each).digest);
  const [newest, digest] = [revisions.at(-1)?.revision, digests.at(-1)];
  if (newest === undefined) return undefined;
  // Find out when the newest files were applied. If they are not in any revision yet, `unrecorded` has the time. Otherwise
  // use the revision that introduced them. For example, if revisions 1 to 4 have the files B, A, B, B, use revision 3.
  const first = revisions[digests.findLastIndex((each) => each !== digest) + 1];
  const changed = unrecordedSince(newest, unrecorded);
  const applied =
    changed.length > 0 && unrecorded?.files !== undefined
      ? { at: unrecorded.files.at, isOwn: unrecorded.files.digest === files }
      : { at: Date.parse(first?.time ?? ""), isOwn: digest === directory };
  if (applied.isOwn || arrivedAt > applied.at || Math.abs(now - applied.at) > VOLUME_DELAY_MS) return undefined;
  return {
    own: revisions[digests.lastIndexOf(directory)]?.revision ?? "expired",
    newest,
    has: "newest",
    unrecorded: changed,
  };
}

/** What is needed to compare a directory with the stored revisions. */
export type DirectoryPorts = Pick<NodeSetsPorts, "store" | "digests" | "evidence" | "resolve" | "unrecorded">;

/** Finds the lag of a Pod. Unlike `NodeSets`, it stores nothing, because the Pods' names change with every rollout. */
export function sharedSource(ports: DirectoryPorts & { readonly clock: Clock }): {
  findLag(snapshot: AddonSnapshot, signal: AbortSignal): Promise<Lag | undefined>;
} {
  const { store, digests, evidence, resolve, clock } = ports;
  const startedAt = clock.now();
  return {
    async findLag(snapshot, signal) {
      const [revisions, desired] = await Promise.all([store.list(signal), resolve(snapshot.addons.input, signal)]);
      const directory = digests.ofFiles(snapshot, desired, evidence.mounts);
      const [{ contentDigest: files, lastChange }, unrecorded, now] = [
        snapshot.snapshot,
        ports.unrecorded(),
        clock.now(),
      ];
      const arrivedAt = Math.max(startedAt, now - clock.monotonic() + (lastChange?.at ?? Number.NEGATIVE_INFINITY));
      return volumeLagOf({ directory, revisions, files, unrecorded, arrivedAt, now });
    },
  };
}
