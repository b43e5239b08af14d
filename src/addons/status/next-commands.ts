// The commands that lead on from an add-on's status: those of its reason, and those of the other entries about it. Pure.
import { isRemotePath } from "../../source/index.ts";
import { checkFix, type NextCommand, type Reader, retry, rollBack, seeWhy, unpause } from "../explain/index.ts";
import type { AddonStatus, StatusReport } from "./status-reports.ts";

/** The commands for an add-on. `own` is the status, filtered to that add-on. A failed add-on gets at least one. */
export function nextCommandsOf(
  addon: Pick<AddonStatus, "name" | "state" | "held" | "next">,
  own: StatusReport,
): readonly NextCommand[] {
  const { name, state, held, next = [] } = addon;
  const { problems, objects, dependencies = [], pauses = [], upgrades = [] } = own;
  const awaited = [...dependencies, ...objects].flatMap(({ after }) => after ?? []).filter((other) => other !== name);
  // A held change counts as a failed object, but needs a confirmation instead of a fix.
  const hasHeldChanges = (own.held.changes ?? []).length > 0;
  const isRejected = objects.some((each) => each.state === "failed") && !hasHeldChanges;
  const all = [
    ...(problems.length > 0 ? [checkFix(name)] : []),
    ...(isRejected ? commandsForRejected(name) : []),
    ...next,
    ...(upgrades.some(({ reason }) => reason !== undefined) ? [rollBack(name)] : []),
    ...awaited.map(seeWhy),
    ...(pauses.some((pause) => pause.addon === name) ? [unpause(name)] : []),
  ];
  const hasFailed = (state === "failed" || state === "broken") && held === undefined && !hasHeldChanges;
  if (all.length === 0 && hasFailed) return [checkFix(name)];
  return [...new Map(all.map((command) => [command.args.join(" "), command])).values()];
}

/** The commands for an object of this add-on that the API server rejects. */
export function commandsForRejected(addon: string): readonly NextCommand[] {
  return [checkFix(addon), retry(addon)];
}

/**
 * How a status's commands are printed if its source is at `path`. A commit or an artifact cannot be edited, so a placeholder
 * stands for a local checkout. `plan` reads the environment from the cluster, but not the paths of the overrides.
 */
export function readerOf(
  { overrides }: StatusReport,
  path: string,
): Reader & { readonly overrides: readonly string[] } {
  return {
    directory: isRemotePath(path) ? undefined : path,
    overrides: overrides === undefined ? [] : (overrides.paths ?? [overrides.path]),
  };
}
