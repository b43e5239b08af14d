// Explains why an add-on is not in sync and ready, and what to do. The add-on's state is read from the status report, not
// computed here. Pure.

import type { AddonDetails, AddonStatus, StatusReport } from "../../controllers/addon/index.ts";
import { confirmationOf, describeItems, explainRemovals, sizeOf } from "../../controllers/addon/index.ts";
import { describeRef, refKey } from "../../object/index.ts";
import { isRemotePath } from "../../source/index.ts";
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
  return [
    ...(ofVersion.length > 0 ? ofVersion : otherStage(input)),
    ...[heldPrunes, heldChanges, unreadyObjects, unappliedObjects].flatMap((find) => find(input).slice(0, MAX_CAUSES)),
  ].map((cause) => ({ ...cause, detail: shortText(cause.detail, MAX_DETAIL) }));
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
    const retry = retryAt === undefined ? "" : ` Keelson retries it at ${new Date(retryAt).toISOString()}.`;
    const prefix = `${title.toLowerCase()}: `;
    return [
      {
        kind: "hook",
        title,
        detail: failure.toLowerCase().startsWith(prefix) ? failure.slice(prefix.length) : failure,
        remedy: `${running} Read the hook's log, then fix what it needs, or the chart's values.${retry}`,
        commands: [command(input, "To retry as it is", "retry")],
        action: { label: "Retry…", request: { kind: "retry", addon: input.addon.name } },
      },
    ];
  });
}

function errors(input: CauseInput): readonly Cause[] {
  const { addon, own, hooks, descriptor } = input;
  const isOfHook = (message: string): boolean =>
    hooks.some(({ failure }) => failure && message.includes(failure.slice(0, 200)));
  const problems = own.problems.filter(({ file }) => file !== "");
  // An error in an override (a user's patch to the add-on) is listed under the override's file, not under the add-on. So if
  // the add-on has failed and `problems` is empty, use its status message as the cause.
  const found = problems.length === 0 && addon.stage === "failed" ? [{ message: addon.message ?? "" }] : problems;
  const isPackage = addon.kind === "package";
  const running = isPackage ? stillRunning(addon, "The last good render") : "Its valid documents are still applied.";
  return found
    .filter(({ message }) => !isOfHook(message))
    .map((problem) => ({
      kind: "error",
      title: descriptor !== undefined && addon.stage !== "current" ? "The render failed" : "A file is invalid",
      detail: problem.message,
      ...("file" in problem && { file: problem.file, line: problem.line }),
      remedy: `${running} Fix the error: Keelson reads the change by itself.`,
      commands: [command(input, "To check a fix", "plan", isRemotePath(own.path) ? "DIR" : own.path)],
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
      commands: [command(input, "To see its versions", "history")],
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

const STAGE_TITLES: Readonly<Record<string, string>> = {
  "control-error": "A pin or control entry cannot be applied, so the active version stays",
  lagging: "This node has older files than the cluster",
  "rolled-back": "The upgrade was rolled back",
  "taking-over": "Its objects still belong to another manager",
  waiting: "It waits for another add-on",
  paused: "Its upgrade waits for the end of the pause",
  orphaning: "Its objects are being orphaned",
  rendering: "It is being rendered",
  hooks: "Its hooks are running",
  unmanaged: "It is unmanaged",
};

function otherStage({ addon: { stage = "current", message = "" } }: CauseInput): readonly Cause[] {
  const title = STAGE_TITLES[stage];
  return title === undefined ? [] : [{ kind: "stage", title, detail: message }];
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
      commands: [command(input, "To review and confirm", "prune")],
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
};

function unappliedObjects({ addon, own }: CauseInput): readonly Cause[] {
  return own.objects.flatMap(({ object, state, message, since, file, line, after = addon.name }): readonly Cause[] => {
    if (UNAPPLIED[state] === undefined) return [];
    const title = `${describeRef(object)} ${UNAPPLIED[state]}`;
    const place = file === undefined ? {} : { file, line: line ?? 0 };
    const wait = after !== addon.name && {
      remedy: `Keelson prunes it when the change of ${after} is applied. Fix that first.`,
      awaited: [after],
    };
    return [
      { kind: "object", title, detail: message, key: refKey(object), ...place, ...(since && { since }), ...wait },
    ];
  });
}

/** Builds a `keelson` command for this add-on, quoted so that it can be pasted into a POSIX shell. */
function command(
  { addon, own: { set } }: CauseInput,
  purpose: string,
  ...words: readonly string[]
): NonNullable<Cause["commands"]>[number] {
  const all = ["keelson", ...words, addon.name, ...(set === "" ? [] : ["--set", set])];
  const quoted = all.map((word) => (/^[\w./:@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`));
  return { purpose, command: quoted.join(" ") };
}
