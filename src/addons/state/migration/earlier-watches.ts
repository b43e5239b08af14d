// Up to 8797c117, the phase of a watched version followed from optional fields. Such a leader also keeps the fields that it
// does not know, so a watch can have both forms. The earlier one is then the newer.
import * as v from "valibot";
import type { Phase, RollingOut, SavedWatches, VersionWatch, Watched } from "../config-maps/saved-watches.ts";

/** The fields that a leader of that release writes. Times are milliseconds since the epoch. */
interface EarlierFields {
  readonly phase?: Phase;
  /** Since when the version has been ready. */
  readonly readyAt?: number;
  readonly firstReadyAt?: number;
  /** The start of the watched time. */
  readonly from?: number;
  readonly firstCrashAt?: number;
  readonly crash?: { readonly key: string; readonly message: string; readonly at: number };
  readonly isOver?: true;
}

/** Crashes counted from at most this long after `readyAt`. */
const STABLE_MS = 10_000;

const UPDATED = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ updated: v.string() }),
  v.transform(({ updated }) => Date.parse(updated) || 0),
);

/**
 * Gives each watch its phase.
 *
 * @param status the status that was written with the watches. Its time is the last at which their leader saw the cluster.
 */
export function withPhases(saved: SavedWatches, status: string | undefined): SavedWatches {
  const seenAt = v.parse(v.fallback(UPDATED, 0), status);
  const watches = saved.watches.map((watch): VersionWatch => {
    const { addon, revision, subjects, reboots } = watch;
    const phase = phaseOf(watch, seenAt);
    // A Pod that has run has started too. Without that time, the version would be watched from the beginning.
    const started = subjects.map((each) =>
      each.kind === "workload" && each.hasRun ? { ...each, startedAt: each.startedAt ?? each.since } : each,
    );
    return { addon, revision, phase, subjects: started, ...(reboots && { reboots }) };
  });
  return { ...saved, watches };
}

function phaseOf(watch: EarlierFields, seenAt: number): Phase {
  const { phase, readyAt, firstReadyAt = readyAt, from = Infinity, firstCrashAt, crash, isOver } = watch;
  if (isOver) return { kind: "passed" };
  if (phase !== undefined && firstReadyAt === undefined) return phase;
  const meanwhile: RollingOut | Watched =
    readyAt === undefined
      ? { kind: "rolling-out", firstReadyAt }
      : { kind: "watched", since: readyAt + STABLE_MS, watchedMs: Math.max(0, seenAt - from), firstCrashAt };
  return crash === undefined ? meanwhile : { kind: "failed", crash, meanwhile };
}

/** Adds what a leader of that release needs to keep a failure or a pass. Neither field makes it roll anything back. */
export function forEarlierLeaders(saved: SavedWatches): SavedWatches {
  const watches = saved.watches.map((watch): VersionWatch & EarlierFields => {
    const { phase } = watch;
    if (phase.kind === "passed") return { ...watch, isOver: true };
    return phase.kind === "failed" && phase.crash !== undefined ? { ...watch, crash: phase.crash } : watch;
  });
  return { ...saved, watches };
}
