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
  /** One of the set's label selectors matches the object. If false, the object can only be read or watched by name. */
  readonly isSelected: boolean;
  /** The keys of the labels that make the object eligible for pruning; empty if it has none. */
  readonly classLabels: readonly string[];
  /** Value of the set's mode label. */
  readonly modeLabel: string | undefined;
  /** The manifest digest in the `keelson.dev/applied` annotation. */
  readonly applied: Digest | undefined;
  /** managedFields contain our Apply entry. */
  readonly hasApplyEntry: boolean;
  /** Our Apply entry owns one of `classLabels`: the proof that the object is ours. */
  readonly isProven: boolean;
  /** Our Apply entry owns the mode label. */
  readonly ownsModeLabel: boolean;
  /**
   * Before the next apply, a client-side tool's managedFields entry or our own Update entry must be merged into our Apply
   * entry.
   */
  readonly needsTakeover: boolean;
  /** kubectl, Helm or a similar tool owns some of the object's fields, possibly including fields that Keelson applies. */
  readonly hasInstaller?: boolean;
  /** `keelson.dev/applied` has the format of Keelson's first release: only the digest. */
  readonly hasBareDigest?: boolean;
  /** Keelson applied the object, but managedFields no longer show that, for example after a restore from a backup. */
  readonly isRestored?: boolean;
  /**
   * The object has a field that Keelson may leave to other managers. Only matters for objects of packages: see
   * `withoutYieldedFields`.
   */
  readonly mayYield?: boolean;
  /**
   * The object differs from its baseline only in a field that is left to other managers, so this record becomes the new
   * baseline.
   */
  readonly hasYielded?: boolean;
  /**
   * A hash of the live object and the manifest that it was applied from. Set only if their values are not literally equal.
   * The API server drops empty values, adds defaults and normalises quantities, so only an apply can show that the object
   * is in sync. Storing the hash lets Keelson skip that apply after a restart.
   */
  readonly fingerprint?: string | undefined;
  /** The object is a Job that failed. */
  readonly hasFailed?: boolean;
  /** The object is a Job that completed successfully. */
  readonly hasSucceeded?: boolean;
  /** See `serviceAddresses`. */
  readonly addresses?: readonly string[] | undefined;
  /** The object has kubectl's last-applied annotation. */
  readonly hasLastApplied: boolean;
  /** False if a managedFields entry names an API version that is no longer served, which breaks field tracking. */
  readonly isTrackingReliable: boolean;
  /** Another field manager that uses server-side apply on the object. If there are several, a Keelson set is preferred. */
  readonly keeper: Keeper | undefined;
  /**
   * The `keelson.dev/applied` annotation was written for another namespace or name, so this object is a copy of another
   * object, metadata included.
   */
  readonly isCopy: boolean;
  /** The object existed before an add-on declared it. */
  readonly isAdopted: boolean;
  /** The object was written only by a chart's hook. If the chart also declares the object, the apply is not an adoption. */
  readonly isFromHook?: boolean;
  readonly isPruneDisabled: boolean;
  /**
   * Describes a label or annotation that looks like a mistyped attempt to protect the object from pruning. Only set for
   * add-ons.
   */
  readonly mistypedMark?: string | undefined;
  /** The name of the package for which this set wrote the object, if any. */
  readonly package?: string | undefined;
  readonly hasController: boolean;
  /** Keelson's own object (`app.kubernetes.io/part-of: keelson`). */
  readonly isKeelsonOwn: boolean;
  /** The remaining finalizers if the object is being deleted; otherwise undefined. */
  readonly terminating: readonly string[] | undefined;
  /** For a finished Job: the time at which its TTL deletes it. See `expiryOf`. */
  readonly expires: number | undefined;
  /** Undefined if only the metadata was seen. */
  readonly readiness: ReadinessKind | undefined;
  /** Hash of the field set that our Apply entry owns; "" if there is no such entry. */
  readonly setHash: string;
  /** Hash of the live values of the fields that our Apply entry owns; "" if there is no such entry. */
  readonly valueHash: string;
  /**
   * The manifest's empty maps and lists, as they appear in the live object. Kept so that hashes of later states of the
   * object are comparable with this one.
   */
  readonly emptyLeaves: EmptyLeaves | undefined;
  /** The live values literally equal the desired ones. Only computed if there is no baseline. */
  readonly holdsDesired: boolean;
  /** The digest of the manifest that the object was compared with. */
  readonly comparedWith?: Digest | undefined;
  /** The drifted fields and their managers. Only computed if the record differs from its baseline. */
  readonly drift: readonly DriftedField[];
  /** The override that would keep the drift, as JSON; see `driftPatch`. */
  readonly driftPatch?: string | undefined;
  /** Why the object's readiness is not `Current`. Undefined if it is `Current`, or if the reason is unknown. */
  readonly unready: string | undefined;
  /** See `rolloutProgress`. Set only while the object's readiness is not `Current`. */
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
  /** The resourceVersion that the apply returned. Events with an older version predate the apply. */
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
