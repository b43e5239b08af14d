import type { Digest, DriftedField, EmptyLeaves, ObjectRef, ResourceVersion, Uid } from "../../object/index.ts";
import type { PodCounts, ReadinessKind } from "../../readiness/index.ts";

/** Another field manager that manages an object. */
export interface Keeper {
  readonly manager: string;
  /** The manager belongs to another Keelson set. */
  readonly isOtherSet: boolean;
}

/**
 * The cached summary of a live object; the object itself is never kept. Everything that a decision needs is computed
 * from the watch event.
 */
export interface LiveRecord {
  readonly key: string;
  readonly ref: ObjectRef;
  readonly uid: Uid;
  readonly resourceVersion: ResourceVersion;
  /** A label selector of the set matches the object. If false, only a read or a watch by name finds it. */
  readonly isSelected: boolean;
  /** The keys of its labels that select it for pruning; empty if it has none. */
  readonly classLabels: readonly string[];
  /** Value of the set's mode label. */
  readonly modeLabel: string | undefined;
  /** `keelson.dev/applied`. */
  readonly applied: Digest | undefined;
  /** managedFields contain our Apply entry. */
  readonly hasApplyEntry: boolean;
  /** Our Apply entry owns one of `classLabels`: the proof that the object is ours. */
  readonly isProven: boolean;
  /** Our Apply entry owns the mode label. */
  readonly ownsModeLabel: boolean;
  /** A client-side tool's entry, or our own Update entry, must be merged into our Apply entry first. */
  readonly needsTakeover: boolean;
  /** kubectl, Helm or a similar tool owns some of the object's fields, possibly including fields that Keelson applies. */
  readonly hasInstaller?: boolean;
  /** `keelson.dev/applied` has the format of Keelson's first release: only the digest. */
  readonly hasBareDigest?: boolean;
  /** Keelson applied it, but its managedFields no longer show that, for example after a restore from a backup. */
  readonly isRestored?: boolean;
  /** In a package, other managers may take over one of its fields: see `withoutYieldedFields`. */
  readonly mayYield?: boolean;
  /** It differs from its baseline only in a field that another manager may take over, and becomes the new baseline. */
  readonly hasYielded?: boolean;
  /**
   * A hash of the live object and the manifest it was applied from; set only if they differ literally. The API server drops
   * empty values, adds defaults and rewrites quantities, so only an apply can show that the two are equivalent. The stored
   * hash lets Keelson skip that apply after a restart.
   */
  readonly fingerprint?: string | undefined;
  /** It is a Job that failed. */
  readonly hasFailed?: boolean;
  /** It is a Job that is complete. */
  readonly hasSucceeded?: boolean;
  /** See `serviceAddresses`. */
  readonly addresses?: readonly string[] | undefined;
  /** It has kubectl's last-applied annotation. */
  readonly hasLastApplied: boolean;
  /** False if any entry names a version that is no longer served, which breaks the server's field tracking. */
  readonly isTrackingReliable: boolean;
  /** Another server-side applier that manages it. Another Keelson set takes precedence over other tools. */
  readonly keeper: Keeper | undefined;
  /** Its annotation was written for another namespace or name, so it was copied or restored with its metadata. */
  readonly isCopy: boolean;
  /** It existed before an add-on declared it. */
  readonly isAdopted: boolean;
  /** Only a chart's hook has written the object. If the chart also declares it, applying it does not count as adoption. */
  readonly isFromHook?: boolean;
  readonly isPruneDisabled: boolean;
  /** Describes a label or annotation that looks like a mistyped attempt to protect the object. Only set for add-ons. */
  readonly mistypedMark?: string | undefined;
  /** The package of this set that it was written for. */
  readonly package?: string | undefined;
  readonly hasController: boolean;
  /** Keelson's own object (`app.kubernetes.io/part-of: keelson`). */
  readonly isKeelsonOwn: boolean;
  /** Set if it is being deleted: the remaining finalizers. */
  readonly terminating: readonly string[] | undefined;
  /** When its TTL deletes it; see `expiryOf`. */
  readonly expires: number | undefined;
  /** Undefined if only the metadata was seen. */
  readonly readiness: ReadinessKind | undefined;
  /** Hash of the field set that our Apply entry owns; "" if there is no such entry. */
  readonly setHash: string;
  /** Hash of the live values of those fields; "" without an entry. */
  readonly valueHash: string;
  /** The desired object's empty maps and lists, as they appear in this state. Needed to hash later states the same way. */
  readonly emptyLeaves: EmptyLeaves | undefined;
  /** The live values literally equal the desired ones. Only computed if there is no baseline. */
  readonly holdsDesired: boolean;
  /** The digest of the manifest that it was compared with. */
  readonly comparedWith?: Digest | undefined;
  /** The drifted fields and their managers. Only computed if the record differs from its baseline. */
  readonly drift: readonly DriftedField[];
  /** The override that would keep the drift, as JSON; see `driftPatch`. */
  readonly driftPatch?: string | undefined;
  /** Why it is not `Current`; undefined if it is, or if that is unknown. */
  readonly unready: string | undefined;
  /** See `rolloutProgress`; only while it is not `Current`. */
  readonly progress?: number | undefined;
  /** See `podCounts`. */
  readonly pods?: PodCounts | undefined;
}

/** The API server's response to our last apply of an object: the state that counts as in sync. */
export interface Baseline {
  readonly uid: Uid;
  readonly digest: Digest;
  readonly setHash: string;
  readonly valueHash: string;
  readonly emptyLeaves: EmptyLeaves | undefined;
  /** See {@link LiveRecord.fingerprint}. */
  readonly fingerprint?: string | undefined;
  /** See {@link LiveRecord.mayYield}. */
  readonly mayYield?: boolean;
  /** Events older than this are from before the apply. */
  readonly resourceVersion: ResourceVersion;
}

/** Whether a live record equals the result of our last apply. */
export function equalsBaseline(record: LiveRecord, baseline: Baseline): boolean {
  return record.uid === baseline.uid && record.setHash === baseline.setHash && record.valueHash === baseline.valueHash;
}

/** Makes a baseline from a record that is known to be in sync. */
export function baselineOf(record: LiveRecord, digest: Digest): Baseline {
  const { uid, setHash, valueHash, emptyLeaves, resourceVersion, fingerprint, mayYield = false } = record;
  return { uid, digest, setHash, valueHash, emptyLeaves, resourceVersion, fingerprint, mayYield };
}
