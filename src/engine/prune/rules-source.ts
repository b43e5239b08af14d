// The first group of prune rules: was the object really removed from the source?

import type { ObjectRule, PruneFacts, Removed } from "./facts.ts";
import type { Found } from "./finding.ts";
import { LASTING, type LastingDoubt } from "./removal-source.ts";

/** The reason shown for a prune that is held because a file is unreadable or a package does not render. */
export function describeUnreadable(file: string): string {
  if (file === "") return "the source has an error, and may still declare this object";
  return `${file} has an error and may still declare this object: fix the file first`;
}

/** The reason shown for a prune that is held because the source directory was missing or empty. */
export const WAS_EMPTY =
  "the directory was missing or empty after it last declared this object: restore it, or confirm the deletion";

const UNTIL_FIXED = "this is fixed and the source still lacks the object";
/** The remedy for a prune that an error in the source holds. */
export const FIX_FIRST = "Fix the source first: it may still declare them.";
const CHECK_FIRST = "Check first that this is the right directory.";

/**
 * Whether a user chose the desired objects by pinning a revision or rolling back, and so has reviewed the deletions. If so,
 * errors in the source files do not block the deletions.
 */
function isReviewed({ policy, live }: Removed, { desired }: PruneFacts): boolean {
  return desired.isHeld || (policy.isReviewed === true && policy.isUndone?.(live.key) !== false);
}

/**
 * Wraps a rule that checks whether an object was really removed from the source, and sets `Finding.doubt` on its result. The
 * rule is skipped if a user has reviewed the removal (see `isReviewed`). It still runs for an object that already counts as
 * removed (`entry.isRemoved`), because a user may be in the middle of restoring the object's file.
 */
function doubt(find: ObjectRule["find"]): ObjectRule["find"] {
  return (object, facts) => {
    const found = isReviewed(object, facts) ? undefined : find(object, facts);
    return found && { doubt: object.entry.isRemoved === true ? "late" : "first", ...found };
  };
}

/** The result for an object that an error in the source may hide. */
export function untilFixed(message: string): Found;
export function untilFixed(message: string | undefined): Found | undefined;
export function untilFixed(message: string | undefined): Found | undefined {
  return message === undefined
    ? undefined
    : { effect: "wait", isStuck: true, message, until: UNTIL_FIXED, remedy: FIX_FIRST };
}

/** The result for an object that is missing from a directory which may be the wrong one. */
export function untilConfirmed(message: string): Found {
  return { effect: "confirm", message, remedy: CHECK_FIRST };
}

export const SOURCE_RULES: readonly ObjectRule[] = [
  { name: "taking-over", find: ({ policy }) => (policy.isTakingOver ? { effect: "ignore", message: "" } : undefined) },
  {
    name: "became-a-hook",
    doc: ["Its chart now declares it as an upgrade hook.", "stays"],
    find: ({ policy, live }) => (policy.isHook?.(live.ref) ? { effect: "ignore", message: "" } : undefined),
  },
  {
    name: "delayed",
    doc: ["Files or a pinned version declare it, and that version [waits or is not active](versions.md).", "stays"],
    find: (object, facts) => {
      if (facts.desired.delayed?.has(object.live.key))
        return {
          effect: "keep",
          doubt: "first",
          message: "its new version waits for a dependency (keelson.dev/after)",
        };
      const message = "its add-on is rolled back, and the undone change did not create it";
      return precedesUndoneChange(object, facts) ? { effect: "keep", doubt: "first", message } : undefined;
    },
  },
  {
    name: "mentioned",
    doc: ["Its document is still there but is skipped, for example because of a mistyped mode label.", "stays"],
    find: doubt(({ live }, { desired }) => {
      const message = "its document is still in the directory, but is skipped: see keelson lint";
      return desired.mentioned.has(live.key) ? { effect: "keep", doubt: "first", message } : undefined;
    }),
  },
  {
    name: "unresolved",
    doc: [
      "A document with its name has a mistyped `kind`, or an `apiVersion` that is not served.",
      "deleted when the document is fixed or removed (held)",
    ],
    find: doubt(({ live }, { source }) => {
      const found = untilFixed(source?.protectedBy(live.ref));
      return found && { ...found, doubt: "first" };
    }),
  },
  // The next two rules are for sets without a `RemovalSource`. If the source is a directory, the rule `doubtful-source`
  // reports these cases instead.
  {
    name: "behind-a-problem",
    find: doubt(({ live }, { inventory, source }) => {
      const [holder] = inventory.holdersOf(live.key);
      if (holder === undefined) return undefined;
      // Strip the trailing `@DIGEST` from the problem key to get the file name.
      return untilFixed(source?.doubtOf(live.ref, LASTING) ?? describeUnreadable(holder.replace(/@[^@]*$/, "")));
    }),
  },
  {
    name: "source-was-empty",
    find: doubt(({ entry }) => (entry.sinceEmpty ? untilConfirmed(WAS_EMPTY) : undefined)),
  },
  {
    name: "doubtful-source",
    doc: [
      "An [add-on that it waits for](#which-add-ons-a-deletion-waits-for) has an unreadable or empty file, or its folder lost its mount or is an empty volume.",
      "deleted when that is fixed (held)",
    ],
    find: doubt(({ live }, { source }) => untilFixed(source?.doubtOf(live.ref, LASTING))),
  },
  {
    name: "doubtful-source",
    doc: [
      "One of three things has happened since it was last declared. The directory became empty, or it was missing and came back with other files. Another source (`--source`, else the path) took over. `.keelsonignore` got other patterns, or excluded another package.",
      "needs confirmation",
    ],
    find: doubt(lastingDoubt),
  },
  {
    name: "just-left",
    doc: [
      "A manifest anywhere in the directory changed less than `--prune-settle` (2 s) ago.",
      "deleted when the files stop changing",
    ],
    find: doubt(untilSettled),
  },
  {
    name: "package-not-rendered",
    doc: [
      "A package that it waits for has no render of its files, so it may have moved there. If another package mentions it, you cannot confirm.",
      "deleted when that package renders (held if it fails)",
    ],
    find: doubt(ofUnknownAddon),
  },
];

/** See `RemovalPolicies.withheld`. */
function precedesUndoneChange({ live, policy }: Removed, { desired }: PruneFacts): boolean {
  const isUndone = policy.isUndone?.(live.key) !== false;
  const before = desired.policies?.withheld?.get(live.key) ?? (isUndone ? policy.pinnedTime : undefined);
  return before !== undefined && live.hasApplyEntry && (live.created || 0) < before;
}

function lastingDoubt({ live, entry }: Removed, { source, desired }: PruneFacts): Found | undefined {
  // If Keelson was switched to another source, the previous source's objects look removed. Skip that check for an object
  // that this set never applied, because it cannot have come from the previous source.
  const ignored: readonly LastingDoubt[] = live.hasApplyEntry ? [] : ["other source"];
  const message = source?.lastingDoubtOf?.(live.ref, ignored) ?? source?.doubtOf(live.ref, ignored);
  if (message === undefined || message === source?.doubtOf(live.ref, LASTING)) return undefined;
  const found: Found = untilConfirmed(message);
  // A leftover was already removed before the directory became empty or was replaced, so its removal is not in question.
  // `doubt: "late"` records that.
  return entry.isLeftOver && !desired.isEmpty ? { ...found, doubt: "late" } : found;
}

function untilSettled(
  { live, file, entry: { sinceMs } }: Removed,
  { desired, source, now, pruneSettleMs }: PruneFacts,
): Found | undefined {
  const quietSince = (file === undefined ? undefined : desired.reduced.get(file)) ?? sinceMs;
  const untilMs = Math.max(Math.max(quietSince, sinceMs) + pruneSettleMs, source?.settlesAt(live.ref) ?? 0);
  return untilMs > now ? { effect: "wait", message: "", isFirm: true, untilMs } : undefined;
}

function ofUnknownAddon({ live, addon, policy: { unknown } }: Removed): Found | undefined {
  const found = untilFixed(live.package === undefined ? undefined : unknown);
  return found && { ...found, until: `package ${addon} is applied and does not declare the object` };
}
