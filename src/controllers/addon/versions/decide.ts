// Decides which version of an add-on is active, and why. The daemon, `apply` and `plan` all decide through this module.
// Pure.
import type { Revision } from "../../../history/index.ts";
import type { Digest } from "../../../object/index.ts";
import { describeRollback, type Pin } from "../state/control.ts";

/** A version of an add-on: where the objects that the engine reconciles come from. */
export type Version =
  /** The source's version: plain files, or the active render of a package, with their overrides. */
  | { readonly kind: "source" }
  | RevisionVersion
  /** The objects cannot be read, so nothing is written to the add-on. */
  | { readonly kind: "unknown" };

/** An add-on's version in a revision. `isAutomatic` is true for an automatic rollback, which no user has reviewed. */
export interface RevisionVersion {
  readonly kind: "revision";
  readonly revision: Revision;
  readonly isAutomatic: boolean;
  /** See `Pin.objects`. */
  readonly covers?: readonly string[] | undefined;
}

/** The cluster's stored state for one add-on. */
export interface AddonRecord {
  /** The add-on's name. "" stands for all add-ons that have no record of their own. */
  readonly addon?: string;
  readonly active: Version;
  /** The add-on's own pin, or the pin of the whole set. Undefined if the pinned revision cannot be read. */
  readonly pin?: (Pin & { readonly version: RevisionVersion }) | undefined;
  /** Set if a control entry that may affect the add-on is invalid, or names a revision that cannot be read. */
  readonly controlError?: string | undefined;
  /** The digest of the add-on's last healthy version. */
  readonly healthy?: Digest | undefined;
  /** Inputs that were rolled back automatically, and that no user has resumed since. */
  readonly rejected: readonly Digest[];
  /** The rejected inputs that a user has resumed. */
  readonly resumed?: readonly Digest[];
}

/** The source's version of one add-on. */
export interface Candidate {
  readonly stage: Extract<
    Stage,
    "current" | "failed" | "taking-over" | "waiting" | "paused" | "rendering" | "hooks" | "orphaning" | "unmanaged"
  >;
  readonly reason?: string | undefined;
  /**
   * True if the candidate's objects are complete and its pre hooks have succeeded. Post hooks may still be running, or
   * fail.
   */
  readonly isReady: boolean;
  /** Undefined if the add-on is missing, or one of its files is invalid or empty. */
  readonly digests?: CandidateDigests | undefined;
  /** True if this input was rolled back before, and is therefore not rendered. */
  readonly isRefused?: boolean;
  /** The package is missing from the source but is not uninstalled yet, so it may return. */
  readonly isAway?: boolean | undefined;
  /** True if the add-on is a chart that a user has paused. */
  readonly isPaused?: boolean | undefined;
}

/** The digests by which a candidate is compared with healthy and rejected versions. */
interface CandidateDigests {
  /** The digest of the input and the objects together. */
  readonly input: Digest;
  /** Like `input`, but without regard to objects that moved during a rollback. An automatic pin stores this digest. */
  readonly declared?: Digest | undefined;
  /** The digest of the objects alone. */
  readonly version: Digest;
  /** The digest of a package's input alone, which is known before rendering. */
  readonly key?: Digest | undefined;
  /**
   * The digest of a chart's render and overrides. Unlike `version`, it does not change when values become secret and are
   * masked.
   */
  readonly render?: Digest | undefined;
  /**
   * Undefined for a chart. `members` has the shortened digest of each object. `moved` is the number of objects that moved
   * into or out of a package; such a move changes an object's digest.
   */
  readonly objects?: { readonly members: readonly string[]; readonly moved: number } | undefined;
}

/** Facts about the whole set. */
export interface Facts {
  /** The newest revision, if this node's source is older than the cluster's. */
  readonly lag?: Lagging | undefined;
  /** True if the source has stopped changing. Until then, an upgrade may have arrived only in part. */
  readonly isSettled: boolean;
}

/** Details for a node whose source is older than the cluster's. */
export interface Lagging {
  readonly reason: string;
  /** The newest revision; undefined if it cannot be read. */
  readonly revision: Revision | undefined;
  /** The add-ons that have changed since that revision. */
  readonly unrecorded?: readonly string[] | undefined;
}

/** Why a version is active, as the single word that the status shows. */
export type Stage =
  | "control-error"
  | "pinned"
  | "lagging"
  | "failed"
  | "rolled-back"
  | "taking-over"
  | "waiting"
  | "paused"
  | "rendering"
  | "hooks"
  | "orphaning"
  | "unmanaged"
  | "current";

/** The result of {@link decide}. */
export interface Decision {
  readonly version: Version;
  readonly stage: Stage;
  readonly reason?: string | undefined;
  /** Set if `version` replaces the record's active version. The change is stored before the version is applied. */
  readonly activates?: true | undefined;
  /** The change that the leader writes to the control ConfigMap. */
  readonly action?: "pin" | "unpin" | undefined;
}

/** The source's version. */
export const SOURCE: Version = { kind: "source" };
/** A version that cannot be read. */
export const UNKNOWN: Version = { kind: "unknown" };

/** Chooses the active version. Implements the table in docs/reference/versions.md, where the first matching row wins. */
export function decide(record: AddonRecord, candidate: Candidate, facts: Facts): Decision {
  const overruled = overrule(record, facts);
  // While the add-on is paused, do not store a pinned revision as the active version. The pause keeps that revision from
  // being applied, so the previous version stays active.
  if (overruled !== undefined) return candidate.isPaused === true ? { ...overruled, activates: undefined } : overruled;
  const { active, pin } = record;
  const { stage, reason, isReady, isRefused = false } = candidate;
  const isRejected = isRejectedIn(record, candidate);
  if (pin !== undefined && (!isReady || isRejected || candidate.digests === undefined || !facts.isSettled)) {
    const next =
      isReady || isRefused || reason === undefined
        ? "fix its files or overrides, or retry without automatic rollback: keelson resume"
        : undefined;
    const advice = next === undefined ? reason : `${next} ${pin.addon}`;
    return {
      version: pin.version,
      activates: true,
      stage: "rolled-back",
      reason: `rolled back to revision ${pin.revision}: ${advice}`,
    };
  }
  const refusal = { action: "pin", stage: "rolled-back", reason: "this version was rolled back before" } as const;
  if (isRefused) return { version: active, ...refusal };
  if (!isReady) return { version: active, stage, reason };
  if (isRejected && record.healthy !== undefined) return { version: UNKNOWN, ...refusal };
  // If a rolled-back package is missing from the source but not uninstalled yet, leave its stored active version unchanged.
  // That version must still be active if the package is added back.
  return { version: SOURCE, activates: candidate.isAway ? undefined : true, action: pin && "unpin", stage, reason };
}

/**
 * Evaluates the rows of the decision table that do not depend on the source: a control error, a user's pin, and a lagging
 * node. If a row matches, the add-on is not rendered and runs no hook.
 */
export function overrule(
  { addon = "", active, pin, controlError }: AddonRecord,
  { lag }: Pick<Facts, "lag">,
): Decision | undefined {
  if (controlError !== undefined) return { version: active, stage: "control-error", reason: controlError };
  if (pin !== undefined && pin.rejected === undefined)
    return { version: pin.version, activates: true, stage: "pinned", reason: `pinned: ${describeRollback(pin)}` };
  if (lag === undefined) return undefined;
  const newest: Version =
    lag.revision === undefined || lag.unrecorded?.includes(addon)
      ? UNKNOWN
      : { kind: "revision", revision: lag.revision, isAutomatic: false };
  return { version: pin?.version ?? newest, stage: "lagging", reason: lag.reason };
}

/** Whether the only change since an automatic rollback is that objects have moved to other add-ons. */
function hasOnlyMoved({ members: before = [] }: Pin, { objects }: CandidateDigests): boolean {
  const { members = [], moved = 0 } = objects ?? {};
  return moved > 0 && members.length + moved === before.length && members.every((each) => before.includes(each));
}

/** Whether the candidate counts as rejected. A rejected version that became healthy after a resume no longer counts. */
function isRejectedIn({ pin, rejected, resumed = [], healthy }: AddonRecord, { digests }: Candidate): boolean {
  if (digests === undefined || digests.version === healthy) return false;
  const isIt = (each: Digest): boolean => [digests.input, digests.declared, digests.render].includes(each);
  if (pin?.rejected !== undefined) return pin.rejected.some(isIt) || hasOnlyMoved(pin, digests);
  return rejected.some(isIt) && !resumed.includes(digests.key ?? "");
}

/** Whether a new version is being prepared or is waiting, and has not failed. */
export function isUnderWay({ stage }: Pick<Decision, "stage">): boolean {
  return ["taking-over", "waiting", "paused", "rendering", "hooks", "orphaning"].includes(stage);
}

/** The decisions of a set, by add-on. The key "" stands for all add-ons that have no record of their own. */
export class Decisions {
  readonly all: ReadonlyMap<string, Decision>;

  constructor(all: ReadonlyMap<string, Decision> = new Map()) {
    this.all = all;
  }

  of(addon = ""): Decision {
    return this.all.get(addon) ?? this.all.get("") ?? { version: SOURCE, stage: "current" };
  }

  some(test: (decision: Decision) => boolean): boolean {
    return [...this.all.values()].some(test);
  }

  /** The add-ons in a stage. */
  in(stage: Stage): ReadonlySet<string> {
    return new Set([...this.all].flatMap(([addon, each]) => (each.stage === stage ? [addon] : [])));
  }
}
