// Counts both mistakes of the judge, from what really happened in the cluster. Times are seconds from the apply.
import type { Cluster, Pod } from "./cluster.ts";
import type { Plan } from "./history.ts";
import type { Run } from "./kubelet.ts";
import type { Leader } from "./leader.ts";

/** The histories in which the rules cannot tell. docs/reference/verdicts.md lists the same. */
export const UNDECIDABLE = {
  lostNode: "a node was lost during the upgrade",
  lateNode: "a node was still starting at the apply",
  trialNodes: "two nodes left the same trial",
  fewCrashes: "the fault showed too seldom",
  excused: "the fault showed only together with an outage or a disturbed node",
} as const;

export interface Result {
  /** `wrong` is a mistake, and `undecidable` a wrong result with one of the named causes. */
  readonly kind: "right" | "wrong" | "undecidable";
  readonly what: string;
}

const NODE_STARTS = 300;
const STABLE = 10;

export class Truth {
  readonly #plan: Plan;
  readonly #cluster: Cluster;
  readonly #faults: { readonly pod: Pod; readonly run: Run }[] = [];
  /** The last second at which Keelson could not see, or could not list. */
  #blindAt = -Infinity;
  #unlistedAt = -Infinity;
  /** For how long it could see while a Pod had the version. */
  #seenSeconds = 0;
  #lostAt = -Infinity;
  /** The last second at which the judge has found it ready. */
  #readyAt = 0;
  #trialNodes: Set<string> = new Set();
  #hadLateNode = false;
  #wasPassed = false;
  /** Since when two new nodes have shown the fault of the version. */
  #brokenNodesSince = Infinity;

  constructor(plan: Plan, cluster: Cluster) {
    this.#plan = plan;
    this.#cluster = cluster;
    cluster.onExit = (pod, run) => {
      if (run.isFault) this.#faults.push({ pod, run });
    };
  }

  get isGood(): boolean {
    const hasOnlyOldNodes = this.#plan.version === "needs-an-old-node" && this.#faults.length === 0;
    return ["good", "slow"].includes(this.#plan.version) || hasOnlyOldNodes;
  }

  /** Returns the result once the version has passed, or has failed for good. */
  see(leader: Leader, hasLooked: boolean): Result | undefined {
    this.#follow(leader);
    const { record, last } = leader;
    if (!hasLooked || last === undefined) return undefined;
    const { rollback } = last.ruling;
    const failure =
      rollback?.failure.reason ?? (record.phase.kind === "failed" ? JSON.stringify(record.phase.crash) : undefined);
    if (failure !== undefined && this.isGood) return this.#blamed(failure);
    if (rollback !== undefined) return this.#rolledBack(rollback.failure.reason);
    // A version that has been unready for its whole limit is no rollback target, whatever the cause.
    const isEarly = this.#cluster.now - this.#readyAt < this.#plan.settings.limit;
    if (last.ruling.health === "lapsed" && isEarly && this.isGood)
      return this.#blamed("it is no rollback target any more");
    if (record.phase.kind !== "passed" || this.#wasPassed) return undefined;
    this.#wasPassed = true;
    return this.#passed(leader);
  }

  /** The result of a history in which the version has neither passed nor been rolled back. */
  end(leader: Leader): Result {
    const { version, settings } = this.#plan;
    const { record, verdict, last } = leader;
    const said = `${record.phase.kind}: ${verdict?.findings.map(({ kind }) => kind) ?? last?.upgrade?.suspended ?? last?.unready?.reason}`;
    // Kubernetes replaces no Pod while those of new nodes use up maxUnavailable.
    const isStalled = this.#cluster.pods.some(({ template, node }) => template === 1 && node.createdAt < 0);
    if (this.isGood && isStalled && last?.upgrade?.suspended?.includes("waits for the new node"))
      return { kind: "right", what: "Kubernetes never ends the rollout of a good version" };
    if (this.isGood) return { kind: "wrong", what: `a good version never passes (${said})` };
    const isWatched = record.lastLook?.isCounting === true;
    if (record.phase.kind !== "failed" && verdict === undefined && last?.unready === undefined && !isWatched)
      return { kind: "wrong", what: `nothing says why a bad version waits (${said})` };
    const mustReturn =
      (settings.limit > 0 || settings.trial > 0) && ["never-ready", "crashes-at-once"].includes(version);
    return mustReturn && this.#isUndisturbed
      ? { kind: "wrong", what: `a bad version is not rolled back (${said})` }
      : { kind: "right", what: `a bad version is held (${record.phase.kind})` };
  }

  get #isUndisturbed(): boolean {
    return this.#plan.moves.length === 0;
  }

  #follow(leader: Leader): void {
    const { now, nodes, pods } = this.#cluster;
    if (now < leader.blindUntil) this.#blindAt = now;
    if (now < leader.failsUntil || now < leader.slowUntil) this.#unlistedAt = now;
    if (now >= leader.blindUntil && now >= leader.failsUntil && pods.some(this.#hasVersion)) this.#seenSeconds += 1;
    if (nodes.some(({ lostAt = -1 }) => lostAt > 0)) this.#lostAt = now;
    if (leader.last?.unready === undefined) this.#readyAt = now;
    if (now === 1) this.#hadLateNode = nodes.some(({ startedAt }) => startedAt > -NODE_STARTS);
    for (const { place } of leader.record.trials ?? []) if (place !== undefined) this.#trialNodes.add(place.node);
    const isBroken = (pod: Pod) =>
      this.#hasVersion(pod) &&
      pod.node.startedAt > 0 &&
      pod.node.down === undefined &&
      pod.deletedAt === undefined &&
      now > Math.max(pod.node.startedAt, pod.createdAt) + NODE_STARTS &&
      !pod.isReady;
    const areBroken = this.#plan.version === "needs-an-old-node" && pods.filter(isBroken).length >= 2;
    this.#brokenNodesSince = areBroken ? Math.min(now, this.#brokenNodesSince) : Infinity;
  }

  readonly #hasVersion = ({ template, createdAt, containers }: Pod): boolean =>
    template > 1 ||
    (this.#plan.change === "config" && createdAt > 0) ||
    containers.some(({ runs }) => runs.at(-1)?.config === 2);

  /** A good version has failed, or is rolled back. */
  #blamed(reason: string): Result {
    const { now } = this.#cluster;
    const { settings, version } = this.#plan;
    const isCrash = /crash|exit code/.test(reason);
    const cause =
      (/has left the trial before it/.test(reason) && this.#trialNodes.size > 1 && UNDECIDABLE.trialNodes) ||
      (!isCrash && this.#lostAt > now - (settings.limit || 600) && UNDECIDABLE.lostNode) ||
      ((isCrash || version === "slow") && this.#hadLateNode && now < NODE_STARTS + STABLE && UNDECIDABLE.lateNode);
    return cause
      ? { kind: "undecidable", what: cause }
      : { kind: "wrong", what: `a good version is blamed: ${reason}` };
  }

  #rolledBack(reason: string): Result {
    const { version, workload, settings } = this.#plan;
    const reached = this.#cluster.pods.filter(
      (pod) => pod.template > 1 && pod.node.createdAt < 0 && pod.node.disturbedAt < 0,
    );
    const showsAtOnce =
      version === "no-routes" || (["never-ready", "crashes-at-once"].includes(version) && workload.hasReadiness);
    if (settings.trial > 0 && showsAtOnce && reached.length > this.#trialNodes.size)
      return { kind: "wrong", what: "a bad version has left its trial" };
    // Only the nodes of a DaemonSet show that fault, and they may be its cause.
    const isOfNewNodes = version === "needs-an-old-node" && workload.kind === "DaemonSet" && this.#hasOldNode;
    return isOfNewNodes && settings.trial === 0
      ? this.#blamed(reason)
      : { kind: "right", what: "a bad version is rolled back" };
  }

  get #hasStartedWithApply(): boolean {
    const runs = this.#cluster.pods.flatMap(({ containers }) => containers.flatMap((each) => each.runs));
    return this.#plan.change === "config" && runs.some(({ startedAt }) => startedAt === 0);
  }

  get #hasOldNode(): boolean {
    return this.#cluster.pods.some(
      (pod) => pod.node.startedAt <= 0 && pod.node.down === undefined && this.#hasVersion(pod),
    );
  }

  #passed({ wasHealthy, network }: Leader): Result {
    const { settings, version } = this.#plan;
    const { now, pods } = this.#cluster;
    const watch = Math.max(settings.limit, settings.stable);
    // The cluster records whole seconds, so a container that has started just before the apply seems to have its change.
    if (this.#seenSeconds < watch - STABLE && this.#hasStartedWithApply)
      return { kind: "undecidable", what: UNDECIDABLE.lateNode };
    if (this.#seenSeconds < watch - STABLE)
      return { kind: "wrong", what: "it has passed before it was seen for its whole time" };
    if (this.isGood) {
      if (settings.limit > 0 && !wasHealthy) return { kind: "wrong", what: "it has passed, and is no rollback target" };
      const isLate = this.#isUndisturbed && version === "good" && now > watch + settings.trial + 120 + 30 * pods.length;
      return isLate
        ? { kind: "wrong", what: "a good version passes late" }
        : { kind: "right", what: "a good version passes" };
    }
    if (version === "never-ready") return { kind: "wrong", what: "a version that was never ready passes" };
    if (version === "no-routes" && network.wasUsable) return { kind: "wrong", what: "a plugin without routes passes" };
    if (this.#brokenNodesSince < Math.min(now, this.#unlistedAt < now - 2 ? now : -Infinity) - 2)
      return { kind: "wrong", what: "it passes although it is broken on two new nodes" };
    const shown = this.#faults.filter(({ run }) => (run.ended?.at ?? 0) > now - watch + STABLE);
    if (shown.length === 0) return { kind: "right", what: "a bad version passes before its fault shows" };
    const repeats = (faults: typeof shown) => faults.some((a, at) => faults.slice(0, at).some((b) => a.pod === b.pod));
    if (repeats(shown.filter((fault) => this.#isClear(fault)))) return { kind: "wrong", what: "a bad version passes" };
    return { kind: "undecidable", what: repeats(shown) ? UNDECIDABLE.excused : UNDECIDABLE.fewCrashes };
  }

  /** Whether nothing but the version can explain an exit, and Keelson could see it. */
  #isClear({ pod: { node, deletedAt }, run }: { readonly pod: Pod; readonly run: Run }): boolean {
    const isNewNode =
      this.#plan.workload.kind === "DaemonSet" ? node.startedAt > 0 : run.startedAt < node.startedAt + NODE_STARTS;
    const isLateNode = run.startedAt < node.startedAt + NODE_STARTS;
    const isSeen =
      run.startedAt > this.#blindAt + STABLE + 1 &&
      (deletedAt ?? Infinity) > Math.max(this.#unlistedAt, run.ended?.at ?? 0) + 2;
    return !isNewNode && !isLateNode && node.disturbedAt < run.startedAt && isSeen;
  }
}
