import type { DesiredObject, DesiredSet } from "../../../engine/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import { describeRef, equalJson } from "../../../object/index.ts";
import type { NodeFacts } from "../../../readiness/index.ts";
import type { Term } from "../../../runtime/index.ts";
import type { HostNetworkState, NetworkUpgrade } from "../state/saved-health.ts";
import { type DesiredRow, isDesired, type Unready } from "./addon-rows.ts";
import { NodeReader } from "./node-reader.ts";
import { blameUpgrades, observeNodes, type Suspect, undecidedNodes } from "./node-rules.ts";
import type { PodReader } from "./pod-reader.ts";
import type { PodTemplates } from "./pod-templates.ts";
import type { HealthPorts } from "./ports.ts";
import { describeNodes } from "./rollout-notes.ts";

/** The dependencies of a {@link NetworkWatch}. */
export interface NetworkWatchPorts extends Pick<HealthPorts, "engine" | "clock" | "log" | "onChange"> {
  readonly templates: PodTemplates;
  readonly pods: PodReader;
  /** An add-on's `rollback-after`, and whether automatic rollback is judging an upgrade of it. */
  readonly facts: () => { limitOf(addon: string): number; isUpgraded(addon: string): boolean };
}

/** Nodes whose network an upgrade has taken down. */
export interface NetworkFault extends Unready {
  /** Since when this process has seen one of the nodes down without a break, in monotonic milliseconds. */
  readonly since: number;
}

/** A DaemonSet whose upgrade is watched. `isUndone` if it has returned to its template from before the nodes went down. */
interface Watched {
  readonly row: DesiredRow;
  readonly upgrade: NetworkUpgrade;
  readonly isUndone: boolean;
}

/**
 * A kubelet asks the container runtime every five seconds and updates its Node every ten, so a broken network shows up to
 * `REPORT_MS` after the new Pod became ready. A short `rollback-after` shortens that wait to its `REPORT_SHARE`.
 */
const REPORT_MS = 15_000;
const REPORT_SHARE = 0.5;
/** The polling interval, and for how long polling goes on after a rollout's last progress, as multiples of that wait. */
const POLL = { every: 0.2, lasts: 4 } as const;
/** The first timeout is short, because the upgrade waits for that read. */
const WITHIN_MS = { before: 2_000, poll: 10_000 } as const;
const MAX_MESSAGE = 250;

/**
 * Watches the nodes during the upgrade of a host-network DaemonSet. The Pods of a network plugin can be ready although they
 * have installed a configuration that the container runtime rejects. Only the Node shows that.
 */
export class NetworkWatch {
  readonly #ports: NetworkWatchPorts;
  readonly #reader: NodeReader;
  #known: Map<string, HostNetworkState> = new Map();
  /** The newest desired set. The engine may not have it yet. */
  #desired: DesiredSet | undefined;
  /** The nodes that had no network at the last reading. `seenAt` is the monotonic time of the first such reading. */
  #down: ReadonlyMap<string, { readonly message: string; readonly seenAt: number }> | undefined;

  constructor(ports: NetworkWatchPorts) {
    this.#ports = ports;
    this.#reader = new NodeReader(ports);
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
      `an upgrade of ${describeRef(cause.row.desired.ref)} has broken the network of ${describeNodes(this.#downNodes(cause))}`
    );
  }

  /** Restores the stored state when this instance becomes the leader. */
  restore(state: readonly HostNetworkState[] = []): void {
    this.#known = new Map(state.map((each) => [each.key, each]));
    this.#down = undefined;
  }

  /**
   * Call before a desired set is applied, and without one when a term begins. If the set upgrades a host-network DaemonSet,
   * the leader records which nodes are not ready beforehand.
   */
  async beforeApply(term: Term | undefined, desired: DesiredSet | undefined = this.#desired): Promise<void> {
    this.#desired = desired;
    if (term === undefined || desired === undefined) return;
    const begun = [...desired.objects.values()].filter((object) => this.#noteTemplate(object));
    if (begun.length === 0) return;
    // Ignore the end of the term: the desired set must still become active.
    await this.#readNodes(term, WITHIN_MS.before).catch(() => {});
    this.#ports.onChange();
  }

  /** Reads the nodes if that is due, and decides which upgrade has taken a network down. */
  async update(term: Term): Promise<void> {
    const { engine, clock, onChange } = this.#ports;
    if (this.#known.size === 0 || !engine.health.isSynced) return;
    const summary = (): unknown => [this.state, this.#watched.map(({ row }) => this.problemOf(row))];
    const before = summary();
    for (const key of this.#known.keys())
      if (engine.object(key) === undefined && !this.#desired?.objects.has(key)) this.#known.delete(key);
    for (const { row, upgrade } of this.#watched)
      if (upgrade.progress !== progressOf(row))
        this.#change(row.key, { progress: progressOf(row), progressAt: clock.now() });
    await this.#poll(term);
    for (const each of this.#watched) if (this.#isOver(each)) this.#change(each.row.key, undefined);
    if (!equalJson(before, summary())) onChange();
  }

  /** Why a DaemonSet is not ready, whatever its Pods report: its nodes have no network, or have not had time to say so. */
  problemOf(row: DesiredRow): string | undefined {
    const upgrade = this.#known.get(row.key)?.upgrade;
    if (upgrade === undefined) return undefined;
    const nodes = this.#downNodes({ upgrade });
    const [first] = nodes;
    if (first === undefined) return this.#isAwaited(row) ? "waiting for its nodes to report their network" : undefined;
    const words = this.#down?.get(first)?.message.slice(0, MAX_MESSAGE);
    return `${describeNodes(nodes)} ${nodes.length === 1 ? "is" : "are"} not ready since its upgrade: ${words ?? "no network"}`;
  }

  /** The first {@link problemOf} among an add-on's objects. */
  unreadyIn(rows: readonly DesiredRow[]): Unready | undefined {
    for (const row of rows) {
      const [problem, { ref }] = [this.problemOf(row), row.desired];
      if (problem !== undefined) return { ref, reason: `${describeRef(ref)}: ${problem}`, isTemporary: true };
    }
    return undefined;
  }

  /** The evidence against the Pod templates that these objects have now. */
  faultIn(rows: readonly DesiredRow[]): NetworkFault | undefined {
    const faulty = this.#watchedIn(rows).filter((each) => !each.isUndone && this.#downNodes(each).length > 0);
    const unready = this.unreadyIn(faulty.map(({ row }) => row));
    if (unready === undefined) return undefined;
    const now = this.#ports.clock.monotonic();
    const times = faulty.flatMap((each) => this.#downNodes(each).map((name) => this.#down?.get(name)?.seenAt ?? now));
    return { ...unready, since: Math.min(...times) };
  }

  /** Whether nodes have had no network since an upgrade of this object, even if that upgrade has been undone. */
  isDown(row: DesiredRow): boolean {
    return this.#watchedIn([row]).some((each) => this.#downNodes(each).length > 0);
  }

  /** Whether one of these objects is rolled out, but its nodes have not had time to report a failure. */
  isAwaiting(rows: readonly DesiredRow[]): boolean {
    return rows.some((row) => this.#isAwaited(row));
  }

  /** Whether a node may still report a failure that counts against one of these objects. */
  isWatching(rows: readonly DesiredRow[]): boolean {
    return this.#watchedIn(rows).some((each) => this.#isRecent(each) || each.upgrade.nodes.down.length > 0);
  }

  get #watched(): readonly Watched[] {
    return this.#watchedIn(
      [...this.#known.keys()].flatMap((key) => this.#ports.engine.object(key) ?? []).filter(isDesired),
    );
  }

  #watchedIn(rows: readonly DesiredRow[]): readonly Watched[] {
    return rows.flatMap((row) => {
      const { template, upgrade } = this.#known.get(row.key) ?? {};
      return upgrade === undefined ? [] : { row, upgrade, isUndone: upgrade.from === template };
    });
  }

  /** Records an object's Pod template. Returns whether that begins the upgrade of a host-network DaemonSet. */
  #noteTemplate(object: DesiredObject): boolean {
    const { engine, clock } = this.#ports;
    const { key, ref } = object;
    const [known, template] = [
      this.#known.get(key),
      ref.kind === "DaemonSet" ? this.#ports.templates.of(object) : undefined,
    ];
    if (template === undefined || known?.template === template.digest) return false;
    if (known === undefined && !template.isHostNetwork) return false;
    // Without a record, only a DaemonSet that Keelson has applied in another version is upgraded.
    const isFirst = known === undefined && (engine.object(key)?.live?.applied ?? object.digest) === object.digest;
    // Nodes that are still down count against the next version too, unless undoing the upgrade has not helped them.
    const [last] = this.#watched.filter((each) => each.row.key === key && (!each.isUndone || this.#isRecent(each)));
    const kept = last?.upgrade.nodes.down.length ? last.upgrade : undefined;
    const upgrade = {
      from: kept?.from ?? known?.template ?? "",
      nodes: { since: clock.now(), down: kept?.nodes.down ?? [] },
      progress: "",
      progressAt: clock.now(),
    };
    this.#known.set(key, { key, template: template.digest, ...(!isFirst && { upgrade }) });
    return !isFirst;
  }

  /** Changes or ends an upgrade's record. With `of`, it does nothing if another upgrade has replaced that one meanwhile. */
  #change(key: string, changes: Partial<NetworkUpgrade> | undefined, of?: NetworkUpgrade): void {
    const { template, upgrade } = this.#known.get(key) ?? {};
    if (template === undefined || upgrade === undefined || (of ?? upgrade).nodes.since !== upgrade.nodes.since) return;
    this.#known.set(key, { key, template, ...(changes && { upgrade: { ...upgrade, ...changes } }) });
  }

  async #poll(term: Term): Promise<void> {
    const now = this.#ports.clock.now();
    const polled = this.#watched.filter((each) => this.#isPolled(each));
    const everyMs = Math.min(...polled.map(({ row }) => this.#reportMs(row) * POLL.every));
    const reported = polled.filter(
      ({ row, upgrade }) => this.#isAwaited(row) && now >= upgrade.progressAt + this.#reportMs(row),
    );
    if (polled.length === 0 || !this.#reader.isDue(everyMs)) return;
    const nodes = await this.#readNodes(term, WITHIN_MS.poll);
    if (nodes === undefined) return;
    await this.#blame(nodes);
    for (const { row, upgrade } of reported) this.#change(row.key, { reported: stepOf(row) }, upgrade);
  }

  async #readNodes(term: Term, withinMs: number): Promise<readonly NodeFacts[] | undefined> {
    const { nodes, rebooted } = (await this.#reader.read(term, withinMs)) ?? {};
    if (nodes === undefined || rebooted === undefined) return undefined;
    const now = this.#ports.clock.monotonic();
    const seenAt = (name: string): number => (rebooted.has(name) ? now : (this.#down?.get(name)?.seenAt ?? now));
    const down = nodes.filter(({ state }) => state === "no-network");
    this.#down = new Map(down.map(({ name, message }) => [name, { message, seenAt: seenAt(name) }]));
    for (const { key, upgrade } of this.#known.values())
      if (upgrade !== undefined) this.#change(key, { nodes: observeNodes(upgrade.nodes, nodes, rebooted) });
    return nodes;
  }

  async #blame(nodes: readonly NodeFacts[]): Promise<void> {
    const [{ pods }, watched] = [this.#ports, this.#watched];
    const open = watched.filter(({ upgrade }) => undecidedNodes(upgrade.nodes, nodes).length > 0).map(({ row }) => row);
    if (open.length === 0) return;
    await pods.read(open, 0);
    const suspects = watched.map(({ row, upgrade }): Suspect => {
      const [template, known] = [this.#ports.templates.of(row.desired), this.#known.get(row.key)];
      const isApplied = row.live?.applied === row.desired.digest && template?.digest === known?.template;
      const workload = isApplied ? pods.last(row) : "unapplied";
      return { nodes: upgrade.nodes, mountsCni: template?.mountsCni === true, workload };
    });
    const blamed = blameUpgrades(suspects, nodes);
    for (const [at, { row, upgrade }] of watched.entries())
      this.#change(row.key, { nodes: blamed[at] ?? upgrade.nodes }, upgrade);
  }

  /** The nodes that count against an upgrade and still have no network. Until the first reading, the stored list holds. */
  #downNodes({ upgrade }: Pick<Watched, "upgrade">): readonly string[] {
    return this.#reader.isForbidden ? [] : upgrade.nodes.down.filter((name) => this.#down?.has(name) ?? true);
  }

  #reportMs({ desired }: DesiredRow): number {
    return Math.min(REPORT_MS, this.#ports.facts().limitOf(addonOf(desired.manifest)) * REPORT_SHARE || REPORT_MS);
  }

  #isAwaited(row: DesiredRow): boolean {
    const upgrade = this.#known.get(row.key)?.upgrade;
    const hasPods = row.live?.readiness === "Current" && (row.live.pods?.ready ?? 0) > 0;
    return upgrade !== undefined && hasPods && upgrade.reported !== stepOf(row) && !this.#reader.isForbidden;
  }

  #isRecent({ row, upgrade }: Watched): boolean {
    return this.#ports.clock.now() < upgrade.progressAt + this.#reportMs(row) * POLL.lasts;
  }

  #isPolled(each: Watched): boolean {
    const { row } = each;
    const isJudged = this.#ports.facts().isUpgraded(addonOf(row.desired.manifest)) && row.live?.readiness !== "Current";
    return this.#isRecent(each) || this.#isAwaited(row) || this.#downNodes(each).length > 0 || isJudged;
  }

  #isOver(each: Watched): boolean {
    const { live, desired } = each.row;
    const isRolledOut = live?.applied === desired.digest && live.readiness === "Current" && live.pods?.outdated === 0;
    return isRolledOut && !this.#isPolled(each);
  }
}

/** Changes whenever the rollout replaces a Pod. */
function stepOf({ live }: DesiredRow): string {
  return [live?.pods?.generation, live?.pods?.outdated].join();
}

/** Changes whenever the rollout replaces a Pod, or a Pod's readiness changes. */
function progressOf(row: DesiredRow): string {
  return [stepOf(row), row.live?.pods?.ready].join();
}
