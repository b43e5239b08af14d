import type { ObjectRef } from "../../object/index.ts";

// The part of the status that lists blocked deletions, and changes that are blocked because they would lose stored values.

/** A finding: the reason why one prune rule blocks or delays an object's deletion. */
export interface HeldFinding {
  readonly rule: string;
  /** `keep` and `orphan`: the object stays. `confirm`: it needs a confirmation. `wait`: it is deleted when `until` is met. */
  readonly effect: "keep" | "orphan" | "confirm" | "wait";
  readonly message: string;
  readonly until?: string;
  readonly remedy?: string;
  /** Confirming the deletion can destroy more than this object. */
  readonly warning?: true;
  readonly leftOver?: true;
  /** The source may still declare the object. */
  readonly hidden?: true;
  /** The key of the other object that blocks the deletion. This reason no longer applies if that object is deleted too. */
  readonly about?: string;
  /**
   * The id that is stored when a user confirms the deletion despite this reason. Absent if the reason needs no
   * confirmation, or if a confirmation cannot override it.
   */
  readonly id?: string;
}

/** An object that was removed from the source but still exists in the cluster. */
export interface HeldObject {
  readonly object: ObjectRef;
  readonly uid: string;
  readonly reason: string;
  /** Whether `keelson prune --confirm` deletes the object. False if, for example, its manifest still exists but has a typo. */
  readonly confirmable: boolean;
  /** The object is listed only for information, not as an error. Keelson never deletes it without a confirmation. */
  readonly leftOver?: true;
  /** Keelson never applied this object. Use `foreignDigest` to confirm its deletion. */
  readonly foreign?: true;
  /** The add-on that last declared the object, if known. */
  readonly addon?: string;
  /**
   * The object is a Secret with generated values that a volume needs. Its deletion is confirmed together with the add-on's
   * CRDs, Namespaces and volumes.
   */
  readonly password?: true;
  /** Indexes into `HeldReport.findings`. */
  readonly findings?: readonly number[];
}

/**
 * A count of objects that did not fit into the list. They have the same add-on and kind, and a user can confirm their
 * deletion. CRDs, Namespaces and volumes are never grouped like this.
 */
export interface HeldGroup extends Pick<HeldObject, "addon" | "leftOver" | "foreign" | "findings"> {
  readonly group: string;
  readonly kind: string;
  readonly count: number;
  /** The reason why the group's first object is not deleted. */
  readonly reason: string;
}

/** The digest to pass to `keelson prune --confirm` to confirm the deletions of one add-on. */
export interface HeldAddon {
  readonly addon: string;
  /** The digest of the add-on's objects whose deletion a user can confirm, except CRDs, Namespaces and volumes. */
  readonly digest: string;
  /** Set if only CRDs, Namespaces and volumes of the add-on await confirmation. `digest` then confirms their deletion. */
  readonly data?: true;
}

/** A change that is blocked because it would lose stored values, such as a CRD update that drops a field. */
export interface HeldChangeReport {
  readonly object: ObjectRef;
  /** The value for `keelson prune --confirm` that applies this change. Nothing is deleted. */
  readonly digest: string;
  /** Describes the values that would be lost. */
  readonly reason: string;
  /** The add-on that declares the object. */
  readonly addon?: string;
  /** The digest that confirms all blocked changes of the add-on at once. Set only if the add-on has several. */
  readonly addonDigest?: string;
}

/** The deletions and changes that wait for `keelson prune --confirm`. */
export interface HeldReport {
  /**
   * The digest to pass to `keelson prune --confirm`. It confirms the deletion of the listed objects that this add-on set
   * applied. If the set applied none of the listed objects, this equals `foreignDigest`. Absent if nothing can be confirmed.
   * Like the other digests, it is rejected once the objects or their reasons have changed.
   */
  readonly digest?: string;
  /** Equal to `digest`. */
  readonly fullDigest?: string;
  /** Confirms the deletion of the objects that Keelson never applied. */
  readonly foreignDigest?: string;
  /** The objects whose deletion is blocked, with CRDs, Namespaces and volumes first. */
  readonly objects: readonly HeldObject[];
  readonly more?: readonly HeldGroup[];
  /** The number of objects that await confirmation but fit into neither `objects` nor `more`. No digest covers them. */
  readonly leftOut?: number;
  /** Objects that will be deleted automatically after a wait. They cannot be confirmed. */
  readonly waiting?: readonly HeldObject[];
  /** The number of waiting objects that did not fit into `waiting`. */
  readonly moreWaiting?: number;
  /** The reasons not to delete, without duplicates. Entries of `objects`, `more` and `waiting` refer to them by index. */
  readonly findings?: readonly HeldFinding[];
  readonly addons?: readonly HeldAddon[];
  readonly changes?: readonly HeldChangeReport[];
}
