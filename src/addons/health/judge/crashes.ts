// Which exits of containers count against a version.
import type { Exit, PodFacts } from "../../../kubernetes/readiness/index.ts";
import type { PodSubject } from "../../state/config-maps/saved-watches.ts";
import type { Facts, WorkloadPods } from "./facts.ts";
import { type Baseline, NODE_STARTS_MS, nodeStartOf, wholeSeconds } from "./pod-rules.ts";
import { stableMsOf } from "./timer.ts";

/** Times are milliseconds since the epoch. */
export interface Crashes {
  readonly firstAt: number;
  readonly lastAt: number;
  /** The Pod of the last one, and how its container has ended. */
  readonly pod: string;
  readonly exit: string;
  /** One container has exited twice, or a tenth of the Pods once, and at least two. */
  readonly areMany: boolean;
}

/** Which exits count. */
export interface CrashWindow {
  /** The exits of a Pod count from this time on. */
  since(pod: PodFacts): number;
  /** An outage explains the exit of a container that has started up to this time. */
  readonly excusedUntil: number;
}

type Workload = Pick<WorkloadPods, "pods" | "wanted" | "nodes">;

/** Undefined if there are none. An exit does not count if its Pod is terminating, or if its node is lost, cordoned or gone. */
export function crashesIn({ pods, wanted, nodes }: Workload, window: CrashWindow): Crashes | undefined {
  const isLeaving = ({ deletedAt, node }: PodFacts): boolean => {
    const { lostAt, isCordoned = false, isDeleted = false } = nodes.get(node) ?? {};
    return deletedAt !== undefined || lostAt !== undefined || isCordoned || isDeleted;
  };
  const exits = pods
    .filter((pod) => pod.exits.length > 0 && !isLeaving(pod))
    .flatMap((pod) => exitsOf(pod, window).map((exit) => ({ ...exit, pod: pod.name })))
    .sort((a, b) => a.finishedAt - b.finishedAt);
  const last = exits.at(-1);
  if (last === undefined) return undefined;
  const repeated = exits.filter(({ isRepeated }) => isRepeated);
  return {
    firstAt: Math.min(exits[0]?.finishedAt ?? Infinity, ...repeated.map(({ startedAt }) => startedAt)),
    lastAt: last.finishedAt,
    pod: last.pod,
    exit: last.message,
    areMany: repeated.length > 0 || new Set(exits.map(({ pod }) => pod)).size >= Math.max(2, wanted / 10),
  };
}

function exitsOf(pod: PodFacts, { since, excusedUntil }: CrashWindow): readonly Exit[] {
  const from = wholeSeconds(since(pod));
  return (
    pod.exits
      .filter(({ startedAt, finishedAt }) => finishedAt >= from && startedAt > excusedUntil)
      // The status has only the last run. If that began within the time, the run before it has ended within the time.
      .map((exit) => ({ ...exit, isRepeated: exit.isRepeated && exit.startedAt >= from }))
      .filter(({ isClean, isRepeated }) => !isClean || isRepeated)
  );
}

/**
 * Until when a Pod's exits belong to the start of its node, on which the network may not work yet; 0 if they never do. A node
 * that was up at the apply has finished its start, unless the earlier Pod had trouble there.
 */
export function startEndsAt(
  pod: PodFacts,
  workload: Pick<WorkloadPods, "kind" | "nodes">,
  { since, unreadyOn, reboots }: Pick<PodSubject, "since" | "unreadyOn"> & Pick<Baseline, "reboots">,
): number {
  const startedAt = nodeStartOf(pod, workload, reboots);
  return startedAt > since || unreadyOn?.includes(pod.node) ? startedAt + NODE_STARTS_MS : 0;
}

/** See {@link CrashWindow.excusedUntil}. An outage that was over before the Pods first ran at `ranAt` explains nothing. */
export function excusedUntil({ outage, limitMs, watchMs }: Facts, ranAt: number): number {
  // A Service needs a moment to route to the Pods that have recovered.
  return outage.endedAt > ranAt ? outage.endedAt + stableMsOf(limitMs || watchMs) : 0;
}
