import type { Settings } from "../config/index.ts";
import { pinReport, versionDigest } from "../controllers/addon/index.ts";
import { isKeelsonError } from "../errors/index.ts";
import type { IndexEntry, RevisionSummary } from "../history/index.ts";
import { addonOfEntry, compareSets } from "../history/index.ts";
import { parseRefKey } from "../object/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { withClient } from "../setup/index.ts";
import { findAddon, requireAddon, versionInRevision } from "./addon-name.ts";
import type { HistoryPorts } from "./history-ports.ts";
import { controlOf, historyPorts, storeOf } from "./history-ports.ts";
import type { AddonOutcome, HistoryReport } from "./reports.ts";

/** The revisions of the set. */
export function history(settings: Settings, io: OperationIo, addon?: string): Promise<HistoryReport> {
  return withClient(settings, io, (client) => readHistory(historyPorts(settings, client, io), addon));
}

/** The revisions of a set or of one add-on, oldest first, and what is pinned. */
export async function readHistory(ports: HistoryPorts, addon?: string): Promise<HistoryReport> {
  const [revisions, control] = await Promise.all([storeOf(ports).list(ports.signal), controlOf(ports)]);
  const pinned = (name: string): number | undefined =>
    (control.pins?.find((pin) => pin.addon === name) ?? control.setPin)?.revision;
  const report: HistoryReport =
    addon === undefined ? { revisions } : await historyOfAddon(ports, revisions, { text: addon, pinned });
  const pins = (control.pins ?? []).filter((pin) => addon === undefined || pin.addon === report.addon).map(pinReport);
  return { ...report, ...(control.setPin && { hold: pinReport(control.setPin) }), ...(pins.length > 0 && { pins }) };
}

async function historyOfAddon(
  ports: HistoryPorts,
  all: readonly RevisionSummary[],
  { text, pinned }: { readonly text: string; readonly pinned: (addon: string) => number | undefined },
): Promise<HistoryReport> {
  const store = storeOf(ports);
  const names = new Set<string>();
  const read: { readonly summary: RevisionSummary; readonly entries: readonly [string, IndexEntry][] }[] = [];
  for (const summary of all) {
    try {
      const entries = [...(await store.members(summary.revision, ports.signal))];
      for (const [, entry] of entries) names.add(addonOfEntry(entry));
      read.push({
        summary,
        entries: entries.filter(([, entry]) => findAddon(text, [addonOfEntry(entry)]) !== undefined),
      });
    } catch (error) {
      // A revision that is damaged, or has just expired, must not hide the others.
      if (!isKeelsonError(error, "NotFound", "Unreadable")) throw error;
    }
  }
  const addon = requireAddon(text, [...names], "the history");
  let before = new Map<string, IndexEntry>();
  const versions = new Map<number, string>();
  const revisions = read.flatMap(({ summary, entries }) => {
    const own = new Map(entries.filter(([, entry]) => addonOfEntry(entry) === addon));
    const { added, changed, removed } = compareSets(before, own);
    before = own;
    const members = [...own].map(([key, { mode, digest }]) => ({ kind: parseRefKey(key).kind, mode, digest }));
    if (own.size > 0) versions.set(summary.revision, versionDigest(members));
    if (added.length + changed.length + removed.length === 0 && summary.revision !== pinned(addon)) return [];
    // The revision that really changed the add-on has expired.
    const isOldest = summary === read[0]?.summary && summary.revision > 1 && summary.revision !== pinned(addon);
    const cause = isOldest ? "the oldest stored revision" : summary.cause;
    return [
      { ...summary, cause, objects: own.size, added: added.length, changed: changed.length, removed: removed.length },
    ];
  });
  // A change to an older version is a rollback, whether a pin or the files caused it.
  const firstSeen = ({ revision }: RevisionSummary): number =>
    [...versions].find(([, version]) => version === versions.get(revision))?.[0] ?? revision;
  const outcomeOf = (summary: RevisionSummary, at: number): AddonOutcome => {
    if (summary.revision === pinned(addon)) return "pinned";
    if (summary.objects === 0) return "removed";
    const next = revisions.slice(at + 1).find(({ added, changed, removed }) => added + changed + removed > 0);
    if (next === undefined) return "active";
    return firstSeen(next) < firstSeen(summary) ? "rolled back" : "superseded";
  };
  const rows: HistoryReport["revisions"][number][] = [];
  for (const [at, summary] of revisions.entries()) {
    const version = await readVersion(ports, summary, addon);
    rows.push({ ...summary, outcome: outcomeOf(summary, at), ...(version && { version }) });
  }
  return { addon, revisions: rows };
}

/** The summary names the version of a chart. That of manifests is in the revision's objects. */
async function readVersion(ports: HistoryPorts, summary: RevisionSummary, addon: string): Promise<string | undefined> {
  try {
    const hasChart = Object.hasOwn(summary.charts ?? {}, addon);
    const revision = hasChart
      ? { ...summary, contents: [] }
      : await storeOf(ports).load(summary.revision, ports.signal);
    return versionInRevision(revision, addon);
  } catch (error) {
    if (isKeelsonError(error, "NotFound", "Unreadable")) return undefined;
    throw error;
  }
}
