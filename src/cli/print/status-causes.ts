import {
  canConfirm,
  commandLine,
  describeItems,
  type ExplainedOutcome,
  explainRemovals,
  type HeldItem,
  type HeldReport,
  type NextCommand,
  nextCommandsOf,
  readerOf,
  type StatusObject,
  type StatusReport,
} from "../../addons/index.ts";
import { describeRef, refKey } from "../../object/index.ts";
import { formatAge } from "../terminal/format-age.ts";
import { formatPlace } from "../terminal/table.ts";
import type { AddonStatus } from "./addons.ts";
import { describeHold, describePause } from "./hold.ts";
import { stateCell } from "./state.ts";

const SHORT_LOG_LINES = 3;

/** A suggested command and its purpose. */
export type NextStep = readonly [purpose: string, command: string];

/**
 * Describes the status report's problems, rollbacks, unready objects and so on as sentences, in one list for each category.
 * The lists are ordered so that causes come before their effects.
 */
export function causesIn(report: StatusReport, now: number): readonly (readonly string[])[] {
  const { problems, objects, files = [], pins = [], dependencies = [], pauses = [] } = report;
  const listed = new Set(objects.map(({ object }) => refKey(object)));
  const explained = new Set(report.held.waiting?.map(({ object }) => refKey(object)));
  const unready = files
    .flatMap((file) => file.unready ?? [])
    .filter(({ object, readiness }) => readiness !== "NotFound" || !listed.has(refKey(object)));
  return [
    problems.map(({ message, ...place }) => (place.file === "" ? message : `${formatPlace(place)}: ${message}`)),
    pins.map((pin) => describeHold(pin, now)),
    dependencies.map(({ object, after, since, reason }) => {
      const subject = object === undefined ? "It" : describeRef(object);
      return `${subject} has waited ${formatAge(since, now)} for ${after.join(", ")}: ${reason}`;
    }),
    // List unready workloads first: they are often the reason that other objects cannot be applied.
    unready.map(({ object, readiness, message, why }) => {
      const cause = why === undefined ? `: ${message}` : `\n${why}`;
      return `${describeRef(object)}: ${stateCell("readiness", readiness).text}${cause}`;
    }),
    objects
      .filter(({ state, object }) => state !== "omitted" && !(state === "waiting" && explained.has(refKey(object))))
      .map((object) => describeObject(object, now)),
    pauses.map(describePause),
  ];
}

function describeObject({ object, state, since, retry, message, ...place }: StatusObject, now: number): string {
  const where = place.file === undefined ? "" : ` (${formatPlace(place)})`;
  const age = since === undefined ? "" : ` for ${formatAge(since, now)}`;
  const next = retry === undefined ? "" : `, retry in ${formatAge(retry, now)}`;
  return `${describeRef(object)}${where}: ${stateCell("object", state).text}${age}${next}\n${message}`;
}

/** Formats each failed Pod's exit reason and last log lines, as stored in the status. */
export function describeFailedPods({ failedPods = [] }: AddonStatus, isWhole: boolean): readonly string[] {
  return failedPods.map(({ pod, message, log }) => {
    const lines = log?.split(/\r?\n/).slice(isWhole ? 0 : -SHORT_LOG_LINES) ?? [];
    return [`Pod ${pod}: ${message}`, ...lines.map((line) => `| ${line}`)].join("\n");
  });
}

/**
 * Describes the prunes and changes that wait for a confirmation. Omits the digests that `keelson prune --confirm` takes,
 * because this text may be truncated. With a digest, a user could confirm deletions without having seen them all.
 */
export function describeHeld(held: HeldReport): readonly string[] {
  const isHeld = (item: HeldItem): boolean => canConfirm(item) && item.leftOver !== true;
  const { reasons } = explainRemovals({
    ...held,
    objects: held.objects.filter(isHeld),
    more: held.more?.filter(isHeld) ?? [],
  });
  return [
    ...reasons.map(({ cause, outcomes }) => {
      const all = outcomes.flatMap(({ items }) => items);
      const short = withOneWait(outcomes);
      const reported = short.map(({ label, items }) =>
        short.length > 1 ? `${label}: ${describeItems(items)}` : label,
      );
      return [
        `The prune of ${describeItems(all)} ${all.some(isHeld) ? "is held" : "waits"}: ${cause}`,
        ...reported,
      ].join("\n");
    }),
    ...(held.changes ?? []).map(({ object, reason }) => `The change of ${describeRef(object)} is held: ${reason}`),
  ];
}

/**
 * Merges all delayed deletions into one group, to keep the status output short. `outcomes` has a separate group for each
 * reason to wait, and `keelson prune` prints those in full.
 */
function withOneWait(outcomes: readonly ExplainedOutcome[]): readonly ExplainedOutcome[] {
  const waits = outcomes.filter(({ outcome }) => outcome === "delete");
  if (waits.length < 2) return outcomes;
  const items = waits.flatMap((each) => each.items);
  const merged = { outcome: "delete", label: "Will be deleted when their reasons end", items } as const;
  return [...outcomes.filter((each) => !waits.includes(each)), merged];
}

/** Whether the cluster is out of sync because a prune or change waits for a confirmation with `keelson prune`. */
export function hasHolds({ objects, more = [], changes = [] }: HeldReport): boolean {
  return changes.length > 0 || [...objects, ...more].some((item) => canConfirm(item) && item.leftOver !== true);
}

/**
 * Returns the add-on's status message. Returns nothing if the message would only repeat a more detailed entry of the
 * status, such as a problem, a dependency or a rollback.
 */
export function ownMessage({ stage, message }: AddonStatus, own: StatusReport): readonly string[] {
  const { problems, pins = [], dependencies = [] } = own;
  const isRepeated =
    problems.some((problem) => message?.endsWith(problem.message)) ||
    ((stage ?? "waiting") === "waiting" && dependencies.length > 0) ||
    (stage === "pinned" && (pins.length > 0 || own.hold !== undefined));
  return message === undefined || isRepeated ? [] : [message];
}

/** The suggested commands for an add-on. `own` is the status, filtered to this add-on. */
export function nextSteps(addon: AddonStatus, own: StatusReport, directory: string): readonly NextStep[] {
  return nextCommandsOf(addon, own).map((command) => stepOf(command, own, directory));
}

/** A command as it is printed for a status whose source is `directory`. */
export function stepOf(command: NextCommand, report: StatusReport, directory: string): NextStep {
  return [command.purpose, commandLine(command, readerOf(report, directory))];
}
