// Lays out the causes of one add-on for the dashboard: it adds the buttons, and limits the size. Pure.
import type { AddonDetails, AddonStatus, Cause, StatusReport } from "../../../addons/index.ts";
import { commandLine, confirmationOf, purposeOf, readerOf } from "../../../addons/index.ts";
import { refKey } from "../../../kubernetes/object/index.ts";
import type { Explained } from "../../operations/index.ts";
import type { Cause as CauseView } from "../api/addon-types.ts";
import { shortText } from "./texts.ts";

/** The maximum number of causes of each kind. */
const MAX_CAUSES = 5;
const MAX_DETAIL = 1_000;

/** Why an add-on needs attention. */
export function causeViews(
  addon: AddonStatus,
  { own, causes }: Explained,
  hooks: AddonDetails["hooks"],
): readonly CauseView[] {
  const reader = { ...readerOf(own, own.path), set: own.set };
  const counts = new Map<Cause["kind"], number>();
  const pruned = firstConfirmed(causes, own.held);
  const canRetry = hooks.some(({ state }) => state === "failed");
  const unadvised = causes.every(({ next }) => next.length === 0) ? causes[0] : undefined;
  return causes.flatMap((cause) => {
    const { kind, title, detail, file, line = 0, since, remedy, awaited, object, next } = cause;
    const count = counts.get(kind) ?? 0;
    counts.set(kind, count + 1);
    if (count >= MAX_CAUSES) return [];
    // The page links to the awaited add-ons.
    const commands = next.filter(({ args }) => awaited === undefined || args[0] !== "status");
    if (cause === unadvised) commands.push({ purpose: "To see it in a terminal", args: ["status", addon.name] });
    const action = actionOf(cause, addon, { canRetry, prune: cause === pruned ? own.held.digest : undefined });
    return {
      kind,
      title,
      detail: shortText(detail, MAX_DETAIL),
      commands: commands.map((each) => ({ purpose: purposeOf(each, reader), command: commandLine(each, reader) })),
      ...(file !== undefined && { file, line }),
      ...(since !== undefined && { since }),
      ...(remedy !== undefined && { remedy }),
      ...(awaited && { awaited }),
      ...(object && { key: refKey(object) }),
      ...(action && { action }),
    };
  });
}

/** The first cause about an object that the add-on's confirmation deletes. Its data needs another one, afterwards. */
function firstConfirmed(causes: readonly Cause[], held: StatusReport["held"]): Cause | undefined {
  const covered = held.digest === undefined ? undefined : confirmationOf(held, held.digest);
  return causes.find(
    ({ keys }) =>
      keys !== undefined &&
      (covered?.more !== undefined || covered?.released.some(({ object }) => keys.has(refKey(object)))),
  );
}

function actionOf(
  { kind, revision, digest }: Cause,
  { name: addon }: AddonStatus,
  { canRetry, prune }: { readonly canRetry: boolean; readonly prune: string | undefined },
): CauseView["action"] {
  if (kind === "hook" && canRetry) return { label: "Retry…", request: { kind: "retry", addon } };
  if (kind === "rollback") return { label: "Resume…", request: { kind: "resume", addon } };
  if (revision !== undefined) return { label: "Roll back now…", request: { kind: "rollback", revision, addon } };
  if (digest !== undefined) return { label: "Review the change…", request: { kind: "confirm-prune", digest } };
  return prune === undefined
    ? undefined
    : { label: "Review the prune…", request: { kind: "confirm-prune", digest: prune } };
}
