import { formatDuration } from "../../../async/index.ts";
import { type DesiredSet, type RemovalWait, secretsMaskOf } from "../../../engine/index.ts";
import { addedByOthers } from "../../../history/index.ts";
import type { Logger } from "../../../log/index.ts";
import { equalJson } from "../../../object/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { hasInvalidFiles } from "../candidates/pipeline.ts";
import { addonsOfSnapshot } from "../candidates/rules.ts";
import { writeAutomaticPin } from "../state/control-writes.ts";
import type { SetNames } from "../state/identity.ts";
import type { HealthyVersion, SavedState } from "../state/saved-state.ts";
import { digestsOf, rejectedBy } from "../versions/digests.ts";
import { clusterScopedIn } from "../versions/scopes.ts";
import type { DesiredRow, Unready } from "./addon-rows.ts";
import { incompleteAddons, isRestorable, isSettled, rowsByAddon } from "./addon-rows.ts";
import { CrashWatch, type CrashWatchPorts } from "./crash-watch.ts";
import { HealthTimer } from "./health-timer.ts";
import { OutageCheck } from "./outage-check.ts";
import { Renames, type RenamesPorts } from "./renames.ts";
import { podError } from "./rollback-requests.ts";
import { UpgradeFacts, type UpgradeFactsPorts, type UpgradeReport } from "./upgrade-facts.ts";
import { UpgradeTimes } from "./upgrade-times.ts";

/** The dependencies of {@link AutomaticRollback}. */
export interface AutomaticRollbackPorts
  extends UpgradeFactsPorts,
    Pick<RenamesPorts, "store" | "signal">,
    Pick<CrashWatchPorts, "health"> {
  readonly names: SetNames;
  readonly records: UpgradeFactsPorts["records"] & RenamesPorts["records"];
  readonly log: Logger;
  /** The number of the revision that records a desired set; undefined until that revision is stored. */
  readonly revisionOf: (desired: DesiredSet) => number | undefined;
  /** The last healthy version of each add-on. Part of the saved state. Their revisions are exempt from cleanup. */
  readonly healthy: Map<string, HealthyVersion>;
  /** Whether the API server responded to the last request. */
  readonly isAnswering: () => boolean;
  /** Called with the workloads whose Pod templates are about to be rolled back. */
  readonly onReject: (rows: readonly DesiredRow[]) => void;
  readonly onRollback: (addon: string, note: string) => void;
  /** Called when the reports or the healthy versions have changed. */
  readonly onChange: () => void;
}

/** An add-on whose current version differs from its last healthy version. */
interface Upgrade {
  readonly addon: string;
  readonly timer: HealthTimer;
  readonly healthy: HealthyVersion;
  readonly unready: Unready | undefined;
  readonly rows: readonly DesiredRow[];
}

/**
 * During an unhealthy upgrade, nodes are polled every `CHECK_SHARE` × the rollback time limit, or every `CHECK_MS` if that
 * is shorter.
 */
const CHECK_SHARE = 0.2;
const CHECK_MS = 15_000;
const MAX_CAUSE = 600;

/**
 * Pins an add-on to its last healthy revision if an upgrade stays unhealthy, or enters a crash loop soon after becoming
 * healthy. The healthy versions are stored, but the rollback timers are not. A new leader restarts every timer, because it
 * cannot know whether a cluster outage caused the unhealthy time so far.
 */
export class AutomaticRollback {
  readonly facts: UpgradeFacts;
  readonly times: UpgradeTimes;
  readonly renames: Renames;
  readonly #ports: AutomaticRollbackPorts;
  readonly #timers: Map<string, HealthTimer> = new Map();
  readonly #crashes: CrashWatch;
  readonly #outages: OutageCheck;
  #reports: readonly UpgradeReport[] = [];
  #warnings: readonly (readonly [addon: string, message: string])[] = [];
  /** The healthy versions in the saved state, which the next leader would use. Their revisions are exempt from cleanup. */
  #stored: ReadonlyMap<string, HealthyVersion>;

  constructor(ports: AutomaticRollbackPorts) {
    this.#ports = ports;
    this.facts = new UpgradeFacts(ports);
    this.#stored = new Map(ports.healthy);
    this.renames = new Renames(ports, this.facts);
    this.#crashes = new CrashWatch(ports);
    this.times = new UpgradeTimes(ports, this.facts, this.#crashes);
    this.#crashes.noteOutage();
    this.#outages = new OutageCheck({
      ...ports,
      networkOutage: () => ports.network.outage,
      onOutage: () => this.#crashes.noteOutage(),
      onLasted: (until) => {
        const rows = rowsByAddon(ports.engine);
        for (const [addon, timer] of this.#timers)
          if (this.#suspensionOf(addon, rows.get(addon) ?? []) !== undefined) timer.restart(until);
      },
    });
  }

  /** Whether automatic rollback is or was enabled for any add-on. */
  get isUsed(): boolean {
    const { defaultMs, pipeline, healthy } = this.#ports;
    return defaultMs > 0 || (pipeline.current?.rules.rollbackAfter.size ?? 0) > 0 || healthy.size > 0;
  }

  /** Whether an add-on is ready, but has not been ready for long enough to be stored as healthy. */
  get isStabilizing(): boolean {
    return this.isUnstored || [...this.#timers.values()].some(({ isHealthy }) => isHealthy);
  }

  /** Whether an upgrade has become healthy, but that is not in the saved state yet. */
  get isUnstored(): boolean {
    return [...this.#stored.keys()].some((addon) => this.#isUnstored(addon));
  }

  /** The revisions that this process or the next leader may roll back to. */
  get revisions(): readonly number[] {
    return [...this.#ports.healthy.values(), ...this.#stored.values()].flatMap(({ revision, previous }) =>
      previous === undefined ? [revision] : [revision, previous.revision],
    );
  }

  /** Whether {@link update} has to be called again even if nothing else happens. */
  get isDue(): boolean {
    return this.isUsed && (this.#timers.size > 0 || this.#crashes.isDue || !isSettled(this.#ports));
  }

  /** The upgrades that are not known to be healthy yet. */
  get reports(): readonly UpgradeReport[] {
    return this.#reports;
  }

  /** Warnings for add-ons whose next upgrade is not fully protected by automatic rollback. */
  get warnings(): readonly (readonly [addon: string, message: string])[] {
    return this.#warnings;
  }

  /** Restores the stored healthy versions when a leadership term begins. */
  restore(stored: SavedState["healthy"] = []): void {
    const { healthy } = this.#ports;
    healthy.clear();
    for (const [addon, version] of stored) healthy.set(addon, version);
    this.#stored = new Map(stored);
    this.#timers.clear();
    this.renames.reset();
    this.#outages.reset();
    this.#crashes.noteOutage();
  }

  /** Called after the saved state was written with these versions. */
  onStored(stored: SavedState["healthy"]): void {
    const wasUnstored = this.isUnstored;
    this.#stored = new Map(stored);
    if (wasUnstored) this.#ports.onChange();
  }

  /**
   * Why the prune of an add-on's removed objects must wait; undefined if it need not wait. Objects that an upgrade removed
   * are pruned only once the saved state lists the upgrade as healthy. Prunes also wait while it is unknown whether the add-on
   * was renamed and upgraded in one change.
   *
   * @param of the objects' add-on. If undefined, all add-ons except packages are checked.
   */
  waitOf(of: string | undefined): RemovalWait | undefined {
    const { pipeline, healthy } = this.#ports;
    const isPlain = (addon: string): boolean => pipeline.current?.packages.some(({ name }) => name === addon) !== true;
    const suspects = [...healthy].flatMap(([name, { storedAs }]) =>
      (of === undefined ? isPlain(name) : [name, storedAs].includes(of)) ? name : [],
    );
    const addon =
      suspects.find((name) => this.facts.isUpgraded(name) || this.#isUnstored(name)) ?? this.renames.uncheckedFor(of);
    if (addon === undefined) return undefined;
    const report = this.#reports.find((each) => each.addon === addon);
    return {
      reason: `the upgrade of ${addon} is not healthy yet`,
      isConfirmable: report?.reason !== undefined && report.suspended !== undefined,
    };
  }

  /** Records healthy versions, and rolls back upgrades that have exceeded their time limit. */
  async update(term: Term): Promise<void> {
    const { engine, pipeline, healthy, network, onChange } = this.#ports;
    const directory = pipeline.current;
    if (directory === undefined || !this.isUsed) return;
    const before = [this.#reports, this.#warnings, [...healthy]];
    const isAway = !engine.health.isSynced || this.#outages.isAway;
    if (isAway || network.outage !== undefined) this.#crashes.noteOutage();
    if (!engine.health.isSynced) return this.#timers.clear();
    await this.renames.followUpgraded(term.signal);
    await this.#checkCluster(term);
    if (!isAway) await this.#readPods(term);
    const upgrades = this.#observe();
    this.#reports = upgrades.map((upgrade) => this.#report(upgrade));
    if (!equalJson(before, [this.#reports, this.#warnings, [...healthy]])) onChange();
    for (const upgrade of upgrades) await this.#rollBackIfDue(upgrade, term);
  }

  /**
   * Reads the Pods of unready workloads. If an upgrade's Pods are in a crash loop or have broken a node's network, the
   * upgrade loses its healthy status.
   */
  async #readPods(term: Term): Promise<void> {
    const { engine, pods, healthy, network } = this.#ports;
    const rows = rowsByAddon(engine);
    await Promise.all(
      [...rows].map(([addon, own]) => {
        const limit = this.facts.limitOf(addon);
        if (limit === 0) return undefined;
        const maxAgeMs = this.#timers.has(addon) ? Math.min(CHECK_MS, limit * CHECK_SHARE) : undefined;
        return pods.read(this.facts.suspectsIn(addon, own), maxAgeMs);
      }),
    );
    for (const [addon, crash] of await this.#crashes.crashes(rows)) {
      const isBlamed = (): boolean =>
        healthy.get(addon)?.version === this.facts.versionOf(addon) &&
        !this.facts.isPinned(addon) &&
        this.facts.limitOf(addon) > 0 &&
        this.#suspensionOf(addon, rows.get(addon) ?? []) === undefined;
      if (isBlamed()) await this.#outages.check(term);
      if (isBlamed()) this.#revoke(addon, crash);
    }
    for (const [addon, own] of rows) if (network.faultIn(own) !== undefined) this.#revoke(addon);
  }

  /** Makes the version before the active one the last healthy version again, if that is still remembered. */
  #revoke(addon: string, crash?: string): void {
    const { healthy, clock } = this.#ports;
    const current = healthy.get(addon);
    if (current?.previous === undefined || current.version !== this.facts.versionOf(addon)) return;
    const { until: _, ...previous } = current.previous;
    healthy.set(addon, { ...previous, limitMs: current.limitMs });
    this.#timers.set(addon, new HealthTimer(current.version, clock.monotonic(), crash));
  }

  #observe(): readonly Upgrade[] {
    const {
      engine,
      pipeline: { current },
      healthy,
    } = this.#ports;
    const rows = rowsByAddon(engine);
    const isRecorded = this.#ports.revisionOf(engine.desired) !== undefined;
    const incomplete = current && incompleteAddons(engine, current);
    for (const addon of this.#timers.keys())
      if (!rows.has(addon) || this.facts.limitOf(addon) === 0) this.#timers.delete(addon);
    if (current !== undefined && isSettled(this.#ports) && !engine.desired.isEmpty)
      for (const addon of healthy.keys()) {
        const isOver = rows.has(addon)
          ? this.facts.limitOf(addon) === 0 && !this.facts.isPinned(addon)
          : !addonsOfSnapshot(current.snapshot, current.packages).has(addon);
        if (isOver && isRecorded && !hasInvalidFiles(addon, current) && !incomplete?.has(addon)) healthy.delete(addon);
      }

    const judged = [...rows].filter(([addon]) => this.facts.limitOf(addon) > 0);
    const upgrades = judged.flatMap(
      ([addon, own]) => this.#observeAddon(addon, own, () => isRestorable(own) && !incomplete?.has(addon)) ?? [],
    );
    this.#warnings = judged.flatMap(([addon, own]) =>
      this.facts.warningsOf(addon, own).map((text) => [addon, text] as const),
    );
    return upgrades;
  }

  #observeAddon(addon: string, rows: readonly DesiredRow[], isComplete: () => boolean): Upgrade | undefined {
    const { engine, clock, network, revisionOf, healthy: all } = this.#ports;
    const [now, limit, version = ""] = [clock.monotonic(), this.facts.limitOf(addon), this.facts.versionOf(addon)];
    const healthy = this.times.update(addon, rows);
    const [fault, unreadyObject] = [network.faultIn(rows), this.facts.unreadyIn(addon, rows)];
    const unready =
      fault ?? unreadyObject ?? (healthy?.version === version ? undefined : this.facts.unfinishedIn(addon));
    const running = this.#timers.get(addon);
    const timer = running?.version === version ? running : new HealthTimer(version, now);
    timer.observe(rows, unready === undefined, now);
    timer.observeNetwork(fault?.since, unreadyObject === undefined);
    const isStable = timer.isStable(limit, now) && !network.isAwaiting(rows);
    if (this.facts.isPinned(addon) || this.facts.otherCauseOf(addon, rows) !== undefined) timer.restart(now);
    this.#timers.delete(addon);
    const revision = revisionOf(engine.desired);
    const common = (): Omit<HealthyVersion, "revision"> => ({
      version,
      limitMs: limit,
      templates: this.#crashes.templatesOf(rows),
    });
    if (unready === undefined && healthy?.version === version)
      all.set(addon, {
        ...common(),
        revision: revision ?? healthy.revision,
        storedAs: revision === undefined ? healthy.storedAs : undefined,
        previous: healthy.previous,
        ...this.facts.keyOf(addon, healthy),
      });
    else if (isStable && revision !== undefined && isSettled(this.#ports) && isComplete())
      all.set(addon, {
        ...common(),
        revision,
        previous: this.times.previousOf(addon, rows, timer),
        ...this.facts.keyOf(addon),
      });
    // The add-on still runs its last healthy version, but has been unhealthy for longer than the time limit. Forget that
    // version, so that no rollback returns to it.
    else if (healthy?.version === version && timer.isExpired(limit, now)) all.delete(addon);
    else if (healthy !== undefined || unready === undefined) this.#timers.set(addon, timer);
    return healthy !== undefined && this.facts.isUpgraded(addon) ? { addon, timer, healthy, unready, rows } : undefined;
  }

  #report({ addon, healthy: { revision }, unready, rows, timer }: Upgrade): UpgradeReport {
    const otherCause = timer.crash === undefined ? this.facts.otherCauseOf(addon, rows) : undefined;
    const suspended =
      this.#suspensionOf(addon, rows) ?? (otherCause?.isPassing === false ? otherCause.reason : undefined);
    const reason = timer.crash ?? unready?.reason;
    return {
      addon,
      revision,
      rollbackAfter: formatDuration(this.facts.limitOf(addon)),
      ...(reason && { reason: reason.slice(0, MAX_CAUSE) }),
      ...(suspended && { suspended }),
    };
  }

  /** Why an upgrade's timer is suspended. */
  #suspensionOf(addon: string, rows: readonly DesiredRow[]): string | undefined {
    return this.facts.suspensionOf(addon, rows) ?? this.#outages.of(this.#ports.network.faultIn(rows) !== undefined);
  }

  /** Checks the cluster for an outage while an unhealthy upgrade is counting down to a rollback. */
  async #checkCluster(term: Term): Promise<void> {
    const running = this.#reports.filter(
      ({ reason, suspended }) => reason !== undefined && (suspended === undefined || this.#outages.canEnd(suspended)),
    );
    if (this.#reports.length === 0) this.#outages.reset();
    const everyMs = Math.min(CHECK_MS, ...running.map(({ addon }) => this.facts.limitOf(addon) * CHECK_SHARE));
    if (running.length > 0) await this.#outages.check(term, everyMs);
  }

  async #rollBackIfDue({ addon, timer, healthy, unready, rows }: Upgrade, term: Term): Promise<void> {
    const { revision } = healthy;
    const { engine, pipeline, clock, names, pods, onReject, onRollback } = this.#ports;
    const limit = this.facts.limitOf(addon);
    const isDue = (): boolean => {
      const isSuspended = this.#suspensionOf(addon, rows) !== undefined;
      if (isSuspended) timer.restart(clock.monotonic());
      // Do not roll back until the saved state is up to date. If the saved state still listed the crashed version as
      // healthy, a new leader would undo the rollback by removing its pin.
      return !isSuspended && !this.#isUnstored(addon) && timer.isExpired(limit, clock.monotonic());
    };
    if (!isDue()) return;
    const target = { addon: healthy.storedAs ?? addon, revision };
    // One request at a time, so that one open connection is enough: the upgrade may prevent new ones.
    const movedIn = await addedByOthers(this.#ports.store, target, term.signal);
    const detail = timer.crash === undefined ? await podError(term, unready?.ref) : undefined;
    await pods.read(this.facts.suspectsIn(addon, rows), 0);
    await this.#outages.check(term);
    // Check everything again, because the files or the cluster may have changed during these requests.
    const isSame =
      this.#observe().some((each) => each.timer === timer) &&
      engine.desired.snapshot === pipeline.current?.snapshot.sequence;
    const objects = rows.map(({ key }) => key);
    const scopes = { defaultNamespace: term.client.defaultNamespace, clusterScoped: clusterScopedIn(objects) };
    const digests = pipeline.current && digestsOf(addon, pipeline.current, undefined, scopes);
    if (!isSame || !isDue() || digests === undefined) return;
    const cause = [
      timer.crash ?? unready?.reason ?? [],
      detail === undefined ? [] : secretsMaskOf(engine.desired).text(detail),
    ]
      .flat()
      .join("; ")
      .slice(0, MAX_CAUSE);
    const what = timer.crash === undefined ? "was not healthy after" : "crashed within";
    const reason = `the upgrade ${what} ${formatDuration(limit)}: ${cause}`;
    onReject(rows.filter((row) => this.#crashes.isChanged(row, healthy.templates)));
    if (
      await writeAutomaticPin(term, names, {
        ...target,
        reason,
        inputs: rejectedBy(digests, healthy),
        version: digests.version,
        members: digests.objects?.members,
        objects: objects.filter((key) => !movedIn.has(key)),
        at: new Date(clock.now()).toISOString(),
      })
    )
      onRollback(addon, `rolled back to revision ${revision}: ${reason}`);
    this.#timers.set(addon, new HealthTimer(timer.version, clock.monotonic()));
  }

  #isUnstored(addon: string): boolean {
    const [stored, healthy] = [this.#stored.get(addon), this.#ports.healthy.get(addon)];
    return stored !== undefined && healthy !== undefined && stored.version !== healthy.version;
  }
}
