// Decides when `keelson apply` has finished: when the reconcile loop has no work left, or the remaining work is waiting for
// an action outside Keelson.
import { type Clock, formatDuration } from "../../base/async/index.ts";
import type { ChangeLog } from "../../base/log/index.ts";
import { announces, type DesiredSet } from "../../engine/index.ts";
import { refKey } from "../../kubernetes/object/index.ts";
import type { Term } from "../../kubernetes/runtime/index.ts";
import { isChanging, type Reason } from "../decide/index.ts";
import { explainFinding } from "../explain/index.ts";
import type { AddonLoop } from "./loop.ts";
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
export function untilIdle(loop: AddonLoop, term: Term, options: IdleOptions): () => Promise<boolean> {
  const { parts } = loop;
  const { engine, packages, confirmations, view } = parts;
  const { clock } = options;
  const progressNow = (): string =>
    [options.applied(), packages.endedSteps, view.state.generation, view.state.revision, view.state.settled].join();
  let progress = progressNow();
  let progressAt = clock.monotonic();
  let passAt = clock.monotonic();
  let hasReadApis = false;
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
    const before = view.state;
    await loop.reconciler.decide().catch(() => {});
    loop.reconciler.startTasks(term);
    await engine.whenIdle();
    if (progress !== progressNow() || view.state !== before) {
      [progress, progressAt, passAt] = [progressNow(), clock.monotonic(), Number.NEGATIVE_INFINITY];
      return false;
    }
    // A trial has its own time limits.
    if (parts.health.judging.hasMovingTrial) progressAt = clock.monotonic();
    const hadWaited = hasWaited;
    hasWaited = await isWaiting(parts, options, clock.monotonic() - progressAt);
    if (hasWaited) return false;
    if (hadWaited) {
      // Run another pass, because the end of a wait can unblock a prune. For example, the objects that an upgrade removed
      // are pruned only once the upgrade is healthy.
      passAt = Number.NEGATIVE_INFINITY;
      return isDone();
    }
    if (hasReadApis || !options.followsApis || !packages.readsCluster) return true;
    hasReadApis = true;
    // Refresh discovery, because this pass may have applied CRDs. Otherwise, charts that check for the new kinds would not
    // be rendered again until the next `apply`.
    if (options.applied() > 0) term.client.discovery.invalidate();
    await packages.readApis(term);
    loop.reconciler.startTasks(term);
    return !packages.isBusy;
  };
  return isDone;
}

async function isWaiting(parts: SetParts, options: IdleOptions, waitedMs: number): Promise<boolean> {
  if (waitedMs < BRIEF_MS && isAboutToChange(parts, options.clock, waitedMs)) return true;
  if (options.awaitsReadiness) await parts.health.readLostNodes();
  return waitedMs < options.limitMs && isWorthWaiting(parts, options);
}

function isAboutToChange({ engine, health, packages, view }: SetParts, clock: Clock, waitedMs: number): boolean {
  const settlesAt = Math.min(view.settlesAt, clock.monotonic() + SETTLES_WITHIN_MS - waitedMs);
  const soon = Math.max(clock.monotonic(), settlesAt) + 2 * PASS_EVERY_MS;
  const awaitsFiles = isChanging(view.situation) && settlesAt > clock.monotonic() && health.dependencies.length > 0;
  return (
    awaitsFiles ||
    engine.hasQuickRetries() ||
    awaitsOwnCrd(engine.desired) ||
    health.isStabilizing ||
    [...view.state.addons.keys()].some((name) => isBeforeTrial(view.choiceOf(name)?.reason)) ||
    packages.isRendering ||
    packages.checks.againInMs !== undefined ||
    engine.plan().waiting.some(({ reason, untilMs }) => reason === undefined && untilMs < soon)
  );
}

function isBeforeTrial(reason: Reason | undefined): boolean {
  return reason?.kind === "before-trial" && reason.why === undefined;
}

function isWorthWaiting(
  { engine, packages, health, commits }: SetParts,
  { changeLog, limitMs, awaitsReadiness }: IdleOptions,
): boolean {
  if (packages.isBusy || commits.isBusy) return true;
  if (health.judging.awaitsTrial) {
    for (const finding of health.judging.trialReports.flatMap(({ findings }) => findings)) {
      const { title, detail } = explainFinding(finding);
      changeLog.report({
        key: `trial ${refKey(finding.object)}`,
        level: "warn",
        message: "{title}: {detail}",
        fields: { title, detail },
      });
    }
    return true;
  }
  if (health.isWorthWaiting) {
    for (const { addon, after } of health.dependencies) {
      const fields = { addon, after: after.join(", "), limit: formatDuration(limitMs) };
      const message = "Add-on {addon} waits up to {limit} for {after} to become ready";
      changeLog.report({ key: `${addon} ${fields.after}`, level: "warn", message, fields });
    }
    return true;
  }
  if (!awaitsReadiness) return false;
  if (health.upgrades.some(({ suspended }) => suspended === undefined)) return true;
  const unready = health.unreadyAddons();
  if (unready.length > 0) return unready.some(({ isTemporary }) => isTemporary);
  // A ready successor is healthy a few seconds later.
  return engine.plan().waiting.some(({ filter }) => filter === "successor-not-ready");
}

/** Whether a desired object is waiting for a CRD that another one declares or brings about. */
function awaitsOwnCrd({ objects }: DesiredSet): boolean {
  const all = [...objects.values()];
  const unserved = all.filter(({ resource }) => resource === undefined);
  return unserved.some(({ ref }) => all.some(({ manifest }) => announces(manifest, ref)));
}
