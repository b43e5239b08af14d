// Finds what the garbage collector would delete with a custom resource, if that deletion does more than remove an object.
// Kubernetes has no index of dependents. So this looks in the resource's own API group, and upwards from the CRDs.
import { isKeelsonError } from "../../base/errors/index.ts";
import {
  controllerFinalizers,
  isDefinedByCrd,
  isPruneAllowed,
  type ObjectRef,
  refKey,
} from "../../kubernetes/object/index.ts";
import type { Cluster } from "../cluster.ts";
import { mayStandForMore } from "../live/finalizers.ts";
import { describeSome } from "./contents.ts";
import { isNetworkPolicy, lossesIn } from "./owned-claims.ts";
import { OwnerGraph } from "./owner-graph.ts";

/** What would be deleted with one custom resource, as keys. */
export interface Dependents {
  /** The custom resources that have a finalizer of a controller. */
  readonly resources: readonly string[];
  /** The CRDs that have resources. */
  readonly definitions: readonly string[];
  /** Why there may be more, and what to do. */
  readonly doubt: string | undefined;
}

/**
 * The dependents of each custom resource among the `deleted` objects, by key, if all of those were deleted. A resource without
 * any has no entry. A failed read becomes a `doubt`, so this rejects only with `Aborted`.
 */
export async function dependentsOf(
  { client }: Pick<Cluster, "client">,
  deleted: readonly ObjectRef[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Dependents>> {
  const keys = new Set(deleted.map(refKey));
  const graph = new OwnerGraph(client, signal);
  const asked = deleted.filter(isDefinedByCrd);
  const checkIn = async (namespace: string, group: string): Promise<readonly (readonly [string, Dependents])[]> => {
    const all = await graph.belowResourcesIn(namespace, group);
    const resourcesOf = lossesIn({ objects: all.objects, claims: all.resources }, keys);
    const definitionsOf = lossesIn({ objects: all.objects, claims: all.definitions }, keys);
    const check = async (ref: ObjectRef): Promise<readonly (readonly [string, Dependents])[]> => {
      const key = refKey(ref);
      const { used: definitions, doubt = all.doubt } = await graph.withResources(definitionsOf(key));
      const resources = resourcesOf(key);
      const isKnown = doubt === undefined || isNetworkPolicy(ref);
      return resources.length + definitions.length === 0 && isKnown ? [] : [[key, { resources, definitions, doubt }]];
    };
    const own = asked.filter((each) => each.namespace === namespace && each.group === group);
    return (await Promise.all(own.map(check))).flat();
  };
  const places = new Map(asked.map((ref) => [`${ref.namespace}/${ref.group}`, ref]));
  return new Map(
    (await Promise.all([...places.values()].map(({ namespace, group }) => checkIn(namespace, group)))).flat(),
  );
}

/**
 * Reads one object, and says what deleting it now would do besides removing it. `doubt` is set if that is only not known.
 * Undefined for nothing, and if the object allows its deletion. A Service or Ingress is taken for that of a package.
 */
export async function effectsOfDeletion(
  { client }: Pick<Cluster, "client">,
  ref: ObjectRef,
  signal: AbortSignal,
): Promise<{ readonly message: string; readonly doubt: string | undefined } | undefined> {
  const resource = mayStandForMore(ref, true) ? await client.discovery.preferred(ref, signal) : undefined;
  const live = await (resource && client.get(resource, ref, { metadataOnly: true, signal }))?.catch(
    (error: unknown) => {
      if (!isKeelsonError(error, "NotFound", "NamespaceNotFound")) throw error;
    },
  );
  if (live === undefined || isPruneAllowed(live.metadata) || live.metadata.deletionTimestamp !== undefined)
    return undefined;
  const finalizers = controllerFinalizers(live.metadata);
  const [found] = (await dependentsOf({ client }, [ref], signal)).values();
  const message = describeEffects(finalizers, found);
  const isKnown = [finalizers, found?.resources, found?.definitions].some((each) => each?.length);
  return message === undefined ? undefined : { message, doubt: isKnown ? undefined : found?.doubt };
}

/**
 * Says what deleting an object does besides removing it, as a clause about that object. `finalizers` are its own.
 * Undefined if it is known to do nothing else.
 */
export function describeEffects(finalizers: readonly string[] = [], dependents?: Dependents): string | undefined {
  const { resources = [], definitions = [], doubt } = dependents ?? {};
  const clauses = [
    finalizers.length > 0 &&
      `it has the finalizer ${finalizers.join(", ")}, so its controller may destroy what it stands for`,
    resources.length > 0 &&
      `${describeSome(resources)} would be deleted with it, and a finalizer may destroy what that stands for`,
    definitions.length > 0 && `${describeSome(definitions)} would be deleted with it, with all resources of that kind`,
    doubt !== undefined && `it may own other resources: ${doubt}`,
  ];
  return clauses.filter(Boolean).join("; ") || undefined;
}
