// "fleet": the cost of a running daemon while hundreds of nodes start the Pods of an add-on.
import { buildNode, startCluster } from "../../test/node/cluster.ts";
import { type Cost, podsOn, prepareFleet, rollOut } from "../../test/node/fleet.ts";
import type { Settings } from "../options.ts";
import type { Section } from "../results.ts";

const NODES = 300;
const TARGET_REQUESTS = 40;

export async function measureFleet({ progress }: Settings): Promise<readonly Section[]> {
  const missing = buildNode();
  if (missing !== undefined) return [fleetSection([], [`Not measured: ${missing}`])];
  const cluster = await startCluster(1);
  try {
    progress(`${NODES} simulated nodes`);
    await prepareFleet(cluster, NODES);
    progress(`${podsOn(NODES)} Pods on them`);
    return [fleetSection([await rollOut(cluster, NODES)], [])];
  } finally {
    await cluster.stop();
  }
}

function fleetSection(costs: readonly Cost[], notes: readonly string[]): Section {
  const pods = podsOn(NODES);
  return {
    part: "fleet",
    title: "Beside hundreds of nodes",
    method:
      `A real node with Keelson's static pod, and ${NODES} that are simulated: an add-on of ${pods} Pods is put into the ` +
      "directory. What Keelson uses, by its own metrics, until all of them run.",
    figures: costs.map(({ requests }) => ({
      name: `requests while ${pods} Pods start`,
      bar: `≤ ${TARGET_REQUESTS}`,
      measured: String(requests),
      isMet: requests <= TARGET_REQUESTS,
    })),
    tables: [
      {
        title: "Keelson's cost",
        columns: ["nodes", "Pods", "requests", "CPU s", "MB"],
        rows: costs.map(({ requests, cpuSeconds, megabytes }) =>
          [NODES, pods, requests, cpuSeconds.toFixed(2), megabytes.toFixed(0)].map(String),
        ),
      },
    ],
    notes,
  };
}
