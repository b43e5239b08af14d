import { afterAll, beforeAll, describe } from "vitest";
import { FixtureError } from "../control-plane/index.ts";
import { buildNode, type Cluster, startCluster } from "./cluster.ts";

const START_WITHIN_MS = 300_000;

/**
 * A `describe` whose tests share one cluster. If this machine cannot run a cluster, skips the tests and prints the reason.
 * `{ forKubeadm: N }` gives N nodes that are not yet part of a cluster.
 */
export function describeWithNodes(
  name: string,
  nodes: number | { readonly forKubeadm: number },
  declare: (cluster: () => Cluster) => void,
): void {
  const [count, flags] = typeof nodes === "number" ? [nodes, []] : [nodes.forKubeadm, ["--kubeadm"]];
  const missing = buildNode(flags);
  if (missing !== undefined) {
    process.stderr.write(`\n*** SKIPPED for want of a node: ${name}: ${missing} ***\n\n`);
    describe.skip(`${name} (skipped: ${missing})`, () => declare(refuse));
    return;
  }
  describe(name, () => {
    let cluster: Cluster | undefined;
    beforeAll(async () => {
      cluster = await startCluster(count, flags);
    }, START_WITHIN_MS);
    afterAll(() => cluster?.stop());
    declare(() => cluster ?? refuse());
  });
}

function refuse(): never {
  throw new FixtureError("the cluster is there within hooks and tests only");
}
