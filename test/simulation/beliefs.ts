import { type Source, stampOf } from "./source.ts";

/** The simulated user's knowledge, from their own commands and from observing the cluster. */
export class Beliefs {
  /** Add-ons that a user has rolled back. */
  readonly pinned: Set<string> = new Set();
  readonly paused: Set<string> = new Set();
  /** Packages whose `keelson refresh` may still be pending, for example until a pause ends. */
  readonly refreshing: Set<string> = new Set();
  /** Charts that ran in a mistyped namespace in the disturbed run. That was a version, so the two histories differ. */
  readonly misplaced: Set<string> = new Set();
  isSetPinned = false;
  /** Add-ons whose earlier versions the previous release may have deleted: it keeps only `--revisions` revisions. */
  readonly expired: Set<string> = new Set();
  /**
   * Add-ons whose objects were deleted by a rollback of the whole set. This does not count as an uninstall, so restoring
   * such an add-on is an upgrade.
   */
  readonly deletedByRollback: Set<string> = new Set();
  /** For each add-on, the versions that Keelson rolled back automatically. Each is recorded together with its override. */
  readonly rejected: Map<string, Set<string>> = new Map();
  /**
   * For each add-on, the versions that consecutive edits have applied, oldest first. Events such as a rollback reset the
   * list.
   */
  readonly lineage: Map<string, string[]> = new Map();
  /**
   * Pairs of revision numbers that were current at the same moment: one from the undisturbed run, one from the disturbed
   * run.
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
