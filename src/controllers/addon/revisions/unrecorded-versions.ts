import { type Clock, Limiter, withTimeout } from "../../../async/index.ts";
import type { DesiredSet } from "../../../engine/index.ts";
import { isKeelsonError, messageOf } from "../../../errors/index.ts";
import {
  addonOfEntry,
  isPackageNamespace,
  type RevisionStore,
  type SetMember,
  setDigest,
} from "../../../history/index.ts";
import type { ChangeLog } from "../../../log/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import { equalJson } from "../../../object/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { errorsIn, type Files } from "../candidates/error-digests.ts";
import type { SetNames } from "../state/identity.ts";
import { addedSince, type Unrecorded, unrecordedSince, writeUnrecorded } from "../state/unrecorded.ts";
import { objectsOf } from "./set-digests.ts";

/** The dependencies of {@link UnrecordedVersions}. */
export interface UnrecordedPorts {
  readonly store: Pick<RevisionStore, "list" | "members">;
  readonly names: SetNames;
  readonly node: string | undefined;
  /** The source's current files. */
  readonly files?: () => Files | undefined;
  readonly clock: Clock;
  readonly changeLog: ChangeLog;
}

/** Timeout for the status write, so that a hanging webhook cannot block the change that removes that webhook. */
const WRITE_WITHIN_MS = 2_000;
/**
 * The maximum number of add-on names to store, because the list must fit into an annotation. Only a first installation
 * changes more add-ons at once.
 */
const MAX_NAMED = 2_000;
/** The maximum number of added objects to store, for the same reason. A rollback keeps any others. */
const MAX_ADDED = 200;

/**
 * Before changes are applied, stores the names of the add-ons that will differ from the newest revision. One write covers
 * any number of add-ons. No method rejects.
 *
 * Without this list, Keelson would assume that the cluster runs the newest revision. A rollback would then go back one
 * version too far, and a leader with outdated files would downgrade the changed add-ons to that revision.
 */
export class UnrecordedVersions {
  readonly #ports: UnrecordedPorts;
  readonly #turns: Limiter = new Limiter(1);
  #stored: Unrecorded | undefined;
  #term: Term | undefined;
  /** The newest revision that is known in this leadership term. */
  #newest: number | undefined;
  #addons: ReadonlySet<string> = new Set();
  /** The objects of the newest revision, by key. Undefined while this leader's files are outdated. */
  #recorded: ReadonlyMap<string, unknown> | undefined;
  #desired: DesiredSet | undefined;

  constructor(ports: UnrecordedPorts) {
    this.#ports = ports;
  }

  /** The list of changed add-ons that is stored in the status ConfigMap. */
  get stored(): Unrecorded | undefined {
    return this.#stored;
  }

  /** The add-ons that differ from the newest revision; undefined if there is no revision yet. */
  get addons(): ReadonlySet<string> | undefined {
    return this.#newest === undefined ? undefined : this.#addons;
  }

  /** Restores the list of changed add-ons from the status ConfigMap. Called at startup and before a leadership term. */
  restore(stored: Unrecorded | undefined): void {
    [this.#stored, this.#term] = [stored, undefined];
  }

  /** Compares the desired objects with the newest revision. Call it before the first write of a leadership term. */
  begin(term: Term, desired: DesiredSet, isLagging: boolean): Promise<void> {
    [this.#term, this.#desired, this.#newest, this.#recorded] = [term, desired, undefined, undefined];
    return this.#update((signal) => this.#compareWithRevision(desired, isLagging, signal));
  }

  /** The add-ons that differ between a desired set and the current one. None if this leader has had no files yet. */
  changedBy(desired: DesiredSet): ReadonlySet<string> {
    if (this.#term?.signal.aborted !== false || this.#desired === undefined || this.#desired.isEmpty) return new Set();
    return changedAddons(this.#desired.objects, desired, ({ manifest }) => addonOf(manifest));
  }

  /** Call before a new desired set takes effect, with the result of {@link changedBy}. */
  async declaring(desired: DesiredSet, changed: ReadonlySet<string>, isLagging: boolean): Promise<void> {
    // Ignore an empty source, because it changes nothing in the cluster. Listing all add-ons as changed would do harm: a
    // leader with outdated files leaves the listed add-ons alone, so it would stop reverting all drift.
    if (desired.isEmpty) return;
    // A term can begin before the first scan has finished, or before the directory is mounted.
    const isFirst = this.#desired?.isEmpty === true;
    this.#desired = desired;
    await this.#update(async (signal) => {
      if (isFirst) await this.#compareWithRevision(desired, isLagging, signal);
      this.#add(changed);
    });
  }

  /** Called once the desired set `recorded` is stored as the newest revision. */
  onRecorded(revision: number, recorded: DesiredSet): Promise<void> {
    return this.#update(async () => {
      [this.#newest, this.#recorded] = [revision, recorded.objects];
      this.#addons = changedAddons(recorded.objects, this.#desired ?? recorded, ({ manifest }) => addonOf(manifest));
    });
  }

  async #compareWithRevision(desired: DesiredSet, isLagging: boolean, signal: AbortSignal): Promise<void> {
    const { store } = this.#ports;
    const newest = (await store.list(signal)).at(-1);
    if (newest === undefined) return;
    this.#newest = newest.revision;
    this.#addons = new Set(unrecordedSince(newest.revision, this.#stored));
    if (isLagging || desired.isEmpty) return;
    this.#recorded = desired.objects;
    if (newest.digest === setDigest(objectsOf(desired))) return;
    const members = await store.members(newest.revision, signal);
    this.#recorded = members;
    // The revision has already recorded the absence of an object that waits for its prune, or that an error hides.
    const files = this.#ports.files?.();
    const invalidFiles = new Set(files && errorsIn(files, desired.remarks).map(({ file }) => file));
    const compared = [...members].filter(([key, entry]) => {
      const isHidden = invalidFiles.has(entry.file) && newest.errorDigests?.[addonOfEntry(entry)] !== undefined;
      return desired.objects.has(key) || !(entry.isLeaving || isHidden);
    });
    this.#add(changedAddons(new Map(compared), desired, addonOfEntry));
  }

  #add(addons: Iterable<string>): void {
    this.#addons = new Set([...this.#addons, ...addons]);
  }

  /** See `Unrecorded.added`. Keeps the stored list if this leader cannot compare its files with revision `after`. */
  #addedSince(after: number): NonNullable<Unrecorded["added"]> {
    if (this.#recorded === undefined) return addedSince(after, this.#stored);
    const added: [addon: string, key: string][] = [];
    for (const [key, { manifest }] of this.#addons.size === 0 ? [] : (this.#desired?.objects ?? []))
      if (!this.#recorded.has(key) && added.length < MAX_ADDED) added.push([addonOf(manifest), key]);
    return added;
  }

  async #update(change: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const [term, { names, node, clock, changeLog }] = [this.#term, this.#ports];
    if (term === undefined || term.signal.aborted) return;
    const run = async (): Promise<void> => {
      const signal = withTimeout(term.signal, WRITE_WITHIN_MS);
      await change(signal);
      const [after, addons] = [this.#newest, [...this.#addons].sort().slice(0, MAX_NAMED)];
      if (after === undefined) return;
      const added = this.#addedSince(after);
      if (equalJson([addons, added], [unrecordedSince(after, this.#stored), addedSince(after, this.#stored)])) return;
      const digest = node === undefined ? this.#ports.files?.()?.snapshot?.contentDigest : undefined;
      const files = digest === undefined ? undefined : { digest, at: clock.now() };
      const value = { after, addons, node, files, ...(added.length > 0 && { added }) };
      await writeUnrecorded({ client: term.client, signal }, names, value);
      this.#stored = value;
      changeLog.clear("unrecorded");
    };
    await this.#turns.run(run).catch((error: unknown) => {
      // Do not log a missing permission here: the revision recorder reports it.
      if (term.signal.aborted || isKeelsonError(error, "Forbidden")) return;
      const message = "cannot store which add-ons change; applying them anyway: {error}";
      changeLog.report({ key: "unrecorded", level: "warn", message, fields: { error: messageOf(error) } });
    });
  }
}

function changedAddons<T extends SetMember>(
  before: ReadonlyMap<string, T>,
  { objects }: DesiredSet,
  addonBefore: (member: T) => string,
): ReadonlySet<string> {
  const addons = new Set<string>();
  for (const [key, { digest, mode, manifest }] of objects) {
    const was = before.get(key);
    if (was?.digest === digest) continue;
    // A shared Namespace changes whenever another package becomes the first to declare it.
    if (was === undefined || !isPackageNamespace(key, { mode, package: manifest.package }))
      addons.add(addonOf(manifest));
  }
  for (const [key, member] of before) if (!objects.has(key)) addons.add(addonBefore(member));
  return addons;
}
