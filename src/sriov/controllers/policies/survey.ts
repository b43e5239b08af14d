import { isKeelsonError, KeelsonError } from "../../../base/errors/index.ts";
import type { ApiResource, KubeClient, RequestOptions } from "../../../kubernetes/client/index.ts";
import { isJsonObject, type KubeObject } from "../../../kubernetes/object/index.ts";
import {
  CONFIG_MAPS,
  CONFIG_NAME,
  CONFIGS,
  listObjects,
  NODE_STATES,
  NODES,
  type OperatorConfig,
  POLICIES,
  POOLS,
  parseConfig,
  parseNodePool,
  parsePolicy,
  parseSupportedNics,
  SUPPORTED_NICS,
} from "../api/index.ts";
import type { PolicyCluster } from "./plan.ts";
import { PLUGIN_MAP, projectPluginMap } from "./plugin-map.ts";
import { projectPolicyNode, projectPolicyNodeState } from "./records.ts";
import { judgeFields } from "./working-objects.ts";

type Mode = Pick<PolicyCluster, "isPost16" | "isOpenshift">;

/** A snapshot of the cluster, as CLI commands read it. */
export interface PolicySurvey {
  readonly cluster: PolicyCluster;
  readonly nodes: readonly KubeObject[];
  readonly states: readonly KubeObject[];
  /** The ConfigMap `supported-nic-ids`. */
  readonly nicList?: KubeObject | undefined;
}

/**
 * Reads all inputs of the policy controller. Without `modeOf`, the mode is 1.6.
 *
 * @throws KeelsonError NotFound if there is no SriovOperatorConfig
 */
export async function surveyPolicies(
  client: KubeClient,
  namespace: string,
  { modeOf, ...options }: RequestOptions & { readonly modeOf?: (config: OperatorConfig) => Mode | Promise<Mode> },
): Promise<PolicySurvey> {
  const list = (resource: ApiResource): Promise<readonly KubeObject[]> =>
    listObjects(client, resource, resource.namespaced ? { namespace, ...options } : options);
  const find = (resource: ApiResource, name: string): Promise<KubeObject | undefined> =>
    client.get(resource, { namespace, name }, options).catch((error: unknown) => {
      if (isKeelsonError(error, "NotFound")) return undefined;
      if (!isKeelsonError(error, "NoMatch")) throw error;
      const message = `the cluster has no ${resource.kind}: the SR-IOV operator's CRDs are not installed (deploy/crds), or this is another cluster`;
      throw new KeelsonError("NoMatch", message, { disposition: "user", cause: error });
    });
  const [config, nics, map] = await Promise.all([
    find(CONFIGS, CONFIG_NAME),
    find(CONFIG_MAPS, SUPPORTED_NICS),
    find(CONFIG_MAPS, PLUGIN_MAP),
  ]);
  if (config === undefined) {
    const object = `SriovOperatorConfig ${namespace}/${CONFIG_NAME}`;
    const message = `${object} does not exist: create it, or pass the operator's namespace with -n or NAMESPACE`;
    throw new KeelsonError("NotFound", message, { object, disposition: "user" });
  }
  const [nodes, states, policies, pools] = await Promise.all([NODES, NODE_STATES, POLICIES, POOLS].map(list));
  const records = (states ?? []).map(projectPolicyNodeState);
  const cluster: PolicyCluster = {
    config: parseConfig(config),
    ...(await modeOf?.(parseConfig(config))),
    nodes: (nodes ?? []).map(projectPolicyNode),
    states: new Map(records.map((state) => [state.name, state])),
    policies: (policies ?? []).map(parsePolicy),
    pools: (pools ?? []).map(parseNodePool),
    nics: parseSupportedNics(isJsonObject(nics?.data) ? nics.data : {}),
    pluginMap: map === undefined ? undefined : projectPluginMap(map),
  };
  return {
    cluster: judgeFields(cluster),
    nodes: nodes ?? [],
    states: states ?? [],
    nicList: nics,
  };
}
