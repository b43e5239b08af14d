import { withTimeout } from "../../../base/async/index.ts";
import { treeOf } from "../../../kubernetes/manifest/index.ts";
import { describeRef, equalJson, fieldOf, groupKindKey, parseRefKey } from "../../../kubernetes/object/index.ts";
import type { Member } from "../../decide/index.ts";
import type { HealthPorts } from "./ports.ts";
import { ifAllowed } from "./unready-cause.ts";
import type { Lineage } from "./versions.ts";

const WITHIN_MS = 10_000;

/** A Cluster whose manifest a rollback would change. */
interface Changed {
  readonly key: string;
  readonly members: readonly [active: Member, restored: Member];
  /** Undefined until both manifests have been read. */
  changesRole?: boolean;
}

/**
 * Finds the Clusters of CloudNativePG whose `spec.replica` a rollback would change. That field says which site is the
 * primary. The other site is in another Kubernetes cluster, so undoing a demotion here can make two primaries.
 */
export class ReplicaRoles {
  readonly #ports: Pick<HealthPorts, "view" | "signal">;
  readonly #changed: WeakMap<Lineage, readonly Changed[]> = new WeakMap();

  constructor(ports: Pick<HealthPorts, "view" | "signal">) {
    this.#ports = ports;
  }

  /** Why the active version must not be rolled back automatically, as far as {@link read} has found out. */
  obstacleIn(lineage: Lineage): string | undefined {
    const found = this.#changedIn(lineage).find(({ changesRole }) => changesRole !== false);
    if (found === undefined) return undefined;
    const verb = found.changesRole === true ? "would" : "may";
    return `its rollback ${verb} change spec.replica of ${describeRef(parseRefKey(found.key))}, which can make two primaries`;
  }

  /** Compares the manifests of the changed Clusters, once. */
  async read(lineage: Lineage): Promise<void> {
    const { view, signal } = this.#ports;
    for (const each of this.#changedIn(lineage)) {
      if (each.changesRole !== undefined) continue;
      const manifests = (await ifAllowed(view.bodies.load(each.members, withTimeout(signal, WITHIN_MS)))) ?? [];
      const [active, restored] = manifests.map((manifest) => fieldOf(treeOf(manifest).spec, "replica") ?? null);
      if (manifests.length === 2) each.changesRole = !equalJson(active, restored);
    }
  }

  #changedIn(lineage: Lineage): readonly Changed[] {
    const changed = this.#changed.get(lineage) ?? changedClusters(lineage);
    this.#changed.set(lineage, changed);
    return changed;
  }
}

function changedClusters({ active, fallback }: Lineage): readonly Changed[] {
  return [...active.version.manifests.members].flatMap(([key, member]): Changed | [] => {
    const restored = fallback?.version.manifests.members.get(key);
    if (restored === undefined || restored.digest === member.digest || member.isEnsureExists === true) return [];
    return groupKindKey(parseRefKey(key)) === "Cluster.postgresql.cnpg.io" ? { key, members: [member, restored] } : [];
  });
}
