import { groupKindKey, holdsData, isLongRunning, parseRefKey } from "../object/index.ts";
import type { EngineState } from "./engine-types.ts";
import type { LiftedWebhooks } from "./lifted-webhooks.ts";
import type { FinishedJobs } from "./live/finished-jobs.ts";
import type { KnownKinds } from "./live/known-kinds.ts";
import type { LiveRecord } from "./live/record.ts";
import type { Watches } from "./live/watches.ts";
import type { ObjectRow, Objects } from "./objects.ts";
import type { RemovalJudge } from "./prune/removal-judge.ts";
import type { RemovalVerdict } from "./prune/verdicts.ts";

/** The parts of an engine whose state must survive a restart. */
interface StatefulParts {
  readonly judge: RemovalJudge;
  readonly objects: Objects;
  readonly kinds: KnownKinds;
  readonly lifted: LiftedWebhooks;
}

/** Restores the previous leader's state into the engine's components. */
export function restoreState(state: EngineState, { judge, objects, kinds, lifted }: StatefulParts): void {
  lifted.remember(state.webhooks);
  judge.remember(state);
  objects.remember(state.finished ?? []);
  objects.rememberVerified(state.verified);
  kinds.add(state.kinds);
}

/**
 * Forgets the finished Jobs that were removed from the source. Returns in how many milliseconds to call it again, because the
 * source is still changing; Infinity if there is no need.
 */
export function forgetRemovedJobs(
  { judge, objects, jobs }: Pick<StatefulParts, "judge" | "objects"> & { readonly jobs: FinishedJobs },
  isSynced: boolean,
  now: number,
): number {
  let againMs = Infinity;
  jobs.retain(({ key, release, package: of }) => {
    if (objects.desired.objects.has(key)) return true;
    const verdict = judge.verdictOf({ key, ...(of !== undefined && { package: of }) });
    const doubts = verdict.findings.filter(({ doubt }) => doubt !== undefined);
    if (doubts.length > 0) {
      againMs = Math.min(againMs, Math.max(...doubts.map(({ untilMs = Infinity }) => untilMs)) - now);
      return true;
    }
    // If its package is still in the source, the Job was really removed. That does not apply to a Helm chart.
    if (of === undefined || (release === undefined && verdict.isAddonPresent === true)) return false;
    return runsWithoutRender({ ...verdict, addon: of }, objects, isSynced);
  });
  return againMs;
}

/** Collects the state to store. */
export function savedState(
  parts: StatefulParts & { readonly jobs: FinishedJobs; readonly watches: Watches },
  { isSynced, isSearched }: Readonly<Record<"isSynced" | "isSearched", boolean>>,
): EngineState {
  const { judge, objects, jobs, watches } = parts;
  const isUnavailable = (key: string): boolean => watches.unavailable.has(groupKindKey(parseRefKey(key)));
  const { missing, ...judged } = judge.state(isSynced, isUnavailable);
  const kinds = new Set(parts.kinds.all);
  for (const { key } of missing.missing) kinds.add(groupKindKey(parseRefKey(key)));
  const verified = objects.verified(isSynced);
  const webhooks = parts.lifted.state(isSynced);
  const state = {
    missing,
    kinds: [...kinds].sort(),
    ...judged,
    finished: jobs.state((key) => objects.desired.objects.has(key)),
    ...(verified.length > 0 && { verified }),
    ...(webhooks.length > 0 && { webhooks }),
  };
  return isSearched ? { ...state, isSearched } : state;
}

/**
 * Whether a package may still be installed although its rendered manifests are not known. That happens if its folder
 * is missing, or while a restored backup is being checked.
 */
function runsWithoutRender(verdict: RemovalVerdict & { addon: string }, objects: Objects, isSynced: boolean): boolean {
  const { addon: name, isAddonPresent: isPresent, isUninstalled } = verdict;
  if (objects.desired.releases?.has(name) === true) return false;
  if (isUninstalled === true) return false;
  // An uninstall leaves stored data and its passwords behind, and objects that are never pruned.
  const isLeftOver = ({ ref, modeLabel, isPruneDisabled }: LiveRecord): boolean =>
    holdsData(ref) ||
    ref.kind === "Secret" ||
    (isPresent !== true && !isLongRunning(ref) && (modeLabel === "EnsureExists" || isPruneDisabled));
  const isInstalled = ({ live }: ObjectRow): boolean => live?.package === name && !isLeftOver(live);
  return !isSynced || [...objects.all].some(isInstalled);
}
