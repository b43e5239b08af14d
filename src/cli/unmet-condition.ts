// Says in one line why a status is not in sync or not ready.
import type { StatusReport } from "../addons/index.ts";
import { describeRef } from "../object/index.ts";
import { rejectionOfSource } from "./artifact.ts";
import { shellQuote } from "./terminal/shell-quote.ts";
import { countOf, formatPlace } from "./terminal/table.ts";

/** Describes the unmet condition; undefined if it is met. */
export function missing(report: StatusReport, isReady: boolean): string | undefined {
  if (!report.asDeclared) return whyNotInSync(report);
  const rejection = rejectionOfSource(report);
  if (rejection !== undefined) return rejection;
  if (report.overrides?.changing !== undefined) return `${report.overrides.changing} is changing`;
  return isReady && !report.healthy ? notHealthy(report) : undefined;
}

function whyNotInSync(report: StatusReport): string {
  const { phase, summary, objects } = report;
  const count = (name: string): number => summary[name] ?? 0;
  if (phase === "starting") return "the daemon is starting";
  const [first] = objects.filter(({ state }) => state !== "omitted");
  if (count("failed") + count("blocked") + count("fighting") > 0)
    return `${first?.object.kind} ${first?.object.name} ${first?.state}: ${first?.message}${seeStatus(first?.addon)}`;
  const [problem] = report.problems;
  if (problem !== undefined)
    return problem.file === "" ? problem.message : `${formatPlace(problem)}: ${problem.message}`;
  const pin = report.pins?.find(({ automatic }) => automatic);
  if (pin !== undefined) return `${pin.addon} was rolled back: ${pin.reason}`;
  const [wait] = report.dependencies ?? [];
  if (wait !== undefined) return `${wait.addon} waits for ${wait.after.join(", ")}: ${wait.reason}`;
  if (count("held") > 0) return `${countOf(count("held"), "delete")} held: see keelson status`;
  const upgrade = upgradeUnderWay(report);
  if (upgrade !== undefined) return upgrade;
  const skipped = objects.find(({ state }) => state === "omitted");
  if (phase === "degraded" && skipped !== undefined) return `${formatPlace(skipped)}: ${skipped.message}`;
  if (count("desired") === 0) return objects[0]?.message ?? report.message ?? "no objects have been applied";
  const [removed] = count("converged") === count("desired") ? (report.held?.waiting ?? []) : [];
  if (removed !== undefined) return `the deletion of ${describeRef(removed.object)} waits: ${removed.reason}`;
  return `${count("converged")} of ${count("desired")} are in sync`;
}

/**
 * Describes an upgrade that is in progress, if any. Keelson may still be rendering an add-on or running one of its hooks,
 * even though all of the add-on's objects are in sync.
 */
function upgradeUnderWay({ addons = [] }: StatusReport): string | undefined {
  const addon = addons.find(
    ({ stage = "current", asDeclared }) =>
      !asDeclared && !["current", "pinned", "unmanaged", "lagging"].includes(stage),
  );
  if (addon === undefined) return undefined;
  const { name, stage, message = "being rendered" } = addon;
  return stage === "failed"
    ? `${name} has failed: ${message}${seeStatus(name)}`
    : `${name} is ${message}${addon.next ? seeStatus(name) : ""}`;
}

function seeStatus(addon: string | undefined): string {
  return addon === undefined ? "" : `; see keelson status ${shellQuote(addon)}`;
}

export function notHealthy({ summary, files = [], advice = [] }: StatusReport): string {
  const [unready] = files.flatMap((file) => file.unready ?? []);
  const { object, message, why = message } = unready ?? {};
  const first = object === undefined ? "" : `: ${object.kind} ${object.name}: ${why}`;
  return [`${summary.ready ?? 0} of ${summary.desired ?? 0} are ready${first}`, ...advice].join("\n");
}
