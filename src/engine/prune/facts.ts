// The inputs of the prune rules.

import type { Digest, ObjectRef } from "../../kubernetes/object/index.ts";
import type { DesiredObject, DesiredSet } from "../desired.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Obstacle } from "../step.ts";
import type { Found, Outcome } from "./finding.ts";
import type { Need } from "./needs.ts";
import type { RuleName } from "./rule-names.ts";
import type { RemovalOrder, RemovalVerdict, RemovalVerdicts } from "./verdicts.ts";

/**
 * Returns when an object's pause ends (wall clock, milliseconds); undefined if it is not paused. `file` is the last file
 * that declared the object, and `digest` is the digest of its manifest, if it has one. A `ref` with an empty kind asks
 * whether the add-on is paused as a whole.
 */
export type PausedUntil = (
  ref: ObjectRef,
  file: string | undefined,
  of?: { readonly addon: string | undefined; readonly digest: Digest | undefined },
) => number | undefined;

/** The largest prune that needs no confirmation: a number of objects, or a percentage of the set's objects. */
export type PruneLimit =
  { readonly kind: "count"; readonly count: number } | { readonly kind: "percent"; readonly percent: number };

/** The inputs of a prune rule, other than the removed object itself. They do not include users' confirmations. */
export interface PruneFacts {
  readonly desired: DesiredSet;
  readonly verdictOf: RemovalVerdicts["of"];
  readonly order?: RemovalOrder | undefined;
  /** The cluster has never been scanned, so what is found now may have been removed at any time. */
  readonly isInitialSearch?: boolean;
  /** Whether a desired object has this uid. Prevents deleting an object that is now declared under another API group. */
  readonly isDesiredUid: (uid: string) => boolean;
  /** Objects of the set that were removed and are terminating. */
  readonly leaving?: readonly LiveRecord[];
  /** The error of the last attempt to delete an object. */
  readonly errorOf?: (key: string) => string | undefined;

  /** Reasons not to delete an object that were found by reading the cluster (see `ClusterReads`), by uid. */
  readonly obstacles?: ReadonlyMap<string, Obstacle & { readonly untilMs: number }>;
  /** Dependencies between objects. Each dependent object either exists or is about to be created. */
  readonly needs?: readonly Need[];
  /** The time at which `needs` expires and is read from the cluster again, in monotonic milliseconds. */
  readonly needsUntil?: number;

  /** Whether the kind is in the prune list, or every kind is pruned. */
  readonly isPrunable: (ref: ObjectRef) => boolean;
  /** Whether the kind is missing from the prune list. Default: false. */
  readonly isUnlisted?: (ref: ObjectRef) => boolean;
  /** Whether the user replaced the default prune list. If so, the list also applies to packages and webhooks. */
  readonly isListExplicit?: boolean | undefined;
  /** How to treat objects that only another addon manager has applied. */
  readonly legacyPrune: "hold" | "auto" | "ignore";
  /** Pruning is disabled, for example by `--no-prune`. */
  readonly isOff: boolean;
  /** See `PrunePolicy.dataSettleMs`. */
  readonly dataSettleMs?: number | undefined;
  /** Default: any number of objects. */
  readonly pruneLimit?: PruneLimit | undefined;
  /** Counts the set's objects in the cluster. Only called if `pruneLimit` is a percentage. */
  readonly countOurs: () => number;
  readonly pausedUntil?: PausedUntil | undefined;
  /** True if the removals are being executed. False for a plan, which lists the steps in order without waiting. */
  readonly isExecuting?: boolean;
  /** Whether a desired workload runs its manifest, and if so whether it is ready. Default: unknown. */
  readonly rolloutOf?: (key: string) => Rollout | undefined;
  /** Milliseconds since the epoch. */
  readonly wallNow?: number;
  /** Monotonic milliseconds. */
  readonly now: number;
}

/** The state of a workload whose manifest is applied. `unready` says why it is not ready, or has only just become so. */
export interface Rollout {
  readonly unready: string | undefined;
  readonly hasReadyPod: boolean;
}

/** An object's manifest beside its live record. */
export interface Sides {
  readonly desired: DesiredObject | undefined;
  readonly live: LiveRecord | undefined;
}

/** An object that exists in the cluster but is no longer desired. */
export interface Removed extends RemovalVerdict {
  readonly live: LiveRecord;
  /**
   * Set if the object's kind is not pruned, but the object must be deleted anyway because `ref` is deleted. `ref` is the
   * object's Namespace, its CRD or, for a webhook, its backend.
   */
  readonly takenBy?: { readonly ref: ObjectRef; readonly isDue: boolean } | undefined;
}

/** All removed objects, with the outcomes of the rules that have run so far. */
export interface Batch {
  /** All removed objects except the ignored ones. */
  readonly objects: readonly Removed[];
  get(key: string): Removed | undefined;
  outcomeOf(key: string): Outcome | undefined;
  /** Whether the object will be deleted without user action, either now or after a delay. */
  isDeleting(key: string): boolean;
  /** Whether the object is deleted now, or is reported as waiting for deletion. */
  isBeingRemoved(key: string): boolean;
  /**
   * Whether the object is being deleted, or will be once its prune is unblocked. False for objects that are always kept,
   * and for those that Keelson only lists in the status (see `Kept.isLeftOver`).
   */
  mayGo(key: string): boolean;
  /**
   * Whether a user confirmed this object's deletion. A rule must still report its findings for such an object, because the
   * confirmation overrides only the findings that the user was shown.
   */
  isRequested(live: LiveRecord): boolean;
}

export type Rule = ObjectRule | BatchRule;

interface RuleRow {
  readonly name: RuleName;
  /** Other names under which the same rule reports. */
  readonly alsoNamed?: readonly RuleName[];
  /** The rule's row in docs/reference/prune.md. Undefined if that page does not list the rule. */
  readonly doc?: readonly [condition: string, outcome: string];
}

/** A rule that checks each object independently. */
export interface ObjectRule extends RuleRow {
  readonly find: (object: Removed, facts: PruneFacts) => Found | undefined;
}

/**
 * A rule whose result depends on which other objects are deleted. It returns pairs of an object's key and a reason not to
 * delete that object. Only the first pair for each key is used.
 */
export interface BatchRule extends RuleRow {
  readonly findAll: (batch: Batch, facts: PruneFacts) => Iterable<readonly [key: string, found: Found]>;
}

/** Looks up the controller's verdict. */
export function removedOf(live: LiveRecord, { verdictOf }: Pick<PruneFacts, "verdictOf">): Removed {
  return { ...verdictOf(live), live };
}
