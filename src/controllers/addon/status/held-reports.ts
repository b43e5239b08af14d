import type { ObjectRef } from "../../../object/index.ts";

// The part of the status that lists held prunes and held changes.

/** The finding of a prune rule. */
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
  /** The key of the object that causes this finding. The finding no longer applies if that object is deleted too. */
  readonly about?: string;
  /**
   * The id that a confirmation uses to refer to this finding. Absent if the finding needs no confirmation, or if a
   * confirmation cannot override it.
   */
  readonly id?: string;
}

/** A removed object that still exists. */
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
  /** Indexes into `HeldReport.findings`. Absent in the status of an earlier release. */
  readonly findings?: readonly number[];
}

/**
 * A count of confirmable objects of one add-on and kind, used if there are too many objects to list. CRDs, Namespaces and
 * volumes are never grouped like this.
 */
export interface HeldGroup extends Pick<HeldObject, "addon" | "leftOver" | "foreign" | "findings"> {
  readonly group: string;
  readonly kind: string;
  readonly count: number;
  /** The first object's reason. */
  readonly reason: string;
}

/** The digest that confirms the deletions of one add-on. */
export interface HeldAddon {
  readonly addon: string;
  /** The digest of the add-on's objects whose deletion a user can confirm, except CRDs, Namespaces and volumes. */
  readonly digest: string;
  /** Set if only CRDs, Namespaces and volumes remain. `digest` then covers those objects. */
  readonly data?: true;
}

/** A change that is held because it would lose stored values, such as a CRD that drops a field. */
export interface HeldChangeReport {
  readonly object: ObjectRef;
  /** The value for `keelson prune --confirm` that applies this change. Nothing is deleted. */
  readonly digest: string;
  /** Describes the values that would be lost. */
  readonly reason: string;
  /** The add-on that declares the object. */
  readonly addon?: string;
  /** The digest that confirms all held changes of the add-on. Set only if the add-on has several. */
  readonly addonDigest?: string;
}

/** The deletions and changes that wait for `keelson prune --confirm`. */
export interface HeldReport {
  /**
   * Confirms the deletion of the objects that this set applied. Equals `foreignDigest` if there are no such objects. Absent
   * if nothing can be confirmed.
   */
  readonly digest?: string;
  /**
   * `digest`, followed by a digest of the reasons. A confirmation with this value fails if either the objects or the
   * reasons have changed.
   */
  readonly fullDigest?: string;
  /** Confirms the deletion of the objects that Keelson never applied. */
  readonly foreignDigest?: string;
  /** The held objects, with CRDs, Namespaces and volumes first. */
  readonly objects: readonly HeldObject[];
  readonly more?: readonly HeldGroup[];
  /** The number of confirmable objects that fit into neither `objects` nor `more`. No digest covers them. */
  readonly leftOut?: number;
  /** Objects that will be deleted automatically after a wait. They cannot be confirmed. */
  readonly waiting?: readonly HeldObject[];
  /** The number of waiting objects that did not fit into `waiting`. */
  readonly moreWaiting?: number;
  /** The findings that `objects`, `more` and `waiting` refer to by index, without duplicates. */
  readonly findings?: readonly HeldFinding[];
  readonly addons?: readonly HeldAddon[];
  readonly changes?: readonly HeldChangeReport[];
}
