// What a leader does around the judge: it reads the cluster into facts with the real functions, and takes the trial's steps.
import type { Trial } from "../../src/addons/decide/index.ts";
import type { Facts, ObjectFacts, SeenNode, TrialFacts, WorkloadPods } from "../../src/addons/health/judge/facts.ts";
import { verdictOf } from "../../src/addons/health/judge/findings.ts";
import { judge } from "../../src/addons/health/judge/judge.ts";
import { savedPhase } from "../../src/addons/health/judge/phases.ts";
import type { Judgement, VersionRecord } from "../../src/addons/health/judge/record.ts";
import { seenNode } from "../../src/addons/health/readers/nodes.ts";
import { countsAllowLostNodes, seenPod } from "../../src/addons/health/readers/pods.ts";
import type { Subject } from "../../src/addons/state/config-maps/saved-watches.ts";
import { type KubeObject, refKey, refOf } from "../../src/kubernetes/object/index.ts";
import {
  nodeFacts,
  type PodFacts,
  paceOf,
  podCounts,
  readinessOf,
  rolloutProgress,
  tolerationOf,
} from "../../src/kubernetes/readiness/index.ts";
import type { Cluster } from "./cluster.ts";
import { EPOCH } from "./kubelet.ts";
import type { Network } from "./network.ts";

export interface Settings {
  /** In seconds. */
  readonly limit: number;
  readonly stable: number;
  readonly trial: number;
}

const CONFIG = refKey({ group: "", kind: "ConfigMap", namespace: "n", name: "c" });

export class Leader {
  record: VersionRecord;
  last: Judgement | undefined;
  wasHealthy = false;
  readonly network: Network;
  /** Until these seconds, the API server does not answer, lists of Pods fail, or they are slow. */
  blindUntil = 0;
  failsUntil = 0;
  slowUntil = 0;
  readonly #cluster: Cluster;
  readonly #settings: Settings;
  readonly #key: string;
  #trials: readonly Trial[];
  #facts: Facts | undefined;
  #pods: Map<string, PodFacts> = new Map();
  #nodes: Map<string, { readonly object?: KubeObject; readonly facts: SeenNode }> = new Map();
  #snapshot: WorkloadPods | undefined;
  #own: { readonly object: KubeObject; readonly facts: ObjectFacts } | undefined;
  #outageAt = 0;
  #seen = "";
  #dueAt = 0;

  constructor(
    cluster: Cluster,
    settings: Settings,
    { change, network }: { change: "template" | "config"; network: Network },
  ) {
    this.network = network;
    this.#cluster = cluster;
    this.#settings = settings;
    const key = refKey(refOf(cluster.object));
    this.#key = key;
    // The leader has read the earlier Pods.
    this.#read();
    const isTroubled = ({ isReady, exits }: PodFacts) => !isReady || exits.length > 0;
    const unreadyOn = cluster.workload.kind === "DaemonSet" ? [...this.#pods.values()].filter(isTroubled) : [];
    const common = { key, revision: 2, since: this.#now, unreadyOn: unreadyOn.map(({ node }) => node) };
    const subject: Subject =
      change === "config" ? { ...common, kind: "config", config: CONFIG, base: 1 } : { ...common, kind: "workload" };
    this.record = { addon: "a", revision: 2, phase: { kind: "rolling-out" }, subjects: [subject] };
    this.#trials = settings.trial > 0 ? [{ key, revision: 2, generation: 2, from: "" }] : [];
  }

  get #now(): number {
    return EPOCH + 1_000 * this.#cluster.now;
  }

  get verdict(): ReturnType<typeof verdictOf> {
    return this.#facts && verdictOf(this.record, this.#facts);
  }

  /** The next leader has only what was saved. */
  failOver(seconds: number): void {
    const { addon, revision, phase, subjects, reboots, upgrade } = this.record;
    const watchMs = 1_000 * Math.max(this.#settings.limit, this.#settings.stable);
    this.record = JSON.parse(
      JSON.stringify({ addon, revision, phase: savedPhase(phase, watchMs), subjects, reboots, upgrade }),
    );
    this.#pods = new Map();
    this.#nodes = new Map();
    this.#snapshot = undefined;
    this.blindUntil = Math.max(this.blindUntil, this.#cluster.now + seconds);
  }

  /** Calls the judge if a fact has changed or its deadline has come, as the daemon does. Returns whether it has. */
  look(): boolean {
    const { now, changes } = this.#cluster;
    const isBlind = now < this.blindUntil;
    const seen = [changes, isBlind, now < this.failsUntil, now < this.slowUntil].join();
    if (isBlind) this.#outageAt = this.#now;
    if (seen === this.#seen && now < this.#dueAt) return false;
    this.#seen = seen;
    if (!isBlind) this.#read();
    this.#facts = this.#factsOf(isBlind);
    const judgement = judge(this.record, this.#facts);
    this.last = judgement;
    this.record = judgement.record;
    this.#dueAt = now + judgement.dueInMs / 1_000;
    if (judgement.ruling.health === "healthy") this.wasHealthy = true;
    if (!isBlind) this.#act(judgement);
    return true;
  }

  #act({ actions, record }: Judgement): void {
    const cluster = this.#cluster;
    for (const action of actions) {
      const pod = action.kind === "replace-pod" ? cluster.pods.find(({ uid }) => uid === action.pod.uid) : undefined;
      if (pod !== undefined) cluster.delete(pod);
    }
    this.#trials = record.trials ?? [];
    if (cluster.isOnTrial && this.#trials.every(({ hasPassed }) => hasPassed)) {
      cluster.isOnTrial = false;
      cluster.generation += 1;
    }
  }

  /** A node is first read when one of its Pods has trouble. */
  #read(): void {
    const { now, pods, nodes, object, template } = this.#cluster;
    if (now < this.failsUntil) this.#snapshot = undefined;
    if (now < this.failsUntil || now < this.slowUntil) return;
    this.#pods = new Map(pods.map((pod) => [pod.uid, seenPod(pod.object, this.#pods.get(pod.uid))]));
    const all = [...this.#pods.values()];
    const isTroubled = ({ isReady, deletedAt, exits }: PodFacts) =>
      !isReady || deletedAt !== undefined || exits.length > 0;
    const tried = this.#trials?.flatMap(({ place }) => place?.node ?? []) ?? [];
    for (const name of [...this.#nodes.keys(), ...all.filter(isTroubled).map(({ node }) => node), ...tried]) {
      const known = this.#nodes.get(name);
      const node = nodes.find((each) => each.name === name)?.object;
      if (node !== undefined && node !== known?.object)
        this.#nodes.set(name, { object: node, facts: seenNode(node, known?.facts, this.#now) });
      else if (node === undefined && known !== undefined)
        this.#nodes.set(name, { facts: { ...known.facts, isDeleted: true } });
    }
    const isGone = ({ node, deletedAt }: PodFacts) =>
      deletedAt !== undefined && !nodes.some(({ name }) => name === node);
    this.#snapshot = {
      ...podCounts(object)!,
      kind: object.kind,
      updateRevision: object.kind === "Deployment" ? "" : `r${template}`,
      pods: object.kind === "DaemonSet" ? all.filter((pod) => !isGone(pod)) : all,
      nodes: new Map([...this.#nodes].map(([name, { facts }]) => [name, facts])),
      unlisted: 0,
      isCurrent: true,
    };
  }

  #factsOf(isBlind: boolean): Facts {
    const { limit, stable } = this.#settings;
    const cluster = this.#cluster;
    const snapshot = this.#snapshot?.generation === cluster.generation ? this.#snapshot : undefined;
    const object: ObjectFacts = {
      ...this.#statusFacts(),
      pods: snapshot && cluster.now < this.slowUntil ? { ...snapshot, isCurrent: false } : snapshot,
      unread: cluster.now < this.failsUntil ? { why: "the list has failed", isForbidden: false } : undefined,
    };
    const { wasHealthy } = this;
    return {
      now: this.#now,
      monotonic: 1_000 * cluster.now,
      limitMs: 1_000 * limit,
      watchMs: 1_000 * Math.max(limit, stable),
      needsEvidence: true,
      version: {
        ...{ isInstalled: true, wasHealthy, isKnownGood: wasHealthy, hasHealthy: limit > 0, isRestorable: true },
        ...{ isComplete: !cluster.isOnTrial, isRolledBack: false, isBeingRemoved: false, isSettled: !isBlind },
        origin: limit > 0 ? 1 : undefined,
      },
      objects: [object],
      objectOf: (key) => (key === this.#key ? object : { ...object, key, unready: undefined, pods: undefined }),
      exists: () => true,
      unfinished: cluster.isOnTrial ? { reason: "it is on trial", isTemporary: true } : undefined,
      outage: {
        isBlind,
        blindAt: this.#outageAt,
        endedAt: isBlind ? Infinity : this.#outageAt,
        suspension: isBlind ? "the API server does not respond" : undefined,
      },
      network: { problem: undefined, fault: undefined, isAwaited: false, isWatching: false },
      refusal: undefined,
      nodeCount: undefined,
      successor: undefined,
      trial: cluster.isOnTrial ? this.#trialFacts() : undefined,
    };
  }

  #trialFacts(): TrialFacts {
    const { nodes } = this.#cluster;
    const lacksNode = this.#trials.some(({ place }) => place === undefined);
    const none = new Set<string>();
    return {
      stored: this.#trials,
      lastsMsOf: () => 1_000 * this.#settings.trial,
      isPaused: false,
      refusal: undefined,
      error: undefined,
      candidates: lacksNode
        ? { nodes: nodes.map(({ object }) => nodeFacts(object)), own: none, broken: none }
        : undefined,
      isTaken: () => false,
      nodeOf: (name) => (nodes.some((each) => each.name === name) ? this.#nodes.get(name)?.facts : "deleted"),
      outcomeOf: (test) => this.network.outcomeOf(test),
    };
  }

  /** What the engine's row gives. */
  #statusFacts(): ObjectFacts {
    const { object, workload } = this.#cluster;
    if (this.#own?.object === object) return this.#own.facts;
    const ref = refOf(object);
    const counts = podCounts(object);
    const readiness = readinessOf(object);
    const isReady = readiness.kind === "Current";
    const isManual = counts?.isOnDelete === true || (counts?.partition ?? 0) > 0;
    const facts: ObjectFacts = {
      ...{ key: this.#key, ref, isApplied: true, isInSync: true, existedBefore: () => true, counts },
      unready: isReady ? undefined : { ref, reason: JSON.stringify(readiness), isTemporary: true },
      lacksSomePods: !isReady && countsAllowLostNodes(ref, counts),
      progress: rolloutProgress(object),
      waitMs: isReady ? 0 : (paceOf(object)?.waitMs ?? 0),
      template: { isHostNetwork: workload.isHostNetwork, isManual, tolerates: tolerationOf(object) },
      ...{
        hasReadyWhen: false,
        lacksStatus: false,
        isPastDeadline: false,
        hasTemplateOfOrigin: false,
        ignoresConfig: false,
      },
      ...{ obstacle: undefined, step: undefined, pods: undefined, unread: undefined, hasFormerNode: undefined },
      ...{ runs: undefined, jobs: undefined, selection: undefined },
    };
    this.#own = { object, facts };
    return facts;
  }
}
