import { describeChange, FIRST_REVISION, ifUnreadable, type RevisionSummary } from "../../history/index.ts";
import { versionInRevision } from "../status/addon-name.ts";
import { type AddonInRevision, namesIn, precedesInstallation, readLineage } from "./addon-lineage.ts";
import { type HistoryPorts, storeOf } from "./history-ports.ts";
import type { AddonOutcome, HistoryReport } from "./reports.ts";
import { storedVersionOf } from "./stored-version.ts";

type Row = HistoryReport["revisions"][number];

/** The revisions that changed an add-on, plus the revision that the add-on is pinned to. */
export async function historyOfAddon(
  ports: HistoryPorts,
  all: readonly RevisionSummary[],
  { text, pinned }: { readonly text: string; readonly pinned: (addon: string) => number | undefined },
): Promise<HistoryReport> {
  const { addon, stored } = await readLineage(ports, all, { text });
  const pin = [addon, ...namesIn(stored)].map(pinned).find((revision) => revision !== undefined);
  const revisions: Row[] = [];
  for (const [at, each] of stored.entries()) {
    const isPinned = each.summary.revision === pin;
    if (each.change === undefined && !isPinned) continue;
    if (!isPinned && precedesInstallation(stored, at)) continue;
    const version = await readVersion(ports, each);
    const outcome = isPinned ? "pinned" : outcomeOf(stored, at);
    revisions.push({ ...rowOf(each, at === 0), outcome, ...(version && { version }) });
  }
  return { addon, revisions };
}

/** The outcome of the add-on version that revision `stored[at]` introduced. */
export function outcomeOf(stored: readonly AddonInRevision[], at: number): AddonOutcome {
  const [own, next] = [stored[at], stored.slice(at + 1).find(({ change }) => change !== undefined)];
  if (own === undefined || own.members.size === 0) return "removed";
  const lifetime = stored.slice(at, next && stored.indexOf(next));
  const wasApplied = lifetime.some(({ summary, name }) => summary.unapplied?.includes(name) !== true);
  if (!wasApplied) return next === undefined ? "pending" : "abandoned";
  if (next === undefined) return "active";
  const versionOf = ({ name, members }: AddonInRevision): string => storedVersionOf(name, members);
  const firstSeen = (of: AddonInRevision): number => stored.map(versionOf).indexOf(versionOf(of));
  // Report any return to an earlier version as a rollback, even if a user only reverted the files.
  return next.members.size > 0 && firstSeen(next) < firstSeen(own) ? "rolled back" : "superseded";
}

function rowOf({ summary, members, change, isAlone }: AddonInRevision, isOldest: boolean): Row {
  const { added = 0, changed = 0, removed = [] } = change ?? {};
  const isOwnCause =
    change === undefined || isAlone || summary.rollbackTo !== undefined || summary.cause === FIRST_REVISION;
  // If earlier revisions have expired, the oldest stored revision is compared with an empty one, so the add-on always seems
  // to have changed in it. Do not show that false change as the revision's cause.
  const isExpired = isOldest && summary.revision > 1 && change !== undefined;
  const cause = isExpired ? "the oldest stored revision" : isOwnCause ? summary.cause : describeChange(change);
  return { ...summary, objects: members.size, added, changed, removed: removed.length, cause };
}

/**
 * The add-on's version in a revision. A chart's version is in the summary; for plain manifests, the revision must be
 * loaded.
 */
async function readVersion(ports: HistoryPorts, { summary, name }: AddonInRevision): Promise<string | undefined> {
  const { revision: number, charts = {} } = summary;
  if (Object.hasOwn(charts, name)) return charts[name]?.version;
  const revision = await storeOf(ports).load(number, ports.signal).catch(ifUnreadable);
  return revision && versionInRevision(revision, name);
}
