import { describeRef, groupKindKey, type ObjectRef, SYSTEM_NAMESPACES } from "../../object/index.ts";
import type { DesiredSet } from "../desired.ts";
import type { LiveRecord } from "../live/record.ts";
import { declaredWithin, isContainer } from "./contents.ts";
import type { MissingTracker } from "./missing.ts";
import type { RemovalEvidence } from "./removal-source.ts";

/** What the prune rules look at, beside the object itself. */
export interface PruneContext {
  readonly desired: DesiredSet;
  readonly missing: MissingTracker;
  /** What the source says beyond its snapshots; default: nothing. */
  readonly source?: RemovalEvidence | undefined;
  /**
   * What a look at the cluster has found to speak against a delete, by uid: see `RemovalJudge`. Not what a person has
   * confirmed. Default: nothing.
   */
  readonly obstacles?: ReadonlyMap<string, Verdict>;
  /** Whether a desired object resolves to this uid: the same object under another group is no delete. */
  readonly isDesiredUid: (uid: string) => boolean;
  /** Whether the kind is pruned (it is in the prune list, or every kind is). */
  readonly isPrunable: (ref: ObjectRef) => boolean;
  /** Whether it is so only because every kind is; default: it is in the list. */
  readonly isUnlisted?: (ref: ObjectRef) => boolean;
  /** What becomes of left-overs of the original, which carry the labels without our proof. */
  readonly legacyPrune: "hold" | "auto";
  /** uids that a person confirmed. */
  readonly confirmed: ReadonlySet<string>;
  /** Prune is switched off (`--no-prune`). */
  readonly isOff: boolean;
  /** Monotonic milliseconds. */
  readonly now: number;
  readonly pruneSettleMs: number;
}

/** What a filter says where it matches; `undefined` passes the object on. */
export type Verdict =
  | { readonly kind: "ignore" }
  /** `why` it is not ours to delete; undefined: nobody may ever delete it. */
  | { readonly kind: "release"; readonly why?: string }
  | {
      readonly kind: "keep";
      readonly reason: string;
      readonly isConfirmable: boolean;
      readonly isLeftOver?: true;
      /** See `Kept.untilMs`. */
      readonly untilMs?: number;
    }
  /** `reason`: for what, where that is more than time. */
  | { readonly kind: "wait"; readonly untilMs: number; readonly reason?: string };

/** One rule of the prune table. */
export interface PruneFilter {
  readonly name: string;
  readonly judge: (live: LiveRecord, context: PruneContext) => Verdict | undefined;
}

/** Another set of files is judged at once; else it is looked again so often. */
const INTERVAL_MS = 60_000;

const keep = (reason: string, isConfirmable = false): Verdict => ({ kind: "keep", reason, isConfirmable });
const leaveOver = (reason: string): Verdict => ({ kind: "keep", reason, isConfirmable: true, isLeftOver: true });

/**
 * The rules by which a live object of the pruned class that is not desired is kept, in order: the first that matches
 * decides, and an object that passes all of them is deleted (`design`: section 3, rows 1 to 11). While a revision is held
 * the rules that guard against faults of the directory (rows 3 and 8 to 10) say nothing.
 */
export const PRUNE_FILTERS: readonly PruneFilter[] = [
  {
    name: "not-of-the-class",
    judge: (live) => (live.classLabels.length === 0 ? { kind: "ignore" } : undefined),
  },
  {
    name: "same-object",
    judge: (live, { isDesiredUid }) => (isDesiredUid(live.uid) ? { kind: "ignore" } : undefined),
  },
  {
    name: "terminating",
    judge: (live) => (live.terminating === undefined ? undefined : { kind: "ignore" }),
  },
  {
    // Every set sees the objects of all others: whatever its own files say is not said of them.
    name: "never-ours",
    judge: ({ hasApplyEntry, hasLastApplied, keeper }) =>
      !hasApplyEntry && (keeper?.isOtherSet === true || !hasLastApplied) ? { kind: "ignore" } : undefined,
  },
  {
    name: "mentioned",
    judge: (live, { desired }) =>
      desired.mentioned.has(live.key) && !desired.isHeld
        ? keep("its document is still in the directory, without a label that says what to do with it")
        : undefined,
  },
  {
    name: "unresolved",
    judge: (live, { source, confirmed, desired }) => {
      if (confirmed.has(live.uid) || desired.isHeld) return undefined;
      const reason = source?.protectedBy(live.ref);
      return reason === undefined ? undefined : keep(reason, true);
    },
  },
  {
    name: "protected",
    judge: (live) => (live.hasApplyEntry && isProtected(live) ? { kind: "release" } : undefined),
  },
  {
    name: "prune-disabled",
    judge: (live) => (live.isPruneDisabled ? keep("annotation keelson.dev/prune: disabled") : undefined),
  },
  {
    name: "controlled",
    judge: (live) => (live.hasController ? keep("a controller owns it") : undefined),
  },
  {
    name: "kept-by-another",
    judge: ({ uid, keeper, hasApplyEntry }, { confirmed }) => {
      if (keeper === undefined) return undefined;
      const { manager, isOtherSet } = keeper;
      if (isOtherSet) return { kind: "release", why: `${manager} keeps it` };
      // What only they apply was never ours.
      return !hasApplyEntry || confirmed.has(uid)
        ? undefined
        : keep(`${manager} applies it, too: is it theirs now?`, true);
    },
  },
  {
    name: "not-made-by-us",
    judge: ({ isCopy, isAdopted, hasApplyEntry }) => {
      if (!hasApplyEntry || !(isCopy || isAdopted)) return undefined;
      return { kind: "release", why: isCopy ? "it is a copy" : "it was there before the add-on" };
    },
  },
  {
    name: "labels-alone",
    judge: ({ isProven, hasLastApplied }) => (isProven || hasLastApplied ? undefined : { kind: "ignore" }),
  },
  {
    name: "holds-others",
    judge: ({ uid }, { obstacles }) => {
      const obstacle = obstacles?.get(uid);
      return obstacle?.kind === "keep" ? obstacle : undefined;
    },
  },
  {
    name: "not-in-prune-list",
    judge: ({ ref, uid }, { isPrunable, confirmed }) =>
      isPrunable(ref) || confirmed.has(uid) ? undefined : leaveOver(`${groupKindKey(ref)} is not in the prune list`),
  },
  {
    name: "left-before",
    judge: ({ key, ref, uid }, { isUnlisted, missing, confirmed }) =>
      isUnlisted?.(ref) === true && missing.of(key).isLeftOver && !confirmed.has(uid)
        ? leaveOver("it left before every kind was pruned")
        : undefined,
  },
  {
    name: "unproven",
    judge: (live, { legacyPrune, confirmed, missing }) => {
      if (live.isProven) return undefined;
      if (legacyPrune === "auto" || confirmed.has(live.uid)) return undefined;
      const reason = "carries the labels but was not applied by Keelson: perhaps a left-over of the addon manager";
      return missing.of(live.key).isLeftOver ? leaveOver(reason) : keep(reason, true);
    },
  },
  {
    name: "behind-a-problem",
    judge: (live, { missing, confirmed, desired }) => {
      if (confirmed.has(live.uid) || desired.isHeld) return undefined;
      const [holder] = missing.holdersOf(live.key);
      return holder === undefined
        ? undefined
        : keep(`it may be in a document that cannot be read: mend the file ${fileOf(holder)} first`, true);
    },
  },
  {
    name: "source-was-empty",
    judge: (live, { missing, confirmed, desired }) =>
      missing.of(live.key).sinceEmpty && !confirmed.has(live.uid) && !desired.isHeld
        ? keep("the directory was missing or empty when it was last looked for", true)
        : undefined,
  },
  {
    name: "doubtful-source",
    judge: (live, { source, confirmed, desired }) => {
      if (confirmed.has(live.uid) || desired.isHeld) return undefined;
      const reason = source?.doubtOf(live.ref);
      return reason === undefined ? undefined : keep(reason, true);
    },
  },
  {
    name: "just-left",
    judge: (live, { missing, desired, source, now, pruneSettleMs }) => {
      if (desired.isHeld) return undefined;
      const { file, sinceMs } = missing.of(live.key);
      const quietSince = (file === undefined ? undefined : desired.reduced.get(file)) ?? sinceMs;
      const untilMs = Math.max(Math.max(quietSince, sinceMs) + pruneSettleMs, source?.restlessUntil(live.ref) ?? 0);
      return untilMs > now ? { kind: "wait", untilMs } : undefined;
    },
  },
  {
    name: "still-needed",
    judge: ({ uid }, { obstacles, confirmed }) => (confirmed.has(uid) ? undefined : obstacles?.get(uid)),
  },
  {
    name: "holds-declared",
    judge: ({ ref }, { desired, now }) => {
      const within = isContainer(ref) ? declaredWithin(ref, desired) : undefined;
      if (within === undefined) return undefined;
      const { file, line } = within.origin;
      const reason = `${describeRef(within.ref)} would go with it, which ${file}:${line} declares`;
      return { kind: "wait", untilMs: now + INTERVAL_MS, reason };
    },
  },
  {
    name: "switched-off",
    judge: (_live, { isOff }) => (isOff ? keep("prune is switched off") : undefined),
  },
];

function isProtected(live: LiveRecord): boolean {
  if (live.isKeelsonOwn) return true;
  return live.ref.kind === "Namespace" && live.ref.group === "" && SYSTEM_NAMESPACES.has(live.ref.name);
}

/** Problem keys end with a digest behind the last `@`. */
function fileOf(problem: string): string {
  const at = problem.lastIndexOf("@");
  return at < 0 ? problem : problem.slice(0, at);
}

/** The first verdict on an object, with the name of the filter that gave it; undefined: it is to be deleted. */
export function judgePrune(
  live: LiveRecord,
  context: PruneContext,
): { readonly filter: string; readonly verdict: Verdict } | undefined {
  for (const { name, judge } of PRUNE_FILTERS) {
    const verdict = judge(live, context);
    if (verdict !== undefined) return { filter: name, verdict };
  }
  return undefined;
}
