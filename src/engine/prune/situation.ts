import type { Clock } from "../../async/index.ts";
import { addonOf } from "../../manifest/index.ts";
import { describeRef, type GroupKind } from "../../object/index.ts";
import { policiesFrom } from "../deprecated-policies.ts";
import type { PrunePolicy } from "../engine-types.ts";
import type { LiveRecord } from "../live/record.ts";
import type { ObjectRow, Objects } from "../objects.ts";
import type { PendingVersion, RemovalPolicies, RemovalPolicy } from "../removal-policy.ts";
import type { PruneFacts } from "./facts.ts";
import type { Inventory } from "./inventory.ts";
import type { RemovalSource } from "./removal-source.ts";

/** The parts of the engine from which the inputs of the prune rules are collected. */
export interface Situation {
  readonly clock: Clock;
  readonly prune: PrunePolicy;
  readonly objects: Objects;
  readonly source?: RemovalSource | undefined;
  readonly inventory: Inventory;
}

/** The inputs of the prune rules that `RemovalJudge` supplies. */
type GivenFacts = Required<Pick<PruneFacts, "obstacles" | "needs" | "needsUntil" | "isExecuting" | "isOff">> &
  Pick<PruneFacts, "pausedUntil">;

/** Collects the inputs for one run of the prune rules. */
export function factsOf(situation: Situation, given: GivenFacts): PruneFacts {
  const { clock, objects, prune, source, inventory } = situation;
  const policies = objects.desired.policies ?? policiesFrom(objects.desired, prune);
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
    policies: cached(policies),
    order: prune.order,
    pending:
      source === undefined || policies.findingsOf !== undefined ? [] : [...policies.pending, ...failedIn(objects)],
    errorOf: (key) => {
      const failure = objects.get(key)?.failure;
      return failure?.isQuick === false ? failure.error.message : undefined;
    },
    now: clock.monotonic(),
    pruneSettleMs: prune.settleMs,
    dataSettleMs: prune.dataSettleMs,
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

/** The manifests that cannot be applied. A set without a source has none, because all of its objects are computed at once. */
function failedIn({ failed }: Objects): readonly PendingVersion[] {
  return [...failed].flatMap(({ desired, live, failure }) => {
    if (desired === undefined || failure === undefined || live?.applied === desired.digest) return [];
    const { manifest, digest, ref } = desired;
    const reason = `${describeRef(ref)} failed: ${failure.error.message}`;
    return { addon: addonOf(manifest), digest, isNew: live === undefined, isDelayed: false, state: "failed", reason };
  });
}

function exists(row: ObjectRow | undefined): boolean {
  return row?.live !== undefined || (row?.desired !== undefined && row.decision.kind !== "converged");
}

function isListed({ kinds }: PrunePolicy, ref: GroupKind): boolean {
  return kinds.some(({ kind, group }) => kind === ref.kind && group === ref.group);
}

/** Caches the policy of each add-on. */
function cached(policies: RemovalPolicies): NonNullable<PruneFacts["policies"]> {
  const known = new Map<string | undefined, RemovalPolicy>();
  return {
    originOf: (key) => policies.originOf?.(key),
    findingsOf: (key) => policies.findingsOf?.(key) ?? [],
    of(addon) {
      const policy = known.get(addon) ?? policies.of(addon);
      known.set(addon, policy);
      return policy;
    },
  };
}
