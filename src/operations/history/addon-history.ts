import { SYSTEM_NAMESPACE } from "../../controllers/addon/index.ts";
import { isKeelsonError } from "../../errors/index.ts";
import {
  describeChange,
  FIRST_REVISION,
  ifUnreadable,
  type PackageRecord,
  type RenderDetails,
  RenderStore,
  type RevisionSummary,
} from "../../history/index.ts";
import { versionInRevision } from "../status/addon-name.ts";
import { findStatusIfReadable } from "../status/stored-status.ts";
import { type AddonInRevision, namesIn, precedesInstallation, readLineage } from "./addon-lineage.ts";
import { type HistoryPorts, isoOf, storeOf } from "./history-ports.ts";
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

/** What keeps the source's version of an add-on from being applied. */
interface Obstacles {
  /** No object of the pending version can be applied yet, for example because its render or a pre hook has failed. */
  readonly isNewerBlocked: boolean;
  /** The source yields none of the add-on's objects, and their prune is held, as after a typo or a failed conversion. */
  readonly isUndeclared: boolean;
}

/**
 * Returns the add-on's upgrades that were not applied, and so are not in any revision.
 *
 * `changedIn` is the last revision that changed the add-on. If the status is older than that revision, its `pending` flag is
 * ignored: the flag may refer to the upgrade that the revision already records.
 */
export async function unappliedOfAddon(
  ports: HistoryPorts,
  addon: string,
  changedIn: number,
): Promise<Pick<HistoryReport, "failure" | "pending" | "attempts"> & Obstacles> {
  const [{ report }, record] = await Promise.all([findStatusIfReadable(ports), readRecord(ports, addon)]);
  const {
    stage,
    message = "",
    nextChart,
    pending,
    objects,
    held = 0,
  } = report?.addons?.find(({ name }) => name === addon) ?? {};
  const isCurrent = (report?.revision ?? changedIn) >= changedIn;
  const isPending = (pending === true && isCurrent) || record?.next !== undefined;
  const chart = nextChart ?? record?.next?.chart;
  const upgrade = { message, ...(chart && { version: chart.version }) };
  const attempts = (record?.attempts ?? []).map(({ at, chart: tried, failure }) => ({
    time: isoOf(at),
    outcome: failure === undefined ? ("abandoned" as const) : ("failed" as const),
    ...(tried && { version: tried.version }),
    ...(failure !== undefined && { message: failure }),
  }));
  return {
    ...(stage === "failed" && { failure: upgrade }),
    ...(isPending && { pending: upgrade }),
    ...(attempts.length > 0 && { attempts }),
    isUndeclared: isCurrent && objects === 0 && held > 0,
    isNewerBlocked: isPending && (chart !== undefined || ["failed", "paused", "rendering"].includes(stage ?? "")),
  };
}

async function readRecord(
  { client, set, signal }: HistoryPorts,
  addon: string,
): Promise<PackageRecord<RenderDetails> | undefined> {
  try {
    const records = await new RenderStore({ client, set, namespace: SYSTEM_NAMESPACE }).outlines(signal);
    return records.find(({ name }) => name === addon);
  } catch (error) {
    // Ignore `Forbidden`: the user may have access only to the namespace of the revisions.
    if (!isKeelsonError(error, "Forbidden")) throw error;
    return undefined;
  }
}
