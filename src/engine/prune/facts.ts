// The inputs of the prune rules.

import { addonOfFile } from "../../manifest/index.ts";
import type { Digest, ObjectRef } from "../../object/index.ts";
import type { DesiredSet } from "../desired.ts";
import type { LiveRecord } from "../live/record.ts";
import type { RemovalPolicies, RemovalPolicy } from "../removal-policy.ts";
import type { Obstacle } from "../step.ts";
import type { Found, Outcome } from "./finding.ts";
import type { Inventory, InventoryEntry } from "./inventory.ts";
import type { Need } from "./needs.ts";
import type { RemovalEvidence } from "./removal-source.ts";
import type { Unapplied } from "./unapplied.ts";

/**
 * Returns when an object's pause ends (wall clock, milliseconds); undefined if it is not paused. `file` is the last file
 * that declared the object, and `digest` is the digest of its manifest, if it has one.
 */
export type PausedUntil = (
  ref: ObjectRef,
  file: string | undefined,
  of?: { readonly addon: string | undefined; readonly digest: Digest | undefined },
) => number | undefined;

/** The largest prune that needs no confirmation: a number of objects, or a percentage of the set's objects. */
export type PruneLimit =
  | { readonly kind: "count"; readonly count: number }
  | { readonly kind: "percent"; readonly percent: number };

/** The dependencies between add-ons, removed ones included. */
export interface RemovalOrder {
  readonly isEmpty: boolean;
  /** The add-on of an object. May be undefined if the add-on has no dependencies and no dependents. */
  addonOf(live: LiveRecord): string | undefined;
  /** For a removed add-on: an add-on in the source that still depends on it. */
  neededBy(addon: string): string | undefined;
  /** Whether `addon` was removed and `dependent` depended on it, directly or not. */
  goesBefore(dependent: string, addon: string): boolean;
}

/** The inputs of a rule, other than the object itself. Confirmations are not among them. */
export interface PruneFacts {
  readonly desired: DesiredSet;
  readonly inventory: Pick<Inventory, "of" | "addonOf" | "holdersOf">;
  /** The source's evidence about missing objects. Default: none. */
  readonly source?: RemovalEvidence | undefined;
  /** Default: every add-on has the empty policy. */
  readonly policies?: Pick<RemovalPolicies, "of">;
  readonly order?: RemovalOrder | undefined;
  /** The unapplied objects that belong to the same change as an object's removal. Default: none. */
  readonly unappliedWith?: (object: Removed) => readonly Unapplied[];
  /** The number of the change that removed an object. */
  readonly changeOf?: (key: string) => number | undefined;
  /** Whether a desired object has this uid. An object that is now declared under another API group is not deleted. */
  readonly isDesiredUid: (uid: string) => boolean;
  /** Objects of the set that were removed and are terminating. */
  readonly leaving?: readonly LiveRecord[];
  /** The error of the last attempt to delete an object. */
  readonly errorOf?: (key: string) => string | undefined;

  /** The obstacles that `ClusterReads` has found, by uid. */
  readonly obstacles?: ReadonlyMap<string, Obstacle & { readonly untilMs: number }>;
  /** The dependencies that existing or soon-to-be-created objects have on other objects. */
  readonly needs?: readonly Need[];
  /** The time at which `needs` expires and is read from the cluster again, in monotonic milliseconds. */
  readonly needsUntil?: number;

  /** Whether the kind is in the prune list, or every kind is pruned. */
  readonly isPrunable: (ref: ObjectRef) => boolean;
  /** Whether the kind is missing from the prune list. Default: false. */
  readonly isUnlisted?: (ref: ObjectRef) => boolean;
  /** See `PrunePolicy.isListExplicit`. */
  readonly isListExplicit?: boolean | undefined;
  /** How to treat objects that only another addon manager has applied. */
  readonly legacyPrune: "hold" | "auto" | "ignore";
  /** Pruning is disabled, for example by `--no-prune`. */
  readonly isOff: boolean;
  readonly pruneSettleMs: number;
  /** Default: any number of objects. */
  readonly pruneLimit?: PruneLimit | undefined;
  /** The number of the set's objects in the cluster. Only called if the limit is a percentage. */
  readonly countOurs: () => number;
  readonly pausedUntil?: PausedUntil | undefined;
  /** True if the removals are being executed. False for a plan, which lists the steps in order without waiting. */
  readonly isExecuting?: boolean;
  /** Monotonic milliseconds. */
  readonly now: number;
}

/** A live object that is not desired. */
export interface Removed {
  readonly live: LiveRecord;
  readonly entry: InventoryEntry;
  /** The file and the add-on that last declared the object, if known. */
  readonly file: string | undefined;
  readonly addon: string | undefined;
  readonly policy: RemovalPolicy;
  /**
   * Set if this object is deleted together with a webhook backend, Namespace or CRD, even though its own kind is not
   * pruned. `ref` names that other object.
   */
  readonly takenBy?: { readonly ref: ObjectRef; readonly isDue: boolean } | undefined;
}

/** All removed objects, with the outcomes of the rules that have run so far. */
export interface Batch {
  /** All removed objects except the ignored ones. */
  readonly objects: readonly Removed[];
  get(key: string): Removed | undefined;
  outcomeOf(key: string): Outcome | undefined;
  /** Whether no rule holds the object. Its deletion may still be delayed. */
  isDeleting(key: string): boolean;
  /** Whether the object is deleted now, or is reported as waiting for deletion. */
  isBeingRemoved(key: string): boolean;
  /** Whether the object is being deleted or its deletion is held. False for leftovers and objects that are always kept. */
  mayGo(key: string): boolean;
  /** Whether a user confirmed this deletion. Rules must not use it to skip a finding that the user was not shown. */
  isRequested(live: LiveRecord): boolean;
}

/** One row of the table of rules. */
export type Rule = ObjectRule | BatchRule;

interface RuleRow {
  readonly name: string;
  /** The rule's row in docs/reference/prune.md. Undefined if that page does not list the rule. */
  readonly doc?: readonly [condition: string, outcome: string];
}

/** A rule about one object. */
export interface ObjectRule extends RuleRow {
  readonly find: (object: Removed, facts: PruneFacts) => Found | undefined;
}

/**
 * A rule whose result depends on which other objects are deleted. It returns findings by object key. If it returns several
 * for one key, only the first is used.
 */
export interface BatchRule extends RuleRow {
  readonly findAll: (batch: Batch, facts: PruneFacts) => Iterable<readonly [key: string, found: Found]>;
}

/** Looks up what is known about a removed object. */
export function removedOf(live: LiveRecord, facts: Pick<PruneFacts, "inventory" | "source" | "policies">): Removed {
  const entry = facts.inventory.of(live.key);
  const file = entry.files[0] ?? facts.source?.fileOf?.(live.ref);
  const addon = live.package ?? (file === undefined ? facts.inventory.addonOf(live.key) : addonOfFile(file));
  return { live, entry, file, addon, policy: facts.policies?.of(addon) ?? {} };
}
