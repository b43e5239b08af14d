// Random user edits and faults for the simulated cluster.
import { CONFIGS, NODE_STATES, NODES, POLICIES, POOLS } from "../../../src/sriov/controllers/api/index.ts";
import type { Worker } from "./worker.ts";
import type { World } from "./world.ts";

/** The user's settings from which the operator derives each node state's spec. */
export interface Intent {
  readonly pfNames: readonly string[];
  readonly numVfs: number;
  readonly deviceType: string;
  /** The number of VFs in a second policy, which configures a Mellanox NIC on the nodes with the label `role: b`. */
  readonly mellanoxVfs: number;
  readonly rdmaMode: string | null;
}

const FIRST: Intent = { pfNames: ["ens1f0"], numVfs: 4, deviceType: "netdevice", mellanoxVfs: 0, rdmaMode: null };

/** Generates random edits and applies them to the simulated cluster. */
export class Edits {
  readonly #world: World;
  #intent = FIRST;
  /** The settings with which the cluster was last fully configured. A revert returns to these settings. */
  #good = FIRST;

  constructor(world: World) {
    this.#world = world;
    this.#set({ ...FIRST, numVfs: world.pick([4, 8]) });
    this.#good = this.#intent;
  }

  /** Applies one edit, and adds it to the history. */
  next(): void {
    const world = this.#world;
    const worker = world.pick(world.workers);
    const { length } = world.history;
    const edits = [
      ...Array.from({ length: 3 }, () => () => this.#set({ ...this.#intent, ...this.#change() })),
      ...Array.from({ length: 2 }, () => () => this.#set(this.#good)),
      // Simulate a user who corrects a mistake: revert to the last good settings, and make another change in the same edit.
      ...Array.from({ length: 3 }, () => () => this.#set({ ...this.#good, ...this.#change() })),
      () => this.#disturb(worker),
      () => this.#disturb(worker),
      () => this.#deleteState(worker),
      () => this.#label(worker),
      () => this.#label(worker),
    ];
    world.history.splice(length, 0, world.pick(edits)());
  }

  /**
   * Starts the next round of edits from the current settings. A round often begins with a mistaken edit while a
   * PodDisruptionBudget protects the Pods.
   */
  beginRound(): void {
    const world = this.#world;
    const isProtected = world.pick([true, false]);
    for (const worker of world.workers) worker.isProtected = isProtected;
    this.#good = this.#intent;
    world.history.push(`new round, Pods protected: ${isProtected}`);
    if (world.pick([true, true, false]))
      world.history.push(this.#set({ ...this.#intent, numVfs: 12 - this.#intent.numVfs }));
  }

  /** Applies the given change to the settings, instead of a random one. */
  set(change: Partial<Intent>): void {
    this.#world.history.push(this.#set({ ...this.#intent, ...change }));
  }

  removeObstacles(): void {
    const { cluster, workers, history } = this.#world;
    history.push("remove all obstacles");
    cluster.write(CONFIGS, "default", { spec: { disableDrain: false } });
    for (const worker of workers) {
      worker.isProtected = false;
      worker.staysDown = false;
      cluster.store(NODES, worker.name, { metadata: { labels: { daemon: "yes" } } });
    }
  }

  #change(): Partial<Intent> {
    const world = this.#world;
    return world.pick<Partial<Intent>>([
      { numVfs: world.pick([4, 8]) },
      { pfNames: world.pick([["ens1f0"], ["ens1f1"], ["ens1f0", "ens1f1"]]) },
      { pfNames: [...new Set([...this.#intent.pfNames, "mlx0"])] },
      { deviceType: world.pick(["netdevice", "vfio-pci"]) },
      { mellanoxVfs: world.pick([0, 2, 12]) },
      { rdmaMode: world.pick([null, "shared", "exclusive"]) },
    ]);
  }

  #set(intent: Intent): string {
    const { cluster } = this.#world;
    const { pfNames, numVfs, deviceType, mellanoxVfs, rdmaMode } = intent;
    this.#intent = intent;
    const spec = { resourceName: "a", nodeSelector: {}, nicSelector: { pfNames }, numVfs, deviceType };
    cluster.write(POLICIES, "a", { spec });
    const second = { resourceName: "b", nodeSelector: { role: "b" }, nicSelector: { pfNames: ["mlx1"] } };
    if (mellanoxVfs === 0) cluster.delete(POLICIES, "b");
    else cluster.write(POLICIES, "b", { spec: { ...second, numVfs: mellanoxVfs } });
    cluster.write(POOLS, "pool", { spec: { rdmaMode } });
    return `set ${JSON.stringify(intent)}`;
  }

  #deleteState({ name }: Worker): string {
    this.#world.cluster.delete(NODE_STATES, name);
    return `delete the node state ${name}`;
  }

  #label(worker: Worker): string {
    const world = this.#world;
    const labels = world.pick([{ role: "a" }, { role: "b" }, { role: "b" }, { daemon: "no" }, { daemon: "yes" }]);
    if (labels.daemon === "no" && !worker.killDaemon()) return "nothing";
    world.cluster.store(NODES, worker.name, { metadata: { labels } });
    return `label ${worker.name} ${JSON.stringify(labels)}`;
  }

  #disturb(worker: Worker): string {
    const world = this.#world;
    const toggle = (key: "isProtected" | "staysDown") => (): string => {
      worker[key] = !worker[key];
      return `${worker.name} ${key}: ${worker[key]}`;
    };
    return world.pick([
      toggle("isProtected"),
      toggle("staysDown"),
      () => (worker.killDaemon() ? `restart the daemon of ${worker.name}` : "nothing"),
      () => {
        world.restartOperator();
        return "restart the operator";
      },
      () => {
        const disableDrain = world.pick([true, false]);
        world.cluster.write(CONFIGS, "default", { spec: { disableDrain } });
        return `disableDrain: ${disableDrain}`;
      },
    ])();
  }
}
