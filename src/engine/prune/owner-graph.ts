// Reads objects such as PersistentVolumeClaims, custom resources and CRDs, and follows their owner references upwards.
import { throwIfAborted, withTimeout } from "../../base/async/index.ts";
import { isKeelsonError, messageOf } from "../../base/errors/index.ts";
import type { ApiResource, KubeClient } from "../../kubernetes/client/index.ts";
import {
  controllerFinalizers,
  type GroupKind,
  groupKindKey,
  groupVersionKindOf,
  isPruneAllowed,
  type KubeObject,
  type OwnerReference,
  parseRefKey,
  refKey,
} from "../../kubernetes/object/index.ts";

/** An object, with those whose deletion takes it along. */
export interface Dependent {
  readonly key: string;
  /** Those that still exist. */
  readonly owners: Dependent[];
  /** Its Namespace and its CRD. */
  readonly containers: Dependent[];
}

/** A PersistentVolumeClaim that has data, and is not being deleted. */
export interface Claim extends Pick<Metadata, "name" | "uid" | "labels"> {
  readonly key: string;
}

/** The claims of a namespace, or of the cluster. */
export interface Claims {
  readonly claims: readonly Claim[];
  /** Why some claims or owners are not known, and what to do. */
  readonly doubt: string | undefined;
}

/** The claims, with all that can take them along. */
export interface ClaimsWithOwners extends Claims {
  /** Each object once, by key. The claims are among them. */
  readonly objects: ReadonlyMap<string, Dependent>;
}

/** What may lie below the custom resources of one API group, with all that can take it along. */
export interface BelowResources extends Pick<ClaimsWithOwners, "objects" | "doubt"> {
  /** The resources of that group that have a finalizer of a controller. */
  readonly resources: readonly Dependent[];
  /** The CRDs that have an owner. */
  readonly definitions: readonly Dependent[];
}

type Metadata = KubeObject["metadata"];

/** The objects of one kind, by `NAMESPACE/NAME`. They are undefined if the list has failed. */
interface Listed {
  readonly resource: ApiResource | undefined;
  readonly objects: ReadonlyMap<string, Metadata> | undefined;
}

/** One walk upwards from the claims of `scope`, which is "" for the cluster. */
interface Walk {
  readonly scope: string;
  readonly seen: Map<string, Dependent>;
  readonly lists: Map<string, Promise<Listed>>;
  doubt?: string;
}

const CLAIM: GroupKind = { group: "", kind: "PersistentVolumeClaim" };
const NAMESPACE: GroupKind = { group: "", kind: "Namespace" };
const CRD: GroupKind = { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition" };
/** A list of custom resources can need a conversion webhook, which hangs while the network is down. */
export const CUSTOM_LIST_MS = 3_000;

/** Lists only metadata, and each kind once for each walk. */
export class OwnerGraph {
  readonly #client: KubeClient;
  readonly #signal: AbortSignal;

  constructor(client: KubeClient, signal: AbortSignal) {
    this.#client = client;
    this.#signal = signal;
  }

  /** The claims that an object of this namespace can own. Pass "" for a cluster-scoped object. */
  async withOwnersIn(scope: string): Promise<ClaimsWithOwners> {
    const walk: Walk = { scope, seen: new Map(), lists: new Map() };
    const claims = await this.#claims(walk);
    await Promise.all(claims.map((claim) => this.#visit(walk, CLAIM, claim)));
    return { claims, objects: walk.seen, doubt: walk.doubt };
  }

  /** The claims of a namespace. Reads no owner. */
  async claimsIn(scope: string): Promise<Claims> {
    const walk: Walk = { scope, seen: new Map(), lists: new Map() };
    return { claims: await this.#claims(walk), doubt: walk.doubt };
  }

  /** What a resource of this namespace and API group can own. Only a cluster-scoped one can own a CRD. */
  async belowResourcesIn(scope: string, group: string): Promise<BelowResources> {
    const walk: Walk = { scope, seen: new Map(), lists: new Map() };
    const owned = async (kind: GroupKind, isWanted: (each: Metadata) => boolean): Promise<readonly Dependent[]> => {
      const all = [...((await this.#list(walk, kind)).objects?.values() ?? [])];
      const found = all.filter((each) => each.ownerReferences?.length && !isGoing(each) && isWanted(each));
      return Promise.all(found.map((each) => this.#visit(walk, kind, each)));
    };
    // The CRDs come first, because a visit to a resource adds its CRD without any owner.
    const definitions = scope === "" ? await owned(CRD, () => true) : [];
    const served = await kindsOfGroup(this.#client, group, this.#signal).catch((error: unknown) => {
      this.#noteFailure(walk, error, `the kinds of ${group}`);
      return [];
    });
    const isFinalized = (each: Metadata): boolean => controllerFinalizers(each).length > 0 && !isPruneAllowed(each);
    const kinds = served.filter(({ namespaced }) => namespaced || scope === "");
    const resources = (await Promise.all(kinds.map((kind) => owned(kind, isFinalized)))).flat();
    return { resources, definitions, objects: walk.seen, doubt: walk.doubt };
  }

  /** The objects of these kinds in a namespace that have an owner. Only a failed list of such a kind is a doubt. */
  async ownedOf(
    scope: string,
    kinds: readonly GroupKind[],
  ): Promise<Pick<ClaimsWithOwners, "objects" | "doubt"> & { readonly owned: readonly Dependent[] }> {
    const walk: Walk = { scope, seen: new Map(), lists: new Map() };
    const lists = await Promise.all(kinds.map(async (kind) => ({ kind, ...(await this.#list(walk, kind)) })));
    const { doubt } = walk;
    const visits = lists.flatMap(({ kind, objects }) =>
      [...(objects?.values() ?? [])]
        .filter((each) => each.ownerReferences?.length && !isGoing(each))
        .map((each) => this.#visit(walk, kind, each)),
    );
    return { owned: await Promise.all(visits), objects: walk.seen, doubt };
  }

  /** Those of these CRDs that have a resource, by key. */
  async withResources(keys: readonly string[]): Promise<{ readonly used: readonly string[]; readonly doubt?: string }> {
    const walk: Walk = { scope: "", seen: new Map(), lists: new Map() };
    const used: string[] = [];
    for (const key of keys) {
      const { name } = parseRefKey(key);
      try {
        if (await hasResources(this.#client, name, this.#signal)) used.push(key);
      } catch (error) {
        this.#noteFailure(walk, error, name);
      }
    }
    return { used, ...(walk.doubt !== undefined && { doubt: walk.doubt }) };
  }

  #noteFailure(walk: Walk, error: unknown, resources: string): void {
    throwIfAborted(this.#signal);
    if (!isKeelsonError(error)) throw error;
    // The lists end in any order, and the message must not change with that.
    const doubt = describeFailure(error, resources);
    if (walk.doubt === undefined || doubt < walk.doubt) walk.doubt = doubt;
  }

  async #claims(walk: Walk): Promise<readonly (Claim & Metadata)[]> {
    const { objects } = await this.#list(walk, CLAIM);
    return [...(objects?.values() ?? [])]
      .filter((claim) => !isGoing(claim) && !isEphemeral(claim))
      .map((claim) => ({
        ...claim,
        key: refKey({ ...CLAIM, namespace: claim.namespace ?? "", name: claim.name ?? "" }),
      }));
  }

  async #visit(walk: Walk, kind: GroupKind, metadata: Metadata): Promise<Dependent> {
    const { namespace = "", name = "", ownerReferences = [] } = metadata;
    const key = refKey({ ...kind, namespace, name });
    const known = walk.seen.get(key);
    if (known !== undefined) return known;
    const object: Dependent = { key, owners: [], containers: [] };
    walk.seen.set(key, object);
    const owners = await Promise.all(ownerReferences.map((owner) => this.#ownerOf(walk, owner, namespace)));
    object.owners.push(...owners.flat());
    // Only a cluster-scoped object can take a Namespace or CRD along.
    if (walk.scope === "") object.containers.push(...(await this.#containersOf(walk, kind, namespace)));
    return object;
  }

  async #ownerOf(walk: Walk, owner: OwnerReference, within: string): Promise<readonly Dependent[]> {
    const kind = groupVersionKindOf(owner);
    const { resource, objects } = await this.#list(walk, kind);
    const namespace = resource?.namespaced === false ? "" : within;
    // An owner that cannot be read is assumed to exist.
    if (objects === undefined) return [await this.#visit(walk, kind, { namespace, name: owner.name })];
    const found = objects.get(`${namespace}/${owner.name}`);
    return found?.uid === owner.uid && !isGoing(found) ? [await this.#visit(walk, kind, found)] : [];
  }

  async #containersOf(walk: Walk, kind: GroupKind, namespace: string): Promise<readonly Dependent[]> {
    const containers: Dependent[] = [];
    if (kind !== CRD && kind.group.includes(".")) {
      const { resource } = await this.#list(walk, kind);
      containers.push(await this.#visit(walk, CRD, { name: `${resource?.resource}.${kind.group}` }));
    }
    if (namespace !== "") {
      const { objects } = await this.#list(walk, NAMESPACE);
      containers.push(await this.#visit(walk, NAMESPACE, objects?.get(`/${namespace}`) ?? { name: namespace }));
    }
    return containers;
  }

  #list(walk: Walk, kind: GroupKind): Promise<Listed> {
    const listed = walk.lists.get(groupKindKey(kind)) ?? this.#read(walk, kind);
    walk.lists.set(groupKindKey(kind), listed);
    return listed;
  }

  async #read(walk: Walk, kind: GroupKind): Promise<Listed> {
    const signal = kind.group.includes(".") ? withTimeout(this.#signal, CUSTOM_LIST_MS) : this.#signal;
    const objects = new Map<string, Metadata>();
    let resource: ApiResource | undefined;
    try {
      resource = await this.#client.discovery.preferred(kind, signal);
      if (resource === undefined) return { resource, objects };
      const namespace = resource.namespaced ? walk.scope : "";
      for await (const page of this.#client.list(resource, { namespace, metadataOnly: true, signal }))
        for (const { metadata } of page.objects) objects.set(`${metadata.namespace ?? ""}/${metadata.name}`, metadata);
      return { resource, objects };
    } catch (error) {
      this.#noteFailure(walk, error, resource === undefined ? groupKindKey(kind) : nameOf(resource));
      return { resource, objects: undefined };
    }
  }
}

/** The kinds of an API group that can be listed, each once. */
export async function kindsOfGroup(
  client: KubeClient,
  group: string,
  signal: AbortSignal,
): Promise<readonly ApiResource[]> {
  const all = (await client.discovery.all(signal)).filter(
    (each) => each.group === group && each.verbs.includes("list"),
  );
  return [...new Map(all.map((each) => [each.kind, each])).values()];
}

/** Whether the CRD with this name has any resource. */
export async function hasResources(client: KubeClient, name: string, signal: AbortSignal): Promise<boolean> {
  const resource = (await client.discovery.all(signal)).find((each) => nameOf(each) === name);
  if (resource === undefined) return false;
  const options = { metadataOnly: true, limit: 1, signal: withTimeout(signal, CUSTOM_LIST_MS) };
  for await (const { objects } of client.list(resource, options)) if (objects.length > 0) return true;
  return false;
}

function isGoing({ deletionTimestamp }: Metadata): boolean {
  return deletionTimestamp !== undefined;
}

/** The claim of a generic ephemeral volume belongs to its Pod, and is named `POD-VOLUME`. */
function isEphemeral({ name = "", ownerReferences = [] }: Metadata): boolean {
  return ownerReferences.some(
    (owner) => owner.apiVersion === "v1" && owner.kind === "Pod" && name.startsWith(`${owner.name}-`),
  );
}

function nameOf({ resource, group }: ApiResource): string {
  return group === "" ? resource : `${resource}.${group}`;
}

/** Says why `resources` cannot be listed, and what to do. */
export function describeFailure(error: unknown, resources: string): string {
  return isKeelsonError(error, "Forbidden")
    ? `Keelson lacks the permission to list ${resources}; grant it`
    : `${resources} cannot be listed: ${messageOf(error)}`;
}
