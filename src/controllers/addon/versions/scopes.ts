import { groupKindKey, parseRefKey } from "../../../object/index.ts";

/** Something that lists objects by the keys that discovery has given them: the keys, a revision's contents or a desired set. */
type Listing = readonly (string | { readonly key: string })[] | ReadonlyMap<string, unknown>;

/** The cluster-scoped kinds among the objects with these keys, each as its `groupKindKey`. */
export function clusterScopedIn(keys: readonly string[]): ReadonlySet<string> {
  return new KnownScopes().learn([keys]);
}

/**
 * Learns from applied and stored objects which kinds are cluster-scoped. A manifest does not show that: without a namespace,
 * it seems to be in its package's or the default namespace. A cluster-scoped object would then look like another object after
 * a move into or out of a package.
 */
export class KnownScopes {
  #listings: readonly (Listing | undefined)[] = [];
  #clusterScoped: ReadonlySet<string> = new Set();

  /**
   * Returns all cluster-scoped kinds that are known so far; the same set until one changes. The last listing that has a kind
   * decides, because a CRD can be recreated with another scope.
   */
  learn(listings: readonly (Listing | undefined)[]): ReadonlySet<string> {
    if (listings.length === this.#listings.length && listings.every((each, at) => each === this.#listings[at]))
      return this.#clusterScoped;
    this.#listings = listings;
    const [before, kinds] = [this.#clusterScoped, new Set(this.#clusterScoped)];
    for (const key of listings.flatMap((listing = []) => keysIn(listing))) {
      const ref = parseRefKey(key);
      if (ref.namespace === "") kinds.add(groupKindKey(ref));
      else kinds.delete(groupKindKey(ref));
    }
    if (kinds.size !== before.size || [...kinds].some((kind) => !before.has(kind))) this.#clusterScoped = kinds;
    return this.#clusterScoped;
  }
}

function keysIn(listing: Listing): readonly string[] {
  return "has" in listing ? [...listing.keys()] : listing.map((each) => (typeof each === "string" ? each : each.key));
}
