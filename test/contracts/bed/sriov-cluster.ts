import type { KubeClient } from "../../../src/kube/index.ts";
import { Admin, type Live } from "../../integration/addon-fixture/admin.ts";
import { becomes } from "./becomes.ts";
import {
  CURRENT,
  DESIRED,
  type Fields,
  KINDS,
  type Kind,
  NICS,
  onPorts,
  PLUGIN_LABEL,
  PLUGIN_MAP,
  REQUEST,
  RESOURCE_PREFIX,
  requesting,
  WORKER,
} from "./sriov-objects.ts";

/** The parts of an object besides its kind and name. */
export interface Parts extends Fields {
  readonly metadata?: Fields;
  readonly spec?: Fields;
  readonly status?: Fields;
}

/**
 * Acts as all clients other than the operator: users, kubelets and config daemons. Objects are named `name` in the
 * operator's namespace, and `namespace/name` elsewhere.
 */
export class Cluster {
  readonly client: KubeClient;
  readonly namespace: string;
  readonly #admin: Admin;
  readonly #manager: string;

  constructor(client: KubeClient, namespace: string, manager = "user") {
    this.client = client;
    this.namespace = namespace;
    this.#admin = new Admin(client);
    this.#manager = manager;
  }

  /** The same cluster, written to by another field manager. */
  as(manager: string): Cluster {
    return new Cluster(this.client, this.namespace, manager);
  }

  async create(kind: Kind, ref: string, { metadata, status, ...rest }: Parts = {}): Promise<Live> {
    const { collection, name } = this.#locate(kind, ref);
    const object = { apiVersion: KINDS[kind][0], kind, metadata: { name, ...metadata }, ...rest };
    const created = await this.#admin.create(collection, object, this.#manager);
    if (status !== undefined) await this.setStatus(kind, ref, status);
    return created;
  }

  get(kind: Kind, ref: string): Promise<Live | undefined> {
    return this.#admin.get(this.#locate(kind, ref).path);
  }

  /** Rejects if the object does not exist. */
  find(kind: Kind, ref: string): Promise<Live> {
    return this.#admin.find(this.#locate(kind, ref).path);
  }

  /** In all namespaces. */
  async list(kind: Kind): Promise<{ readonly items: readonly Live[]; readonly resourceVersion: string }> {
    const { items, metadata } = await this.#admin.find(`${rootOf(kind)}/${KINDS[kind][1]}`);
    return { items, resourceVersion: metadata.resourceVersion };
  }

  /** The sorted names of all objects of a kind. */
  async refs(kind: Kind): Promise<readonly string[]> {
    const { items } = await this.list(kind);
    return items
      .map(({ metadata: { namespace = this.namespace, name } }) =>
        namespace === this.namespace ? name : `${namespace}/${name}`,
      )
      .sort();
  }

  patch(kind: Kind, ref: string, patch: Parts): Promise<Live> {
    return this.#admin.patch(this.#locate(kind, ref).path, patch, { manager: this.#manager });
  }

  setStatus(kind: Kind, ref: string, status: Fields): Promise<Live> {
    return this.#admin.patch(`${this.#locate(kind, ref).path}/status`, { status }, { manager: "status-writer" });
  }

  delete(kind: Kind, ref: string): Promise<void> {
    return this.#admin.delete(this.#locate(kind, ref).path);
  }

  /** A node whose config daemon is idle and has reported its NICs. Its label `name` is for selectors. */
  async addNode(name: string, labels: Fields = WORKER, status: Fields = { interfaces: NICS }): Promise<void> {
    await this.create("SriovNetworkNodeState", name, {
      metadata: { annotations: { [DESIRED]: "Idle", [CURRENT]: "Idle" } },
      spec: {},
      status: { syncStatus: "Succeeded", ...status },
    });
    await this.create("Node", name, { metadata: { labels: { name, ...labels }, annotations: { [REQUEST]: "Idle" } } });
  }

  /** By default, six VFs of eno1 on every node, as a resource with the policy's name. */
  addPolicy(name: string, spec: Fields = {}): Promise<Live> {
    const defaults = { resourceName: name.split("/").at(-1), nodeSelector: {}, numVfs: 6, ...onPorts("eno1") };
    return this.create("SriovNetworkNodePolicy", name, { spec: { ...defaults, ...spec } });
  }

  /** By default, a running Pod that uses a VF. It has no grace period, because no kubelet would confirm its end. */
  addPod(name: string, nodeName: string, { metadata, spec, status }: Parts = {}): Promise<Live> {
    return this.create("Pod", name, {
      metadata: { labels: { app: name }, ...metadata },
      spec: { nodeName, terminationGracePeriodSeconds: 0, containers: requesting(`${RESOURCE_PREFIX}/fast`), ...spec },
      status: status ?? { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
    });
  }

  /** An up-to-date MachineConfigPool `worker`, with these nodes in it. */
  async addMachineConfigPool(...nodes: readonly string[]): Promise<void> {
    const configuration = { name: "rendered-worker" };
    const pool = await this.create("MachineConfigPool", "worker", {
      spec: { nodeSelector: { matchLabels: WORKER }, configuration },
      status: { configuration },
    });
    await this.create("MachineConfig", configuration.name, { metadata: { ownerReferences: [controlledBy(pool)] } });
    const annotations = { "machineconfiguration.openshift.io/desiredConfig": configuration.name };
    for (const node of nodes) await this.patch("Node", node, { metadata: { annotations } });
  }

  /** Requests a drain as a config daemon does, or ends one with `Idle`. */
  async request(node: string, value: string): Promise<void> {
    const daemon = this.as("sriov-network-config-daemon");
    await daemon.patch("Node", node, { metadata: { annotations: { [REQUEST]: value } } });
    await daemon.patch("SriovNetworkNodeState", node, { metadata: { annotations: { [DESIRED]: value } } });
  }

  /** Waits for the operator's response to a config daemon. */
  reaches(node: string, value: string): Promise<void> {
    return becomes(async () => (await this.get("SriovNetworkNodeState", node))?.metadata.annotations?.[CURRENT], value);
  }

  /** The configuration for a node's config daemon and device plugin. Missing parts are undefined. */
  async configOf(node: string): Promise<{ readonly spec: unknown; readonly plugin: unknown; readonly label: unknown }> {
    const state = await this.get("SriovNetworkNodeState", node);
    return {
      spec: state === undefined ? undefined : (state.spec ?? {}),
      plugin: (await this.get("ConfigMap", PLUGIN_MAP))?.data?.[node],
      label: (await this.get("Node", node))?.metadata.labels?.[PLUGIN_LABEL],
    };
  }

  /** Waits for an Event about an object. */
  async reports(kind: Kind, name: string, event: Fields): Promise<void> {
    const matches = ({ involvedObject, metadata, ...fields }: Live): boolean =>
      involvedObject.kind === kind &&
      involvedObject.name === name &&
      metadata.namespace === this.namespace &&
      Object.entries(event).every(([key, value]) => fields[key] === value);
    await becomes(async () => (await this.list("Event")).items.some(matches), true);
  }

  #locate(kind: Kind, ref: string): { readonly collection: string; readonly name: string; readonly path: string } {
    const [name = "", namespace = this.namespace] = ref.split("/").reverse();
    const [, plural, scope] = KINDS[kind];
    const collection = `${rootOf(kind)}${scope === "Cluster" ? "" : `/namespaces/${namespace}`}/${plural}`;
    return { collection, name, path: `${collection}/${name}` };
  }
}

function rootOf(kind: Kind): string {
  const [apiVersion] = KINDS[kind];
  return apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
}

export function controlledBy({ apiVersion, kind, metadata: { name, uid } }: Live): Fields {
  return { apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true };
}
