// The preview of a rollback, for the terminal and the dashboard. Going back never depends on a plan: without a complete one,
// the preview lists what the stored state suggests.
import { namesOf, type StatusReport, writePin } from "../../../addons/index.ts";
import { isRemotePath } from "../../../addons/source/index.ts";
import { systemClock } from "../../../base/async/index.ts";
import { isKeelsonError, KeelsonError } from "../../../base/errors/index.ts";
import { describeRef, refKey } from "../../../kubernetes/object/index.ts";
import type { Settings } from "../../settings/index.ts";
import { type OperationIo, withClient } from "../../setup/index.ts";
import { type HistoryPorts, historyPorts, isoOf, readHistorySet } from "../history/history-ports.ts";
import type { RevisionChangeReport, RevisionDiffReport } from "../history/reports.ts";
import { readRestorable } from "../history/restorable.ts";
import type { RollbackTarget } from "../history/rollback.ts";
import { lackOfDirectory } from "../status/delivery.ts";
import { findStatusIfReadable } from "../status/stored-status.ts";
import { addonOfFileIn, type Effect, type Effects, effectsOf, gapOf, pauseWarnings, sentence } from "./effects.ts";
import { type Planner, type Plans, planAction, plannerOf } from "./plans.ts";
import { readStoredEffects } from "./stored.ts";

/** What a rollback does. */
export interface RollbackPreview extends Effects, Omit<RevisionDiffReport, "changes" | "warnings"> {}

/** How a preview gets its plans. */
interface Planning {
  readonly planner: Planner;
  readonly withinMs: number;
  readonly status: StatusReport | undefined;
}

/** A user who rolls back on a terminal is in a hurry. */
const TERMINAL_WITHIN_MS = 5_000;

const CHANGES: Readonly<Partial<Record<Effect["action"], RevisionChangeReport["action"]>>> = {
  create: "added",
  apply: "changed",
  recreate: "changed",
  delete: "removed",
  hold: "removed",
};

/**
 * Previews `keelson rollback`.
 *
 * @param planSettings reads the settings of `keelson plan`. An error in them costs only the plan.
 */
export function previewRollback(
  settings: Settings,
  { planSettings, ...target }: RollbackTarget & { readonly planSettings: () => Settings },
  io: OperationIo,
): Promise<RevisionDiffReport> {
  return withClient(settings, io, async (client) => {
    const ports = historyPorts(settings, client, io);
    const { report: status } = await findStatusIfReadable(ports);
    let found: Promise<Planner> | undefined;
    const planner: Planner = async (control, signal) => {
      found ??= plannerOfLeader(planSettings(), status, { ...io, signal });
      return (await found)(control, signal);
    };
    const planning = { planner, status, withinMs: TERMINAL_WITHIN_MS };
    const { steps, warnings, ...rest } = await readRollbackPreview(ports, target, planning);
    const changes = steps.flatMap(({ action, reason: _, addon, ...step }) => {
      const change = CHANGES[action];
      return change === undefined ? [] : { action: change, ...step, ...(addon !== undefined && { addon }) };
    });
    return { ...rest, changes, ...(warnings.length > 0 && { warnings }) };
  });
}

/** Plans with the leader's files, if this machine has them in `ADDON_PATH` or under the leader's own path. */
async function plannerOfLeader(
  settings: Settings,
  status: StatusReport | undefined,
  io: OperationIo,
): Promise<Planner> {
  if (status === undefined) throw new KeelsonError("NotFound", "there is no status that names the leader's files");
  if (status.addons?.some(({ stage }) => stage === "lagging"))
    throw new KeelsonError("Refused", "the leader's files are older than the cluster's");
  for (const addonPath of new Set([settings.addonPath, status.path].filter((path) => !isRemotePath(path)))) {
    const lack = await lackOfDirectory(addonPath, status, io.signal).catch((error: unknown) => {
      if (!isKeelsonError(error, "Unreadable")) throw error;
      return error.message;
    });
    if (lack === undefined)
      return plannerOf({ ...settings, addonPath, overrides: [] }, io, { usesStoredOverrides: true });
  }
  throw new KeelsonError("NotFound", "this machine lacks the files that the leader runs (ADDON_PATH can name a copy)");
}

/** Previews a rollback. Rejects like {@link readRestorable}. */
export async function readRollbackPreview(
  ports: HistoryPorts,
  wanted: RollbackTarget,
  { planner, withinMs, status }: Planning,
): Promise<RollbackPreview> {
  const set = await readHistorySet(ports);
  const restored = await readRestorable(ports, set, wanted);
  const { revision } = wanted;
  const { addon } = restored;
  const { possible, staying, ...stored } = await readStoredEffects(ports, set, { ...restored, status });
  const pin = { addon, revision, by: "preview", at: isoOf(systemClock.now()), signal: ports.signal };
  const plans = await planAction(ports, planner, {
    request: (dry) => writePin(dry, namesOf(ports.set), pin),
    isAfterPauses: true,
    withinMs,
  });
  const planned =
    "lack" in plans ? { steps: [], warnings: [] } : effectsOf(plans.before, plans.after, { status, addon });
  const unplanned = doubtAbout(plans, status);
  const acting = new Set(planned.steps.flatMap(({ action, object }) => (action === "keep" ? [] : refKey(object))));
  const added = unplanned === undefined ? [] : possible.steps.filter(({ object }) => !acting.has(refKey(object)));
  const steps = [...planned.steps.filter(({ action }) => action !== "keep"), ...added];
  const stays = [...staying].flatMap(([why, objects]) =>
    sentence(why, objects.filter((object) => !acting.has(refKey(object))).map(describeRef)),
  );
  // A plan does not name the file of a removed object.
  const files = steps.map((step) => ({ ...step, ...set.state.inventory.get(refKey(step.object))?.member }));
  const warnings = [
    ...restored.warnings,
    ...stays,
    ...planned.warnings,
    ...(unplanned === undefined ? [] : possible.warnings),
    ...pauseWarnings(status, [...steps, ...files], "is rolled back only after the pause"),
  ];
  return { ...stored, steps, warnings, ...(unplanned !== undefined && { unplanned }) };
}

/**
 * Why the plans may lack an effect. An error that the leader does not report may be this machine's own, such as a missing
 * key, program or permission, and would then keep out steps that the leader takes.
 */
function doubtAbout(plans: Plans, status: StatusReport | undefined): string | undefined {
  if ("lack" in plans) return plans.lack;
  const known = new Set(plans.before.problems.map(({ file }) => file));
  const failed = new Set(
    status?.addons?.flatMap(({ name, state }) => (state === "failed" || state === "broken" ? name : [])),
  );
  const error = plans.after.problems.find(({ file }) => !known.has(file) || !failed.has(addonOfFileIn(status, file)));
  return gapOf(plans.after) ?? (error && `the plan has an error in ${error.file}`);
}
