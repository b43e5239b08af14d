// Finds out from a package's live objects which of its versions is running.

import { isKeelsonError } from "../../../errors/index.ts";
import {
  addonOfEntry,
  lastAppliedRender,
  type PackageRecord,
  pendingAddons,
  type Render,
  type Revision,
  type RevisionStore,
  type RevisionSummary,
  renderId,
} from "../../../history/index.ts";
import type { ManifestObject } from "../../../manifest/index.ts";
import {
  APPLIED_ANNOTATION,
  type Digest,
  groupVersionKindOf,
  holdsData,
  isWorkload,
  type KubeObject,
  MODE_LABEL,
  PACKAGE_LABEL,
} from "../../../object/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { isFromCrds } from "../../../source/index.ts";
import { withOverrides } from "../candidates/pipeline.ts";
import { inputKey } from "../versions/digests.ts";
import { runsPods } from "../versions/successors.ts";
import { precedesChart } from "./kept-versions.ts";
import { byIdentity } from "./object-identity.ts";
import { hasClaimTemplates } from "./passwords.ts";
import { type AliasedPackage, inMode, mergedOf } from "./record-sync.ts";
import type { DryRunContext } from "./take-over-dry-run.ts";
import { type Located, locate, locateHook, mapInParallel } from "./take-over-managers.ts";

/** See {@link isContradicted}. */
interface RecordSurroundings {
  /** The revisions that a rollback has applied, or is about to apply. */
  readonly restored: readonly Revision[];
  readonly replaced: readonly Render[];
  readonly isWanted: boolean;
}

/**
 * Checks a package record that was restored from a backup. Returns true if the live objects come from a version that the
 * record does not contain. Applying the record would then downgrade them.
 *
 * Missing objects are ignored: the user may have restored the record into an empty cluster to keep the package's generated
 * passwords.
 *
 * Live objects may come from one of the record's earlier renders (`replaced`), because the API server rejected an update.
 * Such objects are accepted in either of these cases:
 * - The current files match the active render, so the user wants that render applied (`isWanted`).
 * - Other live objects show that the active render was applied.
 */
export async function isContradicted(
  { name, active, next }: PackageRecord,
  { restored, replaced, isWanted }: RecordSurroundings,
  context: DryRunContext & { readonly revisions: RevisionReader | undefined },
): Promise<boolean> {
  if (active === undefined) return false;
  const rendered = [...active.objects, ...(next?.objects ?? [])];
  const objects = context.overridden(rendered);
  const earlier = new Set(replaced.flatMap((each) => context.overridden(each.objects)).map(({ digest }) => digest));
  const applied = (await mapInParallel(objects.filter(isReconciled), (object) => locate(object, context))).flatMap(
    ({ live }) => (live?.metadata.labels?.[PACKAGE_LABEL] === name ? (appliedOf(live) ?? []) : []),
  );
  // Also accept the objects without overrides: an override may have been added after the live objects were applied.
  const own = new Set([...rendered, ...objects].map(({ digest }) => digest));
  const isEarlierHarmless = isWanted || applied.some((digest) => own.has(digest) && !earlier.has(digest));
  const pinned = restored.flatMap(({ contents }) => contents.map(({ manifest }) => manifest.digest));
  const known = new Set([...own, ...pinned, ...(isEarlierHarmless ? earlier : [])]);
  const others = applied.filter((digest) => !known.has(digest));
  if (others.length === 0 || context.revisions === undefined) return others.length > 0;
  const forms = [active.objects, context.overridden(active.objects)];
  const older = await notYetReplaced(
    { name, id: renderId(active), input: inputKey(mergedOf(active)), forms },
    context.revisions,
    context.signal,
  );
  return others.some((digest) => !older.has(digest));
}

/** The part of the revision store that lists revisions and the objects in each. */
export type RevisionReader = Pick<RevisionStore, "list" | "members">;

/** A package's render, with what identifies it in a revision. */
interface SoughtRender {
  readonly name: string;
  /** Revisions store this id only for charts, and not in earlier Keelson releases. */
  readonly id: string;
  /** Revisions store this digest for other packages, but only if the set uses overrides. */
  readonly input: Digest;
  /** Its objects, without and with the overrides. */
  readonly forms: readonly (readonly ManifestObject[])[];
}

/**
 * The digests of a package's objects in the last revision that has `render`, and in those just before it.
 * {@link isContradicted} accepts live objects with these digests. A pause or an error can block an update, so such an older
 * version may still have been live when the backup was made.
 *
 * Later revisions exist if the package's record was restored from a backup but the history was not. If no revision has the
 * render, all of them may be later, and the result is empty.
 */
async function notYetReplaced(
  { name, id, input, forms }: SoughtRender,
  store: RevisionReader,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const digests = new Set<string>();
  const versions = forms
    .map((objects) => objects.filter((each) => isReconciled(each) && !isFromCrds(each)))
    .filter((objects) => objects.length > 0);
  try {
    let isFound = false;
    /** The digests in the revision that was read last, if that was fully applied. */
    let applied: string | undefined;
    for (const { revision, renders, otherInputs, failed, unapplied } of (await store.list(signal)).toReversed()) {
      const stored = new Set(await digestsIn(revision, name, { revisions: store, signal }));
      const hasObjects = versions.some((own) => own.every(({ digest }) => stored.has(digest)));
      isFound ||= renders?.[name] === undefined ? hasObjects || otherInputs?.[name] === input : renders[name] === id;
      if (!isFound) continue;
      // Stop after the first version that was fully applied. Judge it by its oldest revision, because a later one does not
      // count a rejected object as failed while a hook or a pause suspends it.
      const version = [...stored].sort().join();
      if ((applied ?? version) !== version) break;
      for (const digest of stored) digests.add(digest);
      applied = failed === 0 && unapplied?.includes(name) !== true ? version : undefined;
    }
  } catch (error) {
    if (!isKeelsonError(error, "NotFound", "Unreadable", "Forbidden")) throw error;
  }
  return digests;
}

/** What {@link compareInput} reads. */
export interface RevisionInputPorts {
  /** Reads the stored revisions. Undefined if no revisions are kept. */
  readonly revisions: (RevisionReader & Pick<RevisionStore, "load">) | undefined;
  /** See `Pipeline.overrideDigests`. */
  readonly overrideDigests: (signal: AbortSignal) => Promise<readonly (Digest | undefined)[]>;
}

/**
 * Compares a package's current files and values with those that the `running` revision was rendered from. `same-files` means
 * that they may be the same, and that only a render can tell. For example, the files match, but the `valuesFrom` values may
 * have changed.
 *
 * Revisions from earlier Keelson releases have no `inputs` field, so the digest in `source` is compared instead. That digest
 * includes the overrides that were active at the time, but not the `valuesFrom` values.
 */
export async function compareInput(
  running: RevisionSummary,
  found: AliasedPackage,
  context: RevisionInputPorts & { readonly signal: AbortSignal },
): Promise<"same" | "same-files" | "other"> {
  const first = await renderedIn(running, found.name, context);
  const result = await compareWith(first.revision, found, context);
  if (result === "other" && first.isUncertain === true) return "same-files";
  if (result !== "other" || first.revision === running || first.isRestored === true) return result;
  // The files may have changed between `first.revision` and `running`, although the objects did not. Either the newer files
  // render the same objects, or their pre-upgrade hooks had not finished yet. Only a render can tell which.
  return (await compareWith(running, found, context)) === "other" ? "other" : "same-files";
}

/** Like {@link compareInput}, for the files that one revision records. */
export async function compareWith(
  { inputs, source }: RevisionSummary,
  found: AliasedPackage,
  context: RevisionInputPorts & { readonly signal: AbortSignal },
): ReturnType<typeof compareInput> {
  const key = inputs?.[found.name];
  if (key !== undefined) return key === inputKey(mergedOf(found)) ? "same" : "other";
  const overrides = [undefined, ...(await context.overrideDigests(context.signal))];
  const isStored = (files: Digest): boolean =>
    overrides.some((each) => withOverrides(files, each) === source?.packages[found.name]);
  if (isStored(found.input) || isStored(mergedOf(found))) return "same";
  return found.filesInput !== undefined && isStored(found.filesInput) ? "same-files" : "other";
}

/**
 * Finds out which files produced the objects that package `name` has in `running`. Returns the revision that records those
 * files. That is usually `running` itself, in its `inputs` field.
 *
 * A revision from an earlier Keelson release has no `inputs`. It records only the files that were in the source when it was
 * stored. During a rollback or a pre-upgrade hook, those files did not produce its objects. For such a revision, the result
 * is therefore the oldest revision with the same objects:
 * - `isRestored`: the package had different objects at some time between that revision and `running`.
 * - `isUncertain`: still older revisions have expired, and that revision may record other files: those of the next version, or
 *   of a version that was rolled back.
 */
export async function renderedIn(
  running: RevisionSummary,
  name: string,
  { revisions, signal }: { readonly revisions: RevisionReader | undefined; readonly signal: AbortSignal },
): Promise<{ readonly revision: RevisionSummary; readonly isRestored?: boolean; readonly isUncertain?: boolean }> {
  if (revisions === undefined || running.inputs?.[name] !== undefined) return { revision: running };
  const contentOf = async ({ revision }: RevisionSummary): Promise<string> =>
    (await digestsIn(revision, name, { revisions, signal })).join();
  try {
    const [content, all] = [await contentOf(running), await revisions.list(signal)];
    const [first, next] = await firstStretch(all, async (each) => (await contentOf(each)) === content);
    if (first === undefined) return { revision: running };
    const isAfterGap = first.revision > 1 && !all.some(({ revision }) => revision === first.revision - 1);
    return {
      revision: first.revision === running.revision ? running : first,
      isRestored: next !== undefined && next.revision < running.revision,
      isUncertain: isAfterGap && first.inputs?.[name] === undefined,
    };
  } catch (error) {
    if (!isKeelsonError(error, "NotFound", "Unreadable")) throw error;
    return { revision: running };
  }
}

/** The first revision that matches, and the first one after it that does not. */
async function firstStretch(
  all: readonly RevisionSummary[],
  matches: (revision: RevisionSummary) => Promise<boolean>,
): Promise<readonly [first?: RevisionSummary | undefined, next?: RevisionSummary]> {
  let first: RevisionSummary | undefined;
  for (const each of all) {
    if (await matches(each)) first ??= each;
    else if (first !== undefined) return [first, each];
  }
  return [first];
}

/**
 * Whether the cluster still runs a package's `earlier` render, although `later` renders have followed it. The last of
 * `later` is the active render. Possible causes:
 * - The new objects are paused, the API server rejected them, or the leader stopped before applying them.
 * - The active render has another namespace or `mode: EnsureExists`, so it never replaces the earlier objects.
 *
 * `recorded` has the digests that the revisions stored for the earlier render's objects.
 */
export async function stillRuns(
  earlier: Render,
  later: readonly Render[],
  context: DryRunContext & { readonly recorded?: RecordedDigests },
): Promise<boolean> {
  const active = later.at(-1);
  if (active === undefined) return false;
  if (active.owesUpgrade === true && active.namespace === earlier.namespace)
    return later.length === 1 || stillRuns(earlier, later.slice(0, -1), context);
  const own = context.overridden(earlier.objects.map((each) => inMode(each, "Reconcile")));
  const known = new Set([...own, ...context.overridden(earlier.objects)].map(({ digest }) => digest));
  const locateAll = (objects: readonly ManifestObject[]): Promise<readonly Located[]> =>
    mapInParallel(
      objects.filter((each) => !isFromCrds(each)),
      (object) => locate(object, context),
    );
  const { own: recorded = [], shared = [] } = context.recorded ?? {};
  const ran = new Set([...known, ...recorded]);
  const runs = ({ live }: Located): boolean => ran.has(appliedOf(live) ?? "");
  const runsAll = (all: readonly Located[]): boolean =>
    all.some(runs) && all.every((each) => each.live === undefined || runs(each));
  if (active.namespace !== earlier.namespace || active.isEnsureExists === true) {
    const located = await locateAll(own.filter((each) => !holdsData(groupVersionKindOf(each))));
    if (active.namespace !== earlier.namespace) return located.some(runs);
    // Objects that were only ever EnsureExists have no digest. No later render has updated them.
    const existing = earlier.isEnsureExists === true ? located.flatMap(({ live }) => live ?? []) : [];
    return (existing.length > 0 && existing.every((live) => appliedOf(live) === undefined)) || runsAll(located);
  }
  const changed = later.map(({ objects }) =>
    context.overridden(objects).filter((each) => !known.has(each.digest) && isReconciled(each)),
  );
  const telling = async (objects: readonly ManifestObject[]): Promise<readonly Located[]> =>
    (await locateAll([...byIdentity(objects).values()])).filter(({ live }) => !shared.includes(appliedOf(live) ?? ""));
  // If every later render changes a workload, check only the changed workloads. They are enough to show whether any later
  // render was applied.
  const workloads = changed.every((objects) => objects.some(runsPods))
    ? await telling(changed.flat().filter((each) => isWorkload(groupVersionKindOf(each))))
    : [];
  if (!workloads.some(({ object }) => runsPods(object))) return runsAll(await telling(changed.at(-1) ?? []));
  if (workloads.some(({ live }) => live !== undefined)) return runsAll(workloads);
  // None of the changed workloads exists: they have new names, or an apiVersion that is not served.
  return runsAll(await telling(own.filter(runsPods)));
}

/**
 * The digests of a render's objects, from the last revision that used the render. They include the overrides that were
 * active then, which may differ from the current ones.
 */
interface RecordedDigests {
  /** Includes those of older renders, if this one was applied last. */
  readonly own: readonly string[];
  /**
   * The digests that a later render also had, for example because an override hid the difference. A live object with such a
   * digest could come from either render.
   */
  readonly shared: readonly string[];
}

/** Reads the digests of `render` from the revisions, and compares them with those of the `later` renders. */
export async function recordedDigests(
  { name, render, later }: { readonly name: string; readonly render: Render; readonly later: readonly Render[] },
  { revisions, signal }: { readonly revisions: RevisionReader | undefined; readonly signal: AbortSignal },
): Promise<RecordedDigests> {
  if (revisions === undefined) return { own: [], shared: [] };
  const digestsOfAll = async (chosen: readonly RevisionSummary[]): Promise<readonly string[]> =>
    (await Promise.all(chosen.map(({ revision }) => digestsIn(revision, name, { revisions, signal })))).flat();
  try {
    const all = await revisions.list(signal);
    const having = (of: readonly Render[]): readonly RevisionSummary[] =>
      all.filter(({ renders }) => of.some(({ id }) => id !== undefined && renders?.[name] === id));
    const ofLater = new Set(await digestsOfAll(having(later)));
    // The revision of an unapplied render can have the earlier objects in place of those that wait.
    const ofApplied = new Set(await digestsOfAll(having(later).filter((each) => !pendingAddons(each).includes(name))));
    // A revision of an earlier Keelson release names no render. It has this one if the next revision has its successor.
    const [replacing] = having(later.slice(0, 1));
    const unnamed = all.filter(({ revision, renders }) => revision + 1 === replacing?.revision && !renders?.[name]);
    const digests = await digestsOfAll([...unnamed, ...having([render])].slice(-1));
    // A paused or rejected object can be several versions behind. That does not matter if no later render was applied.
    const isLast =
      later.every((each) => having([each]).length > 0) &&
      having([render]).some((each) => each === lastAppliedRender(all, name));
    const byRender = new Map(isLast ? all.map((each) => [each.renders?.[name], each]) : []);
    const older = await digestsOfAll([...byRender.values()]);
    return {
      own: [...digests.filter((each) => !ofApplied.has(each)), ...older.filter((each) => !ofLater.has(each))],
      shared: digests.filter((each) => ofApplied.has(each)),
    };
  } catch (error) {
    if (!isKeelsonError(error, "NotFound", "Unreadable", "Forbidden")) throw error;
    return { own: [], shared: [] };
  }
}

/**
 * The revision in which a rollback restored the version of the current files, if a second rollback then displaced it. It is
 * newer than every revision of the record's active render.
 */
export async function displacedRevision(
  { name, active }: PackageRecord,
  found: AliasedPackage,
  { revisions, signal }: { readonly revisions: RevisionReader | undefined; readonly signal: AbortSignal },
): Promise<RevisionSummary | undefined> {
  if (active?.id === undefined || revisions === undefined) return undefined;
  const all = await revisions.list(signal);
  const last = all.findLastIndex(({ renders }) => renders?.[name] === active.id);
  const since = last < 0 ? [] : all.slice(last + 1);
  return since.findLast(({ inputs }) => inputs?.[name] === inputKey(mergedOf(found)));
}

/**
 * Whether all objects of a render were created before the revision was stored, and still exist. If so, the package has not
 * been uninstalled since.
 */
export async function existedSince({ time }: RevisionSummary, { objects }: Render, term: Term): Promise<boolean> {
  const located = await mapInParallel(objects, (object) => locate(object, term));
  return located.every(({ live }) => Date.parse(live?.metadata.creationTimestamp ?? "") <= Date.parse(time));
}

/**
 * Whether a rollback to a revision without the chart has left nothing to upgrade: no object, apart from CRDs and Namespaces,
 * and no volume. Hooks other than Jobs and Pods count too, because an installation would replace them.
 */
export async function isDeletedByRollback(
  { name, active }: PackageRecord,
  running: Revision | undefined,
  term: Term,
): Promise<boolean> {
  if (active?.chart === undefined || !precedesChart(running, name) || hasClaimTemplates(active)) return false;
  const objects = active.objects.filter(({ kind }) => kind !== "Namespace" && kind !== "CustomResourceDefinition");
  const hooks = active.hooks.filter(({ kind }) => kind !== "Job" && kind !== "Pod");
  const located = [
    ...(await mapInParallel(objects, (object) => locate(object, term))),
    ...(await mapInParallel(hooks, (hook) => locateHook(hook, active, term))),
  ];
  return objects.length > 0 && located.every(({ live }) => live === undefined);
}

/** The digests of a package's objects in one revision. */
export async function digestsIn(
  revision: number,
  name: string,
  { revisions, signal }: { readonly revisions: RevisionReader; readonly signal: AbortSignal },
): Promise<readonly string[]> {
  const entries = [...(await revisions.members(revision, signal)).values()];
  return entries.flatMap((entry) => (addonOfEntry(entry) === name ? entry.digest : []));
}

/** Whether Keelson updates the object once it exists. */
export function isReconciled({ labels }: ManifestObject): boolean {
  return labels[MODE_LABEL] === "Reconcile";
}

/** The digest of the manifest that Keelson last applied to a live object. */
export function appliedOf(live: KubeObject | undefined): string | undefined {
  return live?.metadata.annotations?.[APPLIED_ANNOTATION]?.split("@")[0];
}
