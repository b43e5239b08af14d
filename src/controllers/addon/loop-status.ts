import type { Clock } from "../../async/index.ts";
import { overridesName } from "../../history/index.ts";
import { delayedAddons } from "./health/addon-rows.ts";
import { isRemoval } from "./install/records.ts";
import type { SetParts } from "./parts.ts";
import { artifactReport } from "./revisions/artifacts.ts";
import type { SetOptions } from "./set-options.ts";
import { SYSTEM_NAMESPACE } from "./state/identity.ts";
import type { ChangeMemory } from "./status/change-memory.ts";
import { loadedPinReport, pauseReport, pinReport } from "./status/control-reports.ts";
import { pruneSettingsReport } from "./status/prune-settings.ts";
import { type StatusInput, statusReport } from "./status/status.ts";
import { overridesReport } from "./status/status-overrides.ts";
import type { HeldChangeReport, LeaderReport, StatusReport } from "./status/status-reports.ts";
import { sourceReports } from "./status/status-sources.ts";

/** The inputs of a status report that do not come from `SetParts`. */
export interface LoopStatusContext
  extends Pick<SetOptions, "set" | "instance" | "path" | "prune" | "rollbackAfterMs">,
    Pick<StatusInput, "engine" | "isUrgentOnly" | "isComplete"> {
  readonly leader?: LeaderReport | undefined;
  readonly memory: ChangeMemory;
  readonly clock: Clock;
  /** The path of the journal. */
  readonly journal?: string | undefined;
}

/** The status of a set, as the daemon and `apply` write it. */
export function loopStatus(
  parts: SetParts,
  { leader, memory, clock, journal, ...context }: LoopStatusContext,
): StatusReport {
  const { engine, pipeline, versions, records } = parts;
  const { suspended } = records.control;
  const { stage, reason } = versions.decisions.of();
  const report = statusReport({
    ...context,
    ...pinsOf(parts),
    overview: { known: engine, memory, leader, monotonic: clock.monotonic(), network: parts.network },
    addons: pipeline.current?.addons,
    snapshot: pipeline.current?.snapshot,
    packages: pipeline.current?.packages,
    decisions: versions.decisions,
    moves: versions.enforced?.moves,
    delayed: delayedAddons(engine.desired),
    dependencies: parts.dependencies.reports,
    upgrades: parts.rollback.reports,
    warnings: [...parts.stuckPods.warnings, ...parts.rollback.warnings, ...parts.failedRollbacks.warnings],
    suspended: suspended && pinReport(suspended),
    now: clock.now(),
    revision: parts.revisions?.newest,
    appliedBefore: parts.revisions?.appliedBefore,
    pauses: parts.pauses.current.map(pauseReport),
    changingFile: parts.evidence.changingFile(),
    errors: [...errorsOf(parts), ...failedDeleteHooks(parts)],
    heldChanges: heldChangesOf(parts),
    lag: stage === "lagging" ? reason : undefined,
    awaitsFiles: stage === "lagging" && parts.lag.isChanging,
    knownEditOf: parts.lag.lag && ((addon) => memory.storedEditOf(addon)),
  });
  const { environment, digest } = pipeline.stored;
  return {
    ...report,
    environment,
    sources: sourceReports(versions.enforced?.directory.snapshot, context.set),
    ...(leader && { prune: pruneSettingsReport(context.prune) }),
    ...(leader && context.rollbackAfterMs ? { rollbackAfterMs: context.rollbackAfterMs } : {}),
    ...(journal !== undefined && { journal }),
    ...overridesReport(pipeline.current, digest),
    ...artifactReport(versions.enforced, records.pins),
  };
}

/** The pins that take effect, as status, plan and `apply` report them. */
export function pinsOf({ records, versions, pipeline }: SetParts): Pick<StatusReport, "hold" | "pins"> {
  const reports = [...records.pins]
    .filter(([addon]) => versions.decisions.of(addon).action !== "unpin")
    .map(([, pin]) => loadedPinReport(pin, pipeline.current, versions.enforced?.moves));
  const [hold, pins] = [
    reports.find(({ addon }) => addon === undefined),
    reports.filter(({ addon }) => addon !== undefined),
  ];
  return { ...(hold && { hold }), ...(pins.length > 0 && { pins }) };
}

/** The errors that are not caused by a particular file. */
export function errorsOf({ records, versions, applySet, names, pipeline }: SetParts): readonly string[] {
  const decided = [...versions.decisions.all.values()].flatMap(({ stage, reason }) =>
    stage === "control-error" ? (reason ?? []) : [],
  );
  const others = records.control.invalid
    .filter(({ message }) => !decided.some((reason) => reason.includes(message)))
    .map(
      ({ message }) =>
        `the control entry ${message}: correct or remove it in ConfigMap ${SYSTEM_NAMESPACE}/${names.controlConfigMap}`,
    );
  return [...new Set([applySet?.problem ?? [], pipeline.stored.error ?? [], decided, others].flat())];
}

/** The failed delete hooks of removed packages. Such a package has no file at which to report them. */
function failedDeleteHooks({ packages }: SetParts): readonly string[] {
  // Return early if possible: this runs for every status report, and `packages.states` recomputes every package's state.
  if (packages.removed.length === 0) return [];
  return packages.states.flatMap(({ record: { name, run }, situation }) =>
    situation.found === undefined && isRemoval(run) && run?.failure !== undefined
      ? `package ${name} is not uninstalled yet: ${run.failure.message}; to run it again now: keelson retry ${name}`
      : [],
  );
}

/** The changes that need a confirmation but that the engine does not track: the removal of all overrides. */
export function heldChangesOf({ pipeline, names }: SetParts): readonly HeldChangeReport[] {
  const held = pipeline.current?.heldOverrides;
  const object = { group: "", kind: "Secret", namespace: SYSTEM_NAMESPACE, name: overridesName(names.set) };
  return held === undefined ? [] : [{ object, ...held }];
}
