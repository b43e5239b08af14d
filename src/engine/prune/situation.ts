import type { Clock } from "../../base/async/index.ts";
import type { GroupKind } from "../../kubernetes/object/index.ts";
import type { PrunePolicy } from "../engine-types.ts";
import type { LiveRecord } from "../live/record.ts";
import type { ObjectRow, Objects } from "../objects.ts";
import type { PruneFacts, Rollout } from "./facts.ts";
import type { Starts } from "./starts.ts";
import type { RemovalVerdicts } from "./verdicts.ts";

/** The parts of the engine from which the inputs of the prune rules are collected. */
export interface Situation {
  readonly clock: Clock;
  readonly prune: PrunePolicy;
  readonly objects: Objects;
  readonly verdicts: RemovalVerdicts;
}

/** The inputs of the prune rules that `RemovalJudge` supplies. */
type GivenFacts = Required<
  Pick<PruneFacts, "obstacles" | "needs" | "needsUntil" | "isExecuting" | "isOff" | "isInitialSearch">
> &
  Pick<PruneFacts, "pausedUntil">;

/** Collects the inputs for one run of the prune rules. */
export function factsOf(
  situation: Situation,
  given: GivenFacts,
  starts: Pick<Starts, "whyStarting"> | undefined,
): PruneFacts {
  const { clock, objects, prune, verdicts } = situation;
  const uids = new Set<string>();
  for (const { desired, live } of objects.all) if (desired !== undefined && live !== undefined) uids.add(live.uid);
  return {
    ...given,
    needs: given.needs.filter(({ by }) => exists(objects.get(by))),
    desired: objects.desired,
    verdictOf: (object) => verdicts.of(object),
    isDesiredUid: (uid) => uids.has(uid),
    isPrunable: (ref) => isPrunable(prune, ref),
    isUnlisted: (ref) => !isListed(prune, ref),
    legacyPrune: prune.ignoresLegacy === true ? "ignore" : prune.legacy,
    isListExplicit: prune.isListExplicit,
    order: verdicts.order,
    errorOf: (key) => {
      const failure = objects.get(key)?.failure;
      return failure?.isQuick === false ? failure.error.message : undefined;
    },
    rolloutOf: (key) => {
      const rollout = rolloutOf(objects.get(key), given.isExecuting);
      return rollout && { ...rollout, unready: rollout.unready ?? starts?.whyStarting(objects.get(key)) };
    },
    wallNow: clock.now(),
    now: clock.monotonic(),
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

/** Undefined while the manifest is not applied: the rule `change-incomplete` covers that, and a plan assumes success. */
function rolloutOf(row: ObjectRow | undefined, isExecuting: boolean): Rollout | undefined {
  const { desired, live, decision, failure } = row ?? {};
  if (live === undefined) {
    const isMissing = isExecuting && decision?.kind === "step" && failure === undefined;
    return isMissing ? { unready: "it does not exist yet", hasReadyPod: false } : undefined;
  }
  if (desired === undefined || (desired.mode === "Reconcile" && live.applied !== desired.digest)) return undefined;
  const unready = live.readiness === "Current" ? undefined : (live.unready ?? "its status is not known yet");
  return { unready, hasReadyPod: live.pods?.ready !== 0 };
}

function exists(row: ObjectRow | undefined): boolean {
  return row?.live !== undefined || (row?.desired !== undefined && row.decision.kind !== "converged");
}

function isListed({ kinds }: PrunePolicy, ref: GroupKind): boolean {
  return kinds.some(({ kind, group }) => kind === ref.kind && group === ref.group);
}
