import type { IndexEntry, RevisionSummary } from "../history/index.ts";
import { addonOfEntry, compareSets } from "../history/index.ts";
import { findAddon, requireAddon, versionInRevision } from "./addon-name.ts";
import { type HistoryPorts, storeOf } from "./history-ports.ts";
import type { AddonOutcome, HistoryReport } from "./reports.ts";
import { findStatusIfReadable } from "./stored-status.ts";
import { ifUnreadable, storedVersionOf } from "./stored-version.ts";

/** A revision with only the objects of one add-on. */
interface Stored {
  readonly summary: RevisionSummary;
  readonly members: ReadonlyMap<string, IndexEntry>;
}

/** The revisions that changed an add-on, and the one that it is pinned to. */
export async function historyOfAddon(
  ports: HistoryPorts,
  all: readonly RevisionSummary[],
  { text, pinned }: { readonly text: string; readonly pinned: (addon: string) => number | undefined },
): Promise<HistoryReport> {
  const { addon, stored } = await readAddon(ports, all, text);
  const revisions: HistoryReport["revisions"][number][] = [];
  for (const row of rowsOf(stored, addon, pinned(addon))) {
    const version = await readVersion(ports, row, addon);
    revisions.push({ ...row, ...(version && { version }) });
  }
  return { addon, revisions };
}

/** Why the add-on's stage is `failed` now. A failure alone stores no revision, so only the status has it. */
export async function failureOfAddon(ports: HistoryPorts, addon: string): Promise<HistoryReport["failure"]> {
  const { report } = await findStatusIfReadable(ports);
  const { stage, message = "", nextChart } = report?.addons?.find(({ name }) => name === addon) ?? {};
  return stage === "failed" ? { message, ...(nextChart && { version: nextChart.version }) } : undefined;
}

async function readAddon(
  ports: HistoryPorts,
  all: readonly RevisionSummary[],
  text: string,
): Promise<{ readonly addon: string; readonly stored: readonly Stored[] }> {
  const store = storeOf(ports);
  const names = new Set<string>();
  const read: { readonly summary: RevisionSummary; readonly entries: readonly [string, IndexEntry][] }[] = [];
  for (const summary of all) {
    const members = await store.members(summary.revision, ports.signal).catch(ifUnreadable);
    if (members === undefined) continue;
    for (const entry of members.values()) names.add(addonOfEntry(entry));
    const entries = [...members].filter(([, entry]) => findAddon(text, [addonOfEntry(entry)]) !== undefined);
    read.push({ summary, entries });
  }
  const addon = requireAddon(text, [...names], "the history");
  const stored = read.map(({ summary, entries }) => ({
    summary,
    members: new Map(entries.filter(([, entry]) => addonOfEntry(entry) === addon)),
  }));
  return { addon, stored };
}

function rowsOf(stored: readonly Stored[], addon: string, pinned: number | undefined): HistoryReport["revisions"] {
  const versions: readonly (string | undefined)[] = stored.map(({ members }) => storedVersionOf(addon, members));
  const counts = stored.map(({ members }, at) => {
    const { added, changed, removed } = compareSets(stored[at - 1]?.members ?? new Map(), members);
    return { objects: members.size, added: added.length, changed: changed.length, removed: removed.length };
  });
  const changes = counts.flatMap(({ added, changed, removed }, at) => (added + changed + removed > 0 ? [at] : []));
  const firstSeen = (at: number): number => versions.indexOf(versions[at]);
  const outcomeOfChange = (at: number): AddonOutcome => {
    const next = changes.find((other) => other > at);
    if (counts[at]?.objects === 0) return "removed";
    if (next === undefined) return "active";
    // A change to an older version is a rollback, whether a pin or the files caused it.
    return counts[next]?.objects !== 0 && firstSeen(next) < firstSeen(at) ? "rolled back" : "superseded";
  };
  return stored.flatMap(({ summary }, at): HistoryReport["revisions"] => {
    const row = { ...summary, ...counts[at] };
    if (summary.revision === pinned) return [{ ...row, outcome: "pinned" }];
    if (!changes.includes(at)) return [];
    // The revision that really changed the add-on has expired.
    const cause = at === 0 && summary.revision > 1 ? "the oldest stored revision" : summary.cause;
    return [{ ...row, cause, outcome: outcomeOfChange(at) }];
  });
}

/** The summary names the version of a chart. That of manifests is in the revision's objects. */
async function readVersion(ports: HistoryPorts, summary: RevisionSummary, addon: string): Promise<string | undefined> {
  const { revision: number, charts = {} } = summary;
  if (Object.hasOwn(charts, addon)) return charts[addon]?.version;
  const revision = await storeOf(ports).load(number, ports.signal).catch(ifUnreadable);
  return revision && versionInRevision(revision, addon);
}
