import { expect, it } from "vitest";
import type { JsonObject, KubeObject } from "../../../object/index.ts";
import { parseConfig, parseSupportedNics } from "../api/index.ts";
import { projectPolicyNode, projectPolicyNodeState } from "./records.ts";
import { planReport, statusReport } from "./reports.ts";
import { INTERFACES, policy } from "./samples.case.ts";
import type { PolicySurvey } from "./survey.ts";

const GROUP = "sriovnetwork.openshift.io";
const WORKER = { "kubernetes.io/os": "linux", "node-role.kubernetes.io/worker": "" };

function survey(request: string, current: string, conditions: readonly JsonObject[] = []): PolicySurvey {
  const node: KubeObject = {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: "n1", labels: WORKER, annotations: { [`${GROUP}/state`]: request } },
  };
  const interfaces = INTERFACES.map((each, index) => ({ ...each, numVfs: index === 0 ? 2 : 0 }));
  const state: KubeObject = {
    apiVersion: `${GROUP}/v1`,
    kind: "SriovNetworkNodeState",
    metadata: { name: "n1", uid: "u", annotations: { [`${GROUP}/current-state`]: current } },
    spec: {},
    status: { syncStatus: "InProgress", interfaces, conditions },
  };
  const config = parseConfig({ apiVersion: `${GROUP}/v1`, kind: "SriovOperatorConfig", metadata: {}, spec: {} });
  const cluster = {
    config,
    nodes: [projectPolicyNode(node)],
    states: new Map([["n1", projectPolicyNodeState(state)]]),
    policies: [policy("a", { priority: 5 }), policy("b", { nodeSelector: { rack: "1" } })],
    pools: [],
    nics: parseSupportedNics({}),
    pluginMap: undefined,
  };
  return { cluster, nodes: [node], states: [state] };
}

const HELD = { type: "Draining", status: "True", reason: "EvictionRefused", message: "Pods cannot be evicted: a" };

it.each([
  { request: "Idle", current: "Idle", conditions: [], note: "" },
  { request: "Drain_Required", current: "Idle", conditions: [], note: "waits to be drained: queued in its pool" },
  { request: "Drain_Required", current: "Draining", conditions: [], note: "is being drained" },
  {
    request: "Drain_Required",
    current: "Draining",
    conditions: [HELD],
    note: "is being drained: Pods cannot be evicted: a",
  },
  {
    request: "Reboot_Required",
    current: "DrainComplete",
    conditions: [],
    note: "is drained, its config daemon is configuring it",
  },
])("tells what a node waits for: $request, $current", ({ request, current, conditions, note }) => {
  const { nodes, policies } = statusReport(survey(request, current, conditions));

  expect(nodes).toEqual([{ name: "n1", sync: "InProgress", vfsAsked: 4, vfsThere: 2, note }]);
  expect(policies.map(({ name, nodes: count }) => [name, count])).toEqual([
    ["a", 1],
    ["b", 0],
  ]);
});

it("lists policies that ask nothing of anybody, and cards that are asked for more than they can make", () => {
  const { cluster, nodes, states } = survey("Idle", "Idle");
  const [state] = states;
  const status = { interfaces: INTERFACES.map((each) => ({ ...each, totalvfs: 3 })) };

  const { problems } = statusReport({ cluster, nodes, states: state === undefined ? [] : [{ ...state, status }] });

  expect(problems).toEqual([
    { object: "SriovNetworkNodePolicy b", message: "its nodeSelector matches none of the operator's nodes" },
    { object: "Node n1", message: "ens0 supports 3 VFs, but policies request 4" },
  ]);
});

it("shows field by field what would change on a node", () => {
  const { nodes } = planReport(survey("Idle", "Idle"));

  expect(nodes).toMatchObject([
    {
      node: "n1",
      action: "configure",
      diff: [
        { path: "spec.interfaces" },
        { path: "devicePlugin.config" },
        { path: "devicePlugin.label", after: "Enabled" },
      ],
    },
  ]);
});
