// Explains why an add-on is not in sync and ready, and what to do. The add-on's state is read from the status report, not
// computed here. Pure.

import type { AddonDetails, AddonStatus, StatusReport } from "../../addons/index.ts";
import {
  checkFix,
  commandLine,
  commandsForRejected,
  confirmationOf,
  describeItems,
  explainRemovals,
  type NextCommand,
  nextCommandsOf,
  readerOf,
  retry,
  seeVersions,
  sizeOf,
} from "../../addons/index.ts";
import { describeRef, refKey } from "../../object/index.ts";
import type { Cause } from "../api/addon-types.ts";
import { shortText } from "./texts.ts";

/** One add-on, and (in `own`) the status report filtered to that add-on. */
export interface CauseInput extends Pick<AddonDetails, "descriptor" | "hooks"> {
  readonly addon: AddonStatus;
  readonly own: StatusReport;
}

/** The maximum number of causes of each kind. */
const MAX_CAUSES = 5;
const MAX_DETAIL = 1_000;

/** Lists why an add-on is not in sync and ready. Root causes come before their effects. */
export function causesOf(input: CauseInput): readonly Cause[] {
  const ofVersion = [failedHooks, errors, rollbacks, waits, upgrades].flatMap((find) =>
    find(input).slice(0, MAX_CAUSES),
  );
  const isTold = ofVersion.some(({ kind }) => input.addon.stage !== "failed" || kind === "hook" || kind === "error");
  const causes = [
    ...(isTold ? [] : ownReason(input)),
    ...ofVersion,
    ...[heldPrunes, heldChanges, unreadyObjects, unappliedObjects].flatMap((find) => find(input).slice(0, MAX_CAUSES)),
  ].map((cause) => ({ ...cause, detail: shortText(cause.detail, MAX_DETAIL) }));
  const [first, ...others] = causes;
  if (first === undefined || causes.some(({ commands = [], action }) => commands.length > 0 || action)) return causes;
  // A failure always has a next command, also if none of its causes suggests one.
  const isFailure = input.addon.state === "failed" || input.addon.state === "broken";
  return isFailure
    ? [{ ...first, commands: commandsOf(input, nextCommandsOf(input.addon, input.own)) }, ...others]
    : causes;
}

function failedHooks(input: CauseInput): readonly Cause[] {
  return input.hooks.flatMap(({ object, event, failure, retryAt }): readonly Cause[] => {
    if (failure === undefined) return [];
    const title = `The ${event} hook ${object.kind} ${object.name} failed`;
    const running = event.endsWith("-delete")
      ? "The removal waits for it."
      : event.startsWith("post-")
        ? "The new version is applied."
        : stillRunning(input.addon, "The previous version");
    const again = retryAt === undefined ? "" : ` Keelson retries it at ${new Date(retryAt).toISOString()}.`;
    const prefix = `${title.toLowerCase()}: `;
    return [
      {
        kind: "hook",
        title,
        detail: failure.toLowerCase().startsWith(prefix) ? failure.slice(prefix.length) : failure,
        remedy: `${running} Read the hook's log, then fix what it needs, or the chart's values.${again}`,
        commands: commandsOf(input, [retry(input.addon.name)]),
        action: { label: "Retry…", request: { kind: "retry", addon: input.addon.name } },
      },
    ];
  });
}

function errors(input: CauseInput): readonly Cause[] {
  const { addon, own, hooks, descriptor } = input;
  const isOfHook = (message: string): boolean =>
    hooks.some(({ failure }) => failure && message.includes(failure.slice(0, 200)));
  const isPackage = addon.kind === "package";
  const running = isPackage ? stillRunning(addon, "The last good render") : "Its valid documents are still applied.";
  return own.problems
    .filter(({ file, message }) => file !== "" && !isOfHook(message))
    .map(({ file, line, message }) => ({
      kind: "error",
      title: descriptor !== undefined && addon.stage !== "current" ? "The render failed" : "A file is invalid",
      detail: message,
      file,
      line,
      remedy: `${running} Fix the error: Keelson reads the change by itself.`,
      commands: commandsOf(input, [checkFix(addon.name)]),
    }));
}

/**
 * Returns a sentence that says which version is still running. If Keelson has applied none of the add-on's objects, the
 * sentence does not claim that nothing runs: another tool may have installed the add-on.
 */
function stillRunning({ objects }: AddonStatus, version: string): string {
  return objects === 0 ? "Keelson has not applied it." : `${version} still runs.`;
}

function rollbacks(input: CauseInput): readonly Cause[] {
  return (input.own.pins ?? [])
    .filter(({ automatic }) => automatic)
    .map(({ revision, reason = "", refused }) => ({
      kind: "rollback",
      title: `It was rolled back to revision ${revision}`,
      detail: refused ?? reason,
      remedy:
        "Fix its files or overrides: Keelson then upgrades it again. Resume retries the same version, without automatic rollback.",
      commands: commandsOf(input, [seeVersions(input.addon.name)]),
      action: { label: "Resume…", request: { kind: "resume", addon: input.addon.name } },
    }));
}

function waits({ addon, own }: CauseInput): readonly Cause[] {
  // Remove duplicates, because many objects of an add-on may wait for the same reason.
  const distinct = new Map(own.dependencies?.map((wait) => [JSON.stringify([wait.after, wait.reason]), wait]));
  return [...distinct.values()].map(({ object, after, reason, since, file, line }) => ({
    kind: "dependency",
    title: `${object === undefined ? "It" : describeRef(object)} waits for ${after.join(", ")}`,
    detail: reason,
    since,
    ...(file !== undefined && { file, line: line ?? 0 }),
    remedy: `${object === undefined ? `${stillRunning(addon, "The previous version")} ` : ""}Keelson continues when ${after.join(", ")} ${after.length === 1 ? "is" : "are"} in sync and ready. Fix that first, or remove the annotation keelson.dev/after.`,
    awaited: after,
  }));
}

function upgrades({ addon, own }: CauseInput): readonly Cause[] {
  return (own.upgrades ?? []).flatMap(({ revision, rollbackAfter, reason, suspended }): readonly Cause[] => {
    if (reason === undefined) return [];
    const remedy =
      suspended === undefined
        ? `Keelson rolls it back to revision ${revision} after ${rollbackAfter} without progress.`
        : `Keelson does not roll it back, because ${suspended}.`;
    const request = { kind: "rollback", revision, addon: addon.name } as const;
    const action = { label: "Roll back now…", request };
    return [{ kind: "stage", title: "The upgrade is not healthy", detail: reason, remedy, action }];
  });
}

/** The reason of the add-on's stage, if the status has no entry with more detail. A pin has a banner of its own. */
function ownReason(input: CauseInput): readonly Cause[] {
  const { stage, title, message = "", next = [] } = input.addon;
  if (title === undefined || stage === "pinned") return [];
  return [{ kind: stage === "failed" ? "error" : "stage", title, detail: message, commands: commandsOf(input, next) }];
}

function heldPrunes(input: CauseInput): readonly Cause[] {
  const { held } = input.own;
  const named = held.objects.filter(({ confirmable, leftOver }) => confirmable && leftOver !== true);
  const groups = (held.more ?? []).filter(({ leftOver }) => leftOver !== true);
  const { reasons } = explainRemovals({ ...held, objects: named, more: groups, waiting: [] });
  const { digest } = held;
  const isOffered = digest !== undefined && confirmationOf(held, digest) !== undefined;
  // Show the confirm button only on the first reason, because one confirmation covers all of them.
  return reasons.map(({ cause, remedy = "To keep the objects, restore their files.", outcomes }, at) => {
    const all = outcomes.flatMap(({ items }) => items);
    const reported = outcomes.map(({ label, items }) =>
      outcomes.length > 1 ? `${label}: ${describeItems(items)}` : label,
    );
    return {
      kind: "held",
      title: `The prune of ${sizeOf(all) === 1 ? describeItems(all) : `${sizeOf(all)} objects`} is held`,
      detail: cause,
      remedy: `${reported.join(". ")}. ${remedy}`,
      commands: commandsOf(input, [{ purpose: "To review and confirm", args: ["prune", input.addon.name] }]),
      ...(isOffered &&
        at === 0 && { action: { label: "Review the prune…", request: { kind: "confirm-prune", digest } } }),
    };
  });
}

function heldChanges({ own }: CauseInput): readonly Cause[] {
  return (own.held.changes ?? []).map(({ object, reason, digest, addonDigest = digest }) => ({
    kind: "held",
    title: `The change of ${describeRef(object)} is held`,
    detail: reason,
    remedy: "Revert the change in its file, or confirm that these values may be lost.",
    action: { label: "Review the change…", request: { kind: "confirm-prune", digest: addonDigest } },
  }));
}

function unreadyObjects({ own }: CauseInput): readonly Cause[] {
  return (own.files ?? [])
    .flatMap(({ unready = [] }) => unready)
    .filter(({ readiness }) => readiness !== "NotFound")
    .map(({ object, message }) => ({
      kind: "object",
      title: `${describeRef(object)} is not ready`,
      detail: message,
      key: refKey(object),
    }));
}

const UNAPPLIED: Readonly<Record<string, string>> = {
  failed: "cannot be applied",
  fighting: "has a field manager conflict",
  waiting: "is waiting",
  paused: "is paused and out of sync",
  omitted: "is skipped",
};

function unappliedObjects(input: CauseInput): readonly Cause[] {
  const { addon, own } = input;
  const held = new Set(own.held.changes?.map(({ object }) => refKey(object)));
  return own.objects.flatMap(({ object, state, message, since, file, line, after = addon.name }): readonly Cause[] => {
    if (UNAPPLIED[state] === undefined) return [];
    const title = `${describeRef(object)} ${UNAPPLIED[state]}`;
    const place = file === undefined ? {} : { file, line: line ?? 0 };
    const wait = after !== addon.name && {
      remedy: `Keelson prunes it when the change of ${after} is applied. Fix that first.`,
      awaited: [after],
    };
    const key = refKey(object);
    const rejected = state === "failed" &&
      !held.has(key) && { commands: commandsOf(input, commandsForRejected(addon.name)) };
    return [{ kind: "object", title, detail: message, key, ...place, ...(since && { since }), ...wait, ...rejected }];
  });
}

function commandsOf({ own }: CauseInput, commands: readonly NextCommand[]): NonNullable<Cause["commands"]> {
  const reader = { ...readerOf(own, own.path), set: own.set };
  return commands.map((each) => ({ purpose: each.purpose, command: commandLine(each, reader) }));
}
