import { eventually } from "../../control-plane/eventually.ts";
import type { Live } from "../addon-fixture/admin.ts";

/** An API client that simulates clients other than the operator. It addresses objects by path. */
export interface OtherClient {
  find(path: string): Promise<Live>;
  create(collection: string, object: unknown): Promise<unknown>;
  patch(path: string, patch: unknown): Promise<unknown>;
  delete(path: string): Promise<void>;
}

const GROUP = "sriovnetwork.openshift.io";
/** The prefix of the resources that device plugins advertise. */
export const RESOURCE_PREFIX = "openshift.io";

/** A Node whose config daemon the test simulates. */
export class DrainedNode {
  readonly name: string;
  readonly #admin: OtherClient;
  readonly #namespace: string;

  constructor(admin: OtherClient, namespace: string, name: string) {
    this.#admin = admin;
    this.#namespace = namespace;
    this.name = name;
  }

  get path(): string {
    return `/api/v1/nodes/${this.name}`;
  }

  get statePath(): string {
    return `/apis/${GROUP}/v1/namespaces/${this.#namespace}/sriovnetworknodestates/${this.name}`;
  }

  async create(spec: object = {}): Promise<this> {
    await this.#admin.create("/api/v1/nodes", { apiVersion: "v1", kind: "Node", metadata: { name: this.name }, spec });
    const state = { apiVersion: `${GROUP}/v1`, kind: "SriovNetworkNodeState", metadata: { name: this.name } };
    await this.#admin.create(this.statePath.slice(0, this.statePath.lastIndexOf("/")), state);
    return this;
  }

  async delete(): Promise<void> {
    await this.#admin.delete(this.path);
    await this.#admin.delete(this.statePath);
  }

  /**
   * Creates a running Pod that uses a VF, and returns its API path. The Pod has no grace period, because no kubelet would
   * confirm its termination.
   */
  async runPod(name: string): Promise<string> {
    const collection = `/api/v1/namespaces/${this.#namespace}/pods`;
    const resources = { limits: { [`${RESOURCE_PREFIX}/vf`]: "1" } };
    await this.#admin.create(collection, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, labels: { app: name } },
      spec: {
        nodeName: this.name,
        terminationGracePeriodSeconds: 0,
        automountServiceAccountToken: false,
        containers: [{ name: "c", image: "i", resources }],
      },
    });
    const conditions = [{ type: "Ready", status: "True" }];
    await this.#admin.patch(`${collection}/${name}/status`, { status: { phase: "Running", conditions } });
    return `${collection}/${name}`;
  }

  async ask(request: string): Promise<void> {
    // Wait for the operator to set `Idle` first, as a real config daemon does before it requests a drain.
    await this.answered("Idle");
    await this.require(request);
  }

  /** Requests Idle, as a config daemon does when it has finished or no longer needs the drain. */
  async finish(): Promise<void> {
    await this.require("Idle");
  }

  /**
   * Writes `request` to the Node's state annotation at once. Unlike {@link ask}, it does not first wait for the operator to
   * set `Idle`.
   */
  async require(request: string): Promise<void> {
    await this.#admin.patch(this.path, { metadata: { annotations: { [`${GROUP}/state`]: request } } });
  }

  async answered(current: string): Promise<Live> {
    return eventually(
      `${this.name} has the current state ${current}`,
      async () => {
        const state = await this.#admin.find(this.statePath);
        const answer = state.metadata.annotations?.[`${GROUP}/current-state`];
        if (answer === current) return state;
        throw new TypeError(`${answer}; ${JSON.stringify(state.status)}`);
      },
      { timeoutMs: 30_000 },
    );
  }

  async isCordoned(): Promise<boolean> {
    return (await this.#admin.find(this.path)).spec.unschedulable === true;
  }
}
