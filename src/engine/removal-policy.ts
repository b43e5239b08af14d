import type { Digest } from "../object/index.ts";

/** How to treat the objects that one add-on no longer declares. With an empty policy, the prune rules alone decide. */
export interface RemovalPolicy {
  /** The add-on is still in the source. Default: not known. */
  readonly isPresent?: boolean | undefined;
  /** The input digest of a package that is in the source, as in `PendingVersion.digest`. */
  readonly input?: Digest | undefined;
  /** A user has reviewed the add-on's desired objects, so errors in the source do not hold its removals. */
  readonly isReviewed?: boolean | undefined;
  /** Keep the add-on's CRDs, Namespaces and volumes. Set after an automatic rollback, which no user has reviewed. */
  readonly keepsData?: boolean | undefined;
  /**
   * Whether the object is removed by the add-on's rollback. If false, the object has moved to this add-on from another
   * add-on, so the source decides whether it is removed. Default: true for every object.
   */
  readonly isUndone?: ((key: string) => boolean) | undefined;
  /** If set, the add-on's objects are orphaned instead of deleted. The value is the reason. */
  readonly orphan?: string | undefined;
  /** If set, the add-on's objects are not known, so no object of the add-on counts as removed. The value is the reason. */
  readonly unknown?: string | undefined;
  /** Keelson is still taking over the add-on's objects. They are declared, but not in the desired set yet. */
  readonly isTakingOver?: boolean | undefined;
  /** If set, none of the add-on's objects is deleted, even if a user confirms. The value is the reason. */
  readonly keep?: string | undefined;
  /**
   * The keys of the Secrets with generated values, such as passwords, that the add-on's remaining volumes need. These
   * Secrets are kept like the volumes.
   */
  readonly passwords?: ReadonlySet<string> | undefined;
  readonly hold?: RemovalHold | undefined;
  readonly wait?: RemovalWait | undefined;
}

/** Holds the deletion of all of an add-on's objects. A user can confirm the deletions. */
export interface RemovalHold {
  readonly reason: string;
  /** The condition that ends the hold without a confirmation. It completes the sentence "will be deleted when …". */
  readonly until?: string;
  /** The hooks that must still run after a user has confirmed the deletions. If set, only a confirmation ends the hold. */
  readonly waitsFor?: string;
}

/** Delays the deletion of all of an add-on's objects. */
export interface RemovalWait {
  readonly reason: string;
  /** The wait may never end, so a user can confirm the deletion. */
  readonly isConfirmable: boolean;
}

/** A new version of an add-on whose objects are not declared yet. Removals from the same change wait for it. */
export interface PendingVersion {
  readonly addon: string;
  readonly digest: Digest;
  /** The version may add objects, which may have moved from any other add-on. */
  readonly isNew: boolean;
  /** The version is waiting for a dependency. */
  readonly isDelayed: boolean;
  /**
   * `soon`: applied in a moment. `waiting`: applied without intervention, but it can take long. `failed`: an error must
   * be fixed first.
   */
  readonly state: "soon" | "waiting" | "failed";
  /** A clause for messages that names the add-on and its error. */
  readonly reason: string;
}

/** The removal policies of a set's add-ons. */
export interface RemovalPolicies {
  /**
   * The policy of an add-on; `undefined` means that the add-on is unknown. Called each time the rules run, so a hold or
   * wait can expire.
   */
  of(addon: string | undefined): RemovalPolicy;
  readonly pending: readonly PendingVersion[];
  /**
   * The source is ignored, because the set is pinned or the leader's files are older than another node's. `pending` is then
   * empty even if the source has new versions.
   */
  readonly isSuspended?: boolean;
}
