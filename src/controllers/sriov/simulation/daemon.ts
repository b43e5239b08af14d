import type { Clock } from "../../../async/index.ts";
import { Controller, Informer, Manager, type Term, watch } from "../../../controller/index.ts";
import type { ApiResource, KubeClient } from "../../../kube/index.ts";
import { alwaysLeader } from "../../../leader-election/index.ts";
import type { Logger } from "../../../log/index.ts";
import { apiVersionOf, type KubeObject } from "../../../object/index.ts";
import { CURRENT_ANNOTATION, DESIRED_ANNOTATION, NODE_STATES, REQUEST_ANNOTATION } from "../api/index.ts";
import { type DaemonStep, nextStep } from "./node.ts";

export interface SimulationOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Logger;
  /** The operator's. */
  readonly namespace: string;
  /** How many nodes: `worker-1` and so on. */
  readonly nodes: number;
}

const MANAGER = "sriov-network-config-daemon";
const NODES: ApiResource = {
  group: "",
  version: "v1",
  kind: "Node",
  resource: "nodes",
  namespaced: false,
  verbs: ["get", "list", "watch", "patch"],
  subresources: ["status"],
};

/** Nodes that pretend to have SR-IOV cards, and a config daemon on each of them, until `signal` fires. */
export async function simulateNodes(options: SimulationOptions, signal: AbortSignal): Promise<void> {
  const { client, clock, log, namespace, nodes } = options;
  for (let number = 1; number <= nodes; number += 1) await createNode(client, `worker-${number}`);
  const requests = new Informer({
    resource: NODES,
    project: ({ metadata }) => metadata.annotations?.[REQUEST_ANNOTATION],
  });
  const states = new Informer<KubeObject>({ resource: NODE_STATES, namespace, project: (object) => object });
  const daemons = new Controller({
    name: "simulated-config-daemons",
    concurrency: Math.max(1, nodes),
    watches: [watch(states, ({ target }) => [target.name]), watch(requests, ({ target }) => [target.name])],
    async reconcile(name, term) {
      const state = states.get({ namespace, name });
      if (state === undefined) return;
      const request = requests.get({ namespace: "", name });
      const step = nextStep({ state, request, answer: state.metadata.annotations?.[CURRENT_ANNOTATION] });
      if (step !== undefined) await takeStep(step, { name, namespace, term });
    },
  });
  const manager = new Manager({ client, clock, log, elector: alwaysLeader("simulation") }, { name: "simulation" });
  await manager.add(daemons).run(signal);
}

async function createNode(client: KubeClient, name: string): Promise<void> {
  const labels = {
    "kubernetes.io/hostname": name,
    "kubernetes.io/os": "linux",
    "node-role.kubernetes.io/worker": "",
    "topology.kubernetes.io/zone": "a",
  };
  const node = { apiVersion: apiVersionOf(NODES), kind: NODES.kind, metadata: { name, labels } };
  await client.apply(NODES, { namespace: "", name }, JSON.stringify(node), { fieldManager: "kubelet" });
}

interface Place {
  readonly name: string;
  readonly namespace: string;
  readonly term: Term;
}

async function takeStep(step: DaemonStep, { name, namespace, term: { client } }: Place): Promise<void> {
  const options = { fieldManager: MANAGER, fieldValidation: "Ignore" } as const;
  const patch = (value: object) => ({ type: "merge", body: JSON.stringify(value) }) as const;
  const state = { namespace, name };
  if (step.kind === "report") {
    const { interfaces, syncStatus } = step;
    const status = patch({ status: { interfaces, syncStatus } });
    await client.patch(NODE_STATES, state, status, { ...options, subresource: "status" });
    return;
  }
  const asking = (annotation: string) => patch({ metadata: { annotations: { [annotation]: step.request } } });
  await client.patch(NODES, { namespace: "", name }, asking(REQUEST_ANNOTATION), options);
  await client.patch(NODE_STATES, state, asking(DESIRED_ANNOTATION), options);
}
