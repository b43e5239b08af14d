import type { Clock } from "../../async/index.ts";
import type { GroupKind } from "../../object/index.ts";
import { policiesFrom } from "../deprecated-policies.ts";
import type { PrunePolicy } from "../engine-types.ts";
import type { LiveRecord } from "../live/record.ts";
import type { ObjectRow, Objects } from "../objects.ts";
import type { RemovalPolicies, RemovalPolicy } from "../removal-policy.ts";
import type { Changes } from "./changes.ts";
import type { PruneFacts, Removed } from "./facts.ts";
import type { Inventory } from "./inventory.ts";
import type { RemovalSource } from "./removal-source.ts";
import { sameChangeAs, type Unapplied, unappliedOf } from "./unapplied.ts";

/** The parts of the engine from which the inputs of the prune rules are collected. */
export interface Situation {
  readonly clock: Clock;
  readonly prune: PrunePolicy;
  readonly objects: Objects;
  readonly source?: RemovalSource | undefined;
  readonly inventory: Inventory;
  readonly changes: Changes;
}

/** The inputs of the prune rules that `RemovalJudge` supplies. */
type GivenFacts = Required<Pick<PruneFacts, "obstacles" | "needs" | "needsUntil" | "isExecuting" | "isOff">> &
  Pick<PruneFacts, "pausedUntil">;

/** Collects the inputs for one run of the prune rules. */
export function factsOf(situation: Situation, given: GivenFacts): PruneFacts {
  const { clock, objects, prune, source, inventory, changes } = situation;
  const uids = new Set<string>();
  for (const { desired, live } of objects.all) if (desired !== undefined && live !== undefined) uids.add(live.uid);
  return {
    ...given,
    needs: given.needs.filter(({ by }) => exists(objects.get(by))),
    desired: objects.desired,
    inventory,
    source,
    isDesiredUid: (uid) => uids.has(uid),
    isPrunable: (ref) => isPrunable(prune, ref),
    isUnlisted: (ref) => !isListed(prune, ref),
    legacyPrune: prune.ignoresLegacy === true ? "ignore" : prune.legacy,
    isListExplicit: prune.isListExplicit,
    policies: cached(policiesOf(situation)),
    order: prune.order,
    unappliedWith: unappliedWith(situation, given.isExecuting),
    changeOf: (key) => changes.thatRemoved(key)[0],
    errorOf: (key) => {
      const failure = objects.get(key)?.failure;
      return failure?.isQuick === false ? failure.error.message : undefined;
    },
    now: clock.monotonic(),
    pruneSettleMs: prune.settleMs,
    pruneLimit: prune.limit,
    leaving: leavingIn(objects),
    countOurs: () => [...objects.all].filter(({ live }) => live?.isProven).length,
  };
}

/** Whether objects of a kind are pruned. */
export function isPrunable(prune: PrunePolicy, ref: GroupKind): boolean {
  return prune.allKinds || isListed(prune, ref);
}

/**
 * The objects that have the set's labels but are not desired. Empty if Keelson has only part of the desired objects
 * (`isPartial`).
 */
export function candidatesIn({ objects, prune }: Situation): readonly LiveRecord[] {
  return prune.isPartial === true ? [] : [...objects.candidates].flatMap(({ live }) => live ?? []);
}

/** The removed objects that are terminating. */
export function leavingIn({ open }: Objects): readonly LiveRecord[] {
  return [...open].flatMap(({ desired, live }) => (desired === undefined && live ? [live] : []));
}

/**
 * The objects and packages that are not applied yet. Empty if the set has no manifest source, as for the objects that the
 * SR-IOV operator deploys. The desired objects of such a set are all computed at once.
 */
export function unappliedIn(situation: Situation): readonly Unapplied[] {
  const { objects, source, changes } = situation;
  if (source === undefined) return [];
  return unappliedOf(objects.open, { ...objects.desired, policies: policiesOf(situation) }, { changes, source });
}

function exists(row: ObjectRow | undefined): boolean {
  return row?.live !== undefined || (row?.desired !== undefined && row.decision.kind !== "converged");
}

function isListed({ kinds }: PrunePolicy, ref: GroupKind): boolean {
  return kinds.some(({ kind, group }) => kind === ref.kind && group === ref.group);
}

function policiesOf({ objects, prune }: Situation): RemovalPolicies {
  return objects.desired.policies ?? policiesFrom(objects.desired, prune);
}

/**
 * Implements `PruneFacts.unappliedWith`, with a cache for each add-on and change. For a plan, pending applies are assumed
 * to succeed.
 */
function unappliedWith(situation: Situation, isExecuting: boolean): (object: Removed) => readonly Unapplied[] {
  const all = unappliedIn(situation).filter(
    ({ state, file }) => isExecuting || state === "failed" || file === undefined,
  );
  const known = new Map<string, readonly Unapplied[]>();
  const growing = all.filter(({ isNew, mayDeclare }) => isNew && mayDeclare !== undefined);
  return ({ live: { key, ref }, addon, entry }) => {
    if (all.length === 0) return all;
    const id = `${addon} ${entry.changes}`;
    const found = known.get(id) ?? all.filter(sameChangeAs({ key, addon }, situation.changes));
    known.set(id, found);
    const naming = growing.filter((each) => each.addon !== addon && !found.includes(each) && each.mayDeclare?.(ref));
    return naming.length === 0 ? found : [...found, ...naming];
  };
}

/** Caches the policy of each add-on. */
function cached(policies: RemovalPolicies): Pick<RemovalPolicies, "of"> {
  const known = new Map<string | undefined, RemovalPolicy>();
  return {
    of(addon) {
      const policy = known.get(addon) ?? policies.of(addon);
      known.set(addon, policy);
      return policy;
    },
  };
}
