import type { DesiredObject } from "../../../engine/index.ts";
import { groupKindKey, haveSameItems, parseRefKey } from "../../../object/index.ts";

/** Stored objects with the keys that discovery gave them: a revision's contents, or the keys in a pin. */
type Stored = readonly (string | { readonly key: string })[];

/**
 * For each kind among these objects, by `groupKindKey`: whether it is cluster-scoped. One key without a namespace is enough,
 * because an object whose apiVersion is not served always has a namespace in its key.
 */
function scopesIn(objects: Stored = []): ReadonlyMap<string, boolean> {
  const scopes = new Map<string, boolean>();
  for (const each of objects) {
    const ref = parseRefKey(typeof each === "string" ? each : each.key);
    scopes.set(groupKindKey(ref), ref.namespace === "" || scopes.get(groupKindKey(ref)) === true);
  }
  return scopes;
}

function clusterScopedOf(scopes: ReadonlyMap<string, boolean>): ReadonlySet<string> {
  return new Set([...scopes].flatMap(([kind, isClusterScoped]) => (isClusterScoped ? kind : [])));
}

/** The cluster-scoped kinds among these objects. */
export function clusterScopedIn(objects: Stored): ReadonlySet<string> {
  return clusterScopedOf(scopesIn(objects));
}

/**
 * Learns from applied and stored objects which kinds are cluster-scoped. A manifest does not show that: without a namespace,
 * it seems to be in its package's or the default namespace. A cluster-scoped object would then look like another object after
 * a move into or out of a package.
 */
export class KnownScopes {
  /** For each kind that this process has found served: whether it is cluster-scoped. */
  readonly #discovered: Map<string, boolean> = new Map();
  #inputs: readonly unknown[] = [];
  #clusterScoped: ReadonlySet<string> = new Set();

  /**
   * Returns all cluster-scoped kinds that are known so far; the same set until one changes. A CRD can be recreated with
   * another scope, so the newest knowledge decides: `stored` is oldest first, and discovery overrules it.
   */
  learn(
    stored: readonly (Stored | undefined)[],
    desired: ReadonlyMap<string, Pick<DesiredObject, "resource">>,
  ): ReadonlySet<string> {
    const [inputs, before] = [[desired, ...stored], this.#clusterScoped];
    if (haveSameItems(inputs, this.#inputs)) return before;
    this.#inputs = inputs;
    for (const { resource } of desired.values())
      if (resource !== undefined) this.#discovered.set(groupKindKey(resource), !resource.namespaced);
    const scopes = new Map([...stored.map(scopesIn), this.#discovered].flatMap((each) => [...each]));
    const kinds = clusterScopedOf(scopes);
    if (kinds.size !== before.size || [...kinds].some((kind) => !before.has(kind))) this.#clusterScoped = kinds;
    return this.#clusterScoped;
  }
}
