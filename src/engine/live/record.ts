import type {
  ConfirmationMark,
  Digest,
  DriftedField,
  EmptyLeaves,
  ManagerMark,
  ObjectRef,
  ResourceVersion,
  Uid,
} from "../../kubernetes/object/index.ts";
import type { CronRuns, Pace, PodCounts, Readiness, ReadinessKind } from "../../kubernetes/readiness/index.ts";
import type { Scale } from "../filled/replicas.ts";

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
  /** `metadata.creationTimestamp`, in seconds since the epoch. */
  readonly created?: number;
  /** One of the set's label selectors matches the object. If false, the object can only be read or watched by name. */
  readonly isSelected: boolean;
  /** The keys of the labels that make the object eligible for pruning; empty if it has none. */
  readonly classLabels: readonly string[];
  /** The value of the label that selects Reconcile or EnsureExists mode. */
  readonly modeLabel: string | undefined;
  /** The manifest digest in the `keelson.dev/applied` annotation. */
  readonly applied: Digest | undefined;
  /** managedFields contain our Apply entry. */
  readonly hasApplyEntry: boolean;
  /** Our Apply entry owns one of `classLabels`: the proof that the object is ours. */
  readonly isProven: boolean;
  /** Our Apply entry owns the label that selects Reconcile or EnsureExists mode. */
  readonly ownsModeLabel: boolean;
  /**
   * True if another managedFields entry must be merged into our Apply entry before the next apply. That entry is either a
   * client-side tool's entry or our own Update entry.
   */
  readonly needsTakeover: boolean;
  /** kubectl, Helm or a similar tool owns some of the object's fields, possibly including fields that Keelson applies. */
  readonly hasInstaller?: boolean;
  /** `keelson.dev/applied` has the format of Keelson's first release: only the digest. */
  readonly hasBareDigest?: boolean;
  /** Keelson applied the object, but managedFields no longer show that, for example after a restore from a backup. */
  readonly isRestored?: boolean;
  /** The object may have values that another controller has filled in, so an apply has to read it first. */
  readonly mayBeFilled?: boolean;
  /** Set if another client has scaled the workload. The hashes and the drift are then those of the declared count. */
  readonly scale?: Scale | undefined;
  /** Describes the other managers that apply their own copy of the object. */
  readonly installers?: readonly string[] | undefined;
  /** For a claim that keeps a larger size than its manifest has: describes both sizes. */
  readonly largerSize?: string | undefined;
  /**
   * A hash of the live object together with its manifest. Set only if the live values differ from the manifest's text, for
   * example because the API server dropped empty values, added defaults or normalised a quantity. A comparison cannot show
   * that such an object is in sync, so Keelson applies it once and then stores this hash. After a restart, an unchanged hash
   * makes that apply unnecessary.
   */
  readonly fingerprint?: string | undefined;
  /** The object is a Job that failed. */
  readonly hasFailed?: boolean;
  /** The object is a Job that completed successfully. */
  readonly hasSucceeded?: boolean;
  /** For a Service: its cluster IPs, node ports and load balancer addresses. */
  readonly addresses?: readonly string[] | undefined;
  /** The object has kubectl's last-applied annotation. */
  readonly hasLastApplied: boolean;
  /** The value of `keelson.dev/unsaved`. */
  readonly unsaved?: string | undefined;
  /** False if a managedFields entry names an API version that is no longer served, which breaks field tracking. */
  readonly isTrackingReliable: boolean;
  /** Another field manager that uses server-side apply on the object. If there are several, a Keelson set is preferred. */
  readonly keeper: Keeper | undefined;
  /** The marks by which Flux or Argo CD claim the object. */
  readonly managerMarks?: readonly ManagerMark[] | undefined;
  /**
   * The `keelson.dev/applied` annotation was written for another namespace or name, so this object is a copy of another
   * object, metadata included.
   */
  readonly isCopy: boolean;
  /** The object existed before an add-on declared it. */
  readonly isAdopted: boolean;
  /** Only a chart's hook has written the object. If the chart also declares it, applying it does not count as an adoption. */
  readonly isFromHook?: boolean;
  readonly isPruneDisabled: boolean;
  /** It has `keelson.dev/prune: allowed`. */
  readonly isPruneAllowed?: boolean;
  /** For a custom resource, or a package's Service or Ingress: the finalizers of controllers, if it has any. */
  readonly finalizers?: readonly string[] | undefined;
  /** For a Secret: the keys that another client has written, if there are any. */
  readonly writtenKeys?: readonly string[] | undefined;
  /** Its `deletionTimestamp`, in milliseconds since the epoch. */
  readonly deletedAt?: number | undefined;
  /** Set if the object asks for a confirmation before it is pruned. */
  readonly confirmationMark?: ConfirmationMark | undefined;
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
   * The fields that the manifest sets to `{}`, `[]` or null, and how the API server stored them. This is an input of
   * `valueHash`. Two such hashes can be compared only if both were computed with the same `emptyLeaves`.
   */
  readonly emptyLeaves: EmptyLeaves | undefined;
  /** The live values literally equal the desired ones. Computed if there is no earlier apply result to compare with. */
  readonly holdsDesired: boolean;
  /** The digest of the manifest that the object was compared with. */
  readonly comparedWith?: Digest | undefined;
  /** The drifted fields and their managers; see `reportedDrift`. Only computed if the object differs from the result of our last apply. */
  readonly drift: readonly DriftedField[];
  /** A patch, as JSON, that a user can add as an override to keep the drifted values. No report may contain it. */
  readonly driftPatch?: string | undefined;
  /** Set for a NetworkPolicy that got rules after it was in sync: see `denied-directions.ts`. */
  readonly wasOpened?: boolean;
  /** Why the object's readiness is not `Current`. Undefined if it is `Current`, or if the reason is unknown. */
  readonly unready: string | undefined;
  /** See {@link Readiness.inferred}. */
  readonly inferred?: Readiness["inferred"] | undefined;
  /** See {@link Readiness.warning}. */
  readonly warning?: string | undefined;
  /** See {@link Readiness.storageClass}. */
  readonly storageClass?: string | undefined;
  /** A number that grows as a rollout advances; see `rolloutProgress`. Set only while readiness is not `Current`. */
  readonly progress?: number | undefined;
  /** Why the rollout may be slow. Set only while readiness is not `Current`. */
  readonly pace?: Pace | undefined;
  /** For a Deployment, DaemonSet or StatefulSet: the Pod counts from its status. */
  readonly pods?: PodCounts | undefined;
  /** For such a workload: the annotation `keelson.dev/config-revision` of its Pod template. */
  readonly configRevision?: string | undefined;
  /** For a CronJob. */
  readonly runs?: CronRuns | undefined;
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
  /** The resourceVersion that the apply returned. Events with an older version predate the apply. */
  readonly resourceVersion: ResourceVersion;
}

/** Whether a live record equals the result of our last apply. */
export function equalsBaseline(record: LiveRecord, baseline: Baseline): boolean {
  return record.uid === baseline.uid && record.setHash === baseline.setHash && record.valueHash === baseline.valueHash;
}

/** Whether a label or annotation of the live object keeps it from being pruned without a confirmation. */
export function isMarkedToStay({ isPruneDisabled, confirmationMark, mistypedMark }: LiveRecord): boolean {
  return isPruneDisabled || confirmationMark !== undefined || mistypedMark !== undefined;
}

/** Makes a baseline from a record that is known to be in sync. */
export function baselineOf(record: LiveRecord, digest: Digest): Baseline {
  const { uid, setHash, valueHash, emptyLeaves, resourceVersion, fingerprint } = record;
  return { uid, digest, setHash, valueHash, emptyLeaves, resourceVersion, fingerprint };
}
