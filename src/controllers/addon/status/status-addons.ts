import type { EngineStatus } from "../../../engine/index.ts";
import { isHeld } from "../../../engine/index.ts";
import { addonOf, versionOfObjects } from "../../../manifest/index.ts";
import { compareText, equalJson, isLongRunning } from "../../../object/index.ts";
import type { OmittedObject } from "../candidates/labels.ts";
import type { PackageView } from "../candidates/package-view.ts";
import { type DesiredRow, rowsByAddon } from "../health/addon-rows.ts";
import type { DependencyReport } from "../health/dependencies.ts";
import type { UpgradeReport } from "../health/upgrade-facts.ts";
import type { AppliedVersion } from "../revisions/applied-before.ts";
import { addonNamed } from "../state/addon.ts";
import type { Moves } from "../versions/coverage.ts";
import { type Decisions, isUnderWay } from "../versions/decide.ts";
import { activeChart } from "../versions/desired.ts";
import type { KnownObjects } from "./status-files.ts";
import { byUrgency } from "./status-files.ts";
import type { AddonStatus, FileState, FileStatus } from "./status-reports.ts";
import { type UnappliedEdit, withUnappliedEdit } from "./unapplied-edits.ts";

/** The data from which each add-on's status is computed. */
export interface AddonsInput {
  /** The statuses of all files, before the list is truncated. */
  readonly files: readonly FileStatus[];
  readonly engine: EngineStatus;
  readonly known: KnownObjects;
  readonly packages: readonly PackageView[];
  readonly decisions: Decisions;
  readonly moves?: Moves | undefined;
  /** The add-ons that have an object which waits for a dependency. */
  readonly delayed?: ReadonlySet<string>;
  /** See {@link mistypedAddons}. */
  readonly mistyped?: ReadonlySet<string>;
  readonly errorDigests?: ReadonlyMap<string, string>;
  /** True if the leader's files are not applied until they have stopped changing. */
  readonly awaitsFiles?: boolean;
  /** What is known about an add-on's last edit without its files. Set if this leader's are outdated. */
  readonly knownEditOf?: ((addon: string) => UnappliedEdit | undefined) | undefined;
  /** The versions that still run in place of those that the newest revision could not apply. */
  readonly appliedBefore?: ReadonlyMap<string, AppliedVersion> | undefined;
  readonly dependencies?: readonly DependencyReport[];
  readonly upgrades?: readonly UpgradeReport[];
  /** Warnings to show in addition to the packages' own warnings. */
  readonly warnings?: readonly (readonly [addon: string, message: string])[] | undefined;
}

type Part = Pick<FileStatus, "state" | "objects" | "converged" | "ready"> & {
  readonly isOutOfSync?: boolean;
  readonly isHeld?: boolean;
};

/** One status for each add-on, by name. Pure. */
export function addonStatuses(input: AddonsInput): readonly AddonStatus[] {
  const { files, engine, known, packages, decisions, mistyped = [] } = input;
  const parts = new Map<string, Part[]>();
  const add = (addon: string | undefined, part: Part): void => {
    if (addon === undefined) return;
    const list = parts.get(addon) ?? [];
    if (list.push(part) === 1) parts.set(addon, list);
  };
  const outOfSync = (state: FileState): Part => ({ state, objects: 0, converged: 0, ready: 0, isOutOfSync: true });
  for (const file of files) add(file.addon, file);
  for (const { addon } of engine.kept.filter(isHeld)) add(addon, { ...outOfSync("failed"), isHeld: true });
  for (const key of [...engine.failures.keys(), ...engine.blocked.keys()]) add(known.addonOf(key), outOfSync("failed"));
  for (const { live, reason } of engine.waiting)
    if (reason !== undefined) add(known.addonOf(live.key), outOfSync("progressing"));
  for (const { step } of engine.paused) add(known.addonOf(step.key), outOfSync("progressing"));
  for (const { addon, filter } of engine.kept) if (filter === "paused") add(addon, outOfSync("progressing"));
  for (const [name, decision] of decisions.all)
    if (name !== "" && isUnderWay(decision)) add(name, outOfSync("progressing"));
  for (const name of [...decisions.in("rolled-back"), ...decisions.in("failed"), ...mistyped].filter(Boolean))
    add(name, outOfSync("failed"));
  for (const name of delayedOf(input)) add(name, outOfSync("progressing"));
  for (const [name, part] of [...unmanagedParts(input), ...emptyParts(input)]) add(name, part);
  for (const [name, own] of parts) if (decisions.of(name).stage === "control-error") own.push(outOfSync("failed"));
  const rows = rowsByAddon(known);
  const warned = warningsByAddon(input);
  return [...parts]
    .sort(([a], [b]) => compareText(a, b))
    .map(([name, own]): AddonStatus => {
      const sum = (count: "objects" | "converged" | "ready"): number =>
        own.reduce((total, part) => total + part[count], 0);
      const [objects, converged, ready] = [sum("objects"), sum("converged"), sum("ready")];
      const state = byUrgency(own)[0]?.state ?? "ready";
      const asDeclared =
        engine.isSynced && converged === objects && state !== "broken" && !own.some(({ isOutOfSync }) => isOutOfSync);
      const warnings = warned.get(name) ?? [];
      const errorDigest = ["broken", "failed"].includes(state) ? input.errorDigests?.get(name) : undefined;
      const held = own.filter((part) => part.isHeld).length;
      const declaring = [...(input.moves ?? [])].flatMap(([{ manifest }, move]) =>
        move.addon === name ? addonOf(manifest) : [],
      );
      const renamedTo = [...new Set(declaring)].filter((other) => !files.some(({ addon }) => addon === other));
      const active = versionOf(name, input, asDeclared);
      return {
        ...addonNamed(name, packages),
        state,
        asDeclared,
        healthy: engine.isSynced && ready === objects,
        objects,
        converged,
        ready,
        ...active,
        ...runningVersion(active, rows.get(name) ?? [], input.appliedBefore?.get(name)),
        ...(renamedTo.length > 0 && { renamedTo }),
        ...(errorDigest && { errorDigest }),
        ...(held > 0 && { held }),
        ...(warnings.length === 0 ? {} : { warnings }),
      };
    })
    .map((each) => (input.knownEditOf ? withUnappliedEdit(each, input.knownEditOf(each.name)) : each));
}

/**
 * The add-ons with an object that was applied earlier, but whose manifest is now skipped because of a mistyped label. The
 * earlier version of that object is still in the cluster.
 */
export function mistypedAddons({ kept }: EngineStatus, omitted: readonly OmittedObject[] = []): ReadonlySet<string> {
  const mentioned = kept.filter(({ filter, live }) => filter === "mentioned" && live.hasApplyEntry);
  const names = new Set(mentioned.map(({ live: { ref } }) => `${ref.kind} ${ref.name}`));
  const mistyped = omitted.filter(({ manifest: { kind, name }, hint }) => hint && names.has(`${kind} ${name}`));
  return new Set(mistyped.map(({ manifest }) => addonOf(manifest)));
}

/** The add-ons that wait for a dependency, or for the leader's files. */
function delayedOf({ delayed, awaitsFiles, files }: AddonsInput): readonly (string | undefined)[] {
  return [...(delayed ?? []), ...(awaitsFiles ? files.map(({ addon }) => addon) : [])];
}

function warningsByAddon({ packages, warnings = [] }: AddonsInput): ReadonlyMap<string, readonly string[]> {
  const all = new Map(packages.map(({ name, warnings: own = [] }) => [name, own]));
  for (const [name, message] of warnings) all.set(name, [...(all.get(name) ?? []), message]);
  return all;
}

/** Which version of an add-on is active, and why. */
function versionOf(
  name: string,
  input: AddonsInput,
  asDeclared: boolean,
): Pick<AddonStatus, "stage" | "message" | "pending" | "blocked" | "hook" | "revision" | "chart" | "nextChart"> {
  const { decisions, packages } = input;
  const { stage, reason, version, activates } = decisions.of(name);
  const view = packages.find((each) => each.name === name);
  const [chart, newest] = [activeChart(name, { directory: input, decisions }), view?.nextChart ?? view?.chart];
  // Check whether the add-on waits for a dependency or has an unhealthy upgrade, even if the source's version is already
  // active. Individual objects may still be waiting, and the upgrade may not be healthy yet.
  const wait = stage === "current" || stage === "waiting" ? describeWait(name, input) : undefined;
  const message =
    stage === "unmanaged" ? describeUnmanaged(asDeclared) : (wait ?? describeUpgrade(name, input) ?? reason);
  const isBlocked = activates === undefined && (stage === "failed" || isUnderWay({ stage }));
  return {
    stage: wait === undefined ? stage : "waiting",
    ...(message !== undefined && { message }),
    ...(stage === "hooks" && view?.hook && { hook: view.hook }),
    ...((isBlocked || input.delayed?.has(name) === true) && { pending: true }),
    ...(isBlocked && { blocked: true }),
    ...(version.kind === "revision" && { revision: version.revision.revision }),
    ...(chart && { chart }),
    ...(newest && !equalJson(newest, chart) && { nextChart: newest }),
  };
}

/** The version that runs. It is the one `before` the active version for as long as that has not reached the workloads. */
function runningVersion(
  { chart, nextChart = chart }: Pick<AddonStatus, "chart" | "nextChart">,
  rows: readonly DesiredRow[],
  before: AppliedVersion | undefined,
): Pick<AddonStatus, "version" | "nextVersion" | "chart" | "nextChart" | "incomplete"> {
  const version = chart?.version ?? versionOfObjects(rows.map(({ desired }) => desired.manifest));
  if (version === undefined) return {};
  const behind = rows.filter(({ desired, live }) => desired.mode === "Reconcile" && live?.applied !== desired.digest);
  if (before === undefined || behind.length === 0) {
    const isRejected = behind.some(({ desired, failure }) => failure !== undefined && isLongRunning(desired.ref));
    return { version, ...(isRejected && { incomplete: true }) };
  }
  if (before.version === version) return { version };
  return {
    version: before.version,
    nextVersion: version,
    ...(before.chart && nextChart && { chart: before.chart, nextChart }),
  };
}

/**
 * Status entries for packages without objects, such as a chart with only hooks. The other entries are derived from file
 * statuses, which these packages do not have.
 */
function emptyParts({ packages }: AddonsInput): readonly (readonly [string, Part])[] {
  const empty = packages.filter(({ state, objects }) => state === "current" && objects.length === 0);
  return empty.map(({ name }) => [name, { state: "ready", objects: 0, converged: 0, ready: 0 }]);
}

/** Status entries for packages with `spec.mode: Unmanaged`. Such a package is in sync once all of its objects are orphaned. */
function unmanagedParts({ decisions, known }: AddonsInput): readonly (readonly [string, Part])[] {
  return [...decisions.in("unmanaged")].map((name) => {
    const isOutOfSync = [...known.objects].some(
      ({ live, decision }) => live?.package === name && decision.kind === "candidate",
    );
    return [name, { state: isOutOfSync ? "progressing" : "ready", objects: 0, converged: 0, ready: 0, isOutOfSync }];
  });
}

function describeUnmanaged(isOrphaned: boolean): string {
  return isOrphaned
    ? "unmanaged: you can remove its folder"
    : "its objects are not all orphaned yet: keep its folder, and end any pause";
}

function describeWait(name: string, { dependencies = [] }: AddonsInput): string | undefined {
  const wait = dependencies.find(({ addon }) => addon === name);
  return wait && `waiting for ${wait.after.join(", ")} since ${wait.since}: ${wait.reason}`;
}

function describeUpgrade(name: string, { upgrades = [] }: AddonsInput): string | undefined {
  const upgrade = upgrades.find(({ addon }) => addon === name);
  if (upgrade?.reason === undefined) return undefined;
  const { revision, rollbackAfter, reason, suspended } = upgrade;
  const outlook =
    suspended === undefined
      ? `it is rolled back to revision ${revision} after ${rollbackAfter} without progress`
      : `it is not rolled back, because ${suspended}`;
  return `the upgrade is not healthy (${reason}); ${outlook}`;
}
