import type { Digest } from "../object/index.ts";

/** How to treat the objects that one add-on no longer declares. With an empty policy, the prune rules alone decide. */
export interface RemovalPolicy {
  /** The add-on is still in the source. Default: not known. */
  readonly isPresent?: boolean | undefined;
  /** The input digest of a package that is in the source, as in `PendingVersion.digest`. */
  readonly input?: Digest | undefined;
  /** A user has reviewed the add-on's desired objects, so errors in the source do not hold its removals. */
  readonly isReviewed?: boolean | undefined;
  /** Keep the add-on's CRDs, Namespaces and volumes, because no user has reviewed its removals (an automatic rollback). */
  readonly keepsData?: boolean | undefined;
  /**
   * Whether the add-on's rollback is what removes this object. If not, the object has moved here from another add-on, and
   * the source decides whether it is removed. Default: true for every object.
   */
  readonly isUndone?: ((key: string) => boolean) | undefined;
  /** Why its objects are orphaned instead of deleted. */
  readonly orphan?: string | undefined;
  /** Set to the reason if the add-on's objects are not known. None of them then counts as removed. */
  readonly unknown?: string | undefined;
  /** Its objects are still being taken over: they are declared, but not desired yet. */
  readonly isTakingOver?: boolean | undefined;
  /** Why none of its objects is deleted, even if a user confirms. */
  readonly keep?: string | undefined;
  /** The keys of the Secrets with generated values that its remaining volumes need. They are kept like those volumes. */
  readonly passwords?: ReadonlySet<string> | undefined;
  readonly hold?: RemovalHold | undefined;
  readonly wait?: RemovalWait | undefined;
}

/** Holds every deletion of an add-on. A user can confirm them. */
export interface RemovalHold {
  readonly reason: string;
  /** The condition that ends the hold without a confirmation. It completes the sentence "will be deleted when …". */
  readonly until?: string;
  /** The hooks that confirmed deletions still wait for. Such a hold ends only with a confirmation. */
  readonly waitsFor?: string;
}

/** Delays every deletion. */
export interface RemovalWait {
  readonly reason: string;
  /** The wait may never end, so a user can confirm the deletion. */
  readonly isConfirmable: boolean;
}

/** A new version of an add-on whose objects are not declared yet. Removals from the same change wait for it. */
export interface PendingVersion {
  readonly addon: string;
  readonly digest: Digest;
  /** It may have new objects, which may have moved here from any other add-on. */
  readonly isNew: boolean;
  /** It waits for a dependency. */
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
  /** The set is pinned or the leader lags, so the source is ignored and `pending` is empty even if it has new versions. */
  readonly isSuspended?: boolean;
}
