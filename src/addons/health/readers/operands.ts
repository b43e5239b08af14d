import { throwIfAborted, withTimeout } from "../../../base/async/index.ts";
import { isKeelsonError, KeelsonError } from "../../../base/errors/index.ts";
import type { Logger } from "../../../base/log/index.ts";
import { defineResource, type KubeClient } from "../../../kubernetes/client/index.ts";
import {
  digestOf,
  fieldOf,
  isCustomResource,
  type KubeObject,
  type ObjectRef,
  type OwnerReference,
  parseApiVersion,
  refOf,
} from "../../../kubernetes/object/index.ts";
import { mountsCniDirectory, readinessOf, usesHostNetwork } from "../../../kubernetes/readiness/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import type { DesiredRow } from "./addon-rows.ts";
import { liveWorkload, type Workload } from "./pods.ts";
import { ifAllowed } from "./unready-cause.ts";

/** A host-network DaemonSet that an operator manages. */
export interface Operand {
  readonly ref: ObjectRef;
  /** The digest of its Pod template. */
  readonly template: string;
  readonly mountsCni: boolean;
  readonly isReady: boolean;
  readonly workload: Workload;
  /** The operand's owners, nearest first. Only a search follows the owner references beyond the first owner. */
  readonly owners: readonly OwnerReference[];
}

type Name = Pick<ObjectRef, "namespace" | "name">;

const DAEMON_SETS = defineResource("apps/v1", "DaemonSet", "daemonsets");
const MAX_OWNERS = 8;
const WITHIN_MS = 10_000;

/**
 * The object of an add-on that stands for an operand: the operand's owner, or else a Deployment or StatefulSet if the
 * add-on has the CRDs of the owner's API group. An operator and its custom resource are often two add-ons.
 */
export function ownerAmong(rows: readonly DesiredRow[], { owners }: Pick<Operand, "owners">): DesiredRow | undefined {
  const owner = rows.find(({ live }) => owners.some(({ uid }) => uid === live?.uid));
  if (owner !== undefined) return owner;
  const groups = owners.map(({ apiVersion }) => parseApiVersion(apiVersion).group);
  const definesOwner = rows.some(
    ({ desired: { ref } }) =>
      ref.kind === "CustomResourceDefinition" && groups.includes(ref.name.replace(/^[^.]*\./, "")),
  );
  return definesOwner
    ? rows.find(({ desired: { ref } }) => ref.group === "apps" && ["Deployment", "StatefulSet"].includes(ref.kind))
    : undefined;
}

/** Reads the host-network DaemonSets that have an owner. It opens no watch, and needs only the verb `list`. */
export class OperandReader {
  readonly #log: Logger;
  #isForbidden = false;

  constructor(log: Logger) {
    this.#log = log;
  }

  /**
   * Lists them in all namespaces. Undefined if that should be tried again.
   *
   * @param known the uids of owners whose own owners do not matter
   */
  async search(term: Term, known: ReadonlySet<string>, withinMs: number): Promise<readonly Operand[] | undefined> {
    const signal = withTimeout(term.signal, withinMs);
    const found: Operand[] = [];
    try {
      for await (const { objects } of term.client.list(DAEMON_SETS, { signal, once: true }))
        found.push(...objects.filter(usesHostNetwork).map(operandOf));
    } catch (error) {
      return this.isDenial(error, term) ? [] : undefined;
    }
    const operands: Operand[] = [];
    for (const operand of found.filter(({ owners }) => owners.length > 0))
      operands.push({ ...operand, owners: await allOwnersOf(term.client, operand, { known, signal }) });
    return operands;
  }

  /**
   * Reads one operand again. Returns `gone` if the operand does not exist or may not be read, and undefined if the
   * request has failed.
   */
  async read(term: Term, name: Name): Promise<Operand | "gone" | undefined> {
    try {
      const daemonSet = await daemonSetOf(term.client, name, withTimeout(term.signal, WITHIN_MS));
      return daemonSet === undefined ? "gone" : operandOf(daemonSet);
    } catch (error) {
      return this.isDenial(error, term) ? "gone" : undefined;
    }
  }

  /** Whether a request was denied. The first denial is logged. */
  isDenial(error: unknown, term: Term): boolean {
    throwIfAborted(term.signal);
    if (!(error instanceof KeelsonError)) throw error;
    if (!isKeelsonError(error, "Forbidden")) return false;
    if (!this.#isForbidden)
      this.#log.warn(
        "Keelson may not list DaemonSets, their Pods or their ControllerRevisions in all namespaces, so it cannot see if an operator breaks the nodes' network: apply the output of keelson rbac --rollback-after 5m",
      );
    this.#isForbidden = true;
    return true;
  }
}

function operandOf(daemonSet: KubeObject): Operand {
  return {
    ref: refOf(daemonSet),
    template: digestOf(fieldOf(daemonSet.spec, "template") ?? null).slice(-16),
    mountsCni: mountsCniDirectory(daemonSet),
    isReady: readinessOf(daemonSet).kind === "Current",
    workload: liveWorkload(daemonSet),
    owners: daemonSet.metadata.ownerReferences ?? [],
  };
}

async function daemonSetOf(
  client: KubeClient,
  { namespace, name }: Name,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const options = { namespace, fieldSelector: `metadata.name=${name}`, signal, once: true };
  for await (const { objects } of client.list(DAEMON_SETS, options)) if (objects.length > 0) return objects[0];
  return undefined;
}

/** Follows owner references through custom resources, as far as they can be read. */
async function allOwnersOf(
  client: KubeClient,
  { ref, owners }: Operand,
  { known, signal }: { readonly known: ReadonlySet<string>; readonly signal: AbortSignal },
): Promise<readonly OwnerReference[]> {
  const ownersOf = async ({ apiVersion, kind, name, uid }: OwnerReference): Promise<readonly OwnerReference[]> => {
    const { group } = parseApiVersion(apiVersion);
    const resource = isCustomResource({ group, kind })
      ? await client.discovery.preferred({ group, kind }, signal)
      : undefined;
    if (resource === undefined) return [];
    const options = { fieldSelector: `metadata.name=${name}`, metadataOnly: true, signal, once: true };
    const place = resource.namespaced ? { namespace: ref.namespace } : {};
    for await (const { objects } of client.list(resource, { ...options, ...place }))
      for (const { metadata } of objects) if (metadata.uid === uid) return metadata.ownerReferences ?? [];
    return [];
  };
  // Iterating over a Map also visits the entries that are added meanwhile.
  const all = new Map(owners.map((owner) => [owner.uid, owner]));
  for (const owner of all.values()) {
    if (known.has(owner.uid) || all.size > MAX_OWNERS) break;
    for (const next of (await ifAllowed(ownersOf(owner))) ?? []) all.set(next.uid, next);
  }
  return [...all.values()];
}
