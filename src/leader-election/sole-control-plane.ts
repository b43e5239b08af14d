import { messageOf } from "../errors/index.ts";
import { defineResource, type KubeClient } from "../kube/index.ts";
import { isHolder } from "./holder.ts";

const NODES = defineResource("v1", "Node", "nodes", { namespaced: false });
const CONTROL_PLANE = "node-role.kubernetes.io/control-plane";

/**
 * Returns undefined if this host is provably the only control-plane node, and otherwise the reason why that is not proven.
 * Finding no control-plane Nodes proves nothing, because hosted control planes have none.
 */
export async function obstacleToSoleControlPlane(
  client: KubeClient,
  hostname: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const names: string[] = [];
  try {
    for await (const { objects } of client.list(NODES, { signal, labelSelector: CONTROL_PLANE }))
      names.push(...objects.map(({ metadata }) => metadata.name ?? ""));
  } catch (error) {
    return `the control-plane nodes cannot be listed: ${messageOf(error)}`;
  }
  const [only, ...others] = names;
  if (only === undefined) return `no Node is labelled ${CONTROL_PLANE}`;
  if (others.length > 0) return `there are ${names.length} control-plane nodes`;
  return isHolder(only, hostname) ? undefined : `the control-plane node is ${only}, and this host ${hostname}`;
}
