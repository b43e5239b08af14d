// The readiness that `keelson apply --wait` waits for.
import type { Engine } from "../../../engine/index.ts";
import { isDesired, rowsByAddon, type Unready, unreadyIn } from "./addon-rows.ts";
import type { AutomaticRollback } from "./automatic-rollback.ts";
import type { NetworkWatch } from "./network-watch.ts";
import { mayOnlyLackNodes, type PodReader } from "./pod-reader.ts";

interface Parts {
  readonly engine: Pick<Engine, "objects">;
  readonly pods: PodReader;
  readonly network: Pick<NetworkWatch, "unreadyIn">;
  readonly rollback: Pick<AutomaticRollback, "reports">;
}

/** How often nodes are polled. A node can be lost, or return, without a change in the workload's status. */
const NODES_EVERY_MS = 5_000;

/** Reads the Pods and nodes that {@link unreadyAddons} needs. */
export function readLostNodes({ engine, pods }: Parts): Promise<void> {
  return pods.read([...engine.objects].filter(isDesired).filter(mayOnlyLackNodes), NODES_EVERY_MS);
}

/**
 * Why each unready add-on is not ready. Pods on unreachable nodes are ignored, unless automatic rollback reports the add-on
 * as unhealthy.
 */
export function unreadyAddons({ engine, pods, network, rollback }: Parts): readonly Unready[] {
  const unhealthy = new Set(rollback.reports.flatMap(({ addon, reason }) => (reason === undefined ? [] : addon)));
  return [...rowsByAddon(engine)].flatMap(
    ([addon, rows]) =>
      unreadyIn(rows, (row) => !unhealthy.has(addon) && pods.ignoredNodes(row).length > 0) ??
      network.unreadyIn(rows) ??
      [],
  );
}
