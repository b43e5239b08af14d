import { describeRef } from "../../../object/index.ts";
import type { HealthyVersion } from "../state/saved-state.ts";
import { type DesiredRow, type SetView, unreadyIn } from "./addon-rows.ts";
import { stableMsOf } from "./health-timer.ts";
import { hasUnreadyPods, mayOnlyLackNodes, type PodReader } from "./pod-reader.ts";
import { crashingPod } from "./pod-rules.ts";
import { PodTemplates } from "./pod-templates.ts";

/** The dependencies of a {@link CrashWatch}. */
export interface CrashWatchPorts extends Pick<SetView, "pipeline" | "clock"> {
  readonly pods: PodReader;
  readonly healthy: ReadonlyMap<string, HealthyVersion>;
  /**
   * `unansweredAt` is the last time at which a request got no response. It reveals an outage that began and ended between
   * two updates.
   */
  readonly health?: { readonly unansweredAt?: number | undefined } | undefined;
}

/**
 * The polling interval for unready Pods is the fraction `share` of the rollback time limit, but at most `maxMs`. Polling is
 * needed because a Pod's state can change while its workload's status does not.
 */
const READ = { share: 0.1, maxMs: 5_000 } as const;

/** Detects crash loops in upgrades that have become healthy, but are still within their `rollback-after` time limit. */
export class CrashWatch {
  readonly #ports: CrashWatchPorts;
  /** By add-on: when the API server or a dependency was last unavailable, and whether that outage is over. */
  readonly #outages: Map<string, { readonly at: number; readonly isOver: boolean }> = new Map();
  readonly #templates: PodTemplates = new PodTemplates();
  #isDue = false;

  constructor(ports: CrashWatchPorts) {
    this.#ports = ports;
  }

  /** Whether {@link crashes} has to be called again even if nothing else happens. */
  get isDue(): boolean {
    return this.#isDue;
  }

  /** The digests of an add-on's Pod templates. */
  templatesOf(rows: readonly DesiredRow[]): readonly string[] {
    return rows.flatMap((row) => this.#templates.of(row.desired)?.digest ?? []).sort();
  }

  /** Whether an object has a Pod template whose digest is not in `templates`. False if `templates` is undefined. */
  isChanged(row: DesiredRow, templates: readonly string[] | undefined): boolean {
    const template = this.#templates.of(row.desired)?.digest;
    return template !== undefined && templates?.includes(template) === false;
  }

  /**
   * Records an outage for all watched add-ons, so that their current crashes are not blamed on an upgrade. Also called at
   * startup and on becoming leader, because an earlier outage would have gone unnoticed.
   */
  noteOutage(): void {
    for (const [addon] of this.#watched) this.#outages.set(addon, { at: this.#ports.clock.now(), isOver: false });
  }

  /**
   * Finds the add-ons whose upgraded Pods are in a crash loop that no outage explains, and returns a message for each.
   * Makes no request while all workloads are ready.
   */
  async crashes(rows: ReadonlyMap<string, readonly DesiredRow[]>): Promise<ReadonlyMap<string, string>> {
    const { pods } = this.#ports;
    const [watched, found] = [this.#watched, new Map<string, string>()];
    for (const addon of this.#outages.keys()) if (!watched.has(addon)) this.#outages.delete(addon);
    this.#isDue = false;
    for (const [addon, { previous, limitMs }] of watched) {
      const maxAgeMs = Math.min(READ.maxMs, limitMs * READ.share);
      const needed = [...this.#dependenciesOf(addon)].flatMap((name) => rows.get(name) ?? []);
      await pods.read(needed.filter(mayOnlyLackNodes));
      const isOut = unreadyIn(needed, (row) => pods.ignoredNodes(row).length > 0) !== undefined;
      const outageAt = this.#lastOutage(addon, isOut, (previous?.until ?? 0) - limitMs);
      const suspects = (rows.get(addon) ?? []).filter(
        (row) => hasUnreadyPods(row) && this.isChanged(row, previous?.templates),
      );
      this.#isDue ||= isOut || suspects.length > 0;
      if (isOut) continue;
      await pods.read(suspects, maxAgeMs);
      for (const row of suspects) {
        const facts = pods.last(row);
        // Also blame the outage for crashes shortly after it (within `stableMsOf`), because a Service needs a moment to
        // route to the recovered Pods.
        const pod = facts && crashingPod(facts, outageAt && outageAt + stableMsOf(limitMs));
        if (pod === undefined) continue;
        found.set(addon, `${describeRef(row.desired.ref)}: Pod ${pod.name}: CrashLoopBackOff: ${pod.crash?.message}`);
      }
    }
    return found;
  }

  get #watched(): ReadonlyMap<string, HealthyVersion> {
    const { healthy, clock } = this.#ports;
    return new Map([...healthy].filter(([, { previous }]) => previous !== undefined && clock.now() < previous.until));
  }

  /**
   * When the last outage ended; undefined if there was none since the upgrade. An outage counts as ongoing until this
   * method is called with `isOut` false.
   */
  #lastOutage(addon: string, isOut: boolean, upgradedAt: number): number | undefined {
    if (isOut || this.#outages.get(addon)?.isOver === false)
      this.#outages.set(addon, { at: this.#ports.clock.now(), isOver: !isOut });
    const last = Math.max(this.#outages.get(addon)?.at ?? 0, this.#ports.health?.unansweredAt ?? 0);
    return last > upgradedAt ? last : undefined;
  }

  /** An add-on's direct and indirect dependencies. */
  #dependenciesOf(addon: string): ReadonlySet<string> {
    const all = this.#ports.pipeline.current?.rules.dependencies ?? [];
    const found = new Set([addon]);
    for (const name of found)
      for (const each of all) if (each.addon === name) for (const next of each.after) found.add(next);
    found.delete(addon);
    return found;
  }
}
