// The first question about an object that is not desired: does the source really say that it was removed?

import type { LiveRecord } from "../live/record.ts";
import type { LastingDoubt } from "./removal-source.ts";
import type { PruneContext, PruneFilter, Verdict } from "./verdict.ts";
import { awaiting, policyOf, unappliedFor } from "./verdict.ts";

const hide = (reason: string | undefined, isConfirmable = true): Verdict | undefined =>
  reason === undefined ? undefined : { kind: "keep", reason, isConfirmable, isHidden: true };

/** If a user has reviewed the desired objects and their deletions, the state of the files does not matter. */
function isReviewed(live: LiveRecord, context: PruneContext): boolean {
  return context.desired.isHeld || policyOf(live, context).isReviewed === true;
}

function confirmable(name: string, judge: PruneFilter["judge"]): PruneFilter {
  return {
    name,
    judge: (live, context) =>
      context.confirmed.has(live.uid) || isReviewed(live, context) ? undefined : judge(live, context),
  };
}

/** A document still names the object. */
export const STILL_NAMED: readonly PruneFilter[] = [
  {
    name: "delayed",
    judge: ({ key }, { desired }) =>
      desired.delayed?.has(key) ? hide("its new version waits for a dependency (keelson.dev/after)", false) : undefined,
  },
  {
    name: "mentioned",
    judge: (live, context) =>
      context.desired.mentioned.has(live.key) && !isReviewed(live, context)
        ? hide("its document is still in the directory, but is skipped: see keelson lint", false)
        : undefined,
  },
  confirmable("unresolved", ({ ref }, { source }) => hide(source?.protectedBy(ref))),
];

/**
 * The source has an error that may hide the object, or is still changing.
 *
 * @param ignoredFor the lasting doubts that do not apply to an object
 */
function doubts(
  ignoredFor: (live: LiveRecord, context: PruneContext) => readonly LastingDoubt[],
): readonly PruneFilter[] {
  return [
    confirmable("behind-a-problem", ({ key, ref }, { missing, source }) => {
      const [holder] = missing.holdersOf(key);
      if (holder === undefined) return undefined;
      // Problem keys end with a digest behind the last `@`.
      return hide(
        source?.doubtOf(ref, ["was empty", "other source"]) ?? describeUnreadable(holder.replace(/@[^@]*$/, "")),
      );
    }),
    confirmable("source-was-empty", ({ key }, { missing }) =>
      missing.of(key).sinceEmpty ? hide(WAS_EMPTY) : undefined,
    ),
    confirmable("doubtful-source", (live, context) =>
      hide(context.source?.doubtOf(live.ref, ignoredFor(live, context))),
    ),
    {
      name: "just-left",
      judge: (live, context) => (isReviewed(live, context) ? undefined : untilSettled(live, context)),
    },
    confirmable("package-not-rendered", ofUnknownAddon),
  ];
}

/** Why an object is held while a file is unreadable, or its package does not render. */
export function describeUnreadable(file: string): string {
  return `${file} has an error and may still declare this object: fix the file first`;
}

/** Why an object is held after the directory was empty. */
export const WAS_EMPTY =
  "the directory was missing or empty after it last declared this object: restore it, or confirm the deletion";

/** An object that the set never applied cannot have come from another of its sources. */
const ofOthers = ({ hasApplyEntry }: LiveRecord): readonly LastingDoubt[] => (hasApplyEntry ? [] : ["other source"]);

/** Checked before anything else happens to an object, until it has once been found to be removed. */
export const FIRST_DOUBTS: readonly PruneFilter[] = doubts((live, { missing, desired }) =>
  missing.of(live.key).isLeftOver && !desired.isEmpty ? ["other source", "was empty"] : ofOthers(live),
).map(({ name, judge }) => ({
  name,
  judge: (live, context) => (context.missing.of(live.key).isRemoved === true ? undefined : judge(live, context)),
}));

/** Checked before every deletion: a user may just be restoring the object's file. */
export const LAST_DOUBTS: readonly PruneFilter[] = doubts(ofOthers);

function untilSettled(
  { key, ref }: LiveRecord,
  { missing, desired, source, now, pruneSettleMs }: PruneContext,
): Verdict | undefined {
  const { file, sinceMs } = missing.of(key);
  const quietSince = (file === undefined ? undefined : desired.reduced.get(file)) ?? sinceMs;
  const untilMs = Math.max(Math.max(quietSince, sinceMs) + pruneSettleMs, source?.restlessUntil(ref) ?? 0);
  return untilMs > now ? { kind: "wait", untilMs } : undefined;
}

/** The object may belong to an add-on whose objects are not known: its own, or one that it has just moved into. */
function ofUnknownAddon(live: LiveRecord, context: PruneContext): Verdict | undefined {
  const coming = unappliedFor(live, context).find(({ file, isNew }) => file === undefined && isNew);
  if (coming === undefined) return live.package === undefined ? undefined : hide(policyOf(live, context).unknown);
  return coming.state === "failed"
    ? hide(`it may belong to a package without a render: ${coming.reason}`)
    : awaiting(coming, live, context);
}
