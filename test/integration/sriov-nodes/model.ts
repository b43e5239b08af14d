// A model that predicts the behavior of the SR-IOV controllers after a sequence of edits. It shares no logic with the
// controllers.
import { NODE_STATES, NODES, POLICIES, POOLS, SRIOV_NETWORKS } from "../../../src/sriov/controllers/api/index.ts";
import { policy, type SriovCluster } from "./cluster.ts";

export const WORKERS: readonly string[] = ["n1", "n2", "n3"];
/** The NIC and first VF index of each policy. Policies `a` and `b` share a NIC, and `c` has its own. */
const POLICY_PLACES = [
  { name: "a", nic: "ens1f0", first: 0 },
  { name: "b", nic: "ens1f0", first: 4 },
  { name: "c", nic: "ens1f1", first: 0 },
];
const POLICY_TYPOS = [
  { nicSelector: { pfNames: ["ens1f0#0_3"] } },
  { nicSelector: { pfNames: ["ens1f0#3-0"] }, numVfs: 1 },
  { nicSelector: { pfNames: null } },
  { resourceName: "example.test/x", priority: 99 },
  { nodeSelector: { "not a": "label" } },
];
const NETWORK_TYPOS = [{ ipam: "{" }, { networkNamespace: "Not_Valid" }, { resourceName: "example.test/a" }];
const POOL_TYPOS = [{ nodeSelector: { matchLabels: { role: "not valid" } } }, { maxUnavailable: "some" }];

/** One action of a user. */
export interface Edit {
  readonly title: string;
  /**
   * Whether the edit is invalid, in which case the operator must keep the previous configuration. The test lets the cluster
   * converge before such an edit, so that the previous configuration is known.
   */
  readonly isInvalid?: boolean;
  readonly run: (cluster: SriovCluster) => Promise<void>;
}

/** Generates random edits, and tracks the cluster state that they should produce. */
export class Model {
  /** `pfNames` entry of the last valid version of each policy. */
  readonly policies: Map<string, string> = new Map();
  readonly vlans: Map<string, number> = new Map();
  readonly nodes: Set<string> = new Set(WORKERS);
  rdmaMode: string | undefined;
  readonly maxUnavailable: number;
  /** Policies that were deleted, or whose VF range was reduced, since the cluster last converged. */
  readonly shrunk: Set<string> = new Set();
  /**
   * Policies whose MTU the NICs reject. Their nodes never finish configuring, which prevents other nodes from being
   * drained.
   */
  readonly #failing: Set<string> = new Set();
  readonly #invalidPolicies = new Set<string>();
  readonly #random: () => number;
  #serial = 0;
  #isPoolInvalid = false;

  constructor(random: () => number) {
    this.#random = random;
    this.maxUnavailable = this.pick([1, 1, 2]);
  }

  /**
   * Whether every config daemon can finish configuring its node. False in these cases:
   * - A NIC rejects a policy's MTU.
   * - The pool is invalid, and so allows no drain.
   * - A policy is invalid. The node then keeps that policy's previous MTU, which the NIC may reject.
   */
  get canSettle(): boolean {
    return this.#failing.size + this.#invalidPolicies.size === 0 && !this.#isPoolInvalid;
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)] as T;
  }

  /** Returns edits that set every policy and the pool to a valid version. */
  everythingValid(): readonly Edit[] {
    return [this.#setPool(), ...POLICY_PLACES.map((place) => this.#setPolicy(place))];
  }

  next(): Edit {
    const place = this.pick(POLICY_PLACES);
    const draws = [
      () => this.#setPolicy(place, this.pick([1500, 9000, 9999])),
      () => this.#setPolicy(place),
      () => this.#breakPolicy(place.name),
      () => this.#deletePolicy(place.name),
      () => this.#editNetwork(),
      () => this.#editNetwork(),
      () => this.#editPool(),
      () => this.#editNode(),
      () => this.#editNode(),
    ];
    return this.pick(draws)() ?? this.next();
  }

  #setPolicy({ name, nic, first }: (typeof POLICY_PLACES)[number], mtu = 1500): Edit {
    this.#failing[mtu === 9999 ? "add" : "delete"](name);
    const pfName = `${nic}#${first}-${first + this.pick([1, 2, 3])}`;
    if (pfName < (this.policies.get(name) ?? "")) this.shrunk.add(name);
    this.policies.set(name, pfName);
    this.#invalidPolicies.delete(name);
    const spec = {
      resourceName: name,
      priority: 10,
      mtu,
      numVfs: this.pick([8, 9, 10]),
      nicSelector: { pfNames: [pfName] },
      nodeSelector: { role: "worker" },
    };
    return {
      title: `policy ${name}: ${pfName} of ${spec.numVfs}, MTU ${mtu}`,
      async run(cluster) {
        if ((await cluster.get(POLICIES, name)) === undefined) return cluster.apply(POLICIES, name, policy(spec));
        await cluster.patch(POLICIES, name, { spec: { ...spec, nodeSelector: { "not a": null } } });
      },
    };
  }

  #breakPolicy(name: string): Edit | undefined {
    if (!this.policies.has(name)) return undefined;
    const spec = this.pick(POLICY_TYPOS);
    this.#invalidPolicies.add(name);
    return {
      title: `policy ${name}: ${JSON.stringify(spec)}`,
      isInvalid: true,
      run: (cluster) => cluster.patch(POLICIES, name, { spec }),
    };
  }

  #deletePolicy(name: string): Edit | undefined {
    if (!this.policies.delete(name)) return undefined;
    this.#invalidPolicies.delete(name);
    this.#failing.delete(name);
    this.shrunk.add(name);
    return { title: `delete policy ${name}`, run: (cluster) => cluster.delete(POLICIES, name) };
  }

  #editNetwork(): Edit {
    this.#serial += 1;
    // Never reuse a deleted network's name: the old object may still exist until an operator removes its finalizer.
    const [name = `net${this.#serial}`] = this.vlans.keys();
    const action = this.vlans.has(name) ? this.pick(["set", "break", "delete"]) : "set";
    const title = `${action} network ${name}`;
    if (action === "delete") {
      this.vlans.delete(name);
      return { title, run: (cluster) => cluster.delete(SRIOV_NETWORKS, name) };
    }
    const isInvalid = action === "break";
    const spec = { resourceName: "a", vlan: this.#serial, ...(isInvalid && this.pick(NETWORK_TYPOS)) };
    if (!isInvalid) this.vlans.set(name, spec.vlan);
    return { title, isInvalid, run: (cluster) => cluster.apply(SRIOV_NETWORKS, name, { spec }) };
  }

  #setPool(typo?: object): Edit {
    if (typo === undefined) this.rdmaMode = this.pick(["shared", "exclusive"]);
    const { rdmaMode, maxUnavailable } = this;
    const spec = { rdmaMode, maxUnavailable, nodeSelector: { matchLabels: { role: "worker" } }, ...typo };
    return {
      title: `pool: ${JSON.stringify(spec)}`,
      isInvalid: typo !== undefined,
      run: (cluster) => cluster.apply(POOLS, "pool", { spec }),
    };
  }

  #editPool(): Edit {
    const action = this.rdmaMode === undefined ? "set" : this.pick(["set", "break", "delete"]);
    this.#isPoolInvalid = action === "break";
    if (action !== "delete") return this.#setPool(this.#isPoolInvalid ? this.pick(POOL_TYPOS) : undefined);
    this.rdmaMode = undefined;
    return { title: "delete pool", run: (cluster) => cluster.delete(POOLS, "pool") };
  }

  #editNode(): Edit | undefined {
    const name = this.pick(WORKERS);
    if (this.nodes.has(name) && this.pick([true, false, false])) {
      this.nodes.delete(name);
      return { title: `delete node ${name}`, run: (cluster) => cluster.delete(NODES, name) };
    }
    // Add no node or node state while a policy or the pool is invalid: a new node state would get no configuration.
    if (this.#invalidPolicies.size > 0 || this.#isPoolInvalid) return undefined;
    if (this.nodes.has(name)) return { title: "delete the node states", run: deleteNodeStates };
    this.nodes.add(name);
    return {
      title: `add node ${name}`,
      async run(cluster) {
        await cluster.delete(NODE_STATES, name);
        await cluster.addNode(name, { role: "worker" });
      },
    };
  }
}

/**
 * Deletes all node states, including those of nodes that are being drained. This also happens in a real cluster if a user
 * recreates the SriovOperatorConfig.
 */
export async function deleteNodeStates(cluster: SriovCluster): Promise<void> {
  for (const name of WORKERS) await cluster.delete(NODE_STATES, name);
}
