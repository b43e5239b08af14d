import type { DesiredObject } from "../../../engine/index.ts";
import { groupKindKey, parseRefKey } from "../../../object/index.ts";

/** Stored objects with the keys that discovery gave them: a revision's contents, or the keys in a pin. */
type Stored = readonly (string | { readonly key: string })[];

/**
 * The cluster-scoped kinds among these objects, each as its `groupKindKey`. A key with a namespace proves nothing, because an
 * object whose apiVersion is not served has one too.
 */
export function clusterScopedIn(objects: Stored): ReadonlySet<string> {
  const refs = objects.map((each) => parseRefKey(typeof each === "string" ? each : each.key));
  return new Set(refs.filter(({ namespace }) => namespace === "").map(groupKindKey));
}

/**
 * Learns from applied and stored objects which kinds are cluster-scoped. A manifest does not show that: without a namespace,
 * it seems to be in its package's or the default namespace. A cluster-scoped object would then look like another object after
 * a move into or out of a package.
 */
export class KnownScopes {
  #inputs: readonly unknown[] = [];
  #clusterScoped: ReadonlySet<string> = new Set();

  /**
   * Returns all cluster-scoped kinds that are known so far; the same set until one changes. The served kinds of `desired`
   * overrule the rest, because a CRD can be recreated with another scope.
   */
  learn(
    stored: readonly (Stored | undefined)[],
    desired: ReadonlyMap<string, Pick<DesiredObject, "resource">>,
  ): ReadonlySet<string> {
    const [inputs, before] = [[desired, ...stored], this.#clusterScoped];
    if (inputs.length === this.#inputs.length && inputs.every((each, at) => each === this.#inputs[at])) return before;
    this.#inputs = inputs;
    const kinds = new Set([...before, ...clusterScopedIn(stored.flatMap((each) => each ?? []))]);
    for (const { resource } of desired.values())
      if (resource !== undefined) kinds[resource.namespaced ? "delete" : "add"](groupKindKey(resource));
    if (kinds.size !== before.size || [...kinds].some((kind) => !before.has(kind))) this.#clusterScoped = kinds;
    return this.#clusterScoped;
  }
}
