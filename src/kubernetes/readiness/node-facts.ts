// Reduces a Node, and a DaemonSet's manifest, to the facts that tell a node's own trouble from that of an upgrade. Pure.
import { type KubeObject, listOf, pathOf, textOf } from "../object/index.ts";
import { changedAt, conditionOf, timeOf, wordsOf } from "./fields.ts";

/** A summary of one Node's state. Times are in milliseconds since the epoch, as recorded by the cluster's clocks. */
export interface NodeFacts {
  readonly name: string;
  readonly createdAt: number;
  /** Changes with each reboot. */
  readonly bootId: string;
  /** `other` is a node that is silent, starting, shutting down, or not ready for a reason other than its network. */
  readonly state: "ready" | "no-network" | "other";
  /** For `no-network`: the node's own words, and since when it has reported them. */
  readonly message: string;
  readonly since: number | undefined;
  /** Set if only the condition `NetworkUnavailable` says so. A network plugin may set that whenever its Pod stops. */
  readonly isFromPlugin?: true;
  /** Set while its `Ready` condition is `Unknown`: since when, or 0 if the status does not say. */
  readonly lostAt: number | undefined;
  /** Set while its `Ready` condition is `True`, if the status says since when. */
  readonly readySince: number | undefined;
  /** Set while its kubelet reports that the node is shutting down or starting. */
  readonly rebootedAt: number | undefined;
  readonly isCordoned: boolean;
  readonly isControlPlane: boolean;
  /** The taints that keep new Pods away. */
  readonly taints: readonly Taint[];
}

/** A taint of a Node. An absent value is "". */
export interface Taint {
  readonly key: string;
  readonly value: string;
  readonly effect: string;
}

/** The kubelet's reason is `KubeletNotReady` for every cause. Only the message, a list of all causes, tells them apart. */
const NO_NETWORK = /network not ready|NetworkReady=false|NetworkPluginNotReady/;
const REBOOTING = /status check may not have completed yet|node is shutting down/;
const ROLES = ["control-plane", "master"].map((role) => `node-role.kubernetes.io/${role}`);
/** The DaemonSet controller adds tolerations for these taints to each Pod. */
const OF_DAEMONS = [
  ...["not-ready", "unreachable"].map((name) => [name, "NoExecute"]),
  ...["disk-pressure", "memory-pressure", "pid-pressure", "unschedulable"].map((name) => [name, "NoSchedule"]),
].map(([name, effect]) => ({ key: `node.kubernetes.io/${name}`, operator: "Exists", effect }));
const OF_HOST_NETWORK = { key: "node.kubernetes.io/network-unavailable", operator: "Exists", effect: "NoSchedule" };
const CNI_PATH = /(^|\/)(cni|net\.d)(\/|$)/;

/** Summarises the state of one Node. */
export function nodeFacts(node: KubeObject): NodeFacts {
  const ready = conditionOf(node, "Ready");
  const unavailable = conditionOf(node, "NetworkUnavailable");
  const lacksPlugin = ready.status === "False" && NO_NETWORK.test(ready.message) && !REBOOTING.test(ready.message);
  // Some network plugins report their failure themselves, while the kubelet still finds their configuration valid.
  const cause = lacksPlugin ? ready : ready.status === "True" && unavailable.status === "True" && unavailable;
  return {
    name: node.metadata.name ?? "",
    createdAt: timeOf(node.metadata.creationTimestamp) ?? 0,
    bootId: textOf(node, "status", "nodeInfo", "bootID"),
    state: cause ? "no-network" : ready.status === "True" ? "ready" : "other",
    message: cause ? wordsOf(cause, cause.type) : "",
    since: cause ? changedAt(node, cause.type) : undefined,
    ...(cause === unavailable && { isFromPlugin: true }),
    lostAt: ready.status === "Unknown" ? (changedAt(node, "Ready") ?? 0) : undefined,
    readySince: ready.status === "True" ? changedAt(node, "Ready") : undefined,
    rebootedAt: ready.status === "False" && REBOOTING.test(ready.message) ? changedAt(node, "Ready") : undefined,
    isCordoned: pathOf(node, "spec", "unschedulable") === true,
    isControlPlane: ROLES.some((label) => node.metadata.labels?.[label] !== undefined),
    taints: listOf(pathOf(node, "spec", "taints"))
      .map((taint) => ({ key: textOf(taint, "key"), value: textOf(taint, "value"), effect: textOf(taint, "effect") }))
      .filter(({ effect }) => effect !== "PreferNoSchedule"),
  };
}

/** Returns the test of whether a DaemonSet's new Pods tolerate a taint. */
export function tolerationOf(daemonSet: KubeObject): (taint: Taint) => boolean {
  const declared = listOf(pathOf(daemonSet, "spec", "template", "spec", "tolerations"));
  const all = [...declared, ...OF_DAEMONS, ...(usesHostNetwork(daemonSet) ? [OF_HOST_NETWORK] : [])];
  return ({ key, value, effect }) =>
    all.some(
      (each) =>
        ["", key].includes(textOf(each, "key")) &&
        ["", effect].includes(textOf(each, "effect")) &&
        (textOf(each, "operator") === "Exists" || textOf(each, "value") === value),
    );
}

/** Whether a workload's Pods use the host network, as those of a network plugin must. */
export function usesHostNetwork(workload: KubeObject): boolean {
  return pathOf(workload, "spec", "template", "spec", "hostNetwork") === true;
}

/** Whether a workload's Pods mount one of the node's CNI directories, as a network plugin does to install itself. */
export function mountsCniDirectory(workload: KubeObject): boolean {
  const volumes = listOf(pathOf(workload, "spec", "template", "spec", "volumes"));
  return volumes.some((volume) => CNI_PATH.test(textOf(volume, "hostPath", "path")));
}
