/**
 * # controllers/sriov/policies: turns policies into node configuration
 *
 * SriovNetworkNodePolicies become the spec of each node's SriovNetworkNodeState, which its config daemon applies, and
 * the device plugin's configuration, a ConfigMap with an entry for each node. `plan.ts` plans all nodes in one pure
 * function, and `pass.ts` writes the differences.
 *
 * Invariants: only differences are written, because a new generation makes the config daemon check its NICs; an invalid
 * policy keeps its existing configuration and does not block other policies; changes to a node that another program
 * configured wait for confirmation; every decision is based on the cluster state, never on in-memory state.
 *
 * This controller does not configure NICs or drain nodes.
 */

export {
  createPolicyController,
  type PolicyControllerOptions,
  type PolicyInformers,
  plannedSpecs,
} from "./controller.ts";
export { PLUGIN_MAP, type PluginMap, projectPluginMap } from "./plugin-map.ts";
export { type PolicyNode, type PolicyNodeState, projectPolicyNode, projectPolicyNodeState } from "./records.ts";
export {
  planReport,
  type SriovNodeChange,
  type SriovPlanReport,
  type SriovProblem,
  type SriovStatusReport,
  statusReport,
} from "./reports.ts";
export { type PolicySurvey, surveyPolicies } from "./survey.ts";
export { confirmNodes } from "./takeover.ts";
export { surveyWorkloads } from "./workloads.ts";
