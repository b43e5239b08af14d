import type { Clock } from "../../../async/index.ts";
import {
  type DesiredSet,
  Inventory,
  type LastingDoubt,
  packageRef,
  type RemovalSource,
} from "../../../engine/index.ts";
import { isKeelsonError } from "../../../errors/index.ts";
import type { IndexEntry } from "../../../history/index.ts";
import type { ManifestSnapshot } from "../../../manifest/index.ts";
import type { ObjectRef } from "../../../object/index.ts";
import { DESCRIPTOR_FILE, isInFolder } from "../../../source/index.ts";
import type { SourceState } from "../state/saved-state.ts";
import { type PackageView, valuesIn } from "./package-view.ts";
import { factsOf, type SourceFacts, type SourceIdentity, type SourceParts } from "./source-facts.ts";
import { SourceMemory } from "./source-memory.ts";

/** The dependencies of {@link DirectoryEvidence}. */
export interface EvidencePorts extends SourceIdentity {
  readonly clock: Clock;
  /** How long the directory must be unchanged before a removed object is deleted, in milliseconds. */
  readonly pruneSettleMs: number;
  /** Scans the directory now, and resolves when the engine has the resulting desired set. */
  readonly scanNow: (signal: AbortSignal) => Promise<void>;
  /** The objects of the newest revision, by key. If omitted, no revision is consulted. */
  readonly newestMembers?: (signal: AbortSignal) => Promise<ReadonlyMap<string, Pick<IndexEntry, "file" | "package">>>;
}

/** A file that keeps changing, which delays all deletions. */
export interface ChangingFile {
  readonly file: string;
  readonly minutes: number;
}

/** How long the directory may keep changing before that is reported. */
const REPORT_CHANGING_AFTER_MS = 5 * 60_000;

/** Gives prune the facts about the source, so that it can check whether a missing object was really removed. */
export class DirectoryEvidence implements RemovalSource {
  /** Shared with the engine. */
  readonly inventory: Inventory = new Inventory();
  readonly #ports: EvidencePorts;
  readonly #memory: SourceMemory;
  /** The facts that the prune rules need, such as file errors, by snapshot number. Has the active and newer snapshots. */
  readonly #facts: Map<number, SourceFacts> = new Map();
  #snapshot: ManifestSnapshot | undefined;
  /**
   * When a source error last went away without a file change, in monotonic milliseconds. Prunes wait `pruneSettleMs` after
   * this time, as they do after a file change.
   */
  #endedAt = Number.NEGATIVE_INFINITY;
  /** The time at which the current burst of changes began. A burst is a series of changes less than `pruneSettleMs` apart. */
  #changingSince = Number.NEGATIVE_INFINITY;
  /** When a file, or a `valuesFrom` object in the cluster, was last edited. */
  #editedAt = Number.NEGATIVE_INFINITY;
  #packages: readonly PackageView[] = [];
  /** Counts the changes to the source. A burst of edits counts as one change: see `SourceFacts.change`. */
  #change = 0;
  /** The digest of the files of the last desired set. */
  #declaredFiles: string | undefined;
  /** Why all deletions are suspended, if they are. */
  #suspended: string | undefined;

  constructor(ports: EvidencePorts, state?: SourceState) {
    this.#ports = ports;
    this.#memory = new SourceMemory(state, this.inventory);
  }

  /** Records a snapshot before its objects are passed to the engine. */
  seen(snapshot: ManifestSnapshot, addons: SourceParts): void {
    const [{ packages = [] }, fileAt] = [addons, snapshot.lastChange?.at];
    if (fileAt !== undefined && fileAt !== this.#snapshot?.lastChange?.at) this.#onEdit(fileAt);
    if (hasOtherClusterValues(this.#packages, packages, snapshot)) this.#onEdit(this.#ports.clock.monotonic());
    this.#snapshot = snapshot;
    this.#packages = packages;
    this.#facts.set(snapshot.sequence, { ...factsOf(snapshot, addons, this.#ports), change: this.#change });
  }

  #onEdit(at: number): void {
    if (at - this.#editedAt >= this.#ports.pruneSettleMs) {
      this.#changingSince = at;
      // The source was quiet for `pruneSettleMs`, so this edit starts a new change. The exception is if a file was still
      // being written in the last snapshot: the edit then belongs to the previous change.
      if (!this.#snapshot?.unsettled.size) this.#change += 1;
    }
    this.#editedAt = Math.max(this.#editedAt, at);
  }

  /** Called when a desired set takes effect. */
  declaring(desired: DesiredSet): void {
    const { snapshot = 0 } = desired;
    const facts = this.#facts.get(snapshot);
    if (facts === undefined) return;
    for (const older of this.#facts.keys()) if (older < snapshot) this.#facts.delete(older);
    const now = this.#ports.clock.monotonic();
    // If the files have not changed since the last desired set and are not being edited, this desired set has another cause,
    // such as a rollback. Count it as a separate change, not as part of the last file change.
    const isSeparate =
      facts.files === this.#declaredFiles && now >= this.settlesAt() && !this.#snapshot?.unsettled.size;
    this.#declaredFiles = facts.files;
    if (this.#memory.advance(desired, isSeparate ? { ...facts, change: undefined } : facts)) this.#endedAt = now;
  }

  /**
   * Suspends all deletions for this reason. Undefined ends the suspension. `isOutdated` says whether this node's files are
   * outdated, which they can be without a suspension while the whole set is pinned.
   */
  suspend(reason: string | undefined, isOutdated: boolean): void {
    this.#suspended = reason;
    this.#memory.suspend(isOutdated);
  }

  protectedBy(ref: ObjectRef): string | undefined {
    return this.#memory.protectedBy(ref);
  }

  doubtOf(ref: ObjectRef, ignored?: readonly LastingDoubt[]): string | undefined {
    return this.#suspended ?? this.#memory.doubtOf(ref, ignored);
  }

  lastingDoubtOf(ref: ObjectRef, ignored?: readonly LastingDoubt[]): string | undefined {
    return this.#memory.lastingDoubtOf(ref, ignored);
  }

  /**
   * Looks up in the newest revision which file declared each of these objects, and whether its add-on has been renamed
   * since. A failed read is ignored. That is safe, because the prune checks are stricter for an object whose file is unknown.
   */
  async recall(keys: readonly string[], signal: AbortSignal): Promise<void> {
    const members = await this.#ports.newestMembers?.(signal).catch((error: unknown): undefined => {
      if (!isKeelsonError(error)) throw error;
    });
    for (const key of keys) {
      const { file, package: of } = members?.get(key) ?? {};
      const { files, set } = this.inventory.of(key);
      // A follower keeps outdated renders, so it may have seen the object leave a package that had lost it long before.
      const isOutdated = (each: string): boolean =>
        set === undefined && this.#packages.some(({ name, folder }) => name !== of?.name && isInFolder(each, folder));
      if (file === undefined || !files.every(isOutdated)) continue;
      // Moving a package to another folder stores no revision, so name the current folder too.
      const moved = this.#packages.filter(({ name, folder }) => name === of?.name && !isInFolder(file, folder));
      this.inventory.setOrigin(key, { files: [...moved.map(({ folder }) => `${folder}/${DESCRIPTOR_FILE}`), file] });
    }
    if (members !== undefined) this.#memory.followRenames(() => members);
  }

  /** Whether a package was really removed: it is missing, and no error in the source could hide it. */
  isRemoved(name: string): boolean {
    return this.#memory.lacksPackage(name) && this.doubtOf(packageRef(name)) === undefined;
  }

  /** Records that a user has confirmed the deletion of a package's objects. */
  confirmRemoval(name: string): void {
    this.#memory.settle(packageRef(name));
  }

  fileOf(ref: ObjectRef): string | undefined {
    return this.#memory.fileOf(ref);
  }

  get changeBegan(): number {
    return this.#changingSince;
  }

  /** Files that are unreadable, empty or partly invalid, and so may declare unknown objects. */
  get invalidFiles(): ReadonlySet<string> {
    return this.#memory.invalidFiles;
  }

  /** The folders that have ever been mount points. */
  get mounts(): ReadonlySet<string> {
    return this.#memory.mounts;
  }

  /** Whether the object comes from a previous source, and the current source has never declared it. */
  wasElsewhere(ref: ObjectRef): boolean {
    return this.#memory.wasElsewhere(ref);
  }

  settlesAt(): number {
    return (
      Math.max(this.#snapshot?.lastChange?.at ?? Number.NEGATIVE_INFINITY, this.#endedAt) + this.#ports.pruneSettleMs
    );
  }

  scanNow(signal: AbortSignal): Promise<void> {
    return this.#ports.scanNow(signal);
  }

  /** The file that has delayed all deletions for minutes by changing constantly; undefined if there is none. */
  changingFile(): ChangingFile | undefined {
    const now = this.#ports.clock.monotonic();
    const last = this.#snapshot?.lastChange;
    // Ignore `#endedAt` here. It also delays prunes, but it is not caused by a file, so there is no file to report.
    if (last === undefined || last.at + this.#ports.pruneSettleMs <= now) return undefined;
    if (now - this.#changingSince < REPORT_CHANGING_AFTER_MS) return undefined;
    return { file: last.file, minutes: Math.floor((now - this.#changingSince) / 60_000) };
  }

  /** Continues from the {@link state} that another process has stored. */
  remember(state: SourceState): void {
    this.#memory.remember(state);
  }

  /** Returns the state that must survive a restart. See `SourceMemory.state`. */
  state(undesired: Iterable<string>): SourceState {
    return this.#memory.state(undesired);
  }
}

/** Whether a package has the same files as before, but other values in `valuesFrom` objects that the source does not declare. */
function hasOtherClusterValues(
  before: readonly PackageView[],
  packages: readonly PackageView[],
  { objects, unsettled }: ManifestSnapshot,
): boolean {
  return packages.some((view) => {
    const { name, input, filesInput, valuesFrom = [] } = view;
    const last = valuesFrom.length === 0 || unsettled.size > 0 ? undefined : before.find((each) => each.name === name);
    if (last === undefined || last.filesInput !== filesInput || last.input === input) return false;
    return valuesIn(objects, view).length === 0;
  });
}
