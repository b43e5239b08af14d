import { isKeelsonError } from "../../../errors/index.ts";
import { pendingAddons, type RevisionStore, type RevisionSummary } from "../../../history/index.ts";
import { addonOf, versionOfObjects } from "../../../manifest/index.ts";
import type { ChartVersion } from "../../../render/index.ts";

/** The version of an add-on that its workloads have. */
export interface AppliedVersion {
  readonly version: string;
  readonly chart: ChartVersion | undefined;
}

/** For each add-on whose workloads did not get the `newest` revision, the last version that they got, if it is known. */
export async function appliedBefore(
  newest: RevisionSummary,
  store: Pick<RevisionStore, "list" | "load">,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, AppliedVersion>> {
  const [pending, versions] = [pendingAddons(newest), new Map<string, AppliedVersion>()];
  const all = pending.length === 0 ? [] : ((await store.list(signal).catch(ignoreUnread)) ?? []);
  const lastApplied = (addon: string): RevisionSummary | undefined =>
    all.findLast((each) => !pendingAddons(each).includes(addon));
  for (const summary of new Set(pending.map(lastApplied))) {
    const revision = summary && (await store.load(summary.revision, signal).catch(ignoreUnread));
    if (revision === undefined) continue;
    for (const addon of pending.filter((each) => lastApplied(each) === summary)) {
      const manifests = revision.contents.map(({ manifest }) => manifest).filter((each) => addonOf(each) === addon);
      const chart = revision.charts?.[addon];
      const version = chart?.version ?? versionOfObjects(manifests);
      if (version !== undefined) versions.set(addon, { version, chart });
    }
  }
  return versions;
}

/** Only the wording of the status depends on these reads, so a failure must not fail the revision. */
function ignoreUnread(error: unknown): undefined {
  if (!isKeelsonError(error) || error.code === "Aborted") throw error;
}
