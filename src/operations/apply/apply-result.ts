// Builds the report of `keelson apply` once its loop is idle. Everything that was not applied because of an error is
// reported as a problem.
import {
  errorsOf,
  heldChangesOf,
  heldReport,
  mistypedAddons,
  type ProblemReport,
  pinsOf,
  problemReports,
  type SetParts,
  unreadyAddons,
  withHeldChanges,
} from "../../controllers/addon/index.ts";
import { type EngineStatus, isHeld, LASTING, type Plan } from "../../engine/index.ts";
import type { Logger } from "../../log/index.ts";
import { describeRef, refKey } from "../../object/index.ts";
import { DESCRIPTOR_FILE } from "../../source/index.ts";
import type { ApplyReport } from "../reports.ts";
import type { OpenLoop } from "./open-loop.ts";
import { applyReport, omittedReport } from "./pass-report.ts";

const NO_PLACE = { file: "", line: 0 } as const;

/** Builds the report of `keelson apply`. `planned` is the plan as it was before the first write. */
export function reportApply(
  { parts, directory, changes }: OpenLoop,
  {
    planned,
    awaitsReadiness,
    log,
  }: { readonly planned: Plan; readonly awaitsReadiness: boolean; readonly log: Logger },
): ApplyReport {
  const { engine, rollback } = parts;
  const status = engine.status();
  const problems = [
    ...unfinishedPackages(parts, awaitsReadiness),
    ...unfinishedWaits(parts),
    ...(awaitsReadiness ? [...lagging(parts), ...unreadyProblems(parts)] : unservedObjects(parts, status)),
    ...rolledBack(parts),
    ...problemReports(directory.snapshot, status, errorsOf(parts)),
  ];
  if (awaitsReadiness && problems.length === 0) problems.push(...hiddenObjects(parts, status, directory));
  for (const { addon, reason, suspended = "--timeout ended before its rollback time" } of rollback.reports)
    if (reason !== undefined)
      log.warn("The upgrade of {addon} is not healthy yet, and is not rolled back: {why}", { addon, why: suspended });
  // Add the steps that ran but are not in the initial plan. That plan lacks the steps of packages and objects that were
  // still waiting, for example for a hook or a dependency.
  const first = new Map(
    [...changes.map(({ step }) => step).toReversed(), ...planned.steps].map((step) => [step.key, step]),
  );
  const steps = [...new Set([...planned.steps, ...changes.flatMap(({ key }) => first.get(key) ?? [])])];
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

/**
 * Reports a problem if this node's files are older than the newest revision in the cluster. In that case, Keelson applied
 * that revision instead of the files.
 */
function lagging({ versions }: SetParts): readonly ProblemReport[] {
  const { stage, reason } = versions.decisions.of();
  return stage === "lagging" ? [{ ...NO_PLACE, message: `these files were not applied: ${reason}` }] : [];
}

function unfinishedPackages(
  { engine, packages, versions }: SetParts,
  awaitsReadiness: boolean,
): readonly ProblemReport[] {
  // Count a paused package as unfinished even if its render is complete, because it may still run an earlier revision. For
  // example, a user ends a rollback with `keelson resume`, but the pause keeps the current files from being applied.
  const progressing = packages.views
    .filter(
      ({ name, state, waitsFor }) =>
        (state === "progressing" || state === "rendering" || versions.decisions.of(name).stage === "paused") &&
        waitsFor !== "dependency" &&
        waitsFor !== "rejected" &&
        versions.isFollowing(name) &&
        (awaitsReadiness || !engine.isAddonPaused(name)),
    )
    .map(({ name, folder, message = versions.decisions.of(name).reason ?? "waiting for its render" }) => ({
      file: `${folder}/${DESCRIPTOR_FILE}`,
      line: 0,
      message: `still ${message}: run keelson apply again`,
    }));
  const removing = packages.states.flatMap(({ record: { name, run }, error }) => {
    if (run?.event.endsWith("-delete") !== true) return [];
    const why = error ?? run.failure?.message ?? `its ${run.event} hooks have not finished: run keelson apply again`;
    return [{ ...NO_PLACE, message: `package ${name} is being removed: ${why}` }];
  });
  return [...progressing, ...removing];
}

/** Reports add-ons that still wait for a dependency. Skips invalid dependencies, which are already reported as file errors. */
function unfinishedWaits({ dependencies, pipeline }: SetParts): readonly ProblemReport[] {
  const errors = new Set(pipeline.current?.rules.dependencies.map(({ error }) => error));
  return dependencies.reports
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
function hiddenObjects(
  { evidence }: SetParts,
  status: EngineStatus,
  { addons }: OpenLoop["directory"],
): readonly ProblemReport[] {
  const hidden = status.kept.filter((each) => each.isHidden === true && isHeld(each));
  const messages = [
    ...new Set(hidden.flatMap(({ live }) => evidence.doubtOf(live.ref, LASTING) ?? [])),
    ...[...mistypedAddons(status, addons.omitted)].map(
      (addon) => `a manifest of ${addon} was skipped: correct its mode label`,
    ),
  ];
  return messages.map((message) => ({ ...NO_PLACE, message }));
}

function unreadyProblems(parts: SetParts): readonly ProblemReport[] {
  return unreadyAddons(parts).map(({ ref, reason, isTemporary }) => ({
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

function rolledBack({ versions, records }: SetParts): readonly ProblemReport[] {
  return [...versions.decisions.in("rolled-back")].map((addon) => {
    const cause = records.pins.get(addon)?.pin.reason;
    return {
      ...NO_PLACE,
      addon,
      message: `add-on ${addon} is ${versions.decisions.of(addon).reason}${cause === undefined ? "" : ` (${cause})`}`,
    };
  });
}
