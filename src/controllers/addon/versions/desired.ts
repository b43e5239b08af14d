// Builds the engine's input from a set's decisions: the desired objects, and one removal policy per add-on. Pure.
import type {
  DesiredInput,
  PendingVersion,
  RemovalHold,
  RemovalPolicies,
  RemovalPolicy,
  RemovalWait,
} from "../../../engine/index.ts";
import { digestOf } from "../../../object/index.ts";
import type { ChartVersion } from "../../../render/index.ts";
import type { PackageView } from "../candidates/package-view.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import { addonNamed } from "../state/addon.ts";
import { declaredOf, type Moves, type Objects, pinnedNames } from "./coverage.ts";
import type { Decision, Decisions, RevisionVersion, Stage } from "./decide.ts";

/** The parts of a removal policy that change while the desired objects stay the same. */
export interface RemovalGuards {
  /** Why a package's prunes are held. Also works for a removed package. */
  holdOf(name: string): RemovalHold | undefined;
  /** Whether a package is `Unmanaged`, or was when it was removed. */
  isOrphaned(name: string): boolean;
  passwordsOf?(name: string): RemovalPolicy["passwords"];
  /** Why the add-on's prunes must wait. An undefined `addon` stands for any add-on that is not a package. */
  waitOf(addon: string | undefined): RemovalWait | undefined;
}

const NOTHING: DesiredInput = { declared: [], mentioned: [], broken: [], isMissing: false, reduced: new Map() };
const PROGRESS = { rendering: "soon", progressing: "waiting", failed: "failed" } as const;

/** Builds the engine's input. */
export function desiredInput(
  { directory, decisions, moves = new Map() }: Decided,
  objects: Objects,
  guards: RemovalGuards,
): DesiredInput {
  const { input } = directory.addons;
  const [byName, pinnedAs] = [policiesOf(directory.packages, decisions, guards), pinnedNames(moves, objects.source)];
  const policies: RemovalPolicies = { ...byName, of: (addon) => byName.of(pinnedAs.get(addon ?? "") ?? addon) };
  const releases = releasesOf({ directory, decisions });
  const { stage } = decisions.of();
  const declared = declaredOf(decisions, moves, objects);
  // On a lagging node, ignore the local files and their errors.
  if (stage === "lagging") return { ...NOTHING, policies, releases, declared };
  // Report the source's errors to the engine even while the set is pinned. An error holds only the prunes of objects that
  // disappeared after it began, so errors that the engine already knows do not hold the prunes that follow a resume.
  if (stage === "pinned")
    return { ...NOTHING, snapshot: input.snapshot, broken: input.broken, isHeld: true, policies, releases, declared };
  // Compute `isSourceEmpty` from the source's objects, not from `declared`. A pinned add-on has objects even if the
  // directory is missing.
  return { ...input, policies, releases, declared, isSourceEmpty: input.declared.length === 0 };
}

/**
 * Gives each package's release an id, derived from its input and its render. An upgrade changes the input, and `keelson
 * refresh` changes the render.
 */
function releasesOf(decided: Pick<Decided, "directory" | "decisions">): DesiredInput["releases"] {
  return new Map(
    decided.directory.packages.flatMap(({ name, renderId, succeededJobs, state, rendered, input: files }) => {
      // Give the release no id while its record is being updated without a render. A record from an earlier Keelson release
      // stores no merged input, so the id could still change.
      if (state === "rendering" && rendered === files && decided.decisions.of(name).version.kind === "source")
        return [];
      const { id, input } = activeRender(name, decided);
      if (id === undefined || input === undefined) return [];
      return [[name, { id: digestOf([id, input]).slice(-16), succeededJobs: id === renderId ? succeededJobs : [] }]];
    }),
  );
}

function policiesOf(packages: readonly PackageView[], decisions: Decisions, guards: RemovalGuards): RemovalPolicies {
  const isFollowing = !["pinned", "lagging"].includes(decisions.of().stage);
  const nameless = packages.find(({ name }) => name.endsWith("/"));
  const of = (addon: string): RemovalPolicy => {
    const { version, stage, reason } = decisions.of(addon);
    const view = packages.find(({ name }) => name === addon);
    const isPackage = addonNamed(addon, packages).kind === "package";
    // Ask whether a package's prunes are held if the source's version is active. For a removed package, always ask, because
    // it may have delete hooks.
    const hold = isPackage && (view === undefined || version.kind === "source") ? guards.holdOf(addon) : undefined;
    const always = {
      isPresent: view !== undefined,
      input: view?.input,
      hold,
      passwords: isPackage ? guards.passwordsOf?.(addon) : undefined,
    };
    if (stage === "control-error") return { ...always, keep: reason };
    if (version.kind === "revision") return { ...always, ...policyOfRevision(version, stage) };
    const own = view ?? nameless;
    const isUnknown = own !== undefined && own.rendered === undefined;
    return {
      ...always,
      isTakingOver: view?.isTakingOver,
      wait: guards.waitOf(addon),
      orphan: isPackage && guards.isOrphaned(addon) ? `package ${addon} is Unmanaged` : undefined,
      unknown: isUnknown
        ? `package ${addon} has no stored render: ${own.message ?? "it is being rendered"}`
        : undefined,
    };
  };
  // The policy for an object whose add-on is unknown. It may belong to any add-on, so every add-on's restrictions apply.
  const ofAny = (): RemovalPolicy => ({
    wait: guards.waitOf(undefined),
    keepsData: decisions.some(({ version }) => version.kind === "revision" && version.isAutomatic),
    keep: [...decisions.all.values()].find(({ stage }) => stage === "control-error")?.reason,
  });
  return {
    of: (addon) => (addon === undefined ? ofAny() : of(addon)),
    isSuspended: !isFollowing,
    pending: isFollowing ? packages.flatMap((view) => pendingOf(view, decisions.of(view.name))) : [],
  };
}

function policyOfRevision({ revision, isAutomatic, covers }: RevisionVersion, stage: Stage): RemovalPolicy {
  return {
    keepsData: isAutomatic,
    isReviewed: !isAutomatic && stage !== "lagging",
    isUndone: (key) => covers?.includes(key) !== false && !revision.contents.some((each) => each.key === key),
  };
}

function pendingOf(view: PackageView, { version, stage, reason: why }: Decision): readonly PendingVersion[] {
  const { name: addon, input: digest, state, message = "it is being rendered", waitsFor } = view;
  if (state === "current" || state === "unmanaged" || waitsFor === "orphaning") return [];
  // Assume that an unrendered package has new objects, because any object may have moved into it.
  const isNew =
    view.rendered === undefined || view.isGrowing === true || (state === "rendering" && version.kind === "source");
  if (version.kind !== "source" && !isNew) return [];
  // Report a pinned package as failed instead of in progress, because a pin lasts until a user acts.
  if (stage === "pinned" || waitsFor === "rejected")
    return [{ addon, digest, isNew, isDelayed: false, state: "failed", reason: `package ${addon} is ${why}` }];
  const reason = `package ${addon} ${state === "failed" ? "failed" : "is in progress"}: ${message}`;
  return [{ addon, digest, isNew, isDelayed: waitsFor === "dependency", state: PROGRESS[state], reason }];
}

/** A state of the source, with the versions that were chosen for it. */
export interface Decided {
  readonly directory: AddonSnapshot;
  readonly decisions: Decisions;
  /** Default: none. */
  readonly moves?: Moves;
  /** The rollback or resume that led to these decisions; undefined if a change of the source did. */
  readonly cause: string | undefined;
}

/** The chart of an add-on's active version. */
export function activeChart(
  addon: string,
  { directory, decisions }: { readonly directory: Pick<AddonSnapshot, "packages">; readonly decisions: Decisions },
): ChartVersion | undefined {
  const { version } = decisions.of(addon);
  if (version.kind === "revision") return version.revision.charts?.[addon];
  return directory.packages.find(({ name }) => name === addon)?.chart;
}

/** The stored render of an add-on's active version: its id, and the key of its input. */
export function activeRender(
  addon: string,
  { directory, decisions }: Pick<Decided, "directory" | "decisions">,
): { readonly id: string | undefined; readonly input: string | undefined } {
  const { version } = decisions.of(addon);
  if (version.kind === "revision")
    return { id: version.revision.renders?.[addon], input: version.revision.inputs?.[addon] };
  const view = directory.packages.find(({ name }) => name === addon);
  return { id: view?.renderId, input: view?.keys?.rendered };
}
