// A node's life, and what the node controller makes of it. Times are seconds.
import type { KubeObject } from "../../src/kubernetes/object/index.ts";
import { timeOf } from "./kubelet.ts";

/** `--node-monitor-grace-period`. */
const GRACE = 50;

export class Node {
  readonly name: string;
  readonly createdAt: number;
  /** When it joined or last rebooted. */
  startedAt: number;
  /** Until then, a program that needs the network exits. */
  networkAt: number;
  /** Set while its kubelet is silent. Without a reboot it returns as it was. */
  down:
    | { readonly since: number; readonly until: number; readonly reboots: boolean; readonly isRecorded: boolean }
    | undefined;
  isCordoned = false;
  isTainted = false;
  /** Its Pods are evicted, apart from those of DaemonSets. */
  isDraining = false;
  deletedAt: number = Infinity;
  /** When it was last cordoned, silent or gone. */
  disturbedAt: number = -Infinity;
  lostAt: number | undefined;
  #readySince: number;
  #boot = 1;
  #object: { readonly key: string; readonly value: KubeObject } | undefined;

  constructor(name: string, createdAt: number, networkAfter = 0) {
    this.name = name;
    this.createdAt = createdAt;
    this.startedAt = createdAt;
    this.networkAt = createdAt + networkAfter;
    this.#readySince = createdAt;
  }

  get isSchedulable(): boolean {
    return !this.isCordoned && !this.isTainted && this.lostAt === undefined;
  }

  /** Returns the silence that has just ended with a reboot. */
  tick(now: number, networkAfter: () => number): Node["down"] {
    const { down } = this;
    if (down !== undefined || this.isCordoned) this.disturbedAt = now;
    if (down === undefined) return undefined;
    if (now >= down.since + GRACE) this.lostAt ??= now;
    if (now < down.until) return undefined;
    // A kubelet that starts reports NotReady first.
    if (this.lostAt !== undefined || down.reboots) this.#readySince = now;
    this.down = undefined;
    this.lostAt = undefined;
    if (!down.reboots) return undefined;
    this.#boot += 1;
    this.startedAt = now;
    this.networkAt = now + networkAfter();
    return down;
  }

  /** The same object until something changes. */
  get object(): KubeObject {
    const key = `${this.#boot} ${this.lostAt} ${this.#readySince} ${this.isCordoned} ${this.isTainted}`;
    if (this.#object?.key === key) return this.#object.value;
    const status = this.lostAt === undefined ? "True" : "Unknown";
    const value = {
      apiVersion: "v1",
      kind: "Node",
      metadata: { name: this.name, creationTimestamp: timeOf(this.createdAt) },
      spec: {
        unschedulable: this.isCordoned,
        taints: this.isTainted ? [{ key: "karpenter.sh/disrupted", effect: "NoSchedule" }] : [],
      },
      status: {
        nodeInfo: { bootID: `boot-${this.#boot}` },
        conditions: [{ type: "Ready", status, lastTransitionTime: timeOf(this.lostAt ?? this.#readySince) }],
      },
    };
    this.#object = { key, value };
    return value;
  }
}
