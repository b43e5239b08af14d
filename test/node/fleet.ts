import { join } from "node:path";
import { repositoryRoot } from "../control-plane/binaries.ts";
import { eventually } from "../control-plane/index.ts";
import { PATIENT, PLACED, prepare, STATIC_POD } from "./add-ons.ts";
import type { Cluster } from "./cluster.ts";

/** Keelson's resource usage. */
export interface Cost {
  readonly requests: number;
  readonly cpuSeconds: number;
  readonly megabytes: number;
}

/** The number of Pods that {@link rollOut} creates for this many nodes. */
export function podsOn(nodes: number): number {
  return Math.ceil((nodes * 20) / 3);
}

/** Starts Keelson's static Pod on a single-node cluster, and adds `nodes` simulated nodes. */
export async function prepareFleet(cluster: Cluster, nodes: number): Promise<void> {
  await prepare(cluster);
  await cluster.sh("node-1", `cp ${STATIC_POD} ${PLACED}`);
  cluster.simulate(nodes);
  await eventually("Keelson runs", () => cluster.keelson("status"), PATIENT);
  await eventually(
    "the nodes are Ready",
    async () => (await cluster.kubectl("get", "nodes", "-l", "simulated")).split(" Ready ").length > nodes,
    patience(nodes),
  );
}

/**
 * Adds an add-on with Pods on all simulated nodes, and waits until they all run. Returns Keelson's resource usage for that
 * rollout.
 */
export async function rollOut(cluster: Cluster, nodes: number): Promise<Cost> {
  const pods = podsOn(nodes);
  const before = await cost(cluster);
  const manifest = `sed 's/replicas: 0/replicas: ${pods}/' ${join(repositoryRoot, "test/node/fleet.yaml")}`;
  await cluster.sh("node-1", `${manifest} >/etc/kubernetes/addons/fleet.yaml`);
  const ready = ["get", "deployment", "fleet", "--ignore-not-found", "-o", "jsonpath={.status.readyReplicas}"];
  await eventually("they run", async () => (await cluster.kubectl(...ready)) === String(pods), patience(nodes));
  const after = await cost(cluster);
  return {
    requests: after.requests - before.requests,
    cpuSeconds: after.cpuSeconds - before.cpuSeconds,
    megabytes: after.megabytes,
  };
}

/** The timeout for a rollout. The controller manager and the scheduler create and bind about 20 Pods a second. */
function patience(nodes: number): { readonly timeoutMs: number; readonly intervalMs: number } {
  return { timeoutMs: 60_000 + podsOn(nodes) * 150, intervalMs: 500 };
}

/** Keelson's resource usage, from its own metrics. */
async function cost(cluster: Cluster): Promise<Cost> {
  const text = await cluster.sh("node-1", "curl --silent --fail 127.0.0.1:10270/metrics");
  const sum = (name: string): number =>
    [...text.matchAll(new RegExp(`^${name}(?:{.*})? (.+)$`, "gm"))].reduce((all, [, value]) => all + Number(value), 0);
  return {
    requests: sum("keelson_api_requests_total"),
    cpuSeconds: sum("process_cpu_seconds_total"),
    megabytes: sum("process_resident_memory_bytes") / 1e6,
  };
}
