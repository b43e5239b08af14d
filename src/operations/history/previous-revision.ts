// Reads the inputs of `rollbackTarget`, which chooses the revision for `keelson rollback ADDON`.
import type { Settings } from "../../config/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import { ifUnreadable, isPackageNamespace } from "../../history/index.ts";
import { equalJson, type KubeObject, parseJson, portableContentOf, withoutMasks } from "../../object/index.ts";
import type { OperationIo } from "../../setup/index.ts";
import { withClient } from "../../setup/index.ts";
import { addonsIn } from "../status/addon-status.ts";
import { findStatusIfReadable } from "../status/stored-status.ts";
import { type AddonInRevision, hasOtherInput, namesIn, readLineage } from "./addon-lineage.ts";
import type { HistoryPorts } from "./history-ports.ts";
import { controlOf, historyPorts, storeOf } from "./history-ports.ts";
import { readNewerVersion } from "./newer-version.ts";
import { maySkipVersion, rollbackTarget, type TargetFacts } from "./rollback-target.ts";
import { storedVersionOf } from "./stored-version.ts";

const MAX_ATTEMPTS = 10;

/**
 * Finds the revision that `keelson rollback ADDON` restores:
 * - Normally, it has the add-on version that ran before the newest version.
 * - If the newest version has not been applied yet, it has the version that is running now.
 * - Versions that were rolled back automatically are skipped.
 * - If the add-on is already pinned to a revision, newer revisions are skipped.
 */
export function previousRevision(settings: Settings, addon: string, io: OperationIo): Promise<number> {
  return withClient(settings, io, (client) => findPreviousRevision(historyPorts(settings, client, io), addon));
}

/** See {@link previousRevision}. */
export async function findPreviousRevision(ports: HistoryPorts, text: string): Promise<number> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
    const revision = await findInCurrentHistory(ports, text);
    if (revision !== undefined) return revision;
  }
  const message = `new revisions keep arriving: try again, or name a revision from keelson history ${text}`;
  throw new KeelsonError("Timeout", message);
}

/** One attempt to find the revision. Returns undefined if a new revision was stored during the attempt. */
async function findInCurrentHistory(ports: HistoryPorts, text: string): Promise<number | undefined> {
  const [all, { pins = [], setPin, rejected }] = await Promise.all([
    storeOf(ports).list(ports.signal),
    controlOf(ports),
  ]);
  const { addon, stored: lineage } = await readLineage(ports, all, { text });
  const names = namesIn(lineage);
  const pin = pins.find((each) => names.includes(each.addon ?? "")) ?? setPin;
  if (pin?.rejected !== undefined) {
    const message = `${addon} was already rolled back to revision ${pin.revision}: fix its files, or name an older revision from keelson history ${addon}`;
    throw new KeelsonError("Refused", message);
  }
  const until = pin?.revision ?? Infinity;
  const newest = all.at(-1)?.revision;
  const newer = pin === undefined ? await readNewerVersion(ports, addon, { newest, lineage }) : { hasNewer: false };
  // Start over if the leader has stored a revision since `all` was read. If that revision records the add-on's newer
  // version, both `all` and `newer` may have missed the version.
  if ((await storeOf(ports).list(ports.signal)).at(-1)?.revision !== newest) return undefined;
  const rejectedVersions = [...(rejected?.values() ?? [])];
  const { stored, target } = await findTarget(ports, lineage, { until, ...newer, rejected: rejectedVersions });
  const latest = latestIn(stored, until);
  if (target !== undefined && maySkipVersion(stored, target, latest, await isUninstalled(ports, stored))) {
    const message = `the previous version of ${addon} may have expired: name a revision from keelson history ${addon}`;
    throw new KeelsonError("Refused", message);
  }
  if (target !== undefined) return afterPrunes(stored, target);
  const advice = pin === undefined ? "fix or restore its files" : `it is already pinned to revision ${pin.revision}`;
  throw new KeelsonError("Refused", `the history has no earlier version of ${addon} to return to: ${advice}`);
}

/** The last revision up to `until` that changed the add-on; 0 if there is none. */
function latestIn(stored: readonly AddonInRevision[], until: number): number {
  return stored.findLast(({ change, summary }) => change && summary.revision <= until)?.summary.revision ?? 0;
}

/**
 * Runs `rollbackTarget` on the revisions up to `until`. That function compares digests, which also change when values are
 * encrypted. If its result differs from the latest version only in that way, the search goes on from there.
 */
async function findTarget(
  ports: HistoryPorts,
  lineage: readonly AddonInRevision[],
  { until, ...facts }: Omit<TargetFacts, "latest"> & { readonly until: number },
): Promise<{ readonly stored: readonly AddonInRevision[]; readonly target: number | undefined }> {
  const targetIn = (stored: readonly AddonInRevision[]): number | undefined =>
    rollbackTarget(stored, { ...facts, latest: latestIn(stored, until) });
  const stored = await withoutEmptyChanges(ports, lineage, targetIn);
  const target = targetIn(stored);
  if (target === undefined || facts.hasNewer) return { stored, target };
  const [found, latest] = [afterPrunes(stored, target), withInput(stored, target, latestIn(stored, until))].map(
    (revision) => stored.find(({ summary }) => summary.revision === revision),
  );
  // Omit a package's Namespace: if it is shared, it belongs to whichever package comes first.
  const keysOf = (version?: AddonInRevision): readonly string[] =>
    [...(version?.members ?? [])]
      .flatMap(([key, entry]) => (entry.isLeaving || isPackageNamespace(key, entry) ? [] : key))
      .sort();
  return equalJson(keysOf(found), keysOf(latest)) && (await isSameVersion(ports, found, latest))
    ? findTarget(ports, stored, { ...facts, until: target })
    : { stored, target };
}

/**
 * Returns `latest`, unless an earlier Keelson release stored it without the digest of the chart's input. Then returns the last
 * revision after `target` that has both that digest and the same objects, if there is one.
 */
function withInput(stored: readonly AddonInRevision[], target: number, latest: number): number {
  const between = stored.filter(({ summary }) => summary.revision > target && summary.revision <= latest);
  const versions = between.map(({ name, members }) => storedVersionOf(name, members));
  const found = between.findLast(({ name, summary }, at) => summary.inputs?.[name] && versions[at] === versions.at(-1));
  return found?.summary.revision ?? latest;
}

/**
 * Whether the add-on is gone from both the newest revision and the status. The status keeps listing a removed add-on while
 * its deletions are pending.
 */
async function isUninstalled(ports: HistoryPorts, stored: readonly AddonInRevision[]): Promise<boolean> {
  if (stored.at(-1)?.members.size !== 0) return false;
  const { report } = await findStatusIfReadable(ports);
  return report === undefined || !namesIn(stored).some((name) => addonsIn(report).includes(name));
}

/**
 * Returns the add-on's history, ignoring changes that a rollback need not undo (see {@link isSameVersion}). Detecting such
 * a change requires loading two revisions. To limit that cost, revisions older than the rollback's target are not checked.
 */
async function withoutEmptyChanges(
  ports: HistoryPorts,
  lineage: readonly AddonInRevision[],
  targetIn: (stored: readonly AddonInRevision[]) => number | undefined,
): Promise<readonly AddonInRevision[]> {
  let stored = lineage;
  for (const [at, each] of [...lineage.entries()].toReversed()) {
    if (each.summary.revision < (targetIn(stored) ?? 0)) break;
    const hasSameKeys = each.change?.added === 0 && each.change.removed.length === 0;
    if (hasSameKeys && (await isSameVersion(ports, lineage[at - 1], each)))
      stored = stored.with(at, { ...each, change: undefined });
  }
  return stored;
}

/**
 * Chooses the best revision to restore among consecutive revisions with the same add-on version. `revision` is the first of
 * them, and can have two flaws:
 * - It still contains objects that were waiting to be pruned.
 * - It lacks the `keelson.dev/masked` annotation, because values were encrypted later.
 *
 * Returns the first revision in which those prunes and annotations are complete. A later one may have copies of the removed
 * objects again, if an error has hidden them since.
 */
function afterPrunes(stored: readonly AddonInRevision[], revision: number): number {
  const since = stored.filter(({ summary }) => summary.revision >= revision);
  const end = since.findIndex(({ change, members }, at) => at > 0 && (change !== undefined || members.size === 0));
  const own = end < 0 ? since : since.slice(0, end);
  const leaving = ({ members }: AddonInRevision): number =>
    [...members.values()].filter((each) => each.isLeaving).length;
  const fewest = Math.min(...own.map(leaving));
  const cleanest = own.filter((each) => leaving(each) === fewest);
  const contents = cleanest.map((each) => storedVersionOf(each.name, each.members));
  const pruned = cleanest.filter((_, at) => contents[at] === contents.at(-1));
  // Prefer a revision that stores the id of the chart's render. Revisions from earlier Keelson releases lack that id.
  return (pruned.find(({ name, summary }) => summary.renders?.[name]) ?? pruned[0])?.summary.revision ?? revision;
}

/**
 * Whether the add-on's objects that are in both revisions are the same, for the purpose of a rollback. Two kinds of change
 * create a revision but leave nothing to undo:
 * - Encrypting values. This only marks their fields as secret.
 * - Moving an object into, out of or between packages. This only changes its labels.
 */
async function isSameVersion(ports: HistoryPorts, before?: AddonInRevision, after?: AddonInRevision): Promise<boolean> {
  if (before === undefined || after === undefined || hasOtherInput(after.name, before.summary, after.summary))
    return false;
  const contentOf = (body: string): KubeObject => portableContentOf(withoutMasks(parseJson(body) as KubeObject), "");
  const [first, second] = await Promise.all(
    [before, after].map(async ({ summary }) => {
      const stored = await storeOf(ports).load(summary.revision, ports.signal).catch(ifUnreadable);
      const own = stored?.contents.filter(({ key }) => before.members.has(key) && after.members.has(key));
      return own && Object.fromEntries(own.map(({ key, mode, manifest }) => [key, [mode, contentOf(manifest.body)]]));
    }),
  );
  return first !== undefined && equalJson(first, second);
}
