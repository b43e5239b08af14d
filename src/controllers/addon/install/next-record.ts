// Computes a package's next record for the steps `render`, `sync` and `verify`. The caller stores it.
import { randomUUID } from "node:crypto";
import { KeelsonError } from "../../../errors/index.ts";
import { type PackageRecord, type Render, SECRETS } from "../../../history/index.ts";
import { parseRefKey } from "../../../object/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { renderManifests } from "../../../source/index.ts";
import { isContradicted, isDeletedByRollback } from "./applied-versions.ts";
import type { ChangeContext } from "./change-context.ts";
import { unlessGone } from "./hook-objects.ts";
import { isSameRender } from "./kept-versions.ts";
import { leftoverVersion, withLiveHookSecrets } from "./leftover-passwords.ts";
import { hasNewNamespace, isRefreshed, isUpgradeDue, needsNamespaceCheck, type Situation } from "./next-step.ts";
import { dataObjectsOf } from "./passwords.ts";
import { type AliasedPackage, detailsOf, needsMasking, synced } from "./record-sync.ts";
import { latestOf, uninstalled, withRender } from "./records.ts";
import { fateOfNamespace } from "./recreated-namespace.ts";
import { earlierOf, movedBack, returnedRecord, returnedToAdopted } from "./returned-record.ts";
import { locate, mapInParallel } from "./take-over-managers.ts";

/** How long a `keelson adopt` request stays valid. A prune confirmation is valid for the same time. */
const ADOPTION_VALID_MS = 3_600_000;

/** Updates a record for a change that needs no render. */
export async function syncedRecord(
  record: PackageRecord,
  found: AliasedPackage,
  { ports, term }: ChangeContext,
): Promise<PackageRecord> {
  const sync = async (render: Render | undefined): Promise<Render | undefined> =>
    synced(
      render && needsMasking(render, found) ? await (await ports.programs()).masked(render, found, term) : render,
      found,
    );
  return {
    ...record,
    ...(await namespaceFacts(record, ports.situation(), term)),
    isOrphaning: undefined,
    active: await sync(record.active),
    next: await sync(record.next),
  };
}

/** Records the uid of the package's Namespace. A new uid replaces the known one only if the objects were restored. */
async function namespaceFacts(
  record: PackageRecord,
  situation: Situation,
  term: Term,
): Promise<Pick<PackageRecord, "namespaceUid" | "lostNamespace">> {
  const { namespaceUid: uid } = situation;
  if (uid === undefined || !needsNamespaceCheck(record, situation))
    return { namespaceUid: record.namespaceUid ?? (record.run ? undefined : uid) };
  const { kind, doubt } = await fateOfNamespace(record, term);
  return kind === "restored" ? { namespaceUid: uid, lostNamespace: undefined } : { lostNamespace: { uid, doubt } };
}

/**
 * Accepts a new Namespace before a render, unless the package was lost with the old one. Checks the objects again, because a
 * restore may have ended since the last check. If the answer is unclear, only `keelson adopt` allows an upgrade.
 */
async function withRestoredNamespace(record: PackageRecord, situation: Situation, term: Term): Promise<PackageRecord> {
  if (!hasNewNamespace(record, situation)) return record;
  const { kind, doubt } = await fateOfNamespace(record, term);
  if (doubt !== undefined && acceptedRelease(situation) === undefined) {
    const message = `${doubt}. Nothing was written: restore the rest, or upgrade without it with keelson adopt helm/${record.name}. For a new installation, delete what was restored`;
    throw new KeelsonError("Refused", message);
  }
  return kind === "lost" ? record : { ...record, namespaceUid: situation.namespaceUid, lostNamespace: undefined };
}

/**
 * Checks a record that was restored from a backup against the live objects. If those objects come from another version,
 * discards the record. The objects must then be adopted again, which compares the package's files with the cluster.
 */
export async function verifiedRecord(record: PackageRecord, context: ChangeContext): Promise<PackageRecord> {
  const [{ situation, overridden, revisions, clock }, { term }] = [context.ports, context];
  const [{ name, active }, { found, running, applied, requests }] = [record, situation()];
  const restored = [running ?? [], applied ?? []].flat();
  const [replaced, isWanted] = [await earlierOf(record, context), found?.input === active?.input];
  if (await isContradicted(record, { restored, replaced, isWanted }, { ...term, overridden, revisions }))
    return { name, isInstalled: true, refreshed: requests.refresh };
  return { ...record, isRestored: undefined, verifiedAt: clock.now() };
}

/**
 * Installs a package again after its uninstall. Reuses the stored render if the files and values are unchanged. Otherwise a
 * new render would generate new passwords, so the installation needs `keelson adopt` while the old volumes or passwords
 * still exist.
 */
async function reinstalledRecord(
  before: PackageRecord,
  found: AliasedPackage,
  context: ChangeContext,
): Promise<PackageRecord> {
  const { ports, term, isPlan } = context;
  const { programs, overridden, situation } = ports;
  const { refresh = before.refreshed } = situation().requests;
  const { render: active, isCurrent } = await leftoverVersion(before, found, context);
  const record = {
    ...before,
    active,
    isUninstalled: undefined,
    owesCleanup: undefined,
    run: undefined,
    refreshed: refresh,
  };
  const { name } = record;
  if (active !== undefined && isCurrent) {
    const next = await withLiveHookSecrets({ ...active, succeededJobs: undefined }, term);
    return withRender({ ...record, active: undefined }, next, randomUUID());
  }
  if (!(await hasLeftovers(record, term)))
    return renderedRecord({ ...record, active: undefined }, found, { ...context, isReinstalled: true });
  const accepted = acceptedRelease(ports.situation());
  if (accepted === undefined && active?.namespace === found.descriptor.metadata.namespace) {
    const message = `the uninstall of package ${name} left its volumes and their generated passwords, and its input has changed since. Nothing was written: restore its earlier chart and values, delete the leftovers with keelson prune ${name}, or install it with new generated values with keelson adopt helm/${name}`;
    throw new KeelsonError("Refused", message);
  }
  if (found.tree === undefined)
    return withRender(
      { ...record, active: undefined },
      { ...detailsOf(found), objects: renderManifests(found), hooks: [] },
      "",
    );
  const changed = await (await programs()).change(record, found, { ...term, accepted, isPlan, overridden });
  return changed.active === active ? { ...changed, active: undefined } : changed;
}

/**
 * Undoes a reinstallation that has not got past its pre hooks, if the files are back at the version whose passwords the
 * uninstall has left. Returns the record as of that uninstall.
 */
async function beforeReinstallation(
  record: PackageRecord,
  found: AliasedPackage,
  context: ChangeContext,
): Promise<PackageRecord | undefined> {
  const { active, next, earlier = [] } = record;
  if (active !== undefined || next === undefined || next.input === found.input) return undefined;
  if (!earlier.some(({ input }) => input === found.input)) return undefined;
  const removed = uninstalled({ ...record, active: (await earlierOf(record, context)).at(-1) });
  const isLeft =
    (await hasLeftovers(removed, context.term)) && (await leftoverVersion(removed, found, context)).isCurrent;
  return isLeft ? removed : undefined;
}

/**
 * Whether a volume or a Secret with a generated password still exists after an uninstall. Asks the API server, because the
 * engine may not have listed the objects yet.
 */
async function hasLeftovers(record: PackageRecord, term: Term): Promise<boolean> {
  const found = await mapInParallel(dataObjectsOf(record), (object) => locate(object, term));
  const left = await mapInParallel(record.leftPasswords ?? [], (key) =>
    term.client.get(SECRETS, parseRefKey(key), { signal: term.signal }).catch(unlessGone),
  );
  const all = [...found.map(({ live }) => live), ...left];
  return all.some((live) => live !== undefined && live.metadata.deletionTimestamp === undefined);
}

/** The Helm revision that a recent `keelson adopt` has accepted. */
function acceptedRelease({ requests, now }: Situation): string | undefined {
  return requests.adopt !== undefined && now - requests.adopt.at < ADOPTION_VALID_MS
    ? requests.adopt.release
    : undefined;
}

/** Installs or upgrades a package, or returns it to a stored render if the files match that render. */
export async function renderedRecord(
  before: PackageRecord,
  found: AliasedPackage,
  context: ChangeContext,
): Promise<PackageRecord> {
  const { ports, term, isPlan } = context;
  const removed = before.isUninstalled === true ? before : await beforeReinstallation(before, found, context);
  if (removed !== undefined) return reinstalledRecord(removed, found, context);
  const returned = (await returnedRecord(before, found, context)) ?? (await returnedToAdopted(before, found, context));
  if (returned !== undefined) return withDueUpgrade(returned, found);
  const back = await movedBack(before, found, context);
  if (back !== undefined) return renderedRecord(back, found, context);
  const { live, programs, overridden } = ports;
  const situation = ports.situation();
  const { refresh = before.refreshed } = situation.requests;
  const { name, active, owesHooks } = before;
  const { namespace } = found.descriptor.metadata;
  // If the record was lost, treat the package as installed when it has live objects: its install hooks have already run.
  const wasInstalled =
    before.isInstalled ||
    owesHooks === true ||
    (latestOf(before) === undefined && context.isReinstalled !== true && live.isRunning(name));
  const record = { ...before, next: undefined, run: undefined, refreshed: refresh, isInstalled: wasInstalled };
  if (found.tree === undefined)
    return withRender(record, { ...detailsOf(found), objects: renderManifests(found), hooks: [] }, "");
  const accepted = acceptedRelease(ports.situation());
  // If an installation was interrupted in its pre hooks, the package's existing objects are leftovers of an uninstall. Once
  // `keelson adopt` has accepted that their generated values may change, install the package instead of taking them over.
  const isReinstalled = context.isReinstalled || (accepted !== undefined && before.next !== undefined && !wasInstalled);
  const change = async (from: PackageRecord): Promise<PackageRecord> =>
    (await programs()).change(from, found, {
      ...term,
      accepted,
      isPlan,
      overridden,
      isReinstalled,
      isRolledBack: situation.running !== undefined,
    });
  const isMoved = active !== undefined && active.namespace !== namespace;
  // If the first installation's post-install hooks did not finish, install again: an upgrade would skip those hooks.
  const isUnfinished = active?.input === found.input && owesHooks === true && active.isUpgrade !== true;
  const checked = isMoved ? record : await withRestoredNamespace(record, situation, term);
  const isGone = hasNewNamespace(checked, situation) || (await isDeletedByRollback(record, situation.running, term));
  if (!isMoved && !isUnfinished && !isGone) return change(checked);
  // Clear `isInstalled` so that the package is rendered as a fresh installation. Restore it afterwards: the active render is
  // still installed, and the user may revert the files to it.
  const changed = await change({ ...record, isInstalled: false });
  return changed.next === undefined || changed.isMigrating === true
    ? changed
    : { ...changed, isInstalled: wasInstalled };
}

/** Begins the upgrade to the active render if that is due: see {@link isUpgradeDue}. */
function withDueUpgrade(record: PackageRecord, found: AliasedPackage): PackageRecord {
  if (record.active === undefined || !isUpgradeDue(record, found)) return record;
  const next = synced({ ...record.active, owesUpgrade: undefined }, found);
  return next === undefined ? record : withRender(record, next, randomUUID());
}

/**
 * For a plan: the record after a pending `keelson refresh`. The refresh is still pending in `rendered` if the package first
 * had to switch back to an earlier render. The refresh then needs a second step.
 */
export async function refreshedRecord(
  rendered: PackageRecord,
  found: AliasedPackage,
  context: ChangeContext,
): Promise<PackageRecord> {
  if (!isRefreshed(rendered, context.ports.situation())) return rendered;
  const earlier = rendered.earlier?.filter((each) => !isSameRender(each, rendered.active));
  return renderedRecord({ ...rendered, earlier }, found, context);
}
