// Builds the report of `keelson apply` once its loop is idle. Everything that was not applied because of an error is
// reported as a problem.
import {
  automaticPinOf,
  blockedIn,
  errorsOf,
  explainFinding,
  heldChangesOf,
  heldReport,
  lagOf,
  type Named,
  type ProblemReport,
  pausedChangesOf,
  pinsOf,
  problemReports,
  type SetParts,
  stagesOf,
  withCommands,
  withHeldChanges,
} from "../../../addons/index.ts";
import { DESCRIPTOR_FILE } from "../../../addons/source/index.ts";
import type { Logger } from "../../../base/log/index.ts";
import { compareSteps, type EngineStatus, isHeld, type Plan } from "../../../engine/index.ts";
import { describeRef, refKey } from "../../../kubernetes/object/index.ts";
import type { ApplyReport } from "../reports.ts";
import type { OpenLoop } from "./open-loop.ts";
import { applyReport, omittedReport } from "./pass-report.ts";

const NO_PLACE = { file: "", line: 0 } as const;

/** Builds the report of `keelson apply`. `planned` is the plan as it was before the first write. */
export function reportApply(
  { parts, directory, changes, isRescue }: OpenLoop,
  {
    planned,
    awaitsReadiness,
    log,
  }: { readonly planned: Plan; readonly awaitsReadiness: boolean; readonly log: Logger },
): ApplyReport {
  const { engine, health } = parts;
  const status = engine.status();
  // The user has left out the source on purpose.
  const snapshot = isRescue ? undefined : directory.snapshot;
  const problems = [
    ...unfinishedAddons(parts, awaitsReadiness),
    ...unfinishedWaits(parts),
    ...(awaitsReadiness
      ? [...(isRescue ? [] : lagging(parts)), ...pausedChangesOf(parts.view.situation), ...unreadyProblems(parts)]
      : unservedObjects(parts, status)),
    ...unfinishedTrials(parts),
    ...rolledBack(parts),
    ...problemReports(snapshot, status, errorsOf(parts)),
  ];
  if (awaitsReadiness && problems.length === 0) problems.push(...hiddenObjects(parts, status));
  for (const { addon, reason, suspended = "--timeout ended before its rollback time" } of health.upgrades)
    if (reason !== undefined)
      log.warn("The upgrade of {addon} is not healthy yet, and is not rolled back: {why}", { addon, why: suspended });
  // Add the steps that ran but are not in the initial plan. That plan lacks the steps of packages and objects that were
  // still waiting, for example for a hook or a dependency. Steps run in parallel, so their order is the plan's.
  const first = new Map(
    [...changes.map(({ step }) => step).toReversed(), ...planned.steps].map((step) => [step.key, step]),
  );
  const steps = [...new Set([...planned.steps, ...changes.flatMap(({ key }) => first.get(key) ?? [])])].sort(
    compareSteps,
  );
  const inSync = [...engine.objects]
    .filter(({ key, decision }) => decision.kind === "converged" && !first.has(key))
    .map(({ key }) => key);
  const held = withHeldChanges(heldReport(status.kept, status.failures, status.waiting), heldChangesOf(parts));
  const { root } = directory.snapshot;
  const environment = directory.snapshot.environments?.selected.map(({ name }) => name) ?? [];
  const omitted = omittedReport(directory.addons);
  return {
    ...applyReport({ planned: { ...planned, steps }, inSync, changes, status, problems, held, omitted, root }),
    ...pinsOf(parts),
    ...(environment.length > 0 && { environment }),
  };
}

/** Reports a problem if this node's files are older than the accepted ones, which Keelson has applied instead. */
function lagging({ view }: SetParts): readonly ProblemReport[] {
  const reason = lagOf(view);
  return reason === undefined ? [] : [{ ...NO_PLACE, message: `these files were not applied: ${reason}` }];
}

/** The add-ons that do not run their files yet, because they are blocked, paused or under way. */
function unfinishedAddons(parts: SetParts, awaitsReadiness: boolean): readonly ProblemReport[] {
  const { view, packages } = parts;
  const stages = stagesOf(parts);
  const blocked = new Map(blockedIn(stages));
  return [...view.state.addons].flatMap(([name, { source, settings, attempt }]) => {
    const kind = view.choiceOf(name)?.reason.kind;
    const { reason = "waiting for its render", isBehind, isUnderWay: isWaiting } = stages.get(name) ?? {};
    const place = settings.folder === undefined ? NO_PLACE : { file: `${settings.folder}/${DESCRIPTOR_FILE}`, line: 0 };
    const error = packages.errorOf(name);
    if (source === undefined) return unfinishedRemoval(name, attempt, error);
    const next = blocked.get(name)?.next;
    if (next !== undefined)
      return { ...place, message: withCommands(`add-on ${name} is not applied: ${reason}`, next) };
    const isPaused = kind === "paused" && awaitsReadiness && (isBehind === true || isWaiting === true);
    const isUnderWay =
      error === undefined && ["rendering", "checking", "before-trial", "hooks", "taking-over"].includes(kind ?? "");
    const message = packages.viewOf(name)?.message ?? reason;
    const subject = settings.folder === undefined ? `add-on ${name} is ` : "";
    return isPaused || isUnderWay ? { ...place, message: `${subject}still ${message}: run keelson apply again` } : [];
  });
}

function unfinishedRemoval(
  name: string,
  attempt: Named["addon"]["attempt"],
  error: string | undefined,
): readonly ProblemReport[] {
  if (attempt?.phase.endsWith("-delete") !== true || (error === undefined && attempt.status === "cleared")) return [];
  const why = error ?? `its ${attempt.phase} hooks have not finished: run keelson apply again`;
  return [{ ...NO_PLACE, message: `package ${name} is being removed: ${why}` }];
}

/** Reports add-ons that still wait for a dependency. Skips invalid dependencies, which are already reported as file errors. */
function unfinishedWaits({ health, view }: SetParts): readonly ProblemReport[] {
  const errors = new Set(view.offered.rules.dependencies.map(({ error }) => error));
  return health.dependencies
    .filter(({ reason }) => !errors.has(reason))
    .map(({ addon, object, after, reason, file = "", line = 0 }) => ({
      file,
      line,
      message: `${object === undefined ? `package ${addon}` : describeRef(object)} still waits for ${after.join(", ")}: ${reason}; run keelson apply again when that is resolved`,
    }));
}

/**
 * Reports objects that keep an earlier version because their manifests are not applied, although no file has an error: a file
 * is empty, or a label is mistyped. `keelson wait` fails for them too.
 */
function hiddenObjects({ view: { state } }: SetParts, { kept }: EngineStatus): readonly ProblemReport[] {
  const errors = [...state.addons.values()].flatMap(({ source }) => source?.error ?? []);
  // A new empty file is no error of any add-on. It counts only while it may hide an object that looks removed.
  const reasons = new Set(kept.filter(isHeld).flatMap(({ findings = [] }) => findings.map(({ message }) => message)));
  const suspects = Object.keys(state.suspects ?? {}).filter((suspect) => reasons.has(suspect));
  return [...new Set([...errors, ...suspects])].map((message) => ({ ...NO_PLACE, message }));
}

function unreadyProblems(parts: SetParts): readonly ProblemReport[] {
  return parts.health.unreadyAddons().map(({ ref, reason, isTemporary }) => ({
    ...((ref && parts.engine.object(refKey(ref))?.desired?.origin) ?? NO_PLACE),
    message: isTemporary ? `timed out: ${reason}` : reason,
  }));
}

/**
 * Reports custom resources that were not created because the API server never began to serve their CRD. Covers only CRDs
 * that are among the manifests. For any other CRD, the custom resource is already reported as a file error.
 */
function unservedObjects({ engine }: SetParts, { blocked, remarks }: EngineStatus): readonly ProblemReport[] {
  const reported = new Set(remarks.filter(({ code }) => code === "NoMatch").map(({ key }) => key));
  return [...blocked.keys()].flatMap((key) => {
    const desired = engine.desired.objects.get(key);
    if (desired === undefined || desired.resource !== undefined || reported.has(key)) return [];
    const message = `${describeRef(desired.ref)} was not created: the API server does not serve ${desired.apiVersion} ${desired.ref.kind}; check the conditions of its CRD`;
    return [{ ...desired.origin, message }];
  });
}

/** Reports the trials that have failed without a rollback, or cannot go on. */
function unfinishedTrials(parts: SetParts): readonly ProblemReport[] {
  return parts.health.judging.trialReports.flatMap(({ addon, findings }) =>
    findings.map(explainFinding).map(({ title, detail }) => {
      const next = stagesOf(parts).get(addon)?.explanation?.next ?? [];
      return { ...NO_PLACE, addon, message: withCommands(`${title}: ${detail}`, next) };
    }),
  );
}

function rolledBack(parts: SetParts): readonly ProblemReport[] {
  return [...stagesOf(parts)].flatMap(([addon, { stage, reason }]) => {
    if (stage !== "rolled-back") return [];
    const cause = automaticPinOf(parts.view.situation, addon)?.reason;
    return { ...NO_PLACE, addon, message: `add-on ${addon} is ${reason}${cause === undefined ? "" : ` (${cause})`}` };
  });
}
