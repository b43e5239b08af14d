// Finds what people must be told in a status, and words it for a chat. Pure.
import { digestOf, refKey } from "../../kubernetes/object/index.ts";
import {
  type Cause,
  causesOf,
  checkFix,
  commandLine,
  describeHold,
  isOnTrial,
  type NextCommand,
} from "../explain/index.ts";
import type { AddonStatus, PinReport, StatusReport } from "../status/status-reports.ts";
import type { Sight } from "./channel.ts";

/** What a message can report. `ended` follows any of the others but `expiring`. */
export type NoticeEvent =
  "failed" | "not-ready" | "rolled-back" | "needs-confirmation" | "rejected" | "expiring" | "ended";

/** One fact of a message. Each of its fields but `id` is also a field in the message's JSON. */
export interface Notice {
  /** The event, and what it is about, such as a version. An add-on's notices with the same id are sent once. */
  readonly id: string;
  readonly event: NoticeEvent;
  /** Absent if the notice concerns the whole set. */
  readonly addon?: string | undefined;
  readonly cause: string;
  readonly commit?: string | undefined;
  /** The command to run next. */
  readonly command: string;
}

const MAX_CAUSE = 500;
/** Discord's limit. The other chats take more. */
const MAX_TEXT = 2_000;
const SEE_STATUS: NextCommand = { purpose: "", args: ["status"] };

/**
 * The problems in a status, by add-on; "" stands for the set. An add-on with an empty list is unsettled: it has no problem to
 * report, but its earlier problem has not ended. An add-on that is in sync and ready has no entry.
 *
 * @param scaling the add-ons that count as ready, because their unready Pods are only starting
 */
export function problemsIn(
  { report, commit, versionOf }: Pick<Sight, "report" | "commit" | "versionOf">,
  scaling: ReadonlySet<string>,
): ReadonlyMap<string, readonly Notice[]> {
  const { addons = [], hold, pins = [], rejectedArtifacts = [], set } = report;
  const causes = new Map<string, Cause[]>();
  for (const cause of causesOf(report, { now: 0 }))
    causes.set(cause.addon ?? "", [...(causes.get(cause.addon ?? "") ?? []), cause]);
  const noticeOf = (event: NoticeEvent, addon: string | undefined, cause: string, next?: NextCommand): Notice => {
    const command = next ?? { ...SEE_STATUS, args: [...SEE_STATUS.args, ...(addon === undefined ? [] : [addon])] };
    const short = cause.length > MAX_CAUSE ? `${cause.slice(0, MAX_CAUSE)}...` : cause;
    const abouts: Partial<Record<NoticeEvent, () => string | undefined>> = {
      failed: () => versionOf(addon ?? ""),
      "rolled-back": () => (addon === undefined ? hold : pins.find((pin) => pin.addon === addon))?.since,
      "needs-confirmation": () => digestOf(short).slice(-12),
      rejected: () => commit ?? "",
    };
    const about = abouts[event]?.();
    return {
      id: about === undefined ? event : `${event} ${about}`,
      event,
      addon,
      cause: short,
      commit,
      command: commandLine(command, { set }),
    };
  };
  const confirmations = (addon: string | undefined): Notice[] => {
    const held = causes.get(addon ?? "")?.find(({ kind, next }) => kind === "held" && next.length > 0);
    return held === undefined ? [] : [noticeOf("needs-confirmation", addon, held.summary, held.next.at(-1))];
  };
  const pinned = new Map(pins.map((pin) => [pin.addon, describePin(pin)]));
  const problems = new Map<string, readonly Notice[]>();
  // Such as a Git host that cannot be reached: every add-on is ready, and none gets a new commit.
  const error = causes.get("")?.find(({ kind }) => kind === "error");
  const isBlind = error !== undefined && report.sources?.[0]?.digest === undefined;
  const delayed = delayedByTrials(report);
  for (const listed of addons) {
    const addon = scaling.has(listed.name) ? { ...listed, healthy: true } : listed;
    const all = causes.get(addon.name) ?? [];
    const found = problemsOf(addon, all, { hasSetError: error !== undefined, isBlind }).filter(
      ([event]) => event !== "not-ready" || !delayed.has(addon.name) || hasOtherOutage(all),
    );
    const own = found.map(([event, cause]) => {
      const pin = event === "rolled-back" ? pinned.get(addon.name) : undefined;
      const summary = pin ?? cause?.summary ?? addon.message ?? "it is not in sync and ready";
      // Only a change of the files ends a rollback for good.
      return noticeOf(event, addon.name, summary, event === "rolled-back" ? checkFix(addon.name) : cause?.next[0]);
    });
    own.push(...confirmations(addon.name));
    if (own.length > 0 || !addon.asDeclared || !addon.healthy) problems.set(addon.name, own);
  }
  const rejection = rejectedArtifacts.find(({ addon, reason }) =>
    report.problems.some(({ file, message }) => addon === undefined && file === "" && message.includes(reason)),
  );
  const ofSet = [
    ...(rejection ? [noticeOf("rejected", undefined, rejection.reason)] : []),
    ...(error && !rejection ? [noticeOf("not-ready", undefined, error.summary)] : []),
    ...(hold ? [noticeOf("rolled-back", undefined, describePin(hold))] : []),
    ...confirmations(undefined),
  ];
  return ofSet.length === 0 ? problems : problems.set("", ofSet);
}

/** The add-ons that are on trial, or wait for one that is. */
function delayedByTrials({ verdicts = [], dependencies = [] }: StatusReport): ReadonlySet<string> {
  const delayed = new Set(verdicts.filter(isOnTrial).map(({ addon }) => addon));
  for (const name of delayed) for (const { addon, after } of dependencies) if (after.includes(name)) delayed.add(addon);
  return delayed;
}

/** Whether an object is in trouble that is not on trial. */
function hasOtherOutage(causes: readonly Cause[]): boolean {
  const tried = causes.flatMap(({ kind, object }) => (kind === "unproven" && object ? refKey(object) : []));
  return causes.some(
    ({ kind, object }) => kind === "object" || (kind === "unready" && object && !tried.includes(refKey(object))),
  );
}

/** Has no age, which would be wrong by the time that someone reads it. */
function describePin({ since: _, ...pin }: PinReport): string {
  return describeHold(pin, 0);
}

type Problem = readonly [NoticeEvent, Cause | undefined];

/**
 * An add-on's outage is a problem of its own, beside any other. An error of the set is reported once, and not for each add-on that
 * it keeps out of sync. `isBlind`: that error hides the files.
 */
function problemsOf(
  addon: AddonStatus,
  all: readonly Cause[],
  { hasSetError, isBlind }: { readonly hasSetError: boolean; readonly isBlind: boolean },
): readonly Problem[] {
  const first = (...kinds: readonly Cause["kind"][]): Cause | undefined => all.find(({ kind }) => kinds.includes(kind));
  const outage: Problem[] = addon.healthy ? [] : [["not-ready", first("unready") ?? first("object", "upgrade")]];
  const rollback = first("rollback", "pin");
  const verdict = first("failed");
  const failure: Problem[] = verdict === undefined ? [] : [["failed", verdict]];
  if (rollback !== undefined) return [["rolled-back", rollback], ...failure, ...outage];
  // A held deletion makes an add-on `failed` too, and has a notice of its own.
  const causes = all.filter(({ kind }) => !["held", "skipped", "paused", "unproven"].includes(kind));
  const hasFailed = addon.stage === "failed" || addon.state === "broken" || addon.state === "failed";
  if (hasFailed && causes.length > 0) return [...(isBlind ? failure : [["failed", causes[0]] as const]), ...outage];
  const isExcused =
    addon.asDeclared || addon.stage === "paused" || hasSetError || first("held", "skipped", "paused") !== undefined;
  return outage.length > 0 || isExcused ? outage : [["not-ready", causes[0]]];
}

/** The id of the notice that ends only the event `not-ready`. */
export const END_OF_OUTAGE = "ended not-ready";

/** The notice that the problems of an add-on, or of the set, have ended. `isPartial`: only its outage has. */
export function endOf(
  addon: string,
  { addons = [], set }: StatusReport,
  { commit, isPartial }: { readonly commit: string | undefined; readonly isPartial: boolean },
): Notice {
  const isGone = addon !== "" && !addons.some(({ name }) => name === addon);
  const ready = isPartial ? "it is ready again, but has another problem" : "it is in sync and ready";
  const cause = addon === "" ? "it follows its source" : isGone ? "it was removed" : ready;
  const id = isPartial ? END_OF_OUTAGE : "ended";
  return { id, event: "ended", addon: addon || undefined, cause, commit, command: commandLine(SEE_STATUS, { set }) };
}

const VERBS: Readonly<Record<NoticeEvent, string>> = {
  failed: "has failed",
  "not-ready": "has not been ready for five minutes",
  "rolled-back": "was rolled back",
  "needs-confirmation": "waits for a confirmation",
  rejected: "has rejected a commit",
  expiring: "has a certificate that expires soon",
  ended: "has recovered",
};

/** The body of a message for the incoming webhooks of Slack and Mattermost, which show `text` and ignore the other fields. */
export function messageOf(
  cluster: string,
  notices: readonly Notice[],
): { readonly text: string; readonly [field: string]: unknown } {
  const lines = notices.map(({ event, addon, cause, commit, command }) => {
    const subject = addon === undefined ? "the set" : quoted(addon);
    const at = commit ? ` (commit ${quoted(commit.slice(0, 12))})` : "";
    const next = event === "ended" ? "" : ` Next: ${quoted(command)}`;
    return `${quoted(cluster)}: ${subject} ${VERBS[event]}${at}: ${quoted(cause)}${next}`;
  });
  let length = 0;
  const shown = lines.filter((line) => {
    length += line.length + 1;
    return length <= MAX_TEXT - 50;
  });
  const more = shown.length < lines.length ? [`and ${lines.length - shown.length} more: see keelson status`] : [];
  return { text: [...shown, ...more].join("\n"), cluster, events: notices.map(({ id: _, ...fields }) => fields) };
}

/**
 * Users' text as inline code, in which neither chat reads Markdown. Both still read `<…>` there, and Slack links addresses. So
 * the brackets are replaced, and an invisible word joiner breaks up each mention, entity, address and host name.
 */
function quoted(text: string): string {
  const line = text
    .replace(/[\p{Cc}\s]+/gu, " ")
    .replaceAll("`", "'")
    .replaceAll("<", "\u2039")
    .replaceAll(">", "\u203a");
  return `\`${line.replace(/@|&(?=[#\w])|:(?=\/\/)|\.(?!(?:ya?ml|json)\b)(?=\p{L}{2})/gu, "$&\u2060")}\``;
}
