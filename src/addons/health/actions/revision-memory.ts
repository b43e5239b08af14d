import type { Clock } from "../../../base/async/index.ts";
import type { StatefulSetState } from "../../state/config-maps/saved-health.ts";
import type { RevisionHealth } from "../judge/pod-rules.ts";
import type { DesiredRow } from "../readers/addon-rows.ts";

/** How many healthy and how many failed revisions are remembered for each StatefulSet. */
const REMEMBERED = 5;
/** A StatefulSet that is first seen within this time of its creation is treated as observed since its creation. */
const NEW_MS = 30_000;

/**
 * Remembers which revisions of each StatefulSet were healthy. `status.currentRevision` does not show this, for two reasons.
 * A revision becomes current even if its crashing Pod is ready only for a moment. And the first revision is current before
 * any Pod is ready.
 */
export class RevisionMemory {
  readonly #isWatching: boolean;
  #known: Map<string, StatefulSetState> = new Map();
  /** For each StatefulSet whose revision is ready but not yet counted as healthy: when it became ready (monotonic). */
  readonly #ready: Map<string, { readonly revision: string; readonly since: number }> = new Map();

  /** @param isWatching whether this process runs for long enough to see a new revision become healthy */
  constructor(isWatching: boolean) {
    this.#isWatching = isWatching;
  }

  /** Whether a StatefulSet's revision is ready, but has not been ready for long enough to count as healthy. */
  get isStabilizing(): boolean {
    return this.#ready.size > 0;
  }

  get state(): readonly StatefulSetState[] | undefined {
    return this.#known.size === 0 ? undefined : [...this.#known.values()];
  }

  restore(state: readonly StatefulSetState[] = []): void {
    this.#known = new Map(state.map((each) => [each.key, each]));
    this.#ready.clear();
  }

  of({ key, live }: DesiredRow): RevisionHealth | undefined {
    const known = this.#known.get(key);
    return known?.uid === live?.uid ? known : undefined;
  }

  /** Records a StatefulSet's state. A revision is healthy once it has been ready for `stableMs`. */
  observe(row: DesiredRow, stableMs: number, clock: Clock): void {
    const { key, live } = row;
    const { updateRevision: revision = "", currentRevision = "", createdAt = 0 } = live?.pods ?? {};
    const ready = this.#ready.get(key);
    this.#ready.delete(key);
    if (revision === "" || this.of(row)?.healthy.includes(revision)) return;
    const isNew =
      revision !== currentRevision || (this.of(row) === undefined && Math.abs(clock.now() - createdAt) < NEW_MS);
    const hasFailed = (): boolean => this.of(row)?.failed.includes(revision) === true;
    if (this.#isWatching && isNew && !hasFailed()) this.#mark(row, revision, "failed");
    if (live?.readiness !== "Current") return;
    const since = ready?.revision === revision ? ready.since : clock.monotonic();
    // A revision that Keelson saw being created is marked as failed until it has been ready for `stableMs`. Any revision
    // without that mark becomes healthy as soon as it is seen ready, because it may have been ready for a long time already.
    if (!hasFailed() || clock.monotonic() - since >= stableMs) this.#mark(row, revision, "healthy");
    else this.#ready.set(key, { revision, since });
  }

  /** Marks a StatefulSet's update revision as failed, even if it was healthy for a while. */
  reject(row: DesiredRow): void {
    const revision = row.live?.pods?.updateRevision ?? "";
    if (revision !== "") this.#mark(row, revision, "failed");
    this.#ready.delete(row.key);
  }

  /** Forgets the StatefulSets that are gone. */
  retain(exists: (key: string) => boolean): void {
    for (const keys of [this.#known, this.#ready]) for (const key of keys.keys()) if (!exists(key)) keys.delete(key);
  }

  #mark(row: DesiredRow, revision: string, verdict: keyof RevisionHealth): void {
    const listOf = (name: keyof RevisionHealth): readonly string[] => {
      const others = this.of(row)?.[name].filter((each) => each !== revision) ?? [];
      return name === verdict ? [...others, revision].slice(-REMEMBERED) : others;
    };
    const { key, live } = row;
    this.#known.set(key, { key, uid: live?.uid ?? "", healthy: listOf("healthy"), failed: listOf("failed") });
  }
}
