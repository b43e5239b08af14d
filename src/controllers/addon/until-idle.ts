// Decides when `keelson apply` has finished: when the reconcile loop has no work left, or the remaining work is waiting for
// an action outside Keelson.
import { type Clock, formatDuration } from "../../async/index.ts";
import type { DesiredSet } from "../../engine/index.ts";
import type { ChangeLog } from "../../log/index.ts";
import type { Term } from "../../runtime/index.ts";
import { readLostNodes, unreadyAddons } from "./health/unready-addons.ts";
import { readsCluster } from "./install/package-steps.ts";
import type { SetParts } from "./parts.ts";

/** Options of {@link untilIdle}. */
export interface IdleOptions {
  readonly clock: Clock;
  readonly changeLog: ChangeLog;
  /** The time limit for each hook, for each dependency, and for the final wait for readiness. */
  readonly limitMs: number;
  readonly awaitsReadiness: boolean;
  /** Whether to render charts again if this run has added APIs to the cluster, for example by applying CRDs. */
  readonly followsApis: boolean;
  /** How many objects have been applied or deleted, excluding reverted drift. */
  readonly applied: () => number;
}

/**
 * How long a command waits for the add-on directory to stop changing before it deletes objects. If the directory is still
 * changing after this time, the deletions are left to the next run.
 */
export const SETTLES_WITHIN_MS = 10_000;
/** The time limit for brief waits, such as for a new CRD to be served. */
const BRIEF_MS = 30_000;
const PASS_EVERY_MS = 500;

/** Builds the `isDone` callback for `AddonLoop.run`. Every time limit is measured from the last progress. */
export function untilIdle(parts: SetParts, term: Term, options: IdleOptions): () => Promise<boolean> {
  const { engine, packages, confirmations } = parts;
  const { clock } = options;
  const progressNow = (): string =>
    [
      options.applied(),
      packages.endedSteps,
      parts.pipeline.current?.snapshot.sequence,
      parts.records.pins.size,
      engine.desired.delayed?.size,
    ].join();
  let [progress, progressAt, passAt, hasReadApis] = [progressNow(), clock.monotonic(), clock.monotonic(), false];
  let hasWaited = false;
  const isDone = async (): Promise<boolean> => {
    if (progress !== progressNow() || clock.monotonic() >= passAt + PASS_EVERY_MS) {
      passAt = clock.monotonic();
      await engine.pass();
    }
    await engine.whenIdle();
    // Process the user's confirmation after the pass. For some changes and deletions, the engine finds out that they need a
    // confirmation only when it tries to apply them.
    confirmations.follow();
    await parts.pipeline.update();
    await engine.whenIdle();
    if (progress !== progressNow()) {
      [progress, progressAt, passAt] = [progressNow(), clock.monotonic(), Number.NEGATIVE_INFINITY];
      return false;
    }
    const hadWaited = hasWaited;
    hasWaited = await isWaiting(parts, options, clock.monotonic() - progressAt);
    if (hasWaited) return false;
    if (hadWaited) {
      // Run another pass, because the end of a wait can unblock a prune. For example, the objects that an upgrade removed
      // are pruned only once the upgrade is healthy.
      passAt = Number.NEGATIVE_INFINITY;
      return isDone();
    }
    if (hasReadApis || !options.followsApis || !packages.states.some(readsCluster)) return true;
    hasReadApis = true;
    // Refresh discovery, because this pass may have applied CRDs. Otherwise, charts that check for the new kinds would not
    // be rendered again until the next `apply`.
    if (options.applied() > 0) term.client.discovery.invalidate();
    await packages.capabilities.read(term);
    await packages.capabilities.poll(term);
    return !packages.steps.some(({ kind }) => kind === "rerender");
  };
  return isDone;
}

async function isWaiting(parts: SetParts, options: IdleOptions, waitedMs: number): Promise<boolean> {
  if (waitedMs < BRIEF_MS && (parts.versions.isDue || isAboutToChange(parts, options.clock, waitedMs))) return true;
  if (options.awaitsReadiness) await readLostNodes(parts);
  return waitedMs < options.limitMs && isWorthWaiting(parts, options);
}

function isAboutToChange({ engine, rollback, packages, evidence }: SetParts, clock: Clock, waitedMs: number): boolean {
  // The command already waited for `--prune-settle` at its start. If a later render removes more objects, the same delay
  // applies again before they are pruned.
  const settlesAt = Math.min(evidence.settlesAt(), clock.monotonic() + SETTLES_WITHIN_MS - waitedMs);
  const soon = Math.max(clock.monotonic(), settlesAt) + 2 * PASS_EVERY_MS;
  return (
    engine.hasQuickRetries() ||
    awaitsOwnCrd(engine.desired) ||
    rollback.isStabilizing ||
    packages.steps.some(({ kind }) => kind !== "hook") ||
    engine.plan().waiting.some(({ reason, untilMs }) => reason === undefined && untilMs < soon)
  );
}

function isWorthWaiting(parts: SetParts, { changeLog, limitMs, awaitsReadiness }: IdleOptions): boolean {
  const { packages, dependencies, rollback } = parts;
  if (packages.steps.length > 0) return true;
  if (dependencies.isWorthWaiting) {
    for (const { addon, after } of dependencies.reports) {
      const fields = { addon, after: after.join(", "), limit: formatDuration(limitMs) };
      const message = "Add-on {addon} waits up to {limit} for {after} to become ready";
      changeLog.report({ key: `${addon} ${fields.after}`, level: "warn", message, fields });
    }
    return true;
  }
  if (!awaitsReadiness) return false;
  if (rollback.reports.some(({ suspended }) => suspended === undefined)) return true;
  return unreadyAddons(parts).some(({ isTemporary }) => isTemporary);
}

/** Whether a desired object is waiting for a CRD that is also among the desired objects. */
function awaitsOwnCrd({ objects }: DesiredSet): boolean {
  const all = [...objects.values()];
  const groups = new Set(all.filter(({ resource }) => resource === undefined).map(({ ref }) => ref.group));
  return all.some(
    ({ ref: { kind, name } }) => kind === "CustomResourceDefinition" && groups.has(name.slice(name.indexOf(".") + 1)),
  );
}
