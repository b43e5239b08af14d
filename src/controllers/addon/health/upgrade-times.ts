import type { Clock } from "../../../async/index.ts";
import type { HealthyVersion } from "../state/saved-state.ts";
import type { DesiredRow } from "./addon-rows.ts";
import type { CrashWatch } from "./crash-watch.ts";
import type { HealthTimer } from "./health-timer.ts";
import type { NetworkWatch } from "./network-watch.ts";
import type { UpgradeFacts } from "./upgrade-facts.ts";

/** The dependencies of {@link UpgradeTimes}. */
interface UpgradeTimesPorts {
  readonly healthy: Map<string, HealthyVersion>;
  readonly clock: Clock;
  readonly network: Pick<NetworkWatch, "isWatching">;
}

/**
 * Maintains two times in the record of an add-on's last healthy version:
 * - `leftAt`: when an upgrade replaced this version.
 * - `previous.until`: a deadline. If this version enters a crash loop before it, the add-on is rolled back to `previous`.
 *   `previous` outlasts it while a node may still report that this version has broken its network.
 */
export class UpgradeTimes {
  readonly #ports: UpgradeTimesPorts;
  readonly #facts: UpgradeFacts;
  readonly #crashes: CrashWatch;

  constructor(ports: UpgradeTimesPorts, facts: UpgradeFacts, crashes: CrashWatch) {
    [this.#ports, this.#facts, this.#crashes] = [ports, facts, crashes];
  }

  /**
   * Records the start time of each new upgrade, and returns whether there was one. Call it as soon as the desired objects
   * change: the next health check comes too late if the upgrade takes down the leader's node.
   */
  noteUpgrades(): boolean {
    const { healthy } = this.#ports;
    const begun = [...healthy].filter(([addon, { leftAt }]) => leftAt === undefined && this.#facts.isUpgraded(addon));
    for (const [addon] of begun) this.update(addon);
    return begun.length > 0;
  }

  /**
   * Updates and returns the record of an add-on's last healthy version. Sets `leftAt` if an upgrade has replaced that
   * version, and drops the `previous` field once it has expired.
   */
  update(addon: string, rows: readonly DesiredRow[] = []): HealthyVersion | undefined {
    const [{ healthy, clock, network }, facts] = [this.#ports, this.#facts];
    const before = healthy.get(addon);
    if (before === undefined) return undefined;
    const isWatched = before.version === facts.versionOf(addon) && !facts.isPinned(addon);
    const isOpen = clock.now() < (before.previous?.until ?? 0) || network.isWatching(rows);
    const updated = {
      ...before,
      leftAt: facts.isUpgraded(addon) ? facts.lostBy(addon) : undefined,
      previous: isWatched && isOpen ? before.previous : undefined,
    };
    healthy.set(addon, updated);
    return updated;
  }

  /** For an upgrade that has just become healthy: the version to roll back to in case the upgraded Pods crash later. */
  previousOf(addon: string, rows: readonly DesiredRow[], timer: HealthTimer): HealthyVersion["previous"] {
    const [{ healthy, clock, network }, facts] = [this.#ports, this.#facts];
    const [before, remainingMs] = [healthy.get(addon), timer.appliedAt + facts.limitOf(addon) - clock.monotonic()];
    if (before === undefined || !facts.isUpgraded(addon) || (remainingMs <= 0 && !network.isWatching(rows)))
      return undefined;
    const { version, revision, storedAs, key, templates, leftAt } = before;
    if (!rows.some((row) => this.#crashes.isChanged(row, templates))) return undefined;
    return { version, revision, storedAs, key, templates, leftAt, until: Math.round(clock.now() + remainingMs) };
  }
}
