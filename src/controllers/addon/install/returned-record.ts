// Recognizes files that were reverted to a version of a package that still runs. Such a change is not an upgrade.
import { randomUUID } from "node:crypto";
import { isKeelsonError } from "../../../errors/index.ts";
import {
  ifUnreadable,
  lastAppliedRender,
  type PackageRecord,
  type Render,
  type Revision,
  type RevisionSummary,
  renderId,
} from "../../../history/index.ts";
import type { Term } from "../../../runtime/index.ts";
import {
  compareInput,
  compareWith,
  displacedRevision,
  existedSince,
  type RevisionInputPorts,
  recordedDigests,
  stillRuns,
} from "./applied-versions.ts";
import type { ChangeContext } from "./change-context.ts";
import { chartObjectsIn, continuingNext, continuingWith, isSameRender, precedesChart } from "./kept-versions.ts";
import { isRefreshed, returnedTo, returnsToChosen } from "./next-step.ts";
import type { Rebuilt } from "./program-renders.ts";
import { type AliasedPackage, detailsOf, synced } from "./record-sync.ts";
import { withRender } from "./records.ts";

/**
 * Handles files that were reverted to a stored version. If that version is still running or partly installed, returns a
 * record that continues with it instead of upgrading. Otherwise returns undefined.
 */
export async function returnedRecord(
  record: PackageRecord,
  found: AliasedPackage,
  { ports, term }: ChangeContext,
): Promise<PackageRecord | undefined> {
  const situation = ports.situation();
  const { running } = situation;
  // If the files match the render that a user has rolled back to, switch to that render before handling a pending
  // `keelson refresh`. In the other order, the switch would discard the refreshed render.
  if (!returnsToChosen(record, situation)) {
    if (isRefreshed(record, situation)) return undefined;
    const continued = continuedRecord(record, found);
    if (continued !== undefined) return continued;
  }
  if (found.descriptor.spec.chart === undefined) return undefined;
  const render = await returnedRender(found, record, { ports, term });
  if (render === undefined) return undefined;
  // If the package was uninstalled and then brought back by a rollback, run its install hooks again: the rollback restored
  // the package's objects, but not what those hooks had set up. `record.isInstalled` is also false for a package that was
  // only orphaned. `existedSince` recognizes that case, because orphaned objects were never deleted.
  const isInstalled = running === undefined || record.isInstalled || (await existedSince(running, render, term));
  return (isInstalled ? continuingWith : withRender)(record, render, randomUUID());
}

/** The render of the current files, if the cluster runs it. It is rebuilt from a revision if the record no longer has it. */
async function returnedRender(
  found: AliasedPackage,
  record: PackageRecord,
  { ports, term }: Pick<ChangeContext, "ports" | "term">,
): Promise<Render | undefined> {
  const situation = ports.situation();
  const [{ running }, context] = [situation, { ...ports, ...term }];
  // Use the revision's render id to identify the running render. Revisions from earlier Keelson releases have no such id.
  // Without an id, check the live objects to find out whether the earlier render still runs.
  const isNamed = running?.renders?.[record.name] !== undefined;
  const matching = record.earlier?.filter(({ input }) => input === found.input);
  const returned = isNamed ? returnedTo(record, situation) : matching?.at(-1);
  const isOtherVersion = isNamed ? returned === undefined : precedesChart(running, record.name);
  const displaced = isOtherVersion ? await displacedRevision(record, found, context) : undefined;
  const earlier = displaced ? matching?.findLast(({ id }) => id === displaced.renders?.[record.name]) : returned;
  const stored = earlier && synced(await ports.store.open(earlier, term.signal), found);
  const lost = running === undefined ? await lostRender(found, { record, stored }, { ports, term }) : undefined;
  if (lost !== undefined) return lost.render;
  if (stored !== undefined && (isNamed || displaced || (await isRunning(stored, record, { ports, term }))))
    return stored;
  return running && (await rebuiltRender(found, { record, running, displaced }, { ports, term }))?.render;
}

/**
 * Rebuilds a render that still runs, but that the record no longer has. That happens if an earlier Keelson release has
 * led, because it deletes earlier renders.
 *
 * `stored` is a render of the same files that the record still has. It may have other generated values than the one that ran.
 */
async function lostRender(
  found: AliasedPackage,
  { record, stored }: { readonly record: PackageRecord; readonly stored: Render | undefined },
  { ports, term }: Pick<ChangeContext, "ports" | "term">,
): Promise<Rebuilt | undefined> {
  const last = record.active && (await lastRevisionOf(found, { ...ports, ...term }));
  if (last === undefined) return undefined;
  const { revision, newer } = last;
  const [objects, id] = [chartObjectsIn(revision, found.name), revision.renders?.[found.name]];
  // Compare the objects too: a refresh that changes none of them gives the render a new id, but stores no revision.
  const isStored = (render: Render): boolean =>
    id === undefined ||
    id === render.id ||
    renderId({ objects }) === renderId({ objects: ports.overridden(render.objects) });
  if (stored !== undefined && isStored(stored)) return undefined;
  // A revision of an earlier Keelson release names no render, so any change that it has applied may be an upgrade.
  const mayBeUpgrade = ({ renders, changed, failed }: RevisionSummary): boolean =>
    renders === undefined && changed > 0 && failed === 0;
  if (lastAppliedRender(newer, found.name) !== undefined || newer.some(mayBeUpgrade)) return undefined;
  const render = { ...detailsOf(found), id, objects, hooks: [] };
  if (!(await isRunning(render, { ...record, earlier: undefined }, { ports, term }))) return undefined;
  // Without `inputs`, the revision's objects may come from other files than the ones that it records.
  const input = revision.inputs?.[found.name] === undefined ? "same-files" : "same";
  return (await ports.programs()).fromRevision(revision, found, { ...ports, ...term }, input);
}

/** The newest revision that may record the package's current files and values, and the revisions after it. */
async function lastRevisionOf(
  found: AliasedPackage,
  context: RevisionInputPorts & Term,
): Promise<{ readonly revision: Revision; readonly newer: readonly RevisionSummary[] } | undefined> {
  const { revisions, signal } = context;
  if (revisions === undefined) return undefined;
  try {
    const all = (await revisions.list(signal)).toReversed();
    const hasPackage = ({ isImported, inputs, source }: RevisionSummary): boolean =>
      !isImported && (inputs?.[found.name] ?? source?.packages[found.name]) !== undefined;
    for (const [at, each] of all.entries())
      if (hasPackage(each) && (await compareWith(each, found, context)) !== "other")
        return { revision: await revisions.load(each.revision, signal), newer: all.slice(0, at) };
  } catch (error) {
    if (!isKeelsonError(error, "NotFound", "Unreadable", "Forbidden")) throw error;
  }
  return undefined;
}

/** What a render can be rebuilt from. */
interface RenderSources {
  readonly record: PackageRecord;
  readonly running: Revision;
  readonly displaced: RevisionSummary | undefined;
}

/** Rebuilds a render that is no longer stored, if the files match the `running` or the `displaced` revision. */
async function rebuiltRender(
  found: AliasedPackage,
  { record, running, displaced }: RenderSources,
  { ports, term }: Pick<ChangeContext, "ports" | "term">,
): Promise<Rebuilt | undefined> {
  const context = { ...ports, ...term, isInstalling: !record.isInstalled };
  // Ask the record first, as `returnsToChosen` does. If the two disagreed, the package would be rendered again and again.
  const input = returnedTo(record, ports.situation()) ? "same" : await compareInput(running, found, context);
  if (input !== "other") return (await ports.programs()).fromRevision(running, found, context, input);
  const revision = displaced && (await ports.revisions?.load(displaced.revision, term.signal).catch(ifUnreadable));
  return revision && (await ports.programs()).fromRevision(revision, found, context, "same");
}

/**
 * Handles files that were changed to match the version that ran before `keelson adopt`. If that version still runs, returns
 * a record that continues with it instead of upgrading. Keelson has no input digest for that version, so it uses a dry run
 * to compare the files with the live objects.
 */
export async function returnedToAdopted(
  record: PackageRecord,
  found: AliasedPackage,
  { ports, term }: ChangeContext,
): Promise<PackageRecord | undefined> {
  const [situation, { active, earlier }] = [ports.situation(), record];
  if (isRefreshed(record, situation) || found.descriptor.spec.chart === undefined) return undefined;
  const stored = earlier?.findLast(({ id }) => id === situation.running?.renders?.[record.name]);
  if ((stored ?? active)?.adopted === undefined) return undefined;
  const ran = stored === undefined ? active : await ports.store.open(stored, term.signal);
  const render = ran && (await (await ports.programs()).asAdopted(ran, found, { ...ports, ...term }));
  return render && continuingWith(record, render, randomUUID());
}

/** Reads the record's earlier renders, oldest first. Omits those that are lost. */
export async function earlierOf(
  { earlier = [] }: Pick<PackageRecord, "earlier">,
  { ports, term }: Omit<ChangeContext, "isPlan">,
): Promise<readonly Render[]> {
  const opened = await Promise.all(earlier.map((each) => ports.store.open(each, term.signal)));
  return opened.filter((each) => each !== undefined);
}

/** Whether one of the record's earlier renders still runs. See {@link stillRuns}. */
async function isRunning(
  render: Render,
  { name, earlier = [], active }: PackageRecord,
  { ports, term }: Omit<ChangeContext, "isPlan">,
): Promise<boolean> {
  if (active === undefined) return false;
  const between = earlier.slice(earlier.findLastIndex((each) => isSameRender(each, render)) + 1);
  const later = [...(await earlierOf({ earlier: between }, { ports, term })), active];
  const context = { ...ports, ...term };
  return stillRuns(render, later, { ...context, recorded: await recordedDigests({ name, render, later }, context) });
}

/**
 * Handles a package that moves back to its former namespace, for example after a typo in the namespace is corrected. If an
 * earlier render still runs there, returns a record in which that render is active. The new files are then rendered as an
 * upgrade of it, not as a new installation.
 */
export async function movedBack(
  record: PackageRecord,
  found: AliasedPackage,
  { ports, term }: ChangeContext,
): Promise<PackageRecord | undefined> {
  const [{ active, earlier }, { namespace }] = [record, found.descriptor.metadata];
  if (active === undefined || active.namespace === namespace || found.descriptor.spec.chart === undefined)
    return undefined;
  const former = earlier?.findLast((each) => each.namespace === namespace);
  const render = former && synced(await ports.store.open(former, term.signal), found);
  const runs = render !== undefined && (await isRunning(render, record, { ports, term }));
  return runs ? continuingWith(record, render, randomUUID()) : undefined;
}

/** Continues with the record's pending or active render if the files match it. */
function continuedRecord(record: PackageRecord, { input }: AliasedPackage): PackageRecord | undefined {
  const { active, next } = record;
  if (next?.input === input && next.progress !== undefined) return continuingNext(record);
  return active?.input === input ? continuingWith(record, active, randomUUID()) : undefined;
}
