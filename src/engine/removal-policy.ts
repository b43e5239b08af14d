import type { ManifestObject } from "../manifest/index.ts";
import type { Digest, ObjectRef } from "../object/index.ts";
import type { Finding } from "./prune/finding.ts";

/** How to treat the objects that one add-on no longer declares. With an empty policy, the prune rules alone decide. */
export interface RemovalPolicy {
  /** @deprecated Ignored. */
  readonly pinnedAs?: string | undefined;
  /** The add-on is still in the source. Default: not known. */
  readonly isPresent?: boolean | undefined;
  /** The package's workloads were deleted, so its return is an installation. */
  readonly isUninstalled?: boolean | undefined;
  /** @deprecated Ignored. */
  readonly input?: Digest | undefined;
  /**
   * A user has reviewed the add-on's desired objects. Errors in the source then do not block pruning the objects that it no
   * longer declares.
   */
  readonly isReviewed?: boolean | undefined;
  /** Keep the add-on's CRDs, Namespaces and volumes. Set after an automatic rollback, which no user has reviewed. */
  readonly keepsData?: boolean | undefined;
  /**
   * Whether the object left the desired set because this add-on was rolled back. Default: true for every object.
   *
   * For example, it is false for an object that moved into this add-on from another add-on. Such an object is pruned only if
   * the source no longer declares it.
   */
  readonly isUndone?: ((key: string) => boolean) | undefined;
  /**
   * The time of the pinned revision, in seconds since the epoch. The rolled-back change has not introduced an object that was
   * created before then, so the rollback does not delete it.
   */
  readonly pinnedTime?: number | undefined;
  /** @deprecated Ignored. */
  readonly hasReturned?: boolean | undefined;
  /** If set, the add-on's objects are orphaned instead of deleted. The value is the reason. */
  readonly orphan?: string | undefined;
  /** If set, the add-on's objects are not known, so no object of the add-on counts as removed. The value is the reason. */
  readonly unknown?: string | undefined;
  /** Keelson is still taking over the add-on's objects. The source declares them, but they are not in the desired set yet. */
  readonly isTakingOver?: boolean | undefined;
  /** If set, none of the add-on's objects is deleted, even if a user confirms. The value is the reason. */
  readonly keep?: string | undefined;
  /**
   * The keys of the Secrets with generated values, such as passwords, that the add-on's remaining volumes need. Like the
   * volumes, these Secrets are deleted only after a confirmation.
   */
  readonly passwords?: Pick<ReadonlySet<string>, "has"> | undefined;
  /**
   * Whether the add-on's chart now declares an object as an upgrade hook. Such an object is no longer in the desired set,
   * but must not be pruned.
   */
  readonly isHook?: ((ref: ObjectRef) => boolean) | undefined;
  /** The whole package is being removed, and its descriptor has asked for a confirmation of that. */
  readonly needsConfirmation?: boolean | undefined;
  readonly hold?: RemovalHold | undefined;
  readonly wait?: RemovalWait | undefined;
}

/** Blocks the deletion of all of an add-on's objects. A user can confirm the deletions. */
export interface RemovalHold {
  readonly reason: string;
  /** The condition that unblocks the deletions without a confirmation. It completes the sentence "will be deleted when …". */
  readonly until?: string;
  /** The hooks that must still run after a user has confirmed the deletions. If set, a confirmation is always required. */
  readonly waitsFor?: string;
}

/** Delays the deletion of all of an add-on's objects. */
export interface RemovalWait {
  readonly reason: string;
  /** The wait may never end, so a user can confirm the deletion. */
  readonly isConfirmable: boolean;
}

/** A new version of an add-on. Its objects are not in the desired set yet. Until it is applied, it delays prunes. */
export interface PendingVersion {
  readonly addon: string;
  readonly digest: Digest;
  /** The version may add objects, so an object that was removed from another add-on may have moved into this one. */
  readonly isNew: boolean;
  /** @deprecated Ignored: a version that may add objects delays every prune. */
  readonly mayDeclare?: ((ref: ObjectRef) => boolean) | undefined;
  /** The version is waiting for a dependency. */
  readonly isDelayed: boolean;
  /**
   * When this version will be applied. `soon`: in a moment. `waiting`: without user action, but it can take long. `failed`:
   * not until an error is fixed.
   */
  readonly state: "soon" | "waiting" | "failed";
  /** Text for use in messages. It names the add-on, and says why the version is not applied. */
  readonly reason: string;
}

/** Where an object was last declared. */
export interface RemovalOrigin {
  readonly addon: string;
  readonly file: string | undefined;
  /** It is equal for objects that one change of the source has removed. */
  readonly change: number | undefined;
  /** When this process first saw the removal, in monotonic milliseconds. */
  readonly removedAt?: number | undefined;
}

/** The removal policies of a set's add-ons. */
export interface RemovalPolicies {
  /**
   * Returns the policy of an add-on. Pass `undefined` if the add-on is unknown. Called each time the prune rules run, so
   * the policy's `hold` or `wait` can expire.
   */
  of(addon: string | undefined): RemovalPolicy;
  /** Where an object was last declared. Default: where this process has last seen it. */
  originOf?(key: string): RemovalOrigin | undefined;
  /**
   * The controller's reasons not to delete an object that is not desired. Each has the name of a rule in
   * docs/reference/prune.md. The rules can add to them, and end none. Called each time the prune rules run.
   */
  findingsOf?(key: string): readonly Finding[];
  /** Ignored if there is `findingsOf`. */
  readonly pending: readonly PendingVersion[];
  /** @deprecated Ignored. */
  readonly pinned?: readonly string[];
  /**
   * The keys of the objects that the source declares, but that are not applied while their add-on runs a stored revision.
   * Such an object stays if it was created before the given time (seconds since the epoch), because the rolled-back change
   * has then not introduced it. Default: none.
   */
  readonly withheld?: ReadonlyMap<string, number> | undefined;
  /** @deprecated Ignored. */
  readonly isSuspended?: boolean;
  /** @deprecated Ignored. Use `findingsOf`. */
  readonly isProtectedInSource?: (object: {
    readonly key: string;
    readonly manifest: ManifestObject;
  }) => boolean | undefined;
  /** More kinds, such as `Deployment.apps`, in which to look for removed objects. Default: none. */
  readonly kinds?: readonly string[] | undefined;
}
