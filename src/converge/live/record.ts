import type { Digest, DriftedField, EmptyLeaves, ObjectRef, ResourceVersion, Uid } from "../../object/index.ts";
import type { ReadinessKind } from "../../readiness/index.ts";

/** Another manager that keeps an object. */
export interface Keeper {
  readonly manager: string;
  /** It is that of another set of this program. */
  readonly isOtherSet: boolean;
}

/**
 * What is kept of a live object: never the object itself. Everything that a decision needs is worked out while the watch
 * event is at hand.
 */
export interface LiveRecord {
  readonly key: string;
  readonly ref: ObjectRef;
  readonly uid: Uid;
  readonly resourceVersion: ResourceVersion;
  /** A selector of the set finds it. Otherwise only a read or a watch by name does. */
  readonly isSelected: boolean;
  /** Label keys that put it in the pruned class; empty: not of the class. */
  readonly classLabels: readonly string[];
  /** Value of the set's mode label. */
  readonly modeLabel: string | undefined;
  /** `keelson.dev/applied`. */
  readonly applied: Digest | undefined;
  /** Our Apply entry in managedFields is there. */
  readonly hasApplyEntry: boolean;
  /** Our Apply entry owns one of `classLabels`: the proof that the object is ours. */
  readonly isProven: boolean;
  /** Our Apply entry owns the mode label. */
  readonly ownsModeLabel: boolean;
  /** An entry of another tool's client-side apply, or our own Update entry, has to be folded into our Apply entry first. */
  readonly needsTakeover: boolean;
  /** kubectl, Helm or a similar tool owns fields of it, perhaps some of ours. */
  readonly hasInstaller?: boolean;
  /** `keelson.dev/applied` has the format of the first release: the digest alone. */
  readonly hasBareDigest?: boolean;
  /** Keelson applied it, but its managedFields no longer say so, as after a restore from a backup. */
  readonly isRestored?: boolean;
  /** If it is a package's, others may have a field of it: see `withoutYieldedFields`. */
  readonly mayYield?: boolean;
  /** It differs from its baseline only in such a field, and is the new baseline. */
  readonly hasYielded?: boolean;
  /**
   * If its text differs from the manifest that it was applied from: a hash of both. The API server drops empty values, adds
   * defaults and rewrites quantities, so only an apply can show that they mean the same. The hash lets a restart skip that apply.
   */
  readonly fingerprint?: string | undefined;
  /** It is a Job that failed. */
  readonly hasFailed?: boolean;
  /** See `serviceAddresses`. */
  readonly addresses?: readonly string[] | undefined;
  /** kubectl's last-applied annotation is there. */
  readonly hasLastApplied: boolean;
  /** An entry of anybody names a version that is no longer served: the server's tracking is not reliable. */
  readonly isTrackingReliable: boolean;
  /** Who else keeps it by server-side apply: another set of ours before anybody else. */
  readonly keeper: Keeper | undefined;
  /** It says itself that it was made for another place: somebody restored or copied it with all of its metadata. */
  readonly isCopy: boolean;
  /** It was there before an add-on named it. */
  readonly isAdopted: boolean;
  readonly isPruneDisabled: boolean;
  /** A label or annotation that may have been meant to protect it, in words. Only add-ons have such marks. */
  readonly mistypedMark?: string | undefined;
  /** The package of this set that it was written for. */
  readonly package?: string | undefined;
  readonly hasController: boolean;
  /** Keelson's own object (`app.kubernetes.io/part-of: keelson`). */
  readonly isKeelsonOwn: boolean;
  /** Being deleted; the finalizers that it still waits for. */
  readonly terminating: readonly string[] | undefined;
  /** See `expiryOf`: when the cluster deletes it by itself, because its work is done. */
  readonly expires: number | undefined;
  /** What the cluster has made of it; undefined where only the metadata was seen. */
  readonly readiness: ReadinessKind | undefined;
  /** Hash of the fields that our Apply entry owns; "" without one. */
  readonly setHash: string;
  /** Hash of the live values of those fields; "" without an entry. */
  readonly valueHash: string;
  /** Empty containers of the desired object, as this state shows them: needed to hash a later state alike. */
  readonly emptyLeaves: EmptyLeaves | undefined;
  /** Compared text by text: the live object holds exactly what is desired. Worked out only where there is no baseline. */
  readonly holdsDesired: boolean;
  /** Which desired fields are not as desired and who wrote them; only where the record differs from its baseline. */
  readonly drift: readonly DriftedField[];
  /** The override that would keep the drift, as JSON; see `driftPatch`. */
  readonly driftPatch?: string | undefined;
  /** Why it is not `Current`, in words; undefined where it is, or where nobody knows. */
  readonly unready: string | undefined;
  /** See `rolloutProgress`; only while it is not `Current`. */
  readonly progress?: number | undefined;
}

/** What the API server answered to our last apply of an object: the state that counts as converged. */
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

/** Whether a live record is what our last apply left. */
export function equalsBaseline(record: LiveRecord, baseline: Baseline): boolean {
  return record.uid === baseline.uid && record.setHash === baseline.setHash && record.valueHash === baseline.valueHash;
}

/** The baseline that a record is, once it is known to hold what is desired. */
export function baselineOf(record: LiveRecord, digest: Digest): Baseline {
  const { uid, setHash, valueHash, emptyLeaves, resourceVersion, fingerprint, mayYield = false } = record;
  return { uid, digest, setHash, valueHash, emptyLeaves, resourceVersion, fingerprint, mayYield };
}
