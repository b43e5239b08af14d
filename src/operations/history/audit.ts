import { hostOf, type StatusReport } from "../../addons/index.ts";
import { systemClock } from "../../async/index.ts";
import type { Settings } from "../../config/index.ts";
import { parseDuration } from "../../config/index.ts";
import { isAborted, isKeelsonError, KeelsonError } from "../../errors/index.ts";
import type { JournalCheck, JournalLine, JournalPlace, JournalQuery } from "../../journal/index.ts";
import {
  followJournal,
  matchesPattern,
  parseObjectPattern,
  searchJournal,
  verifyJournal,
} from "../../journal/index.ts";
import { compareText, refKey } from "../../object/index.ts";
import { type OperationIo, withClient } from "../../setup/index.ts";
import { findStatus } from "../status/stored-status.ts";
import type { AuditReport } from "./reports.ts";

const MAX_RECENT = 50;

/** The journal filters from the command line. */
export interface AuditQuery {
  /** The start of the time range: a duration before now, or a timestamp. */
  readonly since?: string | undefined;
  /** `NAME`, `KIND/NAME` or `KIND/NAMESPACE/NAME`. */
  readonly object?: string | undefined;
  /** Returns only this many of the newest lines. */
  readonly limit?: number | undefined;
}

/**
 * Searches this machine's journal. If `io` is set and the leader's journal is elsewhere, also returns the recent changes
 * from the cluster's status.
 *
 * @throws KeelsonError `NotFound` if there is no local journal, and the status provides no changes either
 */
export async function audit(settings: Settings, query: AuditQuery, io?: OperationIo): Promise<AuditReport> {
  const filter = queryOf(query);
  const cluster = io && (await clusterPart(settings, filter, io));
  const lines = await searchJournal(placeOf(settings), filter).catch((error: unknown) => {
    if (cluster === undefined || !isKeelsonError(error, "NotFound")) throw error;
    return [];
  });
  return { lines, ...(cluster && { cluster }) };
}

/**
 * Reads the recent changes from the cluster's status. A failure is only logged, so that `keelson audit` still shows the
 * local journal if the cluster is down or there is no kubeconfig.
 */
async function clusterPart(
  settings: Settings,
  { since = 0, object, limit }: JournalQuery,
  io: OperationIo,
): Promise<AuditReport["cluster"]> {
  const report = await withClient(settings, io, (client) =>
    findStatus({ client, set: settings.set, signal: io.signal }),
  ).then(
    (stored) => stored.report,
    (error: unknown) => {
      if (isAborted(error) || !isKeelsonError(error)) throw error;
      io.log.warn("Only this machine's journal is shown, and the leader may be elsewhere: {error}", {
        error: error.message,
      });
      return undefined;
    },
  );
  if (report === undefined || (await isWrittenHere(settings, report))) return undefined;
  const { instance, journal, recent = [], files = [] } = report;
  // A file's last change may be older than the entries of `recent`.
  const notes = [
    ...recent,
    ...[report, ...files].flatMap(({ lastChange, lastDrift }) => [lastChange ?? [], lastDrift ?? []].flat()),
  ];
  const matching = [...new Map(notes.map((note) => [`${note.at} ${refKey(note.object)}`, note])).values()]
    .filter((note) => Date.parse(note.at) >= since && (object === undefined || matchesPattern(note.object, object)))
    .sort((a, b) => compareText(a.at, b.at));
  return {
    instance,
    host: hostOf(instance),
    ...(journal && { journal }),
    recent: matching.slice(-(limit ?? MAX_RECENT)),
  };
}

/**
 * Whether the local journal contains the last change that the status reports. Comparing instance names would not work: the
 * status names the instance that last wrote the status, and another instance may have made the change.
 */
async function isWrittenHere(settings: Settings, { lastChange }: StatusReport): Promise<boolean> {
  if (lastChange === undefined) return false;
  const lines = await searchJournal(placeOf(settings), { since: Date.parse(lastChange.at) }).catch(() => []);
  return lines.some(({ time, object }) => time === lastChange.at && object?.name === lastChange.object.name);
}

/** Calls `onLine` for each new line in the audit journal, until `io.signal` is aborted. */
export function followAudit(
  settings: Settings,
  query: AuditQuery & { readonly onLine: (line: JournalLine) => void },
  io: OperationIo,
): Promise<void> {
  const { onLine } = query;
  return followJournal(placeOf(settings), { ...queryOf(query), onLine, clock: systemClock }, io.signal);
}

/** Checks that no line of this machine's audit journal is altered or missing. */
export function verifyAudit(settings: Settings): Promise<JournalCheck> {
  return verifyJournal(placeOf(settings));
}

function placeOf({ stateDirs, set }: Settings): JournalPlace {
  return { directories: stateDirs, set };
}

function queryOf({ since, object, limit }: AuditQuery): JournalQuery {
  const pattern = object === undefined ? undefined : parseObjectPattern(object);
  if (object !== undefined && pattern === undefined) {
    const message = `--object="${object}": expected NAME, KIND/NAME or KIND/NAMESPACE/NAME`;
    throw new KeelsonError("InvalidFlag", message, { object: "--object" });
  }
  return { since: since === undefined ? undefined : timeOf(since), object: pattern, limit };
}

/** Parses `--since`, a duration before now or a timestamp, to milliseconds since the epoch. */
function timeOf(since: string): number {
  const parsed = parseDuration(since);
  if (parsed.kind === "ok") return systemClock.now() - parsed.value;
  const time = Date.parse(since);
  if (!Number.isNaN(time)) return time;
  const message = `--since="${since}": expected a duration such as 90s, 1h30m, or a time such as 2030-01-31T12:00:00Z`;
  throw new KeelsonError("InvalidFlag", message, { object: "--since" });
}
