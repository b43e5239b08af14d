// Decides which add-ons a new revision lists as unapplied. Pure.
import { isPackageNamespace } from "./addon-changes.ts";
import type { RevisionSummary, SetDifference } from "./revision.ts";
import { addonOfEntry, type RevisionIndex } from "./revision-index.ts";

/** The objects of a new revision that are not applied. */
export interface StuckObjects {
  /** The objects that are not applied because of a pause or a failure, as a map from object key to add-on. Default: none. */
  readonly stuck?: ReadonlyMap<string, string>;
  /** The keys in `stuck` whose objects are paused. Default: none. */
  readonly paused?: readonly string[];
  /** The add-ons with changes that are still queued, and so may turn out to be stuck. Default: none. */
  readonly unfinished?: readonly string[];
  /** The add-ons with a workload that waits for a dependency. The revision has its earlier manifest. Default: none. */
  readonly delayed?: readonly string[];
  /** Whether an object is a workload that keeps running, unlike a Job. Default: none is. */
  readonly isWorkload?: (key: string) => boolean;
}

/** A new revision, compared with the one before it. */
interface Comparison {
  readonly difference: SetDifference;
  readonly index: RevisionIndex;
  readonly before: RevisionSummary | undefined;
  /** The new names of the add-ons that were renamed in between. Default: none. */
  readonly renamed?: ReadonlyMap<string, string> | undefined;
  /** The objects that only wait for their prune. They are no part of a new version, even if `before` lacks them. */
  readonly unpruned?: ReadonlySet<string> | undefined;
  /** See `RevisionSummary.inputs`. Default: none. */
  readonly inputs?: RevisionSummary["inputs"] | undefined;
}

/** Maximum number of unapplied add-ons in a summary. The summary is an annotation, whose size is limited. */
const MAX_UNAPPLIED = 1_000;

/** The add-ons with a paused, failed, queued or delayed object. If such an add-on was unapplied, it stays unapplied. */
export function waitingAddons({ stuck = new Map(), unfinished = [], delayed = [] }: StuckObjects): ReadonlySet<string> {
  return new Set([...stuck.values(), ...unfinished, ...delayed]);
}

/** The fields of a new revision that name its {@link pendingAddons}. */
export function pendingFields(
  objects: StuckObjects,
  comparison: Comparison,
): Pick<RevisionSummary, "unapplied" | "stuckWorkloads"> {
  const unapplied = unappliedAddons(objects, comparison);
  const stuckWorkloads = withStuckWorkloads(objects, comparison, unapplied);
  return { ...(unapplied.length > 0 && { unapplied }), ...(stuckWorkloads.length > 0 && { stuckWorkloads }) };
}

/**
 * The add-ons whose new version is not running. An object is "stuck" if it is paused or has failed. An add-on is included in
 * any of these cases:
 * - It changed, and all its changed objects are stuck.
 * - It has changed workloads, and all of them are stuck or delayed. Other objects, such as ConfigMaps, may have been applied.
 * - It is unchanged, was unapplied in the previous revision, and is one of the {@link waitingAddons}. A chart with the same
 *   input counts as unchanged until a workload is applied, because encrypting values changes its objects too.
 * - This is the first revision, and one of its objects is paused. The first two cases can miss such an add-on, because a
 *   first revision counts every object as changed, even objects that were already in the cluster.
 */
function unappliedAddons(
  objects: StuckObjects,
  { difference, index, before, renamed, unpruned, inputs = {} }: Comparison,
): readonly string[] {
  const [{ stuck = new Map<string, string>(), paused = [], delayed = [], isWorkload = () => false }, waiting] = [
    objects,
    waitingAddons(objects),
  ];
  if (waiting.size === 0) return [];
  const addons = new Set(
    before?.unapplied?.map((addon) => renamed?.get(addon) ?? addon).filter((addon) => waiting.has(addon)),
  );
  const changed = [...difference.added, ...difference.changed].filter((key) => unpruned?.has(key) !== true);
  const withStuckWorkload = new Set([...delayed, ...changed.filter(isWorkload).flatMap((key) => stuck.get(key) ?? [])]);
  const edited = new Set(
    changed.flatMap((key) => {
      const entry = index.entries.get(key);
      return entry === undefined || isPackageNamespace(key, entry) ? [] : addonOfEntry(entry);
    }),
  );
  const begun = delayed.filter((addon) => edited.has(addon) || inputs[addon] !== before?.inputs?.[addon]);
  for (const addon of [...begun, ...changed.flatMap((key) => stuck.get(key) ?? [])]) addons.add(addon);
  for (const key of changed) {
    const entry = index.entries.get(key);
    // A shared Namespace changes whenever another package becomes the first to declare it.
    if (entry === undefined || stuck.has(key) || isPackageNamespace(key, entry)) continue;
    const addon = addonOfEntry(entry);
    const isSameVersion =
      addon in inputs && before?.unapplied?.includes(addon) && inputs[addon] === before.inputs?.[addon];
    if (isWorkload(key) || !(withStuckWorkload.has(addon) || isSameVersion)) addons.delete(addon);
  }
  for (const key of before === undefined ? paused : []) addons.add(stuck.get(key) ?? "");
  return [...addons].sort().slice(0, MAX_UNAPPLIED);
}

/** Computes `RevisionSummary.stuckWorkloads`. `unapplied` is the result of {@link unappliedAddons}. */
function withStuckWorkloads(
  objects: StuckObjects,
  { difference, index, before, renamed, unpruned }: Comparison,
  unapplied: readonly string[],
): readonly string[] {
  const [{ stuck = new Map<string, string>(), isWorkload = () => false }, waiting] = [objects, waitingAddons(objects)];
  if (waiting.size === 0) return [];
  const namesOf = (all: readonly string[] = []): string[] => all.map((addon) => renamed?.get(addon) ?? addon);
  const affected = new Set([...stuck].flatMap(([key, addon]) => (isWorkload(key) ? addon : [])));
  const upgraded = [...difference.added, ...difference.changed]
    .filter((key) => isWorkload(key) && !stuck.has(key) && unpruned?.has(key) !== true)
    .flatMap((key) => index.entries.get(key) ?? [])
    .map(addonOfEntry);
  return [...namesOf(before?.unapplied).filter((addon) => affected.has(addon)), ...namesOf(before?.stuckWorkloads)]
    .filter((addon) => waiting.has(addon) && !unapplied.includes(addon) && !upgraded.includes(addon))
    .sort()
    .slice(0, MAX_UNAPPLIED - unapplied.length);
}

/** The add-ons whose workloads still have an earlier version. Once one of them stops waiting, a further revision records that. */
export function pendingAddons(summary: RevisionSummary | undefined): readonly string[] {
  return [...(summary?.unapplied ?? []), ...(summary?.stuckWorkloads ?? [])];
}

/** The last of these revisions in which a render of the chart was applied. `revisions` is sorted oldest first. */
export function lastAppliedRender(revisions: readonly RevisionSummary[], chart: string): RevisionSummary | undefined {
  return revisions.findLast((each) => each.renders?.[chart] !== undefined && !pendingAddons(each).includes(chart));
}
