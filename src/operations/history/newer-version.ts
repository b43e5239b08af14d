// Finds out whether the source has a version of an add-on that no revision records.
import { type AddonStatus, SYSTEM_NAMESPACE, unrecordedSince } from "../../controllers/addon/index.ts";
import { ifForbidden } from "../../errors/index.ts";
import { type PackageRecord, type RenderDetails, RenderStore } from "../../history/index.ts";
import { findStatusIfReadable } from "../status/stored-status.ts";
import type { AddonInRevision } from "./addon-lineage.ts";
import { type HistoryPorts, isoOf, readUnrecorded } from "./history-ports.ts";
import type { HistoryReport } from "./reports.ts";
import type { TargetFacts } from "./rollback-target.ts";

/** What the leader has stored about an add-on, apart from revisions. */
interface Progress {
  readonly status: AddonStatus | undefined;
  /** False if the status is older than the add-on's last change. It may then describe that very change as pending. */
  readonly isCurrent: boolean;
  readonly isPending: boolean;
  readonly record: PackageRecord<RenderDetails> | undefined;
}

/** The add-on's upgrades that were not applied. `changedIn` is the last revision that changed the add-on. */
export async function unappliedOfAddon(
  ports: HistoryPorts,
  addon: string,
  changedIn: number,
): Promise<Pick<HistoryReport, "failure" | "pending" | "attempts">> {
  const { status, isPending, record } = await readProgress(ports, addon, changedIn);
  const chart = status?.nextChart ?? record?.next?.chart;
  const upgrade = { message: status?.message ?? "", ...(chart && { version: chart.version }) };
  const attempts = (record?.attempts ?? []).map(({ at, chart: tried, failure }) => ({
    time: isoOf(at),
    outcome: failure === undefined ? ("abandoned" as const) : ("failed" as const),
    ...(tried && { version: tried.version }),
    ...(failure !== undefined && { message: failure }),
  }));
  return {
    ...(status?.stage === "failed" && { failure: upgrade }),
    ...(isPending && { pending: upgrade }),
    ...(attempts.length > 0 && { attempts }),
  };
}

/**
 * Whether an add-on has a version that is not in the `newest` revision. Such a version is waiting to be applied, has failed,
 * or was only just applied.
 */
export async function readNewerVersion(
  ports: HistoryPorts,
  addon: string,
  { newest, lineage }: { readonly newest: number | undefined; readonly lineage: readonly AddonInRevision[] },
): Promise<Pick<TargetFacts, "hasNewer" | "isNewerBlocked">> {
  const last = lineage.findLast(({ change }) => change !== undefined);
  // Check for a pending version first, then for a version that is applied but not yet stored as a revision. An upgrade
  // passes through these states in the same order, so we cannot miss it if it advances between the two checks.
  const { status, isCurrent, isPending, record } = await readProgress(ports, addon, last?.summary.revision ?? 0);
  if (record?.next !== undefined || (isCurrent && status !== undefined && hasBlockedEdit(status, last)))
    return { hasNewer: true, isNewerBlocked: true };
  return { hasNewer: isPending || unrecordedSince(newest, await readUnrecorded(ports)).includes(addon) };
}

/** Whether the add-on was edited after its `last` recorded change, and nothing of that edit can be applied. */
function hasBlockedEdit({ blocked, errorDigest, objects, held = 0 }: AddonStatus, last?: AddonInRevision): boolean {
  const hasNewError = errorDigest !== undefined && errorDigest !== last?.summary.errorDigests?.[last.name];
  return blocked === true || hasNewError || (objects === 0 && held > 0);
}

async function readProgress(ports: HistoryPorts, addon: string, changedIn: number): Promise<Progress> {
  const { client, set, signal } = ports;
  const [{ report }, records] = await Promise.all([
    findStatusIfReadable(ports),
    // The user may have access only to the namespace of the revisions.
    new RenderStore({ client, set, namespace: SYSTEM_NAMESPACE }).outlines(signal).catch(ifForbidden),
  ]);
  const status = report?.addons?.find(({ name }) => name === addon);
  const record = records?.find(({ name }) => name === addon);
  const isCurrent = (report?.revision ?? changedIn) >= changedIn;
  return {
    status,
    record,
    isCurrent,
    isPending: (status?.pending === true && isCurrent) || record?.next !== undefined,
  };
}
