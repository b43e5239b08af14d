// Describes the source's version of one add-on, as input for `decide`. Pure.
import { addonOf } from "../../../manifest/index.ts";
import { parseRefKey } from "../../../object/index.ts";
import type { PackageView } from "../candidates/package-view.ts";
import { type AddonSnapshot, hasInvalidFiles } from "../candidates/pipeline.ts";
import type { Moves, Scopes } from "./coverage.ts";
import type { AddonRecord, Candidate } from "./decide.ts";
import { digestsOf, isVersioned } from "./digests.ts";

const WAITS = { rejected: "waiting", dependency: "waiting", pause: "paused", orphaning: "orphaning" } as const;

/**
 * Describes the source's version of an add-on. Computing its digests iterates over all objects, so they are included only if
 * they are needed: if the add-on is pinned, or has versions that were rolled back automatically.
 */
export function candidateOf(record: AddonRecord, directory: AddonSnapshot, moves: Moves, scopes: Scopes): Candidate {
  const { addon = "", pin, rejected } = record;
  const successor = packageSucceeding(addon, moves);
  if (successor !== undefined)
    return { ...candidateOf({ ...record, addon: successor }, directory, new Map(), scopes), isRepackaged: true };
  const view = directory.packages.find(({ name }) => name === addon);
  const progress = {
    ...progressOf(view),
    ...(view?.isPaused === true && { isPaused: true }),
    ...(pin && view && { keys: keysOf(view, directory) }),
  };
  if (directory.staleOverrides.has(addon))
    return {
      stage: "failed",
      reason: progress.reason ?? "one of its overrides has an error",
      isReady: false,
      isPaused: progress.isPaused,
    };
  if (pin === undefined && rejected.length === 0) return progress;
  const moved = [...moves].flatMap(([each, move]) => (move.addon === addon ? each : []));
  // Some of this add-on's objects may have moved to other add-ons. Find those add-ons, because an error in their files
  // affects this one too. Ignore objects that the version's digest omits, such as a shared Namespace. It belongs to
  // whichever package comes first, so it can move without any edit.
  const declaring = moved.flatMap(({ manifest, mode }) =>
    isVersioned({ kind: manifest.kind, mode }) ? addonOf(manifest) : [],
  );
  if ([...new Set([addon, ...declaring])].some((name) => hasInvalidFiles(name, directory))) return progress;
  const pinned = pin?.version.revision.contents.filter(({ manifest }) => addonOf(manifest) === addon) ?? [];
  if (pinned.some(({ manifest }) => directory.snapshot.blank.has(manifest.origin.file))) return progress;
  // Return no digests for a removed add-on, because it has no new version. An add-on that is missing from the source does
  // not count as removed if it was renamed, or if more than half of its objects have moved to other add-ons.
  const isDeclared =
    moved.some((each) => moves.get(each)?.isRenamed) ||
    directory.addons.input.declared.some(({ manifest }) => addonOf(manifest) === addon);
  if (!isDeclared && 2 * moved.length <= pinned.length) return progress;
  const digests = digestsOf(addon, directory, moves, scopes);
  // Also compute the input digest as if no object had moved between add-ons (`declared`). Merely setting a pin, also of
  // another add-on, can make an object count as moved, which changes the `input` digest. Without `declared`, a rejected
  // version would then look like a new one.
  const declared = moves.size === 0 ? undefined : digestsOf(addon, directory, renameOf(addon, moves))?.input;
  return { ...progress, digests: digests && { ...digests, declared }, isMoving: isMoving(record, directory) };
}

/**
 * See `Candidate.isMoving`. A package that has failed or waits does not count. It may wait for this very add-on, and must not
 * keep a fix from being applied.
 */
function isMoving({ addon, pin }: AddonRecord, { packages }: AddonSnapshot): boolean {
  return packages.some(({ name, state, waitsFor, rendered, input, mayDeclare }) => {
    if (name === addon || rendered === input) return false;
    const runsPreHooks = state === "progressing" && waitsFor === undefined;
    return (
      state === "rendering" || (runsPreHooks && (pin?.objects ?? []).some((key) => mayDeclare?.(parseRefKey(key))))
    );
  });
}

/** See `Candidate.keys`. A package whose post hook has failed is ready, but has an error and therefore no `digests`. */
function keysOf(view: PackageView, directory: AddonSnapshot): NonNullable<Candidate["keys"]> {
  const { name, state, stage, keys } = view;
  if (keys?.files === undefined || (state === "failed" && stage === undefined)) return [];
  if (!progressOf({ ...view, waitsAfterResume: false }).isReady) return [keys.files];
  const digests = state === "failed" || view.waitsAfterResume ? digestsOf(name, directory) : undefined;
  return [digests?.input, digests?.render, digests?.key];
}

/** The moves that assign all objects under a renamed add-on's new name to that add-on. Empty if it was not renamed. */
function renameOf(addon: string, moves: Moves): Moves {
  const own = [...moves].filter(([, move]) => move.addon === addon && move.isRenamed);
  return new Map(own.map(([each, move]) => [each, { ...move, isMerged: false }]));
}

/**
 * If a rolled-back add-on was renamed or converted and is now a package, returns that package's name. The package then
 * provides the add-on's version in the source.
 */
export function packageSucceeding(addon: string, moves: Moves): string | undefined {
  return [...moves].find(([, move]) => move.addon === addon && move.isRenamed)?.[0].manifest.package?.name;
}

/**
 * How far the source's version of an add-on is from being applied. An add-on of plain manifest files is always ready to
 * apply, because each readable document is applied independently.
 */
function progressOf(view: PackageView | undefined): Candidate {
  if (view === undefined) return { stage: "current", isReady: true };
  const { state, message: reason, rendered, input, waitsFor, isTakingOver, isReplaced, waitsAfterResume } = view;
  const isRendered = rendered === input && isReplaced !== true;
  const isReady = state === "unmanaged" || waitsFor === "orphaning" || (isRendered && waitsAfterResume !== true);
  if (isTakingOver === true) return { stage: state === "failed" ? state : "taking-over", reason, isReady: false };
  if (state !== "progressing") return { stage: state, reason, isReady };
  return {
    stage: waitsFor === undefined ? "hooks" : WAITS[waitsFor],
    reason,
    isReady,
    isRefused: waitsFor === "rejected",
  };
}
