import { groupKindKey, parseRefKey } from "../../../object/index.ts";

/** Something that lists objects by the keys that discovery has given them: the keys, a revision's contents or a desired set. */
type Listing = readonly (string | { readonly key: string })[] | ReadonlyMap<string, unknown>;

/** The cluster-scoped kinds among the objects with these keys, each as its `groupKindKey`. */
export function clusterScopedIn(keys: readonly string[]): ReadonlySet<string> {
  return new Set(keys.filter((key) => key.includes("//")).map((key) => groupKindKey(parseRefKey(key))));
}

/**
 * Learns from applied and stored objects which kinds are cluster-scoped. A manifest does not show that: without a namespace,
 * it seems to be in its package's or the default namespace. A cluster-scoped object would then look like another object after
 * a move into or out of a package.
 */
export class KnownScopes {
  readonly #seen: WeakSet<Listing> = new WeakSet();
  #clusterScoped: ReadonlySet<string> = new Set();

  /** Returns all cluster-scoped kinds that are known so far. The same set is returned until a kind is added. */
  learn(listings: readonly (Listing | undefined)[]): ReadonlySet<string> {
    for (const listing of listings) {
      if (listing === undefined || this.#seen.has(listing)) continue;
      this.#seen.add(listing);
      const keys =
        "has" in listing ? [...listing.keys()] : listing.map((each) => (typeof each === "string" ? each : each.key));
      const all = new Set([...this.#clusterScoped, ...clusterScopedIn(keys)]);
      if (all.size > this.#clusterScoped.size) this.#clusterScoped = all;
    }
    return this.#clusterScoped;
  }
}
