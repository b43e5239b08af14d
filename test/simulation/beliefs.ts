import { type Source, stampOf } from "./source.ts";

/** What the simulated user knows about the add-ons, from the commands that they ran and from observing the cluster. */
export class Beliefs {
  /** Add-ons that a user has rolled back. */
  readonly pinned: Set<string> = new Set();
  readonly paused: Set<string> = new Set();
  /** Packages whose `keelson refresh` may still be pending, for example until a pause ends. */
  readonly refreshing: Set<string> = new Set();
  /**
   * Charts that were installed in a mistyped namespace. This happens in only one of the simulation's two runs. Keelson
   * stores the mistake as a version, so the chart's version history differs between the runs.
   */
  readonly misplaced: Set<string> = new Set();
  isSetPinned = false;
  /** True while an extra chart cannot be applied. That chart is not under test, and only one of the two runs has it. */
  hasBrokenNeighbour = false;
  /**
   * True if earlier versions of any add-on may be missing, because the previous Keelson release has stored a revision. That
   * release keeps only the newest revisions, as many as `--revisions` says.
   */
  mayLackVersions = false;
  /**
   * Add-ons whose objects were deleted when all add-ons were rolled back together. This does not count as an uninstall, so
   * restoring such an add-on is an upgrade.
   */
  readonly deletedByRollback: Set<string> = new Set();
  /**
   * For each add-on, the versions that Keelson rolled back automatically. An entry names the version and the replica count,
   * which an override can change.
   */
  readonly rejected: Map<string, Set<string>> = new Map();
  /**
   * For each add-on, the versions that consecutive edits have applied, oldest first. Some actions, such as a rollback,
   * reset the list.
   */
  readonly lineage: Map<string, string[]> = new Map();
  /**
   * Pairs of revision numbers that were current at the same moment in the simulation's two runs. The undisturbed run's
   * number comes first.
   */
  readonly revisions: (readonly number[])[] = [];

  isPinned(id: string): boolean {
    return this.isSetPinned || this.pinned.has(id);
  }

  /** Whether the add-on is pinned or paused, so that changes in the source must not reach it. */
  isHeld(id: string): boolean {
    return this.isPinned(id) || this.paused.has(id);
  }

  isRejected(source: Source, id: string): boolean {
    return this.rejected.get(id)?.has(inputOf(source, id)) === true;
  }

  reject(source: Source, id: string): void {
    this.rejected.set(id, new Set(this.rejected.get(id)).add(inputOf(source, id)));
  }

  /** Call when the stored revisions are lost, or replaced by older ones. */
  forgetHistory(): void {
    this.lineage.clear();
    this.rejected.clear();
    this.revisions.length = 0;
  }

  /** Records a command that has succeeded. */
  commanded(verb: string, id: string): void {
    if (verb === "rollback") this.pinned.add(id);
    if (verb === "resume") this.pinned.delete(id);
    if (verb === "refresh") this.refreshing.add(id);
    if (verb === "pause") this.paused.add(id);
    if (verb === "unpause") this.paused.delete(id);
    if (verb === "resume" || verb === "refresh" || verb === "retry") this.rejected.delete(id);
    if (verb === "rollback" || verb === "refresh") this.lineage.delete(id);
  }
}

const inputOf = (source: Source, id: string): string => `${stampOf(source, id)} x${source.addons[id]!.replicas}`;
