import type { DesiredSet } from "../../../engine/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import type { Digest } from "../../../object/index.ts";
import { hasInvalidFiles } from "../candidates/pipeline.ts";
import { addonsOfSnapshot } from "../candidates/rules.ts";
import type { HealthyVersion } from "../state/saved-state.ts";
import { digestsOf, rejectedBy, versionsOf } from "../versions/digests.ts";
import type { AddonRecords } from "../versions/records.ts";
import type { DesiredRow, SetView, Unready } from "./addon-rows.ts";
import { delayedAddons, unreadyIn } from "./addon-rows.ts";
import { stableMsOf } from "./health-timer.ts";
import type { NetworkWatch } from "./network-watch.ts";
import { isRollingOut, mayOnlyLackNodes, type PodReader } from "./pod-reader.ts";
import { rolloutBlockerOf } from "./pod-rules.ts";
import { type OtherCause, otherCauseOf, podWarnings } from "./rollout-notes.ts";

/** The dependencies of {@link UpgradeFacts}. */
export interface UpgradeFactsPorts extends SetView {
  readonly pods: PodReader;
  readonly network: NetworkWatch;
  readonly records: Pick<AddonRecords, "recordOf" | "verdicts">;
  readonly healthy: ReadonlyMap<string, HealthyVersion>;
  /** The value of `--rollback-after`. If 0, only add-ons with `keelson.dev/rollback-after` are rolled back automatically. */
  readonly defaultMs: number;
  /** Why this process must not roll anything back; undefined if it may. */
  readonly refusal?: string | undefined;
}

const NEVER_HEALTHY = "no version of it is known to be healthy";

/** Read-only queries about one add-on, for automatic rollback. */
export class UpgradeFacts {
  readonly #ports: UpgradeFactsPorts;
  #versions: { readonly of: DesiredSet; readonly byAddon: ReadonlyMap<string, Digest> } | undefined;

  constructor(ports: UpgradeFactsPorts) {
    this.#ports = ports;
  }

  /** How long an upgrade may stay unhealthy before it is rolled back, in milliseconds; 0 if automatic rollback is off. */
  limitOf(addon: string): number {
    const {
      pipeline: { current },
      healthy,
      defaultMs,
    } = this.#ports;
    const written = current?.rules.rollbackAfter.get(this.sourceNameOf(addon));
    // The `keelson.dev/rollback-after` annotation can be missing by accident: its file may be invalid, or a pinned add-on's
    // files may have been removed. In those cases, use the limit that was stored with the last healthy version.
    const isUnknown =
      written === undefined && current !== undefined && (this.isPinned(addon) || hasInvalidFiles(addon, current));
    return (isUnknown ? healthy.get(addon)?.limitMs : written) ?? defaultMs;
  }

  /**
   * An add-on's name in the source. That differs from `addon` if the add-on was renamed while pinned, because it keeps
   * running under its former name.
   */
  sourceNameOf(addon: string): string {
    for (const [{ manifest }, move] of this.#ports.enforced()?.moves ?? [])
      if (move.addon === addon && move.isRenamed === true) return addonOf(manifest);
    return addon;
  }

  versionOf(addon: string): Digest | undefined {
    const { desired } = this.#ports.engine;
    if (this.#versions?.of !== desired) this.#versions = { of: desired, byAddon: versionsOf(desired.objects.values()) };
    return this.#versions.byAddon.get(addon);
  }

  /**
   * Whether the add-on has no desired objects of its own. An object that has moved into a rolled-back add-on does not count,
   * although it keeps its former add-on's name until that rollback ends.
   */
  isGone(addon: string): boolean {
    const enforced = this.#ports.enforced();
    if (this.versionOf(addon) === undefined) return true;
    if (!enforced?.moves?.size || enforced.decisions.of(addon).version.kind !== "source") return false;
    return !addonsOfSnapshot(enforced.directory.snapshot, enforced.directory.packages).has(addon);
  }

  /**
   * Whether the add-on is rolled back. It is not enough to check that the add-on runs a stored revision, because a leader
   * with outdated files also applies a revision, without any rollback. Such a leader goes by the stored active version.
   */
  isPinned(addon: string): boolean {
    const { stage, version } = this.#ports.enforced()?.decisions.of(addon) ?? {};
    if (stage !== "lagging") return version !== undefined && version.kind !== "source";
    const { pin, active } = this.#ports.records.recordOf(addon, true);
    return pin !== undefined || active.kind !== "source";
  }

  /** Whether automatic rollback applies to the add-on, and its desired version differs from its healthy version. */
  isUpgraded(addon: string): boolean {
    const healthy = this.#ports.healthy.get(addon);
    if (healthy === undefined || this.limitOf(addon) === 0 || this.isPinned(addon)) return false;
    return (this.versionOf(addon) ?? healthy.version) !== healthy.version;
  }

  /**
   * The digest of the files and values from which the add-on's active version was rendered.
   *
   * @param same the record of the healthy version, if that version is the active one. It supplies the digest while the
   *   add-on runs a stored revision.
   */
  keyOf(addon: string, same?: HealthyVersion): Pick<HealthyVersion, "key"> {
    const { directory, decisions } = this.#ports.enforced() ?? {};
    const isSource = decisions?.of(addon).version.kind === "source";
    const key = isSource ? directory?.packages.find(({ name }) => name === addon)?.keys?.rendered : same?.key;
    return key === undefined ? {} : { key };
  }

  /**
   * Why an add-on's upgrade is unfinished although its objects are ready: a `post-*` Helm hook has not finished, or an
   * object still waits for a dependency.
   */
  unfinishedIn(addon: string): Unready | undefined {
    const { engine, enforced } = this.#ports;
    const { stage, message } = enforced()?.directory.packages.find(({ name }) => name === addon) ?? {};
    if (stage?.startsWith("post-") && message !== undefined) return { reason: message, isTemporary: true };
    return delayedAddons(engine.desired).has(addon)
      ? { reason: "a part of it is not applied yet", isTemporary: true }
      : undefined;
  }

  /**
   * Returns a reason to skip the rollback if this version was rolled back before, and a user has applied it again with
   * `keelson resume`.
   */
  retryOf(addon: string): string | undefined {
    const { pipeline, records, healthy } = this.#ports;
    const [{ resumed }, { pin }] = [records.verdicts, records.recordOf(addon, true)];
    // If the automatic pin still exists, no user has run `keelson resume`, which removes it. Keelson is about to end the pin
    // itself, because the source has a new version.
    if (resumed.length === 0 || pin?.rejected !== undefined) return undefined;
    const digests = pipeline.current && digestsOf(addon, pipeline.current);
    return digests && rejectedBy(digests, healthy.get(addon)).some((each) => resumed.includes(each))
      ? "this version was rolled back once already"
      : undefined;
  }

  /**
   * Returns the time at which the upgrade began, or infinity if there is no upgrade. Health checks ignore nodes that became
   * unreachable before this time. A node that fails later counts against the upgrade, because a broken network plugin can
   * take nodes down.
   */
  lostBy(addon: string): number {
    const { healthy, clock } = this.#ports;
    return this.isUpgraded(addon) ? (healthy.get(addon)?.leftAt ?? clock.now()) : Number.POSITIVE_INFINITY;
  }

  /** Why the add-on is not healthy, ignoring unreachable nodes and the workloads in `except`. */
  unreadyIn(addon: string, rows: readonly DesiredRow[], except: readonly DesiredRow[] = []): Unready | undefined {
    const lostBy = this.lostBy(addon);
    return unreadyIn(rows, (row) => except.includes(row) || this.#ports.pods.ignoredNodes(row, lostBy).length > 0);
  }

  /** Why an upgrade's timer is suspended, apart from an outage. */
  suspensionOf(addon: string, rows: readonly DesiredRow[]): string | undefined {
    const { engine, enforced } = this.#ports;
    const { stage } = enforced()?.decisions.of(addon) ?? {};
    if (stage === "lagging") return "this node does not have the upgrade's files";
    if (stage === "control-error") return "a control entry has an error";
    const refusal = this.retryOf(addon) ?? this.#ports.refusal;
    if (refusal !== undefined) return refusal;
    if (rows.some(({ pausedUntil }) => pausedUntil !== undefined)) return "it is paused";
    return delayedAddons(engine.desired).has(addon) ? "it waits for a dependency" : undefined;
  }

  otherCauseOf(addon: string, rows: readonly DesiredRow[]): OtherCause | undefined {
    const { pods, clock, network } = this.#ports;
    if (network.faultIn(rows) !== undefined) return undefined;
    const isOnlyUnready = (some: readonly DesiredRow[]): boolean => this.unreadyIn(addon, rows, some) === undefined;
    return otherCauseOf(rows, { pods, lostBy: this.lostBy(addon), now: clock.now(), isOnlyUnready });
  }

  /** The unready workloads whose Pods should be read to find the cause. */
  suspectsIn(addon: string, rows: readonly DesiredRow[]): readonly DesiredRow[] {
    const isJudged = this.#ports.healthy.has(addon);
    // Keep reading while the last read shows a blocked rollout, because only a later read can show that it has ended.
    const wasBlocked = (row: DesiredRow): boolean => {
      const last = this.#ports.pods.last(row);
      return last !== undefined && rolloutBlockerOf(last, this.lostBy(addon), this.#ports.clock.now()) !== undefined;
    };
    return rows.filter((row) => mayOnlyLackNodes(row) || (isJudged && (isRollingOut(row) || wasBlocked(row))));
  }

  warningsOf(addon: string, rows: readonly DesiredRow[]): readonly string[] {
    const { healthy, pods } = this.#ports;
    if (healthy.has(addon) || this.unreadyIn(addon, rows) === undefined)
      return podWarnings(rows, pods, this.lostBy(addon));
    return [`it is not rolled back automatically: ${NEVER_HEALTHY}`];
  }

  /** For a plan: warnings that automatic rollback will not protect the add-on's upgrade, or will protect it only in part. */
  async preview(addon: string, rows: readonly DesiredRow[]): Promise<readonly string[]> {
    const { healthy, pods } = this.#ports;
    if (this.limitOf(addon) === 0 || this.isPinned(addon)) return [];
    const why = healthy.has(addon) ? this.isUpgraded(addon) && this.retryOf(addon) : NEVER_HEALTHY;
    if (why) return [`automatic rollback does not protect this upgrade: ${why}`];
    await pods.read(rows.filter(mayOnlyLackNodes));
    return podWarnings(rows, pods, this.lostBy(addon));
  }

  /** How long a version of an add-on must stay ready to count as healthy; undefined if automatic rollback is off for it. */
  stableMsOf(addon: string): number | undefined {
    return stableMsOf(this.limitOf(addon)) || undefined;
  }
}

/** An upgrade that is rolled back unless it becomes healthy. */
export interface UpgradeReport {
  readonly addon: string;
  /** The last healthy revision. */
  readonly revision: number;
  /** The time limit, formatted as a duration such as `5m`. */
  readonly rollbackAfter: string;
  /** Why the upgrade is not healthy; absent if it has only just become healthy. */
  readonly reason?: string;
  /** Why the rollback timer is suspended. */
  readonly suspended?: string;
}
