import type { Digest } from "../object/index.ts";

/** How to treat the objects that one add-on no longer declares. With an empty policy, the prune rules alone decide. */
export interface RemovalPolicy {
  /** The add-on is still in the source. Default: not known. */
  readonly isPresent?: boolean | undefined;
  /** The input of a package that is in the source, as in `PendingVersion.digest`. */
  readonly input?: Digest | undefined;
  /** A user has reviewed its objects, so no error in the source can hide one of them. */
  readonly isReviewed?: boolean | undefined;
  /** No user has reviewed its removals: CRDs, Namespaces and volumes stay. */
  readonly keepsData?: boolean | undefined;
  /**
   * Whether its rollback removes an object. Any other one has moved in, so the source decides about it. Default: the rollback
   * removes every object.
   */
  readonly isUndone?: ((key: string) => boolean) | undefined;
  /** Why its objects are orphaned instead of deleted. */
  readonly orphan?: string | undefined;
  /** Why its objects are not known, so that none of them counts as removed. */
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
  /** The condition that ends it without a confirmation. Completes "will be deleted when". */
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

/** A new version of an add-on whose objects are not declared yet. Removals that came with it wait for it. */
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
  /** A clause that names it and its error. */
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
  /** The source is currently not followed, so `pending` is empty even if the source has new versions. */
  readonly isSuspended?: boolean;
}
