// Builds the engine's input from the version chosen for each add-on: the desired objects, and one policy per add-on for
// pruning its objects. Pure.
import type {
  Declared,
  DesiredInput,
  PendingVersion,
  RemovalHold,
  RemovalPolicies,
  RemovalPolicy,
  RemovalWait,
} from "../../../engine/index.ts";
import { addonOf, isProtecting } from "../../../manifest/index.ts";
import { type Digest, digestOf } from "../../../object/index.ts";
import type { ChartVersion } from "../../../render/index.ts";
import type { PackageView } from "../candidates/package-view.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import { addonNamed } from "../state/addon.ts";
import { declaredOf, keysOf, type Moves, type Objects, pinnedNames } from "./coverage.ts";
import {
  type Decision,
  type Decisions,
  isAwaitingPin,
  type Lagging,
  type RevisionVersion,
  type Stage,
} from "./decide.ts";

/** The parts of a `RemovalPolicy` that can change while the desired objects stay the same. */
export interface RemovalGuards {
  /** Why pruning a package's objects is blocked. Also works for a package that was removed from the source. */
  holdOf(name: string): RemovalHold | undefined;
  /** Whether a package has `spec.mode: Unmanaged`, or had it when it was removed from the source. */
  isOrphaned(name: string): boolean;
  /** Whether a package has `keelson.dev/prune: confirm`, or had it when it was removed from the source. */
  confirmsRemoval?(name: string): boolean;
  isUninstalled?(name: string): boolean;
  /**
   * The kinds in the stored renders of removed packages. The engine searches these kinds for objects to prune. Its saved
   * state may lack them if the last process was killed.
   */
  removedKinds?(): readonly string[];
  passwordsOf?(name: string): RemovalPolicy["passwords"];
  /** Why the add-on's prunes must wait. An undefined `addon` stands for any add-on that is not a package. */
  waitOf(addon: string | undefined): RemovalWait | undefined;
}

interface Context {
  readonly guards: RemovalGuards;
  /** Set if this node's files are outdated. */
  readonly lag?: Lagging | undefined;
}

const NOTHING: DesiredInput = { declared: [], mentioned: [], broken: [], isMissing: false, reduced: new Map() };
const DEFERRED = { state: "progressing", message: "waiting for the end of its pause" } as const;
const PROGRESS = { rendering: "soon", progressing: "waiting", failed: "failed" } as const;
const addonsByRevision = new WeakMap<RevisionVersion["revision"], ReadonlySet<string>>();

/** Builds the engine's input. */
export function desiredInput(
  { directory, decisions, moves = new Map() }: Decided,
  objects: Objects,
  context: Context,
): DesiredInput {
  const isLagging = context.lag !== undefined;
  const { input } = directory.addons;
  const pinnedAs = pinnedNames({ decisions, moves }, objects.source);
  const byName = policiesOf(directory.packages, decisions, context, pinnedInputs(decisions, objects.source, pinnedAs));
  const of: RemovalPolicies["of"] = (addon) => {
    const name = pinnedAs.get(addon ?? "");
    return name === undefined ? byName.of(addon) : { ...byName.of(name), pinnedAs: name };
  };
  const declared = declaredOf(decisions, moves, objects);
  const policies = {
    ...byName,
    of,
    withheld: withheldOf(declared, objects, { decisions, moves }),
    ...(!isLagging && { isProtectedInSource: protectionsIn(objects, directory.packages) }),
  };
  const releases = releasesOf({ directory, decisions });
  const { stage } = decisions.of();
  // If this node's files are older than those applied to the cluster, ignore the files and their errors.
  if (stage === "lagging" || (stage === "pinned" && isLagging))
    return { ...NOTHING, isHeld: stage === "pinned", policies, releases, declared };
  // Report the source's errors to the engine even while all add-ons are pinned to a revision. The engine remembers when it
  // first saw each error. An error that it first saw only after `keelson resume` would look new, and would block the prunes
  // that follow.
  if (stage === "pinned")
    return { ...NOTHING, snapshot: input.snapshot, broken: input.broken, isHeld: true, policies, releases, declared };
  // Compute `isSourceEmpty` from the source's objects, not from `declared`. A pinned add-on has objects even if the
  // directory is missing.
  return { ...input, policies, releases, declared, isSourceEmpty: input.declared.length === 0 };
}

/** See `RemovalPolicies.isProtectedInSource`. */
function protectionsIn(
  objects: Objects,
  packages: readonly PackageView[],
): NonNullable<RemovalPolicies["isProtectedInSource"]> {
  let source: ReadonlyMap<string, Declared> | undefined;
  return ({ key, manifest }) => {
    source ??= new Map(objects.source.flatMap((each) => keysOf(each, objects).map((one) => [one, each])));
    const declared = source.get(key);
    const latest = declared?.manifest ?? manifest;
    const view = packages.find(({ name }) => name === latest.package?.name);
    // Prefer the declared manifest, because only that has the overrides.
    if (declared !== undefined && (view?.rendered === view?.input || isProtecting(latest))) return isProtecting(latest);
    return view?.protects?.(latest);
  };
}

/** See `RemovalPolicies.withheld`. */
function withheldOf(
  declared: DesiredInput["declared"],
  objects: Objects,
  { decisions, moves }: Required<Pick<Decided, "decisions" | "moves">>,
): RemovalPolicies["withheld"] {
  if (declared === objects.source) return undefined;
  const applied = new Set(declared.map((each) => keysOf(each, objects)[0]));
  return new Map(
    objects.source.flatMap((each) => {
      const [keys, addon] = [keysOf(each, objects), moves.get(each)?.addon ?? addonOf(each.manifest)];
      const { version, stage } = decisions.of(addon);
      if (applied.has(keys[0]) || version.kind !== "revision") return [];
      const { isUndone = () => false } = policyOfRevision(addon, version, stage);
      const before = keys.some(isUndone) ? timeOf(version) : Infinity;
      return keys.map((key) => [key, before] as const);
    }),
  );
}

/**
 * Gives each package's release an id, derived from its input (files and values) and its rendered manifests. An upgrade
 * changes the input, and `keelson refresh` changes the rendered manifests.
 */
function releasesOf(decided: Pick<Decided, "directory" | "decisions">): DesiredInput["releases"] {
  const views = new Map(decided.directory.packages.map((view) => [view.name, view]));
  // A chart that runs a revision may be missing from this node's files.
  const stored = decided.decisions.revisions().flatMap(({ renders = {} }) => Object.keys(renders));
  return new Map(
    [...new Set([...views.keys(), ...stored])].flatMap((name) => {
      const { renderId, succeededJobs, state, rendered, input: files } = views.get(name) ?? {};
      // Return no release id while the package's record is waiting for a `sync` step (an update without a render). For a
      // record from an earlier Keelson release, that step adds the `merged` input digest, which could change the id.
      if (state === "rendering" && rendered === files && decided.decisions.of(name).version.kind === "source")
        return [];
      const { id, input } = activeRender(name, decided);
      if (id === undefined || input === undefined) return [];
      return [[name, { id: digestOf([id, input]).slice(-16), succeededJobs: id === renderId ? succeededJobs : [] }]];
    }),
  );
}

/**
 * For each add-on that runs a stored revision, a digest of the objects that the source declares for it. `pinnedAs` maps a
 * renamed add-on to its name in the revision.
 */
function pinnedInputs(
  decisions: Decisions,
  source: Objects["source"],
  pinnedAs: ReadonlyMap<string, string | undefined>,
): ReadonlyMap<string, Digest> {
  const pinned = [...decisions.all].filter(([addon, { version }]) => addon !== "" && version.kind === "revision");
  const digests = new Map(pinned.map(([addon]): [string, string[]] => [addon, []]));
  for (const { manifest } of digests.size === 0 ? [] : source)
    digests.get(pinnedAs.get(addonOf(manifest)) ?? addonOf(manifest))?.push(manifest.digest);
  return new Map([...digests].map(([addon, own]) => [addon, digestOf(own.sort())]));
}

function policiesOf(
  packages: readonly PackageView[],
  decisions: Decisions,
  { guards, lag }: Context,
  pinned: ReadonlyMap<string, Digest>,
): RemovalPolicies {
  const isFollowing = !["pinned", "lagging"].includes(decisions.of().stage);
  const nameless = packages.find(({ name }) => name.endsWith("/"));
  const of = (addon: string): RemovalPolicy => {
    const { version, stage, reason } = decisions.of(addon);
    const view = packages.find(({ name }) => name === addon);
    const isPackage = addonNamed(addon, packages).kind === "package";
    // Call `holdOf` in only two cases: the source's version of the package is active, or the package was removed from the
    // source. A removed package may have delete hooks that must run before its objects are pruned.
    const isRemoved = view === undefined && !staysInstalled(addon, { version, stage }, lag?.revision);
    const hold = isPackage && (isRemoved || version.kind === "source") ? guards.holdOf(addon) : undefined;
    const always = {
      needsConfirmation: needsConfirmation(addon, { version, isRemoved }, guards),
      isPresent: view !== undefined,
      input: view?.input ?? pinned.get(addon),
      hold,
      // Look up the password Secrets only when a prune rule needs them. This code also runs for each desired object.
      passwords: isPackage ? { has: (key: string) => guards.passwordsOf?.(addon)?.has(key) === true } : undefined,
    };
    if (keepsAll({ stage, version })) return { ...always, keep: reason };
    if (version.kind === "revision")
      return { ...always, ...policyOfRevision(addon, version, stage), hasReturned: hasReturned(view, version) };
    const own = view ?? nameless;
    const isUnknown = own !== undefined && own.rendered === undefined;
    return {
      ...always,
      isTakingOver: view?.isTakingOver,
      isUninstalled: guards.isUninstalled?.(addon),
      isHook: view?.isHook,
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
    pinnedTime: of("").pinnedTime,
    keepsData: decisions.some(({ version }) => version.kind === "revision" && version.isAutomatic),
    keep: [...decisions.all.values()].find(({ stage }) => stage === "control-error")?.reason,
  });
  const ofPackages = packages.flatMap((view) => pendingOf(view, decisions.of(view.name)));
  // A fix ends an automatic rollback at the moment at which the prunes of the same change are due. They must wait for it.
  const fixes = [...decisions.all].flatMap(([addon, { isEnding }]): readonly PendingVersion[] => {
    const digest = isEnding && !ofPackages.some((each) => each.addon === addon) ? of(addon).input : undefined;
    const reason = `the new version of ${addon} is being applied`;
    return digest === undefined ? [] : [{ addon, digest, isNew: true, isDelayed: false, state: "soon", reason }];
  });
  return {
    of: (addon) => (addon === undefined ? ofAny() : of(addon)),
    isSuspended: !isFollowing,
    kinds: guards.removedKinds?.(),
    pending: isFollowing ? [...ofPackages, ...fixes] : [],
    pinned: isFollowing ? [...pinned.keys()] : [],
  };
}

/**
 * Whether a package is not being uninstalled although this node's files lack it: a user has pinned a revision that has it, or
 * the files are outdated and those of the `newest` revision have it.
 */
function staysInstalled(name: string, { version, stage }: Decision, newest: Lagging["revision"]): boolean {
  if (version.kind !== "revision") return false;
  if (stage === "pinned" && addonsIn(version.revision).has(name)) return true;
  return (stage === "lagging" ? version.revision : newest)?.source?.packages[name] !== undefined;
}

/** See `RemovalPolicy.needsConfirmation`. The whole package goes if the source or the active revision lacks it. */
function needsConfirmation(
  name: string,
  { version, isRemoved }: Pick<Decision, "version"> & { readonly isRemoved: boolean },
  guards: RemovalGuards,
): boolean {
  const isDropped = isRemoved || (version.kind === "revision" && !addonsIn(version.revision).has(name));
  return isDropped && guards.confirmsRemoval?.(name) === true;
}

/** See `RemovalPolicy.hasReturned`. */
function hasReturned(view: PackageView | undefined, { revision }: RevisionVersion): boolean {
  return view !== undefined && !view.isUninstalled && !addonsIn(revision).has(view.name);
}

/**
 * Whether all prunes of an add-on are blocked. One case is a rejected version whose pin is not stored yet. The add-on then
 * has no desired objects, but its running objects must not count as removed.
 */
function keepsAll(decision: Decision): boolean {
  return decision.stage === "control-error" || isAwaitingPin(decision);
}

function policyOfRevision(addon: string, version: RevisionVersion, stage: Stage): RemovalPolicy {
  const { revision, isAutomatic, covers } = version;
  // A revision stays active after its pin until the source's version is ready. If it lacks the add-on, for example because
  // it replaced a lost one, that is no request to uninstall the add-on.
  const isRequested = ["pinned", "rolled-back", "lagging"].includes(stage);
  if (!isRequested && !addonsIn(revision).has(addon))
    return { unknown: `the new version of ${addon} is not ready yet` };
  return {
    keepsData: isAutomatic,
    pinnedTime: isRequested && stage !== "lagging" ? timeOf(version) : undefined,
    isReviewed: !isAutomatic && stage !== "lagging",
    // Once the pin has ended, the rollback removes nothing more: the source's version may declare the object again.
    isUndone: (key) =>
      isRequested && covers?.includes(key) !== false && !revision.contents.some((each) => each.key === key),
  };
}

/** A revision's time with the precision of a `creationTimestamp`: whole seconds since the epoch. */
function timeOf({ revision }: RevisionVersion): number {
  return Math.floor(Date.parse(revision.time) / 1_000);
}

/** Cached, because the engine asks for a policy once for each desired object. */
function addonsIn(revision: RevisionVersion["revision"]): ReadonlySet<string> {
  const addons = addonsByRevision.get(revision) ?? new Set(revision.contents.map(({ manifest }) => addonOf(manifest)));
  addonsByRevision.set(revision, addons);
  return addons;
}

function pendingOf(view: PackageView, { version, stage, reason: why }: Decision): readonly PendingVersion[] {
  const { name: addon, input: digest, waitsFor, mayDeclare } = view;
  const { state, message = "it is being rendered" } = view.isDeferred ? DEFERRED : view;
  if (state === "current" || state === "unmanaged" || waitsFor === "orphaning") return [];
  if (isRefreshing(view)) return [];
  // If the package's new version is not rendered yet, assume that it has new objects: any object may have moved into it.
  const isNew =
    view.rendered === undefined || view.isGrowing === true || (state === "rendering" && version.kind === "source");
  if (version.kind !== "source" && !isNew) return [];
  const pending = { addon, digest, isNew, mayDeclare };
  // Report a pinned package as failed instead of in progress, because it stays pinned until a user acts.
  if (stage === "pinned" || waitsFor === "rejected") {
    const reason =
      stage === "pinned" ? `package ${addon} is ${why}` : `package ${addon} has a rejected version: ${why}`;
    return [{ ...pending, isDelayed: false, state: "failed", reason }];
  }
  const reason = `package ${addon} ${state === "failed" ? "failed" : "is in progress"}: ${message}`;
  return [{ ...pending, isDelayed: waitsFor === "dependency", state: PROGRESS[state], reason }];
}

/**
 * Whether a package waits to be upgraded to the files that it already runs. That is no part of any change of the source,
 * unless the upgrade to those files has not finished its hooks.
 */
function isRefreshing({ rendered, input, isDeferred, waitsFor, owesHooks, stage = "" }: PackageView): boolean {
  const isWaiting = waitsFor === "dependency" || waitsFor === "pause" || stage.startsWith("pre-");
  return rendered === input && isDeferred !== true && owesHooks !== true && isWaiting;
}

/** A snapshot of the source, with the version that was chosen for each add-on. */
export interface Decided {
  readonly directory: AddonSnapshot;
  readonly decisions: Decisions;
  /** Default: none. */
  readonly moves?: Moves;
  /** The rollback or `keelson resume` that led to these decisions; undefined if a change in the source did. */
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

/**
 * Identifies the stored rendered manifests of an add-on's active version: their id, and a digest of the files and values
 * that they were rendered from.
 */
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
