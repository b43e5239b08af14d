// Finds, in the stored revisions, the configuration that has changed since a workload's Pods last started.
import { type DesiredObject, type DesiredSet, isMounted, mentionsIn } from "../../../engine/index.ts";
import type { RevisionStore, RevisionSummary } from "../../../history/index.ts";
import { addonOf, treeOf } from "../../../manifest/index.ts";
import { fieldOf } from "../../../object/index.ts";
import type { PodTemplates } from "./pod-templates.ts";

/** The ConfigMaps and Secrets that have changed since `revision`, with which a workload's Pods last started. */
export interface UnreadConfig {
  readonly revision: number;
  readonly objects: readonly DesiredObject[];
}

/** The inputs of {@link findUnreadConfig}. */
export interface UnreadConfigSearch {
  readonly store: Pick<RevisionStore, "list" | "members" | "load">;
  readonly templates: PodTemplates;
  readonly desired: DesiredSet;
  /** The revision that the workload was rolled back to. */
  readonly target: number;
  /** When each of the workload's ready Pods was created, in milliseconds since the epoch. */
  readonly readySince: readonly number[];
  readonly signal: AbortSignal;
}

/** A revision is stored a moment after it was applied, so a Pod from just before it may already belong to it. */
const MARGIN_MS = 3_000;

/** Undefined if the configuration is the same, or the revisions that would show a change are not stored any more. */
export async function findUnreadConfig(
  workload: DesiredObject,
  search: UnreadConfigSearch,
): Promise<UnreadConfig | undefined> {
  const revision = await lastStart(workload, search);
  if (revision === undefined) return undefined;
  const then = await search.store.members(revision, search.signal);
  const changed = [...search.desired.objects.values()].filter(
    ({ key, ref, mode, manifest }) =>
      isMounted(ref) && mode === "Reconcile" && (then.get(key)?.digest ?? manifest.digest) !== manifest.digest,
  );
  const names = new Set(mentionsIn(fieldOf(treeOf(workload.manifest).spec, "template")));
  const mounted = changed.filter(
    ({ ref }) => ref.namespace === workload.ref.namespace && names.has(`${ref.kind}/${ref.name}`),
  );
  // A Pod may also read its add-on's configuration from the API server.
  const objects =
    mounted.length > 0 ? mounted : changed.filter(({ manifest }) => addonOf(manifest) === addonOf(workload.manifest));
  return objects.length === 0 ? undefined : { revision, objects };
}

/**
 * The newest revision, up to the target, with which Pods are known to have started: one during which a Pod was created that
 * is still ready, or else the one that introduced the Pod template.
 */
async function lastStart(workload: DesiredObject, search: UnreadConfigSearch): Promise<number | undefined> {
  const { store, target, readySince, signal } = search;
  const all = await store.list(signal);
  const timeOf = (summary: RevisionSummary | undefined): number =>
    summary === undefined ? Number.POSITIVE_INFINITY : Date.parse(summary.time);
  const same = new Set([workload.manifest.digest]);
  let found: number | undefined;
  for (const [at, summary] of [...all.entries()].toReversed()) {
    const { revision, unapplied = [], stuckWorkloads = [] } = summary;
    if (revision > target || [...unapplied, ...stuckWorkloads].includes(addonOf(workload.manifest))) continue;
    const digest = (await store.members(revision, signal)).get(workload.key)?.digest;
    if (digest === undefined || !(same.has(digest) || (await hasSameTemplate(workload, revision, search)))) break;
    same.add(digest);
    found = revision;
    // After a gap in the history, it is unknown until when a revision was active.
    const next = all[at + 1]?.revision === revision + 1 ? all[at + 1] : summary;
    if (readySince.some((since) => since >= timeOf(summary) && since + MARGIN_MS < timeOf(next))) break;
  }
  return found;
}

async function hasSameTemplate(
  workload: DesiredObject,
  revision: number,
  { store, templates, signal }: UnreadConfigSearch,
): Promise<boolean> {
  const stored = (await store.load(revision, signal)).contents.find(({ key }) => key === workload.key);
  return stored !== undefined && templates.of(stored)?.digest === templates.of(workload)?.digest;
}
