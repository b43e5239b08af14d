// Decides which version of an add-on is active, and why. The daemon, `apply` and `plan` all decide through this module.
// Pure.
import type { Revision } from "../../../history/index.ts";
import type { Digest } from "../../../object/index.ts";
import { describeRollback, type Pin, type Rejections } from "../state/control.ts";

/** A version of an add-on: where the objects that the engine reconciles come from. */
export type Version =
  /** The version in the source: plain manifest files, or a package's current rendered manifests, with overrides applied. */
  | { readonly kind: "source" }
  | RevisionVersion
  /** The version's objects cannot be read, so Keelson writes none of the add-on's objects. */
  | { readonly kind: "unknown" };

/** An add-on's version in a stored revision. `isAutomatic` is true for an automatic rollback, which no user has reviewed. */
export interface RevisionVersion {
  readonly kind: "revision";
  readonly revision: Revision;
  readonly isAutomatic: boolean;
  /** See `Pin.objects`. */
  readonly covers?: readonly string[] | undefined;
  /** See `Pin.aliases`. */
  readonly aliases?: readonly string[] | undefined;
}

/** The cluster's stored state for one add-on. */
export interface AddonRecord {
  /** The add-on's name. "" stands for all add-ons that have no record of their own. */
  readonly addon?: string;
  readonly active: Version;
  /** The rollback of this add-on, or of all add-ons. Undefined if the pinned revision cannot be read. */
  readonly pin?: (Pin & { readonly version: RevisionVersion }) | undefined;
  /** Set if an entry in the control ConfigMap may affect the add-on, and is invalid or names an unreadable revision. */
  readonly controlError?: string | undefined;
  /** The digest of the add-on's last healthy version. */
  readonly healthy?: Digest | undefined;
  /** The digests of versions that were rolled back automatically, and that no user has allowed again with `keelson resume`. */
  readonly rejected: readonly Digest[];
  /** The digests of versions that were rolled back automatically, but that a user has allowed again with `keelson resume`. */
  readonly resumed?: readonly Digest[];
  /** See `Rejections.members`. */
  readonly members?: Rejections["members"];
}

/** The source's version of one add-on. */
export interface Candidate {
  readonly stage: Extract<
    Stage,
    "current" | "failed" | "taking-over" | "waiting" | "paused" | "rendering" | "hooks" | "orphaning" | "unmanaged"
  >;
  readonly reason?: string | undefined;
  /**
   * True if all manifests of this version are known and its pre-install or pre-upgrade hooks have succeeded. Its
   * post-install or post-upgrade hooks may still be running, and may fail.
   */
  readonly isReady: boolean;
  /** Undefined if the add-on is missing, or one of its files is invalid or empty. */
  readonly digests?: CandidateDigests | undefined;
  /** True if the package is not rendered, because a version with the same files and values was rolled back before. */
  readonly isRefused?: boolean;
  /**
   * For a pinned package that is not ready or has no `digests`: what identifies its version. Empty if its files or values
   * are invalid, or fail to render.
   */
  readonly keys?: readonly (Digest | undefined)[];
  /** The package is missing from the source, or is returning to it and may be incomplete. It is not uninstalled yet. */
  readonly isAway?: boolean | undefined;
  /** True if the rolled-back add-on has become a package with another name, which changes all of its digests. */
  readonly isRepackaged?: boolean;
  /** True if an object that the add-on has lost may be in another package, whose new version is about to become active. */
  readonly isMoving?: boolean;
  /** See `PackageView.isPaused`. */
  readonly isPaused?: boolean | undefined;
}

/** The digests used to compare the source's version with the last healthy version and with rolled-back versions. */
interface CandidateDigests {
  /** A digest of the add-on's objects and, for a package, of the files and values that they were rendered from. */
  readonly input: Digest;
  /**
   * Like `input`, but each object counts towards the add-on that declares it, even if a rollback assigns it to another
   * add-on. An automatic rollback stores this digest.
   */
  readonly declared?: Digest | undefined;
  /** The digest of the objects alone. */
  readonly version: Digest;
  /** The digest of only the files and values that a package is rendered from. It is known before rendering. */
  readonly key?: Digest | undefined;
  /**
   * The digest of a chart's rendered manifests and overrides. Unlike `version`, it does not change when chart values are
   * later treated as secret and masked. For another package, the digest of its objects, whichever files have them.
   */
  readonly render?: Digest | undefined;
  /**
   * Short digests of objects' contents, used to detect that objects have only moved; undefined for a chart.
   * - `members`: the add-on's objects.
   * - `moved`: the objects that have moved into or out of any rolled-back add-on.
   */
  readonly objects?: Readonly<Record<"members" | "moved", readonly string[]>> | undefined;
}

/** The inputs of {@link decide} that are the same for all add-ons. */
export interface Facts {
  /** Set if this node's copy of the source is older than the one that was applied to the cluster. Has the newest revision. */
  readonly lag?: Lagging | undefined;
  /** True if the source has stopped changing. Until then, an upgrade may have arrived only in part. */
  readonly isSettled: boolean;
}

/** Details for a node whose copy of the source is older than the one that was applied to the cluster. */
export interface Lagging {
  readonly reason: string;
  /** The newest revision; undefined if it cannot be read. */
  readonly revision: Revision | undefined;
  /** The add-ons that have changed since that revision, or may have. */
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
  /** Set if `version` replaces `AddonRecord.active`. The change is stored before the version is applied. */
  readonly activates?: true | undefined;
  /** The change that the leader writes to the control ConfigMap. */
  readonly action?: "pin" | "unpin" | "retarget" | undefined;
  /** True if an automatic rollback ends as soon as the files have stopped changing. */
  readonly isEnding?: boolean;
  /** For `retarget`: if the source contains a rejected version, its digests. `keelson resume` will retry that version. */
  readonly retried?: readonly Digest[];
}

/** The source's version. */
export const SOURCE: Version = { kind: "source" };
/** A version that cannot be read. */
export const UNKNOWN: Version = { kind: "unknown" };

const PAUSED: Candidate = { stage: "paused", reason: "waiting for the end of its pause", isReady: false };

/** Chooses the active version. Implements the table in docs/reference/versions.md, where the first matching row wins. */
export function decide(record: AddonRecord, candidate: Candidate, facts: Facts): Decision {
  const overruled = overrule(record, facts);
  // While the add-on is paused, do not store a pinned revision as the active version. The pause keeps that revision from
  // being applied, so the previous version stays active.
  if (overruled !== undefined)
    return {
      ...overruled,
      ...(candidate.isPaused === true && { activates: undefined }),
      ...(overruled.stage === "pinned" && facts.lag === undefined && retargeting(record, candidate)),
    };
  const { active, pin } = record;
  const isRejected = isRejectedIn(record, candidate);
  // If a paused add-on runs a revision, keep that revision active even though the source's version is ready. The source's
  // version cannot be applied until the pause ends.
  const isDeferred = candidate.isPaused === true && active.kind === "revision" && candidate.isReady && !isRejected;
  const { stage, reason, isReady, isRefused = false } = isDeferred ? PAUSED : candidate;
  // A package with `mode: Unmanaged` has no objects. Count it as a new version anyway, because it is a deliberate change and
  // so should end an automatic rollback.
  const isVersion = candidate.digests !== undefined || stage === "orphaning" || stage === "unmanaged";
  const isFix = isReady && !isRejected && isVersion;
  if (pin !== undefined && !(isFix && facts.isSettled)) {
    return {
      version: pin.version,
      activates: true,
      isEnding: isFix,
      stage: "rolled-back",
      reason: `rolled back to revision ${pin.revision}: ${adviceFor(pin, isDeferred ? PAUSED : candidate)}`,
      ...retargeting(record, candidate),
    };
  }
  const refusal = { action: "pin", stage: "rolled-back", reason: "this version was rolled back before" } as const;
  if (isRefused) return { version: active, ...refusal };
  if (!isReady) return { version: versionMeanwhile(active, candidate), stage, reason };
  // Keep a revision that is still active, because it also covers the objects of an add-on that was renamed.
  if (isRejected && record.healthy !== undefined)
    return { version: active.kind === "revision" ? active : UNKNOWN, ...refusal };
  // If a rolled-back package is missing from the source but not uninstalled yet, leave its stored active version unchanged.
  // That version must still be active if the package is added back.
  return { version: SOURCE, activates: candidate.isAway ? undefined : true, action: pin && "unpin", stage, reason };
}

/**
 * Handles the cases in which the source's version does not matter: an error in the control ConfigMap, a user's rollback,
 * and a node with outdated files. In these cases, the add-on is not rendered and runs no hook. Returns undefined otherwise.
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

/**
 * The version to reconcile until the source's version is ready. A removed package that returns has no objects until it is
 * complete. Declaring those of its active revision would end their need for a confirmation, which neither a plan nor a
 * leader that starts a moment later would do.
 */
function versionMeanwhile(active: Version, { isAway, stage, isPaused }: Candidate): Version {
  return isAway === true && stage === "rendering" && isPaused !== true ? SOURCE : active;
}

/** What must happen before an automatic rollback ends. */
function adviceFor({ addon }: Pin, { isReady, isRefused = false, reason }: Candidate): string {
  if (!isReady && !isRefused && reason !== undefined) return reason;
  // If `isRefused` is true, the package is not rendered at all, so an override of its objects cannot fix it.
  return `fix its files or ${isRefused ? "values" : "overrides"}, or retry without automatic rollback: keelson resume ${addon}`;
}

/**
 * Returns the action `retarget` if the add-on's list of blocked versions is outdated. `keelson resume` only removes the pin,
 * so afterwards only that list keeps a rejected version from being applied. The list must therefore contain every rejected
 * version except the one in the source, which the user may want to retry.
 */
function retargeting({ pin, rejected }: AddonRecord, candidate: Candidate): Pick<Decision, "action" | "retried"> {
  const { isReady, digests, keys = [] } = candidate;
  const own = isReady && digests ? [digests.input, digests.declared, digests.render, digests.key] : keys;
  if (own.every((each) => each === undefined)) return {};
  // The source's version may have been rejected under another name of the add-on. The pin then does not list it yet.
  const all = [...new Set(pin?.unresumed && [...pin.unresumed, ...rejected.filter((each) => own.includes(each))])];
  const isOutdated = all.some((each) => own.includes(each) === rejected.includes(each));
  return isOutdated ? { action: "retarget", retried: all.filter((each) => own.includes(each)) } : {};
}

/** Whether the source differs from one of the rejected versions only in that objects have moved between add-ons. */
function hasOnlyMoved(rejected: Rejections["members"] = [], { digests, isRepackaged, isMoving }: Candidate): boolean {
  const [members, moved] = [new Set(digests?.objects?.members), new Set(digests?.objects?.moved)];
  return rejected.some((before) => {
    const left = before.filter((each) => !members.has(each));
    const added = [...members].filter((each) => !before.includes(each));
    const isMoved = (each: string): boolean => moved.has(each);
    const areAllFound = added.every(isMoved) && (isMoving === true || left.every(isMoved));
    return areAllFound && (left.length + added.length > 0 || (isRepackaged === true && members.size > 0));
  });
}

/**
 * Whether the source's version is one that was rolled back automatically. False if a user retried that version with
 * `keelson resume` and it then became healthy.
 */
function isRejectedIn({ pin, rejected, resumed = [], healthy, members }: AddonRecord, candidate: Candidate): boolean {
  const { digests } = candidate;
  if (digests === undefined || digests.version === healthy) return false;
  const isIt = (each: Digest): boolean => [digests.input, digests.declared, digests.render].includes(each);
  if (pin?.rejected !== undefined)
    return [...pin.rejected, ...rejected, ...resumed].some(isIt) || hasOnlyMoved(members, candidate);
  return rejected.some(isIt) && !resumed.includes(digests.key ?? "");
}

/** Whether a rejected version has returned, and the pin that replaces it is not stored yet. Nothing is written meanwhile. */
export function isAwaitingPin({ stage, version }: Decision): boolean {
  return stage === "rolled-back" && version.kind === "unknown";
}

/** Whether a new version is being prepared or is waiting, and has not failed. */
export function isUnderWay({ stage }: Pick<Decision, "stage">): boolean {
  return ["taking-over", "waiting", "paused", "rendering", "hooks", "orphaning"].includes(stage);
}

/** The version chosen for each add-on. The key "" stands for all add-ons that have no `AddonRecord` of their own. */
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

  /** The stored revisions that add-ons run, each once. */
  revisions(): readonly Revision[] {
    const all = [...this.all.values()].flatMap(({ version }) => (version.kind === "revision" ? version.revision : []));
    return [...new Set(all)];
  }

  /** The add-ons whose decision has this `stage`. */
  in(stage: Stage): ReadonlySet<string> {
    return new Set([...this.all].flatMap(([addon, each]) => (each.stage === stage ? [addon] : [])));
  }
}
