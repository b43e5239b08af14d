// Decides from Nodes and Pods whether the upgrade of a host-network DaemonSet has broken a node's network. Pure.
import type { NodeFacts, PodFacts, WorkloadFacts } from "../../../kubernetes/readiness/index.ts";
import type { UpgradedNodes } from "../../state/config-maps/saved-health.ts";

/** An upgrade that may have taken a node's network down. */
export interface Suspect {
  readonly nodes: UpgradedNodes;
  readonly mountsCni: boolean;
  /**
   * The DaemonSet with its Pods. `unapplied` if the DaemonSet still has its former template, and undefined if it could
   * not be read.
   */
  readonly workload: WorkloadFacts | "unapplied" | undefined;
  /** The nodes that have not yet used up their time for a restart of the network plugin. */
  readonly spared?: ReadonlySet<string>;
}

/**
 * A node's failure counts against a new Pod if the failure began at most `beforeMs` before the Pod's creation, while the
 * old Pod stopped, and at most `afterMs` after the creation, which leaves time to pull the images.
 */
const AROUND_POD = { beforeMs: 60_000, afterMs: 600_000 } as const;
/** The cluster records times in whole seconds. */
const SECOND_MS = 1_000;
/** Pods that were created within this time of each other are equally likely causes. */
const TOGETHER_MS = 2_000;
/** The nodes are read before the Pods, so a node's condition may be older than the readiness of its Pod. */
const JUST_READY_MS = 3_000;

/**
 * Updates the lists of nodes with a new reading. A node that is silent, has rebooted or is unready for another reason is no
 * evidence until it has been ready again. A node that already counts against the upgrade does so until it is ready.
 *
 * @param rebooted the nodes whose boot ID has changed since the last reading
 */
export function observeNodes(
  known: UpgradedNodes,
  nodes: readonly NodeFacts[],
  rebooted: ReadonlySet<string>,
): UpgradedNodes {
  const wasDown = new Set(known.down);
  const wasExcused = new Set(known.excused);
  const unready = nodes.filter(({ state }) => state !== "ready");
  // Only the first reading needs the nodes' clocks. It normally precedes the upgrade.
  const wasUnready = ({ name, since = 0 }: NodeFacts): boolean =>
    known.excused === undefined ? since <= known.since : wasExcused.has(name);
  const isExcused = (node: NodeFacts): boolean =>
    node.state === "other" || rebooted.has(node.name) || node.createdAt + SECOND_MS > known.since || wasUnready(node);
  return {
    since: known.since,
    down: unready.filter(({ name }) => wasDown.has(name)).map(({ name }) => name),
    excused: unready.filter((node) => !wasDown.has(node.name) && isExcused(node)).map(({ name }) => name),
  };
}

/** The nodes that have lost their network since the last reading. Only the Pods can show which upgrade did that. */
export function undecidedNodes(
  { down, excused = [] }: UpgradedNodes,
  nodes: readonly NodeFacts[],
): readonly NodeFacts[] {
  const decided = new Set([...down, ...excused]);
  return nodes.filter(({ name, state }) => state === "no-network" && !decided.has(name));
}

/**
 * Assigns each undecided node to the upgrade that has replaced its Pod, and returns the new lists of each suspect. If several
 * upgrades have done so, it is the one that mounts a CNI directory, or else the last one. A node whose plugin only
 * restarts stays undecided.
 *
 * @param readAt when the nodes were read, in milliseconds since the epoch
 */
export function blameUpgrades(
  suspects: readonly Suspect[],
  nodes: readonly NodeFacts[],
  readAt: number,
): readonly UpgradedNodes[] {
  const all = suspects.map((suspect) => ({
    ...suspect,
    undecided: new Set(undecidedNodes(suspect.nodes, nodes)),
    down: new Set(suspect.nodes.down),
    excused: new Set(suspect.nodes.excused),
  }));
  for (const node of nodes) {
    const open = all.filter(({ undecided }) => undecided.has(node));
    if (open.some(({ workload }) => workload === undefined) || awaitsPod(open, node, readAt)) continue;
    const times = open.map((suspect) => ({ suspect, at: replacedAt(suspect.workload, node) }));
    const replaced = times.flatMap(({ suspect, at }) => (typeof at === "number" ? [{ suspect, at }] : []));
    const plugins = replaced.filter(({ suspect }) => suspect.mountsCni);
    const lastAt = Math.max(...replaced.map(({ at }) => at));
    const likely = plugins.length > 0 ? plugins : replaced.filter(({ at }) => at >= lastAt - TOGETHER_MS);
    const isExplained = (): boolean => all.some(({ down }) => down.has(node.name));
    if (!isExplained()) for (const { suspect } of likely) suspect.down.add(node.name);
    for (const { suspect, at } of times)
      if (!suspect.down.has(node.name) && (at !== "no-pod" || isExplained())) suspect.excused.add(node.name);
  }
  return all.map(({ nodes: { since }, down, excused }) => ({ since, down: [...down], excused: [...excused] }));
}

/** Whether a node may still wait for its plugin's new Pod. Calico, for one, sets `NetworkUnavailable` whenever its Pod stops. */
function awaitsPod(suspects: readonly Suspect[], node: NodeFacts, readAt: number): boolean {
  const involved = suspects.filter(({ workload }) => replacedAt(workload, node) !== "unrelated");
  const plugins = involved.filter(({ mountsCni }) => mountsCni);
  const likely = plugins.length > 0 ? plugins : involved;
  return node.isFromPlugin === true && likely.some((suspect) => isRestarting(suspect, node, readAt));
}

function isRestarting({ workload, spared }: Suspect, node: NodeFacts, readAt: number): boolean {
  if (typeof workload !== "object" || spared?.has(node.name) !== true) return false;
  const pods = workload.pods.filter((pod) => pod.node === node.name);
  const isSettled = ({ isReady, deletedAt, createdAt, readySince = createdAt }: PodFacts): boolean =>
    isReady && deletedAt === undefined && readySince + JUST_READY_MS <= readAt;
  return pods.length === 0 || !pods.every(isSettled);
}

/** When the upgrade replaced the node's Pod, if that can explain the node's failure. */
function replacedAt(workload: Suspect["workload"], node: NodeFacts): number | "unrelated" | "no-pod" {
  if (typeof workload !== "object") return "unrelated";
  const pods = workload.pods.filter((pod) => pod.node === node.name);
  if (pods.length === 0) return "no-pod";
  const updated = pods.find(({ revision }) => revision === workload.updateRevision);
  if (updated === undefined) return pods.find(({ deletedAt }) => deletedAt !== undefined)?.deletedAt ?? "unrelated";
  const delayMs = (node.since ?? updated.createdAt) - updated.createdAt;
  return delayMs >= -AROUND_POD.beforeMs && delayMs <= AROUND_POD.afterMs ? updated.createdAt : "unrelated";
}
