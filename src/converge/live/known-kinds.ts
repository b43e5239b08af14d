import { type GroupKind, groupKindKey, parseGroupKindKey } from "../../object/index.ts";
import type { Cluster } from "../cluster.ts";
import type { DesiredSet } from "../desired.ts";
import type { EngineOptions } from "../engine-types.ts";
import { computeScope, type Scope } from "./scope.ts";

/** What kinds objects of a set may be of: those that it ever desired, and those of which something was found. */
export class KnownKinds {
  readonly #cluster: Cluster;
  readonly #options: EngineOptions;
  readonly #kinds: Set<string>;

  constructor(cluster: Cluster, options: EngineOptions, kinds: Iterable<string> = []) {
    this.#cluster = cluster;
    this.#options = options;
    this.#kinds = new Set(kinds);
  }

  get all(): Iterable<string> {
    return this.#kinds;
  }

  add(kinds: Iterable<string>): void {
    for (const kind of kinds) this.#kinds.add(kind);
  }

  /**
   * Which kinds are looked at. `isComplete`: nothing is to be expected of any other, and so the prune list is left out, but
   * where what others have applied with its labels is pruned as well.
   */
  scopeOf(desired: DesiredSet, isComplete: boolean): Promise<Scope> {
    const { prune, unwatched = [], isEager = false } = this.#options;
    const kinds = isComplete && prune.legacy !== "auto" ? [] : prune.kinds;
    const scope = { kinds, alsoKinds: [...this.#kinds].map(parseGroupKindKey), unwatched, isWarm: isEager };
    return computeScope(desired, scope, this.#cluster.client.discovery);
  }

  /** Whether it is trouble that a kind cannot be looked at: something is desired or pruned of it. */
  matters(kind: string, desired: DesiredSet): boolean {
    const { prune } = this.#options;
    const isKind = (other: GroupKind): boolean => groupKindKey(other) === kind;
    return prune.allKinds || prune.kinds.some(isKind) || [...desired.objects.values()].some(({ ref }) => isKind(ref));
  }
}
