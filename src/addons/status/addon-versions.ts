// Names the version of an add-on that runs, and the version that is to follow. Pure.
import { versionOfObjects } from "../../kubernetes/manifest/index.ts";
import { equalJson, isLongRunning } from "../../kubernetes/object/index.ts";
import { type Addon, activeOf, isInstalled, renderOf, type Version } from "../decide/index.ts";
import type { PackageView } from "../desired/package-view.ts";
import type { DesiredRow } from "../health/readers/addon-rows.ts";
import type { ChartVersion } from "../render/index.ts";
import type { SetView } from "../situation/view.ts";
import type { AddonStatus } from "./status-reports.ts";
import { differences } from "./waiting.ts";

/** The fields of an add-on's status that name versions. */
export type VersionReport = Pick<
  AddonStatus,
  "version" | "nextVersion" | "chart" | "nextChart" | "release" | "incomplete"
>;

/** The chart of an add-on's active version, or of its first version while that is being installed. */
export function activeChart(addon: Addon | undefined): ChartVersion | undefined {
  return addon && renderOf(addon, activeOf(addon).render ?? addon.next)?.details?.chart;
}

/** The version that runs. Until the active version has reached the workloads, that is the version before the active one. */
export function versionReport(
  view: SetView,
  name: string,
  { rows, files }: { readonly rows: readonly DesiredRow[]; readonly files: PackageView | undefined },
): VersionReport {
  const addon = view.state.addons.get(name);
  const chart = activeChart(addon);
  const newest = files?.nextChart ?? files?.chart;
  const charts = {
    ...(chart && { chart }),
    ...(newest && !equalJson(newest, chart) && { nextChart: newest }),
    ...(files?.release && { release: files.release }),
  };
  const version = chart?.version ?? versionOfObjects(rows.map(({ desired }) => desired.manifest));
  if (version === undefined || addon === undefined) return charts;
  const before = stillRunning(view, addon);
  const earlierChart = renderOf(addon, before?.render)?.details?.chart;
  const manifests = [...(before?.manifests.members.values() ?? [])].flatMap((each) => view.manifestOf(each) ?? []);
  const earlier = earlierChart?.version ?? versionOfObjects(manifests);
  if (earlier === undefined) return { ...charts, version, ...(rows.some(isRejectedWorkload) && { incomplete: true }) };
  if (earlier === version) return { ...charts, version };
  const both = earlierChart && chart && { chart: earlierChart, nextChart: charts.nextChart ?? chart };
  return { ...charts, version: earlier, nextVersion: version, ...both };
}

/**
 * The last applied version, if none of the workloads that have changed since then is applied yet. If no workload has
 * changed, the other objects decide.
 */
function stillRunning({ situation: { cluster } }: SetView, addon: Addon): Version | undefined {
  const last = addon.history.findLast(({ wasApplied }) => wasApplied);
  if (last === undefined || last === addon.history.at(-1) || !isInstalled(last.version)) return undefined;
  const all = differences(last.version.manifests.members, activeOf(addon).manifests.members);
  const changed = all.filter(({ action }) => action !== "removed");
  const workloads = changed.filter(({ member }) => member.role === "workload");
  const telling = workloads.length > 0 ? workloads : changed;
  const hasArrived = telling.length === 0 || telling.some(({ key, member }) => cluster.matches(key, member));
  return hasArrived ? undefined : last.version;
}

function isRejectedWorkload({ desired, live, failure }: DesiredRow): boolean {
  const isBehind = desired.mode === "Reconcile" && live?.applied !== desired.digest;
  return isBehind && failure !== undefined && isLongRunning(desired.ref);
}
