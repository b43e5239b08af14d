import { systemClock } from "../async/index.ts";
import type { Settings } from "../config/index.ts";
import { parseDuration } from "../config/index.ts";
import { KeelsonError } from "../errors/index.ts";
import type { JournalCheck, JournalLine, JournalPlace, JournalQuery } from "../history/index.ts";
import { followJournal, parseObjectPattern, searchJournal, verifyJournal } from "../history/index.ts";
import type { OperationIo } from "../setup/index.ts";
import type { AuditReport } from "./reports.ts";

/** Which lines of the journal are wanted, as the command line has them. */
export interface AuditQuery {
  /** A duration back from now, or a time. */
  readonly since?: string | undefined;
  /** `NAME`, `KIND/NAME` or `KIND/NAMESPACE/NAME`. */
  readonly object?: string | undefined;
  /** Only the last so many. */
  readonly limit?: number | undefined;
}

/** Lines of this machine's journal. */
export async function audit(settings: Settings, query: AuditQuery): Promise<AuditReport> {
  return { lines: await searchJournal(placeOf(settings), queryOf(query)) };
}

/** Calls `onLine` for each line that is written from now on, until `io.signal` fires. */
export function followAudit(
  settings: Settings,
  query: AuditQuery & { readonly onLine: (line: JournalLine) => void },
  io: OperationIo,
): Promise<void> {
  const { onLine } = query;
  return followJournal(placeOf(settings), { ...queryOf(query), onLine, clock: systemClock }, io.signal);
}

/** Checks this machine's journal. */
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

/** A duration back from now, or a point in time. */
function timeOf(since: string): number {
  const parsed = parseDuration(since);
  if (parsed.kind === "ok") return systemClock.now() - parsed.value;
  const time = Date.parse(since);
  if (!Number.isNaN(time)) return time;
  const message = `--since="${since}": expected a duration such as 90s, 1h30m, or a time such as 2030-01-31T12:00:00Z`;
  throw new KeelsonError("InvalidFlag", message, { object: "--since" });
}
