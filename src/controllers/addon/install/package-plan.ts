import type { HookEvent, PackageRecord, Render } from "../../../history/index.ts";
import { type ManifestObject, treeOf } from "../../../manifest/index.ts";
import { type Digest, formatPath } from "../../../object/index.ts";
import type { ChartVersion } from "../../../render/index.ts";
import { type FoundPackage, inputPartsOf, type ValueChange, valueChanges, valueLeaves } from "../../../source/index.ts";
import { inputKey } from "../versions/digests.ts";
import { isSameRender } from "./kept-versions.ts";
import { isSuperseded, obstacleOf, waitsForUnpause } from "./next-step.ts";
import { identityOf, missingFrom } from "./object-identity.ts";
import type { PackageState } from "./package-view.ts";
import { isLeftPassword, passwordsLeftBy } from "./passwords.ts";
import { mergedOf, synced } from "./record-sync.ts";
import { afterHooks, hookNames, hooksToRun, isRemoval, latestOf, postEventOf } from "./records.ts";

/** The steps that reconciling a chart would run, apart from applying its objects. */
export interface PackagePlan {
  readonly name: string;
  /** `migrate` takes over an installed chart: either its Helm release, or its objects if there is no release. */
  readonly action: "install" | "upgrade" | "migrate" | "uninstall";
  readonly chart: ChartVersion;
  /** The digest of the chart's files and values. */
  readonly input?: Digest;
  readonly from?: ChartVersion;
  /** The keys whose values change. Absent if no value changes, or if an older Keelson release stored the active render. */
  readonly values?: readonly ValueChange[];
  /** Set if the chart, patches and images are unchanged, so that only values can differ. */
  readonly isOnlyValues?: true;
  /** The hooks that would run, in order: `pre-upgrade Job migrate`. */
  readonly hooks: readonly string[];
  /** The fields that get new generated values: `Secret db: data.password`. */
  readonly generated: readonly string[];
  /** The fields in `generated` whose current value is replaced. Absent if there are none. */
  readonly replaced?: readonly string[];
  /**
   * The objects that are pruned after the upgrade, such as `Deployment web`. Omits those that already have a prune step in
   * the plan. An object has no such step if the package is paused, or if the object is not taken over yet.
   */
  readonly dropped?: readonly string[];
  /** Set if the render or a hook has failed. The plan then lacks the changes that would follow. */
  readonly failed?: true;
  /** Set if the add-on is paused: the plan runs only after the pause ends. */
  readonly paused?: true;
}

/** The plan for one package. Undefined if the package is not a chart, or has nothing to do. Pure. */
export function planOf(state: PackageState, previewed: PackageRecord): PackagePlan | undefined {
  const [{ record, situation, error }, { name, run }, render] = [state, previewed, latestOf(previewed)];
  const { found, isFollowing, isPaused } = situation;
  // No hook runs while the package is pinned.
  if (!isFollowing || render?.chart === undefined) return undefined;
  if (found === undefined ? !isRemoval(run) : isUnchanged(record, previewed)) return undefined;
  // The files have changed but were not rendered, for example because they are rejected. The remaining hooks will not run.
  const isStored = render === latestOf(record) && run?.id === record.run?.id;
  if (isStored && found !== undefined && isSuperseded(record, situation)) return undefined;
  const events = eventsOf(previewed);
  return {
    name,
    chart: render.chart,
    ...(found === undefined
      ? { action: "uninstall", generated: [] }
      : changeOf(render, previewed, { ...state, found })),
    ...((error ?? run?.failure) !== undefined && { failed: true }),
    ...(isPaused && { paused: true }),
    hooks: hookNames(render, events).slice(run?.done),
  };
}

/** The events whose hooks have yet to run. */
function eventsOf({ run, next }: PackageRecord): readonly HookEvent[] {
  if (run?.event === "pre-delete") return ["pre-delete", "post-delete"];
  return run === undefined ? [] : [run.event, ...(next === undefined ? [] : [postEventOf(run.event)])];
}

/** What an installation, an upgrade or a take-over changes. `render` is the newest render of `previewed`. */
function changeOf(
  render: Render,
  previewed: PackageRecord,
  { record, situation, found }: PackageState & { readonly found: FoundPackage },
): Omit<PackagePlan, "name" | "chart" | "hooks"> {
  const isMigrating = previewed.isMigrating === true;
  const before = isMigrating ? previewed.active : record.active;
  const action = render.isUpgrade === true ? "upgrade" : "install";
  // Include the Secrets among the hooks that will run, because running a hook replaces its object.
  const hooks = eventsOf(previewed).flatMap((event) => hooksToRun(render, event));
  const written = [...render.objects, ...new Set(hooks.filter(({ kind }) => kind === "Secret"))];
  const replaced = generatedIn(
    written,
    (object, field) =>
      render.isEnsureExists !== true && (hasField(before, object, field) || isLeftPassword(record, object)),
  );
  const dropped = isMigrating || situation.isPaused ? missingFrom(render.objects, before?.objects) : [];
  return {
    action: isMigrating ? "migrate" : action,
    input: inputKey(mergedOf(found)),
    ...(before?.chart && { from: before.chart }),
    ...changesOfValues(before, found),
    generated: generatedIn(written),
    ...(replaced.length > 0 && { replaced }),
    ...(dropped.length > 0 && { dropped: dropped.map(({ kind, name }) => `${kind} ${name}`) }),
  };
}

/**
 * Whether a preview found nothing to do. True if no hook would run, and the previewed render is already in the stored
 * record, as its active render or as an earlier one.
 */
function isUnchanged(record: PackageRecord, previewed: PackageRecord): boolean {
  const { run, active } = previewed;
  const isStored = [record.active, ...(record.earlier ?? [])].some(
    (each) => each?.id !== undefined && isSameRender(each, active),
  );
  return run === undefined && (previewed === record || (isStored && record.isInstalled));
}

/**
 * The state that a package will have once the previewed hooks have succeeded. Returns `state` unchanged if a hook has
 * failed, or if Keelson refused to reinstall the package after an uninstall. Pure.
 */
export function stateAfterHooks(state: PackageState, previewed: PackageRecord): PackageState {
  const { found } = state.situation;
  if (previewed.isUninstalled === true || previewed.run?.failure !== undefined) return state;
  if (found === undefined)
    return previewed.run?.event === "pre-delete" ? { ...state, record: afterHooks(previewed, previewed.run) } : state;
  const { name, isRestored, refreshed } = previewed;
  const latest = found.kind === "valid" ? synced(latestOf(previewed), found) : latestOf(previewed);
  // Keep the objects that a paused upgrade would drop. The daemon does not render the upgrade until the pause ends, so the
  // plan must not offer their deletions for confirmation yet.
  const staying = droppedAfterPause(state, previewed);
  const active = latest && staying.length > 0 ? { ...latest, objects: [...latest.objects, ...staying] } : latest;
  // After a revert, the new active render is also still listed in `earlier`. Remove it from that list, as storing the record
  // would. Otherwise the revert would look unfinished, and the plan would keep the pinned revision.
  const earlier = previewed.earlier?.filter((each) => !isSameRender(each, active));
  const leftPasswords = passwordsLeftBy(state.record, active?.objects ?? []);
  const record = { name, isInstalled: true, isRestored, earlier, refreshed, active, leftPasswords };
  return {
    ...state,
    record,
    ...(obstacleOf(state.record, state.situation) === "pause" && { duringPause: state.record }),
  };
}

/** The objects that the previewed upgrade drops, if it waits for the end of a pause. Pure. */
export function droppedAfterPause({ record, situation }: PackageState, previewed: PackageRecord): Render["objects"] {
  const render = latestOf(previewed);
  const waits = waitsForUnpause(render, situation) || obstacleOf(record, situation) === "pause";
  return render && waits ? missingFrom(render.objects, record.active?.objects) : [];
}

function generatedIn(
  objects: Render["objects"],
  isMeant = (_object: ManifestObject, _field: string) => true,
): string[] {
  return objects.flatMap((object) =>
    (object.generated?.fields ?? []).flatMap((field) =>
      isMeant(object, field) ? `${object.kind} ${object.name}: ${field}` : [],
    ),
  );
}

/** Whether a render's version of an object has a field. A list counts as one field. */
function hasField(render: Render | undefined, object: ManifestObject, field: string): boolean {
  const earlier = [...(render?.objects ?? []), ...(render?.hooks ?? [])].find(
    (each) => identityOf(each) === identityOf(object),
  );
  const paths = earlier === undefined ? [] : valueLeaves(treeOf(earlier)).map(({ keys }) => formatPath(keys));
  return paths.some((path) => field === path || field.startsWith(`${path}[`));
}

function changesOfValues(
  before: Render | undefined,
  found: FoundPackage,
): Pick<PackagePlan, "values" | "isOnlyValues"> {
  const parts = before?.parts && found.kind === "valid" ? inputPartsOf(found) : undefined;
  if (before?.parts === undefined || parts === undefined) return {};
  const values = valueChanges(before.parts, parts);
  return values.length === 0 ? {} : { values, ...(parts.rest === before.parts.rest && { isOnlyValues: true }) };
}
