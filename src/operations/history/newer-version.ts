// Finds out whether the source has a version of an add-on that no revision records.
import {
  type AddonStatus,
  type StatusReport,
  SYSTEM_NAMESPACE,
  unrecordedSince,
} from "../../controllers/addon/index.ts";
import { ifForbidden } from "../../errors/index.ts";
import { type PackageRecord, type RenderDetails, RenderStore } from "../../history/index.ts";
import { isInFolder } from "../../source/index.ts";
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
  /** True if the leader last reported a change of the add-on that waits for the end of a pin. */
  readonly waitsForResume: boolean;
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
 * or was only just applied. Call this only if the add-on is not pinned. The leader may not have seen the resume yet.
 */
export async function readNewerVersion(
  ports: HistoryPorts,
  addon: string,
  { newest, lineage }: { readonly newest: number | undefined; readonly lineage: readonly AddonInRevision[] },
): Promise<Pick<TargetFacts, "hasNewer" | "isNewerBlocked">> {
  const last = lineage.findLast(({ change }) => change !== undefined);
  // Check for a pending version first, then for a version that is applied but not yet stored as a revision. An upgrade
  // passes through these states in the same order, so we cannot miss it if it advances between the two checks.
  const progress = await readProgress(ports, addon, last?.summary.revision ?? 0);
  const { status, isCurrent, isPending, waitsForResume, record } = progress;
  const isBlocked = waitsForResume || (status !== undefined && hasBlockedEdit(status, last));
  if (record?.next !== undefined || (isCurrent && isBlocked)) return { hasNewer: true, isNewerBlocked: true };
  return { hasNewer: isPending || unrecordedSince(newest, await readUnrecorded(ports)).includes(addon) };
}

/** Whether the add-on was edited after its `last` recorded change, and nothing of that edit can be applied. */
function hasBlockedEdit({ blocked, errorDigest, objects, held = 0 }: AddonStatus, last?: AddonInRevision): boolean {
  const hasNewError = errorDigest !== undefined && errorDigest !== last?.summary.errorDigests?.[last.name];
  return blocked === true || hasNewError || (objects === 0 && held > 0);
}

/** Whether a pin in the status keeps back a change of the add-on. If in doubt it does, so a rollback keeps the version that runs. */
function hasChangeBehindPin({ pins = [], hold, addons = [] }: StatusReport, addon: string): boolean {
  const own = pins.find((pin) => pin.addon === addon);
  const { added = 0, changed = 0, removed = 0, objects = [], packages = [] } = (own ?? hold)?.waiting ?? {};
  const otherPaths = own ? [] : addons.flatMap(({ name, path }) => (name === addon ? [] : (path ?? [])));
  const ofOthers = objects.filter(({ file }) => otherPaths.some((path) => isInFolder(`${file}/`, path)));
  return packages.includes(addon) || added + changed + removed > ofOthers.length;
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
    waitsForResume: report !== undefined && hasChangeBehindPin(report, addon),
    isPending: (status?.pending === true && isCurrent) || record?.next !== undefined,
  };
}
