// Finds the PersistentVolumeClaims that the garbage collector would delete with an object.
import { isKeelsonError } from "../../errors/index.ts";
import { fieldOf, groupKindKey, isCustomResource, type ObjectRef, refKey } from "../../object/index.ts";
import { type Cluster, targetOf } from "../cluster.ts";
import { describeSome } from "./contents.ts";
import { type Claims, type Dependent, OwnerGraph } from "./owner-graph.ts";

/** What the deletion of one object means for claims. */
export interface OwnedClaims {
  /** The keys of the claims that would be deleted. */
  readonly claims: readonly string[];
  /** Why the object may own claims that are not known, and what to do. */
  readonly doubt: string | undefined;
}

/**
 * The claims that would go with each of these objects if all of them were deleted, by the object's key. An object that owns
 * none has no entry. A failed read becomes a `doubt`, so this rejects only with `Aborted`.
 */
export async function ownedClaims(
  cluster: Pick<Cluster, "client">,
  deleted: readonly ObjectRef[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, OwnedClaims>> {
  const keys = new Set(deleted.map(refKey));
  const graph = new OwnerGraph(cluster.client, signal);
  const found = new Map<string, OwnedClaims>();
  const checkIn = async (namespace: string): Promise<void> => {
    const all = await graph.claimsIn(namespace);
    const lost = lostWith(all, keys);
    for (const ref of deleted.filter((each) => each.namespace === namespace)) {
      const claims = lost.get(refKey(ref)) ?? [];
      const isDoubted = claims.length === 0 && all.doubt !== undefined && (await couldOwn(cluster, ref, signal));
      if (claims.length > 0 || isDoubted) found.set(refKey(ref), { claims, doubt: isDoubted ? all.doubt : undefined });
    }
  };
  await Promise.all([...new Set(deleted.map(({ namespace }) => namespace))].map(checkIn));
  return found;
}

/** Says what a deletion would take along, as a clause about the deleted object. */
export function describeOwned({ claims, doubt }: OwnedClaims): string {
  return doubt === undefined
    ? `it owns ${describeSome(claims)}, which would be deleted with it`
    : `it may own claims: ${doubt}`;
}

/** For each of the `deleted` objects: the claims below it that would go. */
function lostWith({ claims }: Claims, deleted: ReadonlySet<string>): ReadonlyMap<string, readonly string[]> {
  const lost = new Map<string, string[]>();
  for (const claim of claims)
    for (const key of new Set(causesOf(claim, deleted, []))) {
      // The check of a Namespace's contents counts its claims.
      if (key === `Namespace//${claim.namespace}`) continue;
      lost.set(key, lost.get(key) ?? []);
      lost.get(key)?.push(claim.key);
    }
  return lost;
}

/** The deleted objects that take this one along. It goes with any of its containers, or with the last of its owners. */
function causesOf(object: Dependent, deleted: ReadonlySet<string>, below: readonly Dependent[]): readonly string[] {
  if (below.includes(object)) return [];
  const through = (parent: Dependent): readonly string[] => [
    ...(deleted.has(parent.key) ? [parent.key] : []),
    ...causesOf(parent, deleted, [...below, object]),
  ];
  const byOwner = object.owners.map(through);
  const isAbandoned = byOwner.every((causes) => causes.length > 0);
  return [...(isAbandoned ? byOwner.flat() : []), ...object.containers.flatMap(through)];
}

/** A network policy owns nothing, and deleting one may be what rescues the network. */
async function couldOwn({ client }: Pick<Cluster, "client">, ref: ObjectRef, signal: AbortSignal): Promise<boolean> {
  if (groupKindKey(ref) !== "StatefulSet.apps") return isCustomResource(ref) && !ref.kind.endsWith("NetworkPolicy");
  try {
    const resource = await client.discovery.preferred(ref, signal);
    const live = resource && (await client.get(resource, targetOf(ref), { signal }));
    return fieldOf(fieldOf(live?.spec, "persistentVolumeClaimRetentionPolicy"), "whenDeleted") === "Delete";
  } catch (error) {
    if (!isKeelsonError(error) || error.code === "Aborted") throw error;
    return error.code !== "NotFound";
  }
}
