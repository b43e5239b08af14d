import type { DesiredObject, DesiredSet } from "../../../engine/index.ts";
import { addonOf } from "../../../kubernetes/manifest/index.ts";
import { describeRef, equalJson, refKey } from "../../../kubernetes/object/index.ts";
import type { NodeFacts } from "../../../kubernetes/readiness/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import type { HostNetworkState, NetworkUpgrade } from "../../state/config-maps/saved-health.ts";
import type { NetworkFacts, Unready } from "../judge/facts.ts";
import { blameUpgrades, observeNodes, type Suspect, undecidedNodes } from "../judge/node-rules.ts";
import { standingOf } from "../judge/pod-rules.ts";
import { describeNodes } from "../judge/readiness.ts";
import { type DesiredRow, isDesired } from "./addon-rows.ts";
import { briefly } from "./follower.ts";
import { describeFault, progressOf, stepOf, type Watched, watchedOf } from "./network-rollout.ts";
import type { NodeReader } from "./nodes.ts";
import { OperandSearch, type OperandSearchPorts, type OwnedOperand } from "./operand-search.ts";
import { type Operand, OperandReader } from "./operands.ts";
import type { PodTemplates } from "./pod-templates.ts";
import type { PodReader } from "./pods.ts";
import type { HealthPorts } from "./ports.ts";

/** The dependencies of a {@link NetworkReader}. */
export interface NetworkReaderPorts
  extends Pick<HealthPorts, "engine" | "view" | "clock" | "log" | "onChange" | "isDaemon"> {
  readonly nodes: NodeReader;
  readonly templates: PodTemplates;
  readonly pods: PodReader;
  readonly facts: OperandSearchPorts["facts"] & { limitOf(addon: string): number };
}

/** A node without a network. `seenAt` is the monotonic time of the first reading since its last boot that showed that. */
type DownNode = NodeFacts & { readonly seenAt: number };

/**
 * A kubelet asks the container runtime every five seconds and updates its Node every ten, so a broken network shows up to
 * `REPORT_MS` after the new Pod became ready. A short `rollback-after` shortens that wait to its `REPORT_SHARE`.
 */
const REPORT_MS = 15_000;
const REPORT_SHARE = 0.5;
/** The polling interval, and for how long polling goes on after a rollout's last progress, as multiples of that wait. */
const POLL = { every: 0.2, lasts: 4 } as const;
/** For the search of operands. The first timeout is short, because the upgrade waits for it. */
const WITHIN_MS = { before: 2_000, poll: 10_000 } as const;
/** Without `rollback-after`, a node has this long to restart its network plugin. */
const RESTART_MS = 300_000;

/**
 * Finds the nodes that have lost their network during the upgrade of a host-network DaemonSet. The Pods of a network plugin can be ready although
 * they have installed a configuration that the container runtime rejects. Only the Node shows that. A DaemonSet that an
 * operator manages is called an operand. An operand is watched from the start of the add-on's upgrade, and becomes a
 * suspect once its Pod template changes.
 */
export class NetworkReader {
  readonly #ports: NetworkReaderPorts;
  readonly #operandReader: OperandReader;
  readonly #search: OperandSearch;
  /** The operands as they were last read, by the key of their record. */
  readonly #operands: Map<string, Operand> = new Map();
  #known: Map<string, HostNetworkState> = new Map();
  /** The newest desired set. The engine may not have it yet. */
  #desired: DesiredSet | undefined;
  /** The nodes that had no network at the last reading, by name. Undefined before the first. */
  #down: ReadonlyMap<string, DownNode> | undefined;
  #bootIds: ReadonlyMap<string, string> = new Map();
  /** The monotonic time of the last reading. */
  #readAt = -Infinity;
  #wasForbidden = false;

  constructor(ports: NetworkReaderPorts) {
    this.#ports = ports;
    this.#operandReader = new OperandReader(ports.log);
    this.#search = new OperandSearch({ ...ports, reader: this.#operandReader });
  }

  get state(): readonly HostNetworkState[] | undefined {
    return this.#known.size === 0 ? undefined : [...this.#known.values()];
  }

  /** Whether an upgrade is watched. */
  get isUsed(): boolean {
    return [...this.#known.values()].some(({ upgrade }) => upgrade !== undefined);
  }

  /** Whether {@link update} has to be called again even if nothing else happens. */
  get isDue(): boolean {
    return this.#watched.some((each) => this.#isPolled(each));
  }

  /** Describes a network outage that an upgrade has caused. Other add-ons' Pods may fail because of it. */
  get outage(): string | undefined {
    const cause = this.#watched.find(
      (each) => this.#downNodes(each).length > 0 && (!each.isUndone || this.#isRecent(each)),
    );
    return (
      cause &&
      `an upgrade of ${describeRef(cause.ref)} has broken the network of ${describeNodes(this.#downNodes(cause))}`
    );
  }

  /** Restores the stored state when this instance becomes the leader. */
  restore(state: readonly HostNetworkState[] = []): void {
    this.#known = new Map(state.map((each) => [each.key, each]));
    this.#down = undefined;
    this.#operands.clear();
    this.#search.reset();
  }

  /**
   * Call before a desired set is applied, and without a desired set when a term begins. If the set upgrades a
   * host-network DaemonSet, the leader records which nodes are not ready beforehand.
   */
  async beforeApply(term: Term | undefined, desired: DesiredSet | undefined = this.#desired): Promise<void> {
    this.#desired = desired;
    if (term === undefined || desired === undefined) return;
    const begun = [...desired.objects.values()].filter((object) => this.#noteTemplate(object));
    // Ignore the end of the term: the desired set must still become active.
    const hasOperands = await this.#findOperands(term, WITHIN_MS.before).catch(() => false);
    if (begun.length === 0 && !hasOperands) return;
    await this.#readNodes(0).catch(() => {});
    this.#ports.onChange();
  }

  /** Reads the nodes if that is due, and decides which upgrade has taken a network down. */
  async update(term: Term): Promise<void> {
    const { engine, onChange } = this.#ports;
    if (!engine.health.isSynced) return;
    if (await this.#findOperands(term, WITHIN_MS.poll)) onChange();
    if (this.#known.size === 0) return;
    const summary = (): unknown => [this.state, this.#watched.map((each) => this.#problemOf(each))];
    const before = summary();
    for (const { key, operand } of this.#known.values()) {
      const row = engine.object(operand?.owner ?? key);
      const isDeclared = operand === undefined ? row !== undefined : row?.desired !== undefined;
      if (!isDeclared && !this.#desired?.objects.has(operand?.owner ?? key)) this.#forget(key);
    }
    this.#noteProgress();
    await this.#poll(term);
    for (const each of this.#watched) if (this.#isOver(each)) this.#end(each);
    if (!equalJson(before, summary())) onChange();
  }

  /**
   * Why a DaemonSet or an operand's owner is not ready, whatever the Pods report: its nodes have no network, or have not had
   * time to say so.
   */
  problemOf(row: DesiredRow): string | undefined {
    const watched = this.#watchedIn([row]);
    const down = watched.filter((each) => this.#downNodes(each).length > 0);
    return [...down, ...watched].map((each) => this.#problemOf(each)).find(Boolean);
  }

  /** The first {@link problemOf} among an add-on's objects. */
  unreadyIn(rows: readonly DesiredRow[]): Unready | undefined {
    for (const row of rows) {
      const problem = this.problemOf(row);
      const { ref } = row.desired;
      if (problem !== undefined) return { ref, reason: `${describeRef(ref)}: ${problem}`, isTemporary: true };
    }
    return undefined;
  }

  /** What the nodes say about these objects. */
  factsOf(rows: readonly DesiredRow[]): NetworkFacts {
    const watched = this.#watchedIn(rows);
    return {
      problem: watched.length === 0 ? undefined : this.unreadyIn(rows),
      fault: this.#faultIn(watched),
      isAwaited: watched.some((each) => this.#isAwaited(each)),
      isWatching: watched.some(
        (each) =>
          this.#isRecent(each) ||
          this.#isExpected(each) ||
          each.upgrade.nodes.down.length > 0 ||
          this.#awaitsRestart(each),
      ),
    };
  }

  /** The evidence against the Pod templates that these DaemonSets have now. */
  #faultIn(watched: readonly Watched[]): NetworkFacts["fault"] {
    const faulty = watched.filter((each) => !each.isUndone && this.#downNodes(each).length > 0);
    const unready = this.unreadyIn(faulty.map(({ row }) => row));
    if (unready === undefined) return undefined;
    const now = this.#ports.clock.monotonic();
    const times = faulty.flatMap((each) => this.#downNodes(each).map((name) => this.#down?.get(name)?.seenAt ?? now));
    return { ...unready, since: Math.min(...times) };
  }

  /** The nodes that have had no network since an upgrade of these objects, even if that upgrade has been undone or replaced. */
  brokenBy(rows: readonly DesiredRow[]): readonly string[] {
    const isStillDown = (name: string): boolean => this.#down?.has(name) ?? true;
    const names = this.#watchedIn(rows).flatMap((each) => [
      ...this.#downNodes(each),
      ...(each.upgrade.broken?.filter(isStillDown) ?? []),
    ]);
    return [...new Set(names)];
  }

  /** Whether more than half of the nodes have no network, and an upgrade of this object has taken one of them down. */
  needsRescue(row: DesiredRow): boolean {
    const broken = this.brokenBy([row]).length;
    const all = this.#ports.nodes.all?.length ?? row.live?.pods?.wanted ?? 0;
    return broken > 0 && 2 * Math.max(broken, this.#down?.size ?? 0) > all;
  }

  get #watched(): readonly Watched[] {
    return [...this.#known.values()].flatMap((state) => {
      const row = this.#ports.engine.object(state.operand?.owner ?? state.key);
      return (row !== undefined && isDesired(row) && this.#watchedOf(state, row)) || [];
    });
  }

  #watchedIn(rows: readonly DesiredRow[]): readonly Watched[] {
    return [...this.#known.values()].flatMap((state) => {
      const row = state.upgrade && rows.find(({ key }) => key === (state.operand?.owner ?? state.key));
      return (row && this.#watchedOf(state, row)) ?? [];
    });
  }

  #watchedOf(state: HostNetworkState, row: DesiredRow): Watched | undefined {
    if (state.upgrade === undefined) return undefined;
    const last = this.#operands.get(state.key);
    const pods = state.operand === undefined ? this.#ports.pods.last(row) : this.#ports.pods.of(last?.workload);
    const baseline = { since: state.upgrade.nodes.since, lostBy: state.upgrade.nodes.since };
    const lacksOnlyNodes = pods?.outdated === 0 && standingOf(pods, baseline).kind !== "unready";
    return watchedOf(state, row, { last, lacksOnlyNodes });
  }

  #problemOf(each: Watched): string | undefined {
    const nodes = this.#downNodes(each);
    const [first] = nodes;
    if (first !== undefined) return describeFault(each, nodes, this.#down?.get(first)?.message);
    const { error } = this.#ports.nodes;
    const cause = error === undefined ? "" : `, but they cannot be listed: ${error.message}`;
    return this.#isAwaited(each) ? `waiting for its nodes to report their network${cause}` : undefined;
  }

  /** Searches the operands of new upgrades. Returns whether it has begun to watch one. */
  async #findOperands(term: Term, withinMs: number): Promise<boolean> {
    return (await this.#search.next(term, withinMs)).filter((each) => this.#noteOperand(each)).length > 0;
  }

  /** Begins to watch an operand, unless an earlier leader has done so for this upgrade. */
  #noteOperand({ operand, owner, revision }: OwnedOperand): boolean {
    const { ref, template } = operand;
    const key = `${owner.key} ${refKey(ref)}`;
    if (this.#known.get(key)?.operand?.revision === revision) return false;
    this.#operands.set(key, operand);
    // The operator may still be rolling out the previous upgrade.
    const unfinished = this.#watched.find((each) => each.key === key && !each.isRolledOut);
    const upgrade = this.#begin(key, unfinished?.upgrade.from ?? template);
    const { namespace, name } = ref;
    this.#known.set(key, { key, template, upgrade, operand: { namespace, name, owner: owner.key, revision } });
    return true;
  }

  /** Records an object's Pod template. Returns whether that begins the upgrade of a host-network DaemonSet. */
  #noteTemplate(object: DesiredObject): boolean {
    const { engine } = this.#ports;
    const { key, ref } = object;
    const known = this.#known.get(key);
    const template = ref.kind === "DaemonSet" ? this.#ports.templates.of(object) : undefined;
    if (template === undefined || known?.template === template.digest) return false;
    if (known === undefined && !template.isHostNetwork) return false;
    // Without a record, only a DaemonSet that Keelson has applied in another version is upgraded.
    const isFirst = known === undefined && (engine.object(key)?.live?.applied ?? object.digest) === object.digest;
    const upgrade = this.#begin(key, known?.template ?? "");
    this.#known.set(key, { key, template: template.digest, ...(!isFirst && { upgrade }) });
    return !isFirst;
  }

  /** The record of an upgrade from this Pod template. */
  #begin(key: string, from: string): NetworkUpgrade {
    const now = this.#ports.clock.now();
    // Nodes that are still down count against the next version too, unless undoing the upgrade has not brought their
    // network back.
    const last = this.#watched.find((each) => each.key === key && (!each.isUndone || this.#isRecent(each)));
    const kept = last?.upgrade.nodes.down.length ? last.upgrade : undefined;
    const nodes = { since: now, down: kept?.nodes.down ?? [] };
    const broken = this.brokenBy(this.#watched.flatMap((each) => (each.key === key ? each.row : [])));
    return { from: kept?.from ?? from, nodes, progress: "", progressAt: now, ...(broken.length > 0 && { broken }) };
  }

  /** Changes an upgrade's record. With `of`, does nothing if another upgrade has replaced the upgrade `of` meanwhile. */
  #change(key: string, changes: Partial<NetworkUpgrade>, of?: NetworkUpgrade): void {
    const known = this.#known.get(key);
    if (known?.upgrade === undefined || (of ?? known.upgrade).nodes.since !== known.upgrade.nodes.since) return;
    this.#known.set(key, { ...known, upgrade: { ...known.upgrade, ...changes } });
  }

  #end({ key, isOperand }: Watched): void {
    const template = this.#known.get(key)?.template;
    if (isOperand || template === undefined) this.#forget(key);
    else this.#known.set(key, { key, template });
  }

  #forget(key: string): void {
    this.#known.delete(key);
    this.#operands.delete(key);
  }

  #noteProgress(): void {
    for (const each of this.#watched)
      if (each.upgrade.progress !== progressOf(each))
        this.#change(each.key, { progress: progressOf(each), progressAt: this.#ports.clock.now() });
  }

  async #poll(term: Term): Promise<void> {
    const now = this.#ports.clock.now();
    const polled = this.#watched.filter((each) => this.#isPolled(each));
    const everyMs = Math.min(...polled.map(({ row }) => this.#reportMs(row) * POLL.every));
    const reported = polled.filter(
      (each) => this.#isAwaited(each) && now >= each.upgrade.progressAt + this.#reportMs(each.row),
    );
    if (polled.length === 0 || this.#ports.clock.monotonic() < this.#readAt + everyMs) return;
    const nodes = await this.#readNodes(everyMs);
    // Read the operands after the nodes, so that the change which has taken a node down is known by then.
    if (nodes === undefined || !(await this.#readOperands(term))) return;
    await this.#blame(term, nodes, now);
    for (const each of reported) this.#change(each.key, { reported: stepOf(each) }, each.upgrade);
  }

  /** Reads the watched operands again. Returns whether all of them could be read. */
  async #readOperands(term: Term): Promise<boolean> {
    for (const { key, ref } of this.#watched.filter(({ isOperand }) => isOperand)) {
      const operand = await this.#operandReader.read(term, ref);
      const known = this.#known.get(key);
      if (operand === undefined) return false;
      if (operand === "gone" || known === undefined) this.#forget(key);
      else {
        this.#operands.set(key, operand);
        this.#known.set(key, { ...known, template: operand.template });
      }
    }
    this.#noteProgress();
    return true;
  }

  /** Undefined unless the nodes are known as they are now, or have been listed since the last call. */
  async #readNodes(maxAgeMs: number): Promise<readonly NodeFacts[] | undefined> {
    const { nodes: reader, clock, log } = this.#ports;
    const isCurrent = await briefly(reader.readAll(maxAgeMs), this.#ports);
    const isForbidden = reader.error?.code === "Forbidden";
    if (isForbidden && !this.#wasForbidden)
      log.warn(
        "Keelson may not list nodes, so it cannot see if an upgrade breaks their network: apply the output of keelson rbac",
      );
    this.#wasForbidden = isForbidden;
    const nodes = isCurrent || reader.listedAt > this.#readAt ? reader.all : undefined;
    if (nodes === undefined) return undefined;
    const now = clock.monotonic();
    const rebooted = new Set(
      nodes.flatMap(({ name, bootId }) => ((this.#bootIds.get(name) ?? bootId) === bootId ? [] : name)),
    );
    const seenAt = ({ name }: NodeFacts): number => (rebooted.has(name) ? now : (this.#down?.get(name)?.seenAt ?? now));
    const down = nodes.filter(({ state }) => state === "no-network");
    this.#down = new Map(down.map((node) => [node.name, { ...node, seenAt: seenAt(node) }]));
    this.#bootIds = new Map(nodes.map(({ name, bootId }) => [name, bootId]));
    this.#readAt = now;
    for (const { key, upgrade } of this.#known.values())
      if (upgrade !== undefined) this.#change(key, { nodes: observeNodes(upgrade.nodes, nodes, rebooted) });
    return nodes;
  }

  async #blame(term: Term, nodes: readonly NodeFacts[], readAt: number): Promise<void> {
    const watched = this.#watched;
    const open = watched.filter(({ upgrade }) => undecidedNodes(upgrade.nodes, nodes).length > 0);
    if (open.length === 0) return;
    const own = open.filter(({ isOperand }) => !isOperand).map(({ row }) => row);
    await this.#ports.pods.read(own, 0);
    const suspects: Suspect[] = [];
    for (const each of watched) {
      const facts = await this.#factsOf(term, each, open.includes(each));
      suspects.push({ ...facts, nodes: each.upgrade.nodes, spared: new Set(this.#sparedNodes(each)) });
    }
    const blamed = blameUpgrades(suspects, nodes, readAt);
    for (const [at, { key, upgrade }] of watched.entries())
      this.#change(key, { nodes: blamed[at] ?? upgrade.nodes }, upgrade);
  }

  async #factsOf(term: Term, each: Watched, isOpen: boolean): Promise<Pick<Suspect, "mountsCni" | "workload">> {
    const { pods } = this.#ports;
    const { key, row } = each;
    if (each.isOperand) {
      const operand = this.#operands.get(key);
      const mountsCni = operand?.mountsCni === true;
      if (!isOpen || each.isUndone || operand === undefined) return { mountsCni, workload: "unapplied" };
      await pods.readWorkload(operand.workload, { maxAgeMs: 0 });
      // Without the permission, the operand is no suspect, and does not delay the verdict on the others.
      const error = pods.errorOf(operand.workload);
      const isDenied = error !== undefined && this.#operandReader.isDenial(error, term);
      return { mountsCni, workload: isDenied ? "unapplied" : pods.of(operand.workload) };
    }
    const template = this.#ports.templates.of(row.desired);
    const isApplied = row.live?.applied === row.desired.digest && template?.digest === this.#known.get(key)?.template;
    return { mountsCni: template?.mountsCni === true, workload: isApplied ? pods.last(row) : "unapplied" };
  }

  /** The nodes that report only `NetworkUnavailable`, and have done so for less than `limits` times `rollback-after`. */
  #sparedNodes({ row }: Watched, limits = 1): readonly string[] {
    const since = this.#ports.clock.monotonic() - limits * (this.#limitOf(row) || RESTART_MS);
    return [...(this.#down ?? [])].flatMap(([name, { isFromPlugin, seenAt }]) =>
      isFromPlugin && seenAt > since ? name : [],
    );
  }

  /**
   * Whether a node that may be restarting its network plugin is still undecided. The verdict needs one poll after the
   * node's time is up.
   */
  #awaitsRestart(each: Watched): boolean {
    const { down, excused = [] } = each.upgrade.nodes;
    return this.#sparedNodes(each, 2).some((name) => !down.includes(name) && !excused.includes(name));
  }

  /**
   * The nodes that count against an upgrade and still have no network. Until the nodes are first read, the stored list
   * counts.
   */
  #downNodes({ upgrade }: Pick<Watched, "upgrade">): readonly string[] {
    return this.#wasForbidden ? [] : upgrade.nodes.down.filter((name) => this.#down?.has(name) ?? true);
  }

  #limitOf({ desired }: DesiredRow): number {
    return this.#ports.facts.limitOf(addonOf(desired.manifest));
  }

  #reportMs(row: DesiredRow): number {
    return Math.min(REPORT_MS, this.#limitOf(row) * REPORT_SHARE || REPORT_MS);
  }

  #isAwaited(each: Watched): boolean {
    const { isReady, pods, upgrade } = each;
    const hasReplacedPods = isReady && (pods?.ready ?? 0) > 0 && !(each.isOperand && upgrade.progress === "");
    return hasReplacedPods && upgrade.reported !== stepOf(each) && !this.#wasForbidden;
  }

  #isRecent({ row, upgrade }: Watched): boolean {
    return this.#ports.clock.now() < upgrade.progressAt + this.#reportMs(row) * POLL.lasts;
  }

  /** Whether an operator may still begin or continue its rollout. The operator has `rollback-after` for each step. */
  #isExpected({ row, upgrade, isOperand, isRolledOut }: Watched): boolean {
    const since = isRolledOut ? upgrade.nodes.since : upgrade.progressAt;
    return isOperand && this.#ports.clock.now() < since + this.#limitOf(row);
  }

  #isPolled(each: Watched): boolean {
    const isJudged =
      this.#ports.facts.isUpgraded(addonOf(each.row.desired.manifest)) && (each.isOperand || !each.isReady);
    const isOpen = this.#isAwaited(each) || this.#isExpected(each) || this.#awaitsRestart(each);
    return this.#isRecent(each) || isOpen || this.brokenBy([each.row]).length > 0 || isJudged;
  }

  #isOver(each: Watched): boolean {
    return (each.isRolledOut || each.isOperand) && !this.#isPolled(each);
  }
}
