// Keeps earlier versions in a package's record. If the files are reverted to such a version, its render and hook progress
// are reused. Does no I/O.
import {
  type EarlierRender,
  type HookRun,
  type PackageRecord,
  type Render,
  type Revision,
  renderId,
} from "../../../history/index.ts";
import { haveSameItems } from "../../../object/index.ts";
import { isFromCrds } from "../../../source/index.ts";
import { passwordsLeftBy } from "./passwords.ts";
import { hookKey, hookRefs, isProtectedInChart, isRemoval, latestOf, newRun } from "./records.ts";

/** A record keeps up to five applied versions: the active one and four earlier ones. */
export const MAX_EARLIER = 4;
const MAX_ATTEMPTS = 5;

/** The remaining inputs of {@link withHistory}. */
export interface HistoryContext {
  /** During a rollback, the id of the render that is running instead of the record's active render. */
  readonly runningId: string | undefined;
  /** The id of the render that was applied last. It still runs if the later ones were rejected or paused. */
  readonly appliedId?: string | undefined;
  readonly asEarlier: (render: Render) => EarlierRender | undefined;
  readonly overridden: (objects: Render["objects"]) => Render["objects"];
  readonly now: number;
}

/**
 * Returns the `changed` record with an updated history. These parts of the previous record, `before`, are carried over:
 * - the active render, if it was replaced
 * - the generated passwords, if the new render drops a volume that may need them
 * - the pending upgrade, if it was abandoned
 *
 * The object of a protected hook is forgotten when the chart drops that hook, so that an uninstall does not delete it.
 */
export function withHistory(changed: PackageRecord, before: PackageRecord, context: HistoryContext): PackageRecord {
  const identified = (render: Render | undefined): Render | undefined =>
    render?.chart === undefined || render.id !== undefined ? render : { ...render, id: renderId(render) };
  const record = { ...changed, active: identified(changed.active), next: identified(changed.next) };
  const isKept = (render: Pick<Render, "id" | "input">): boolean =>
    [record.active, record.next].some((each) => isSameRender(render, each));
  const [replaced, dropped] = [before.active, before.next].map((render) =>
    render?.chart === undefined || isKept(render) ? undefined : render,
  );
  const added = replaced && asEarlier(replaced, context);
  const all = [...(before.earlier ?? []).filter((each) => !isSameRender(each, added)), added ?? []].flat();
  // The list is trimmed from the front. Move the render that runs during a rollback to the end, so that it is kept even
  // after many failed upgrades.
  const sorted = all
    .filter((each) => !isSameRender(each, record.active))
    .toSorted((a, b) => Number(a.id === context.runningId) - Number(b.id === context.runningId));
  const applied = sorted.findLast(({ id }) => id !== undefined && id === context.appliedId);
  const others = sorted.filter((each) => each !== applied).slice(applied ? 1 - MAX_EARLIER : -MAX_EARLIER);
  const earlier = sorted.filter((each) => each === applied || others.includes(each));
  const failure = (dropped?.progress ?? before.run)?.failure?.message;
  const attempts = [
    ...(before.attempts ?? []),
    ...(dropped ? [{ at: context.now, chart: dropped.chart, failure }] : []),
  ];
  const hooks = new Set(hookRefs(latestOf(record)).map(hookKey));
  const leftPasswords = passwordsLeftBy(before, record.active?.objects ?? []);
  return {
    ...record,
    hookObjects: record.hookObjects?.filter((ref) => hooks.has(hookKey(ref)) || !isProtectedInChart(ref, before)),
    leftPasswords: leftPasswords.length === 0 ? undefined : leftPasswords,
    earlier: earlier.length === 0 ? undefined : earlier,
    attempts: attempts.length === 0 ? undefined : attempts.slice(-MAX_ATTEMPTS),
  };
}

function asEarlier(render: Render, context: HistoryContext): EarlierRender | undefined {
  const [earlier, objects] = [context.asEarlier(render), context.overridden(render.objects)];
  const isOverridden = !haveSameItems(objects, render.objects);
  return earlier && { ...earlier, overriddenId: isOverridden ? renderId({ objects }) : undefined };
}

/** The objects that a package's chart has in a revision. */
export function chartObjectsIn({ contents }: Revision, name: string): Render["objects"] {
  return contents.flatMap(({ manifest }) =>
    manifest.package?.name === name && manifest.package.isChart ? [manifest] : [],
  );
}

/** Whether a revision is from before a chart's installation. It may have `crds/`, which is applied before the hooks. */
export function precedesChart(revision: Revision | undefined, name: string): boolean {
  return revision !== undefined && chartObjectsIn(revision, name).every(isFromCrds);
}

/**
 * A revision of an earlier Keelson release names no render. Returns it with the id of the record's render that has the same
 * objects, if there is one. The input cannot tell, because two renders of the same files can differ in generated values.
 */
export function withRenderId(revision: Revision, record: PackageRecord | undefined): Revision {
  const { name = "", active, earlier = [] } = record ?? {};
  if (active?.chart === undefined || revision.renders?.[name] !== undefined) return revision;
  const id = renderId({ objects: chartObjectsIn(revision, name) });
  const kept =
    [active, ...earlier].find((each) => each.id === id) ?? earlier.findLast((each) => each.overriddenId === id);
  return kept?.id === undefined ? revision : { ...revision, renders: { ...revision.renders, [name]: kept.id } };
}

/** Whether two renders have the same objects and the same input. */
export function isSameRender(a: Pick<Render, "id" | "input">, b: Pick<Render, "id" | "input"> | undefined): boolean {
  return a.input === b?.input && a.id === b.id;
}

/**
 * Updates the record after a change of the files has interrupted a sequence of hooks. The progress is saved in the render
 * that the hooks belong to. If the files return to that render, the unfinished hook starts again.
 */
export function withInterrupted(record: PackageRecord, run: HookRun): PackageRecord {
  if (isRemoval(run)) return { ...record, run: undefined };
  const { startedAt, pod: _, ...rest } = run;
  const progress = startedAt === undefined ? rest : { ...rest, failures: rest.failures + 1 };
  const slot = record.next === undefined ? "active" : "next";
  return { ...record, run: undefined, [slot]: record[slot] && { ...record[slot], progress } };
}

/**
 * Resumes the `pre-*` hooks of the pending render when the package's files match that render again. Returns undefined if no
 * hook progress is stored.
 */
export function continuingNext(record: PackageRecord): PackageRecord | undefined {
  const { next } = record;
  return next?.progress && { ...record, next: { ...next, progress: undefined }, run: next.progress };
}

/**
 * The new record after a package's files were reverted to a version that was applied before. This is not an upgrade, but
 * that version's unfinished `post-*` hooks still run.
 */
export function continuingWith(record: PackageRecord, render: Render, runId: string): PackageRecord {
  // Records from earlier Keelson releases have no `progress`. For those, `owesHooks` shows whether the `post-*` hooks are
  // unfinished.
  const isOwed = render === record.active && record.owesHooks === true;
  const run =
    render.progress ?? (isOwed ? newRun(runId, render.isUpgrade ? "post-upgrade" : "post-install") : undefined);
  return {
    ...record,
    active: { ...render, progress: undefined },
    next: undefined,
    run,
    owesHooks: run !== undefined,
    namespaceUid: render.namespace === record.active?.namespace ? record.namespaceUid : undefined,
    isInstalled: true,
  };
}
