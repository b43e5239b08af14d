// Finds the Secrets and ConfigMaps that the garbage collector would delete with custom resources, such as an ExternalSecret's.
import type { KubeClient } from "../../kubernetes/client/index.ts";
import { type GroupKind, type ObjectRef, refKey } from "../../kubernetes/object/index.ts";
import { lossesIn } from "./owned-claims.ts";
import { OwnerGraph } from "./owner-graph.ts";

/** The kinds of objects that are made for others to read. */
export const PRODUCT_KINDS: readonly (GroupKind & { readonly resource: string })[] = [
  { group: "", kind: "Secret", resource: "secrets" },
  { group: "", kind: "ConfigMap", resource: "configmaps" },
];

/** What would be deleted with some custom resources. */
export interface Products {
  /** For the key of each such object: the keys of the resources that take it along. */
  readonly products: ReadonlyMap<string, readonly string[]>;
  /** For each namespace that cannot be read: why, and what to do. */
  readonly doubts: ReadonlyMap<string, string>;
}

/** What these `makers` take along, if all of them are deleted. For a cluster-scoped one, it searches the given `namespaces`. */
export async function productsOf(
  client: KubeClient,
  { makers, namespaces }: { readonly makers: readonly ObjectRef[]; readonly namespaces: readonly string[] },
  signal: AbortSignal,
): Promise<Products> {
  const keys = new Set(makers.map(refKey));
  const scopes = new Set(makers.map(({ namespace }) => namespace));
  const searched = new Set([...scopes, ...(scopes.has("") ? namespaces : [])].filter(Boolean));
  const graph = new OwnerGraph(client, signal);
  const found = await Promise.all(
    [...searched].map(async (namespace) => ({ namespace, ...(await graph.ownedOf(namespace, PRODUCT_KINDS)) })),
  );
  const products = new Map<string, string[]>();
  for (const { objects, owned } of found) {
    const lostWith = lossesIn({ objects, claims: owned }, keys);
    for (const key of keys) for (const lost of lostWith(key)) products.set(lost, [...(products.get(lost) ?? []), key]);
  }
  return {
    products,
    doubts: new Map(found.flatMap(({ namespace, doubt }) => (doubt === undefined ? [] : [[namespace, doubt]]))),
  };
}
