import type { Settings } from "../config/index.ts";
import { diffRevisions as changesBetween } from "../history/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { withClient } from "../setup/index.ts";
import type { HistoryPorts } from "./history-ports.ts";
import { historyPorts, storeOf } from "./history-ports.ts";
import type { RevisionDiffReport } from "./reports.ts";
/** What differs between two revisions. */
export function diffRevisions(
  settings: Settings,
  between: { readonly from: number; readonly to?: number | undefined },
  io: OperationIo,
): Promise<RevisionDiffReport> {
  return withClient(settings, io, (client) => readRevisionDiff(historyPorts(settings, client, io), between));
}

/** What differs from one revision to another (default: the newest), Secrets masked. */
export async function readRevisionDiff(
  ports: HistoryPorts,
  between: { readonly from: number; readonly to?: number | undefined },
): Promise<RevisionDiffReport> {
  const store = storeOf(ports);
  const { from } = between;
  const to = between.to ?? (await store.list(ports.signal)).at(-1)?.revision ?? from;
  const before = await store.load(from, ports.signal);
  const after = await store.load(to, ports.signal);
  const changes = changesBetween(before, after).map(({ action, ref, file, line, fields }) => ({
    action,
    object: ref,
    file,
    line,
    diff: fields.map(({ path, before: was, after: is }) => ({
      path,
      ...(was === undefined ? {} : { before: was }),
      ...(is === undefined ? {} : { after: is }),
    })),
  }));
  return { from, to, changes };
}
