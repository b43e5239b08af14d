import { type Engine, type ObjectRow, readinessIn } from "../../engine/index.ts";
import type { ObjectRef } from "../../kubernetes/object/index.ts";
import type { Health } from "../health/health.ts";
import { type DesiredRow, isDesired } from "../health/readers/addon-rows.ts";
import { mayOnlyLackNodes } from "../health/readers/pods.ts";
import { isRolling } from "../situation/config-changes.ts";
import type { ChangeMemory } from "./change-memory.ts";
import type { FileState, FileStatus, ProblemReport, UnreadyReport } from "./status-reports.ts";

/** An engine's objects and their states. */
export type KnownObjects = Pick<Engine, "object" | "objects" | "statusOfObject" | "addonOf">;

/** The data from which each file's state is computed. */
export interface FilesInput {
  readonly known: KnownObjects;
  readonly problems: readonly ProblemReport[];
  readonly memory: ChangeMemory | undefined;
  readonly health?: Pick<Health, "problemOf" | "resources" | "judging">;
}

/** The number of unready objects that are listed for a file. */
const SHOWN = 3;
/**
 * The number of unready workloads that are listed for a file. It is higher than `SHOWN` because `keelson wait` can ignore a
 * workload's Pods on lost nodes only if the status lists that workload.
 */
const SHOWN_WORKLOADS = 30;

interface Tally {
  readonly file: string;
  addon: string | undefined;
  objects: number;
  converged: number;
  ready: number;
  failed: number;
  problems: number;
  readonly unready: UnreadyReport[];
}

/** One status for each file, with counts of its objects: total, in sync and ready. Pure. */
export function fileStatuses(input: FilesInput): readonly FileStatus[] {
  const { known, memory } = input;
  const tallies = new Map<string, Tally>();
  const tallyOf = (file: string, addon: string | undefined): Tally => {
    // A renamed add-on that is rolled back runs its former files, whose names another add-on may have now.
    const first = tallies.get(file)?.addon ?? addon;
    const id = first === (addon ?? first) ? file : `${file}\0${addon}`;
    const tally = tallies.get(id) ?? {
      file,
      addon,
      objects: 0,
      converged: 0,
      ready: 0,
      failed: 0,
      problems: 0,
      unready: [],
    };
    tally.addon ??= addon;
    tallies.set(id, tally);
    return tally;
  };
  for (const row of known.objects) {
    const { key, desired, live } = row;
    if (desired === undefined) continue;
    const { ref, origin } = desired;
    const tally = tallyOf(origin.file, known.addonOf(key));
    const { kind } = known.statusOfObject(key);
    const hasProblem = kind === "failed" || kind === "blocked" || kind === "fighting";
    const isConverged =
      kind === "converged" || (live !== undefined && !hasProblem && kind !== "pending" && kind !== "paused");
    tally.objects += 1;
    if (hasProblem) tally.failed += 1;
    if (isConverged) tally.converged += 1;
    const unready = unreadyReport(row, ref, input);
    if (unready === undefined) tally.ready += 1;
    else if (unready.nodes || tally.unready.length < limitFor(row)) tally.unready.push(unready);
  }
  for (const { file, addon } of input.problems) if (file !== "") tallyOf(file, addon).problems += 1;
  memory?.keep(new Set(tallies.keys()));
  return [...tallies.values()]
    .map((tally) => fileStatus(tally, memory))
    .sort((a, b) => (a.file < b.file ? -1 : a.file > b.file ? 1 : 0));
}

function unreadyReport(row: ObjectRow, object: ObjectRef, { health }: FilesInput): UnreadyReport | undefined {
  if (isDesired(row) && health?.resources.isExempt(row)) return undefined;
  const ofNodes = isDesired(row) ? health?.problemOf(row) : undefined;
  if (ofNodes !== undefined) return { object, readiness: "InProgress", message: ofNodes, nodes: true };
  // Count an object as ready if its readiness is unknown. For example, Keelson reads only the metadata of an unlabelled
  // EnsureExists object.
  const readiness = readinessIn(row) ?? "Current";
  if (readiness === "Current") return undefined;
  const rolledOut = isDesired(row) && mayBeScaling(row) && health?.judging.isRollingOut(row) === false;
  return { object, readiness, message: row.live?.unready ?? "it does not exist", ...(rolledOut && { rolledOut }) };
}

/** A workload has no counts for a moment after it was scaled. */
function mayBeScaling({ desired, live }: DesiredRow): boolean {
  return (
    isRolling(desired.ref) &&
    live?.applied === desired.digest &&
    live.readiness === "InProgress" &&
    live.pods?.ready !== 0
  );
}

function limitFor(row: ObjectRow): number {
  return isDesired(row) && (mayOnlyLackNodes(row) || mayBeScaling(row)) ? SHOWN_WORKLOADS : SHOWN;
}

function fileStatus(tally: Tally, memory: ChangeMemory | undefined): FileStatus {
  const { file, objects, converged, ready, unready } = tally;
  const state = stateOf(tally);
  return {
    file,
    ...(tally.addon === undefined ? {} : { addon: tally.addon }),
    state,
    objects,
    converged,
    ready,
    ...(unready.length === 0 ? {} : { unready }),
    ...memory?.of(file),
  };
}

function stateOf({ objects, converged, ready, failed, problems, unready }: Tally): FileState {
  if (problems > 0) return "broken";
  if (failed > 0 || unready.some(({ readiness }) => readiness === "Failed")) return "failed";
  if (converged < objects) return "progressing";
  return ready < objects ? "waiting" : "ready";
}

/** Sorts by urgency, so that failures remain visible if the list is truncated. */
export function byUrgency<T extends Pick<FileStatus, "state">>(files: readonly T[]): readonly T[] {
  return [...files].sort((a, b) => URGENCY.indexOf(a.state) - URGENCY.indexOf(b.state));
}

const URGENCY: readonly FileState[] = ["broken", "failed", "progressing", "waiting", "ready"];
