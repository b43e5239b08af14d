// Decides whether a node's directory lags behind the cluster. Pure.
import { type RevisionSummary, setDigest } from "../../../history/index.ts";
import type { Digest } from "../../../object/index.ts";
import { type Unrecorded, unrecordedSince } from "../state/unrecorded.ts";
import { shortened } from "./known-directories.ts";

/** The digest of a directory that declares nothing, as on a new node or with an unmounted disk. */
export const NOTHING: Digest = setDigest([]);

/** Describes how this node lags: its directory is superseded or empty, while another node has a newer directory. */
export interface Lag {
  /**
   * The revision that matches this node's directory. `expired` if that revision was deleted; undefined if the directory is
   * empty. `changing` if the directory may be an unfinished copy.
   */
  readonly own: number | "expired" | "changing" | undefined;
  readonly newest: number;
  /** A node that has a newer directory than this node. Absent for a Pod whose volume is not updated yet. */
  readonly node?: string;
  /** The directory that `node` has: `newest` if it matches the newest revision, `news` if no revision records it yet. */
  readonly has: "newest" | "news";
  /** The add-ons that have changed since the newest revision, or may have. Nothing is written to them. */
  readonly unrecorded?: readonly string[];
}

/** The input of {@link lagOf}. */
export interface LagInput {
  readonly node: string;
  /** Digest of this node's directory. */
  readonly directory: Digest;
  /** Oldest first. */
  readonly revisions: readonly Pick<RevisionSummary, "revision" | "digest" | "unapplied">[];
  /** Digests of the nodes' directories, by node. */
  readonly noted: ReadonlyMap<string, string>;
  /** The shortened digests of past directories, including those whose revisions were deleted. */
  readonly expired?: readonly string[];
  readonly unrecorded?: Unrecorded | undefined;
}

/**
 * Whether this node's directory lags behind the cluster. It lags if both conditions are met:
 * - This node's directory is outdated or empty.
 * - Another node's directory is newer: it matches the newest revision, or is not in any revision yet.
 *
 * If all other nodes have outdated directories too, a user has reverted the change, so there is no lag. Pure.
 */
export function lagOf({ node, directory, revisions, noted, expired = [], unrecorded }: LagInput): Lag | undefined {
  const newest = revisions.at(-1);
  if (newest === undefined) return undefined;
  const revisionOf = (digest: string): Lag["own"] =>
    revisions.findLast((each) => each.digest === digest)?.revision ??
    (expired.includes(shortened(digest)) ? "expired" : undefined);
  const isKnown = (digest: string): boolean => digest === NOTHING || revisionOf(digest) !== undefined;
  if (!isKnown(directory)) return undefined;
  const changed = unrecordedSince(newest.revision, unrecorded);
  const isNewest = newest.digest === directory;
  // Choose the nodes that may have a newer directory. Normally that is every other node. If this node matches the newest
  // revision, it is only the node that has applied further changes since that revision (`unrecorded.node`), if any.
  const others = [...noted].filter(
    ([name]) => name !== node && (!isNewest || (changed.length > 0 && name === unrecorded?.node)),
  );
  const ahead = others.find(([, digest]) => digest === newest.digest && !isNewest);
  const further = others.find(([, digest]) => !isKnown(digest));
  const [newer] = ahead ?? further ?? [];
  if (newer === undefined) return undefined;
  // Files that are in no revision may have withdrawn a version that is not applied yet, or hide it behind an error.
  const unknown = [...changed, ...((further && newest.unapplied) ?? [])];
  return {
    own: revisionOf(directory),
    newest: newest.revision,
    node: newer,
    has: ahead === undefined ? "news" : "newest",
    ...(unknown.length > 0 && { unrecorded: unknown }),
  };
}
