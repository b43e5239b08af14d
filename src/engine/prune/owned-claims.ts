// Finds the PersistentVolumeClaims that the garbage collector or an operator would delete with an object.
import { isKeelsonError, messageOf } from "../../base/errors/index.ts";
import {
  fieldOf,
  groupKindKey,
  isCustomResource,
  type KubeObject,
  type ObjectRef,
  parseRefKey,
  refKey,
} from "../../kubernetes/object/index.ts";
import { type Cluster, targetOf } from "../cluster.ts";
import { ordinalOf, STATEFUL_SET } from "./claim-templates.ts";
import { describeSome } from "./contents.ts";
import { type Claim, type ClaimsWithOwners, type Dependent, OwnerGraph } from "./owner-graph.ts";

/** What the deletion of one object means for claims. */
export interface OwnedClaims {
  /** The keys of the claims that the garbage collector would delete. */
  readonly claims: readonly string[];
  /** The keys of other claims that have the name of this custom resource as a label's value. Default: none. */
  readonly labelled?: readonly string[];
  /** Why the object may own claims that are not known, and what to do. */
  readonly doubt: string | undefined;
}

type Reader = Pick<Cluster, "client" | "isInSet">;
type ReadObject = (ref: ObjectRef) => Promise<KubeObject | undefined>;

/**
 * The claims that would go with each of these objects if all of them were deleted, by the object's key. An object that owns
 * none has no entry. A failed read becomes a `doubt`, so this rejects only with `Aborted`.
 */
export function ownedClaims(
  cluster: Reader,
  deleted: readonly ObjectRef[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, OwnedClaims>> {
  return claimsOfSome(cluster, { asked: deleted, deleted }, signal);
}

/** Like {@link ownedClaims}, but answers and reads only for those of the `deleted` objects that are `asked`. */
export async function claimsOfSome(
  cluster: Reader,
  { asked, deleted }: { readonly asked: readonly ObjectRef[]; readonly deleted: readonly ObjectRef[] },
  signal: AbortSignal,
): Promise<ReadonlyMap<string, OwnedClaims>> {
  const keys = new Set(deleted.map(refKey));
  const graph = new OwnerGraph(cluster.client, signal);
  const read = readingOnce(cluster, signal);
  const found = new Map<string, OwnedClaims>();
  const checkIn = async (namespace: string): Promise<void> => {
    const all = await graph.withOwnersIn(namespace);
    const lostWith = lossesIn(all, keys);
    for (const ref of asked.filter((each) => each.namespace === namespace)) {
      const claims = lostWith(refKey(ref));
      const others = labelledWith(ref, all.claims).filter(({ key }) => !claims.includes(key));
      const { labelled, doubt = all.doubt } = await withoutOwn(others, cluster, read);
      if (claims.length + labelled.length > 0) found.set(refKey(ref), { claims, labelled, doubt: undefined });
      else if (doubt !== undefined && (await couldOwn(ref, read))) found.set(refKey(ref), { claims, doubt });
    }
  };
  await Promise.all([...new Set(asked.map(({ namespace }) => namespace))].map(checkIn));
  return found;
}

/** Says what a deletion would take along, as a clause about the deleted object. */
export function describeOwned({ claims, labelled = [], doubt }: OwnedClaims): string {
  if (doubt !== undefined) return `it may own claims: ${doubt}`;
  const owned = `it owns ${describeSome(claims)}, which would be deleted with it`;
  const named = `a label of ${describeSome(labelled)} names it, so its operator may delete that data with it`;
  return [...(claims.length > 0 ? [owned] : []), ...(labelled.length > 0 ? [named] : [])].join("; ");
}

/** Returns a function from one of the `deleted` objects to the claims below it that would go. It visits each object once. */
export function lossesIn(
  { claims, objects }: Pick<ClaimsWithOwners, "objects"> & { readonly claims: readonly Pick<Claim, "key">[] },
  deleted: ReadonlySet<string>,
): (key: string) => readonly string[] {
  const taken = takenAlong([...objects.values()], deleted);
  const places = new Map(claims.map(({ key }, at) => [key, at]));
  return (key) => {
    // The check of a Namespace's contents counts its claims.
    const isLost = (claim: string): boolean => key !== `Namespace//${parseRefKey(claim).namespace}`;
    const below = new Set(taken.get(key));
    for (const each of below) for (const next of taken.get(each) ?? []) below.add(next);
    const lost = [...below].filter((each) => places.has(each) && isLost(each));
    return lost.sort((a, b) => (places.get(a) ?? 0) - (places.get(b) ?? 0));
  };
}

/** For each object that would go: those that it takes along. One goes with any of its containers, or with the last of its owners. */
function takenAlong(
  objects: readonly Dependent[],
  deleted: ReadonlySet<string>,
): ReadonlyMap<string, readonly string[]> {
  const children = new Map<string, Dependent[]>(objects.map(({ key }) => [key, []]));
  for (const object of objects)
    for (const { key } of [...object.owners, ...object.containers]) children.get(key)?.push(object);
  const going = new Set(deleted);
  const causesOf = ({ owners, containers }: Dependent): readonly Dependent[] => [
    ...(owners.every(({ key }) => going.has(key)) ? owners : []),
    ...containers.filter(({ key }) => going.has(key)),
  ];
  for (const key of going)
    for (const child of children.get(key) ?? []) if (causesOf(child).length > 0) going.add(child.key);
  const taken = new Map<string, string[]>([...going].map((key) => [key, []]));
  for (const object of objects) for (const { key } of causesOf(object)) taken.get(key)?.push(object.key);
  return taken;
}

/** Some operators, such as Zalando's and Altinity's, set no owner reference, and find the claims of a resource by a label. */
function labelledWith(ref: ObjectRef, claims: readonly Claim[]): readonly Claim[] {
  if (ref.namespace === "" || !mayHaveOperator(ref)) return [];
  return claims.filter(({ labels = {} }) => Object.values(labels).includes(ref.name));
}

/** Leaves out the claims of the set and of its StatefulSets. A chart gives them the name of all its objects as a label. */
async function withoutOwn(
  claims: readonly Claim[],
  { isInSet = () => false }: Reader,
  read: ReadObject,
): Promise<{ readonly labelled: readonly string[]; readonly doubt?: string }> {
  const labelled: string[] = [];
  let doubt: string | undefined;
  for (const { key } of claims.filter((claim) => !isInSet(claim.key))) {
    const claim = parseRefKey(key);
    try {
      const makers = await Promise.all(
        possibleMakersOf(claim)
          .filter((ref) => isInSet(refKey(ref)))
          .map(read),
      );
      if (!makers.some((maker) => maker !== undefined && ordinalOf(claim.name, maker) !== undefined))
        labelled.push(key);
    } catch (error) {
      if (!isKeelsonError(error) || error.code === "Aborted") throw error;
      doubt ??= `the StatefulSet of ${describeSome([key])} cannot be read: ${messageOf(error)}`;
    }
  }
  return { labelled, ...(doubt !== undefined && { doubt }) };
}

/** The claim of a StatefulSet is named `TEMPLATE-STATEFULSET-ORDINAL`, and both names can have hyphens. */
function possibleMakersOf({ namespace, name }: ObjectRef): readonly ObjectRef[] {
  const words = name.split("-").slice(1, -1);
  return words.map((_, at) => ({ ...STATEFUL_SET, namespace, name: words.slice(at).join("-") }));
}

/** A network policy has no data, and deleting one may be what rescues the network. */
export function isNetworkPolicy({ kind }: ObjectRef): boolean {
  return kind.endsWith("NetworkPolicy");
}

function mayHaveOperator(ref: ObjectRef): boolean {
  return isCustomResource(ref) && !isNetworkPolicy(ref);
}

async function couldOwn(ref: ObjectRef, read: ReadObject): Promise<boolean> {
  if (groupKindKey(ref) !== groupKindKey(STATEFUL_SET)) return mayHaveOperator(ref);
  try {
    const live = await read(ref);
    return fieldOf(fieldOf(live?.spec, "persistentVolumeClaimRetentionPolicy"), "whenDeleted") === "Delete";
  } catch (error) {
    if (!isKeelsonError(error) || error.code === "Aborted") throw error;
    return true;
  }
}

function readingOnce({ client }: Reader, signal: AbortSignal): ReadObject {
  const known = new Map<string, ReturnType<ReadObject>>();
  const read: ReadObject = async (ref) => {
    const resource = await client.discovery.preferred(ref, signal);
    if (resource === undefined) return undefined;
    return client.get(resource, targetOf(ref), { signal }).catch((error: unknown) => {
      if (!isKeelsonError(error, "NotFound")) throw error;
      return undefined;
    });
  };
  return (ref) => {
    const object = known.get(refKey(ref)) ?? read(ref);
    known.set(refKey(ref), object);
    return object;
  };
}
