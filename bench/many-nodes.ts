// Nodes and the Pods of DaemonSets, in the sizes of a real cluster's. They are written to etcd, which is far cheaper than the API.
import { createHash, randomUUID } from "node:crypto";
import { writeKeys } from "../test/control-plane/etcd-keys.ts";
import type { ApiClient, Live } from "./api-client.ts";

interface Stored {
  readonly kind: "Node" | "Pod";
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly [field: string]: unknown };
  readonly [field: string]: unknown;
}

interface PodSpec {
  readonly containers: readonly { readonly name: string; readonly image: string }[];
}

interface DaemonSet extends Live {
  readonly metadata: Live["metadata"] & { readonly generation: number };
  readonly spec: { readonly template: { readonly spec: PodSpec }; readonly updateStrategy: { readonly type: string } };
}

interface PodOfNode {
  readonly name: string;
  readonly uid: string;
  readonly hash: string;
  readonly createdAt: number;
  readonly isReady: boolean;
}

export const NAMESPACE = "kube-system";
const PODS = `/api/v1/namespaces/${NAMESPACE}/pods`;
const APPS = `/apis/apps/v1/namespaces/${NAMESPACE}`;
/** A rollout replaces this share of the Pods in each step. */
const STEP = 1 / 30;
const DAY_MS = 86_400_000;

const hashOf = (text: string): string => createHash("sha256").update(text).digest("hex");
const timeOf = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, "");
const times = <T>(count: number, make: (at: number) => T): T[] => Array.from({ length: count }, (_, at) => make(at));
const IMAGES = times(50, (at) => ({
  names: [`registry.example/image-${at}@sha256:${hashOf(`${at}`)}`, `registry.example/image-${at}:v1`],
  sizeBytes: 100_000_000,
}));

/** With its status, such a Pod has about 7 kB. */
export function podSpec(tag: string): PodSpec & Readonly<Record<string, unknown>> {
  const env = times(45, (at) => ({ name: `SETTING_${at}`, value: hashOf(`${at}`).slice(0, 24) }));
  const containers = ["main", "sidecar"].map((name) => ({ name, image: `registry.example/${name}:${tag}`, env }));
  return { containers, tolerations: [{ operator: "Exists" }] };
}

/** About 10 kB. */
function node(name: string, createdAt: number): Stored {
  const ready = { type: "Ready", status: "True", lastTransitionTime: timeOf(createdAt) };
  const labels = Object.fromEntries(times(16, (at) => [`example.com/label-${at}`, "value"]));
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name, uid: hashOf(name).slice(0, 36), creationTimestamp: timeOf(createdAt), labels },
    status: { conditions: [{ ...ready, lastHeartbeatTime: timeOf(Date.now()) }], images: IMAGES },
  };
}

function pod({ name, uid, createdAt, isReady }: PodOfNode, spec: PodSpec, metadata: object): Stored {
  const at = timeOf(createdAt);
  const state = isReady ? { running: { startedAt: at } } : { waiting: { reason: "ContainerCreating" } };
  const status = {
    phase: isReady ? "Running" : "Pending",
    conditions: [{ type: "Ready", status: isReady ? "True" : "False", lastTransitionTime: at }],
    containerStatuses: spec.containers.map(({ name, image }) => ({ name, image, ready: isReady, state })),
  };
  const all = { name, uid, namespace: NAMESPACE, creationTimestamp: at, ...metadata };
  return { apiVersion: "v1", kind: "Pod", metadata: all, spec, status };
}

function keyOf({ kind, metadata: { name, namespace } }: Pick<Stored, "kind" | "metadata">): string {
  return kind === "Node" ? `/registry/minions/${name}` : `/registry/pods/${namespace}/${name}`;
}

/** The kubelets of many nodes, and the controller of some DaemonSets. A new Pod is ready after one {@link tick}. */
export class ManyNodes {
  /** By name: when it has joined. */
  readonly #nodes: Map<string, number> = new Map();
  /** By DaemonSet, and then by node. */
  readonly #pods: Map<string, Map<string, PodOfNode>>;
  readonly #hashes: Set<string> = new Set();
  readonly #deleted: Set<string> = new Set();
  readonly #reported: Map<string, string> = new Map();
  readonly #client: ApiClient;
  readonly #etcdPort: number;
  #trialNode: string | undefined;
  #ticks = 0;

  constructor(client: ApiClient, etcdPort: number, daemonSets: readonly string[]) {
    this.#client = client;
    this.#etcdPort = etcdPort;
    this.#pods = new Map(daemonSets.map((name) => [name, new Map()]));
  }

  /** Creates the nodes, and the Pods of others on them. */
  async start(count: number, otherPods: number): Promise<void> {
    for (let at = 0; at < count; at += 1) this.#nodes.set(`node-${at}`, Date.now() - DAY_MS);
    await this.#write([...this.#nodes].map(([name, at]) => node(name, at)));
    await this.#write(times(otherPods, (at) => this.#otherPod(at)));
  }

  /** On a node whose name starts with `broken`, no Pod becomes ready. */
  async join(name: string): Promise<void> {
    this.#nodes.set(name, Date.now());
    await this.#write([node(name, Date.now())]);
  }

  /** Each 150th node reports, and ten Pods of others change. */
  async churn(): Promise<void> {
    this.#ticks += 1;
    const reporting = [...this.#nodes].filter((_, at) => at % 150 === this.#ticks % 150);
    await this.#write([...reporting.map(([name, at]) => node(name, at)), ...times(10, (at) => this.#otherPod(at))]);
  }

  async tick(): Promise<void> {
    await this.#followTrial();
    for (const [name, pods] of this.#pods) {
      const live = await this.#client.find(`${APPS}/daemonsets/${name}`);
      if (live !== undefined) await this.#control(live as DaemonSet, pods);
    }
  }

  /** The number of a DaemonSet's Pods for each template that one of them has. */
  versionsOf(name: string): ReadonlyMap<string, number> {
    const groups = Map.groupBy(this.#pods.get(name)?.values() ?? [], ({ hash }) => hash);
    return new Map([...groups].map(([hash, pods]) => [hash, pods.length]));
  }

  /** Gives each test Pod an address, and notes the Pods that are deleted on its node. */
  async #followTrial(): Promise<void> {
    const list = async (query: string): Promise<readonly Live[]> =>
      JSON.parse((await this.#client.send({ method: "GET", path: `${PODS}?${query}` })).body).items;
    for (const { metadata, spec } of await list("labelSelector=!app")) {
      this.#trialNode = (spec as { readonly nodeName?: string }).nodeName;
      // Keelson may have deleted it meanwhile.
      await this.#patch(`${PODS}/${metadata.name}/status`, { podIP: "10.0.0.1" }).catch(() => undefined);
    }
    if (this.#trialNode === undefined) return;
    for (const { metadata } of await list(`fieldSelector=spec.nodeName=${this.#trialNode}`))
      if ("deletionTimestamp" in metadata) this.#deleted.add(metadata.uid);
  }

  async #control({ metadata, spec }: DaemonSet, pods: Map<string, PodOfNode>): Promise<void> {
    const { name, uid, generation } = metadata;
    const hash = hashOf(name + JSON.stringify(spec.template)).slice(0, 10);
    const owned = {
      labels: { app: name, "controller-revision-hash": hash },
      ownerReferences: [{ apiVersion: "apps/v1", kind: "DaemonSet", name, uid, controller: true }],
    };
    if (!this.#hashes.has(hash)) {
      const body = { metadata: { name: `${name}-${hash}`, ...owned }, revision: generation, data: { spec } };
      await this.#client.send({ method: "POST", path: `${APPS}/controllerrevisions`, body });
      this.#hashes.add(hash);
    }
    const isFirst = pods.size === 0;
    const outdated = () => [...pods.values()].filter((each) => each.hash !== hash);
    const rolled = spec.updateStrategy.type === "OnDelete" ? [] : outdated().slice(0, Math.ceil(STEP * pods.size));
    const gone = new Set([...rolled, ...pods.values().filter((each) => this.#deleted.has(each.uid))]);
    const changed = [...this.#nodes.keys()].flatMap((nodeName) => {
      const old = pods.get(nodeName);
      const isNew = old === undefined || gone.has(old);
      if (!isNew && (old.isReady || nodeName.startsWith("broken"))) return [];
      const id = randomUUID();
      const created = { name: `${name}-${id.slice(0, 8)}`, uid: id, hash, createdAt: Date.now(), isReady: isFirst };
      const next = isNew ? created : { ...old, isReady: true };
      pods.set(nodeName, next);
      const placed = { ...spec.template.spec, nodeName };
      return pod(next, placed, owned);
    });
    const goneKeys = [...gone].map(({ name }) => keyOf({ kind: "Pod", metadata: { name, namespace: NAMESPACE } }));
    await this.#write(changed, goneKeys);
    const ready = [...pods.values()].filter(({ isReady }) => isReady).length;
    await this.#report(name, {
      ...{ observedGeneration: generation, desiredNumberScheduled: pods.size, currentNumberScheduled: pods.size },
      ...{ updatedNumberScheduled: pods.size - outdated().length, numberReady: ready, numberAvailable: ready },
    });
  }

  async #report(name: string, status: object): Promise<void> {
    if (this.#reported.get(name) !== JSON.stringify(status))
      await this.#patch(`${APPS}/daemonsets/${name}/status`, status);
    this.#reported.set(name, JSON.stringify(status));
  }

  #patch(path: string, status: object): Promise<unknown> {
    return this.#client.send({ method: "PATCH", path, body: { status }, contentType: "application/merge-patch+json" });
  }

  #otherPod(at: number): Stored {
    const own = { name: `other-${at}`, uid: randomUUID(), hash: "", createdAt: Date.now(), isReady: true };
    const spec = { containers: [{ name: "main", image: "registry.example/main:v1" }], nodeName: "node-0" };
    return pod(own, spec, { namespace: "default" });
  }

  #write(objects: readonly Stored[], deleted: readonly string[] = []): Promise<void> {
    const base64 = (text: string): string => Buffer.from(text).toString("base64");
    const values = new Map(objects.map((each) => [base64(keyOf(each)), base64(JSON.stringify(each))]));
    return writeKeys(this.#etcdPort, values, deleted.map(base64));
  }
}
