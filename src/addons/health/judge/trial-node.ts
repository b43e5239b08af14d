// Which node gets the new Pod of a trial.
import type { NodeFacts, PodFacts } from "../../../kubernetes/readiness/index.ts";
import type { Candidates, ObjectFacts, TrialFacts } from "./facts.ts";
import { isLiving, isUpdated } from "./pod-rules.ts";

/** What the choice for one DaemonSet depends on. */
interface Choice extends Candidates, Pick<TrialFacts, "isTaken"> {
  /** The nodes that got the new Pod in a trial whose record is lost. */
  readonly tried: ReadonlySet<string>;
  /** The add-on's other DaemonSets that have no node yet. */
  readonly siblings: readonly ReadonlyMap<string, PodFacts>[];
  /** The nodes of those that have one. */
  readonly shared: ReadonlySet<string>;
}

type Preference = (node: NodeFacts, pod: PodFacts, choice: Choice) => boolean;

/** The most important first. */
const PREFERENCES: readonly Preference[] = [
  // It has nothing to lose, and shows whether the version repairs it.
  ({ name }, _, { broken }) => broken.has(name),
  ({ name }, _, { tried }) => tried.has(name),
  ({ name }, { isReady }, { tried }) => tried.has(name) && !isReady,
  ({ state }) => state === "ready",
  (_, { isReady }) => isReady,
  // One node for all of an add-on's DaemonSets risks the least, and shows whether they work together.
  ({ name }, _, { shared }) => shared.has(name),
  ({ name }, _, { siblings }) => siblings.every((pods) => pods.has(name)),
  ({ isCordoned }) => !isCordoned,
  ({ isControlPlane }) => !isControlPlane,
  // An autoscaler may only taint a node that it is about to remove.
  ({ taints }) => taints.length === 0,
  ({ name }, _, { own }) => !own.has(name),
  ({ name }, _, { isTaken }) => !isTaken(name),
  (_, { hasProblem }) => hasProblem !== true,
];

/** The best of the nodes that have a Pod of a DaemonSet and would get a new one. Undefined if there is none. */
export function chooseNode(
  daemonSet: ObjectFacts,
  others: {
    readonly unplaced: readonly ObjectFacts[];
    readonly nodes: ReadonlySet<string>;
    readonly isResumed: boolean;
  },
  candidates: Candidates & Pick<TrialFacts, "isTaken">,
): NodeFacts | undefined {
  const pods = replaceablePods(daemonSet, candidates);
  const siblings = others.unplaced.map((each) => replaceablePods(each, candidates));
  const workload = daemonSet.pods;
  const updated = others.isResumed && workload ? workload.pods.filter((pod) => isUpdated(workload, pod)) : [];
  const choice = { ...candidates, siblings, tried: new Set(updated.map(({ node }) => node)), shared: others.nodes };
  let best = candidates.nodes.flatMap((node) => {
    const pod = pods.get(node.name);
    return pod === undefined ? [] : { node, pod };
  });
  for (const isPreferred of PREFERENCES) {
    const preferred = best.filter(({ node, pod }) => isPreferred(node, pod, choice));
    if (preferred.length > 0) best = preferred;
  }
  return best.map(({ node }) => node).sort((a, b) => (a.name < b.name ? -1 : 1))[0];
}

/** By node. A Pod stays on a node that gets a `NoSchedule` taint, but its successor would not start there. */
function replaceablePods({ pods, template }: ObjectFacts, { nodes }: Candidates): ReadonlyMap<string, PodFacts> {
  const closed = new Set(
    nodes.flatMap(({ name, taints }) => (taints.every((each) => template?.tolerates(each)) ? [] : name)),
  );
  return new Map(pods?.pods.filter((pod) => isLiving(pod) && !closed.has(pod.node)).map((pod) => [pod.node, pod]));
}
