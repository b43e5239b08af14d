import { type Source, stampOf } from "./source.ts";

/** What the simulated user knows about the add-ons, from the commands that they ran and from observing the cluster. */
export class Beliefs {
  /** Add-ons that a user has rolled back. */
  readonly pinned: Set<string> = new Set();
  readonly paused: Set<string> = new Set();
  /** Paused add-ons whose last rollback is not applied, because it was requested during the pause. */
  readonly awaitingRollback: Set<string> = new Set();
  /**
   * Packages for which a user has run `keelson refresh`, but which Keelson may not have rendered again yet. A pause, for
   * example, delays the refresh.
   */
  readonly refreshing: Set<string> = new Set();
  /**
   * Charts that were once installed in a mistyped namespace, which happens only in the disturbed run. Keelson stores that
   * installation as a version, so such a chart has a different version history in each run.
   */
  readonly misplaced: Set<string> = new Set();
  /** The revisions of the undisturbed run in which a chart has an edited hook. A stamp does not identify such a version. */
  readonly withOtherHook: Set<number | undefined> = new Set();
  isSetPinned = false;
  /** How often a user has rolled an add-on back or resumed one. */
  pinChanges = 0;
  /** True while an extra chart cannot be applied. That chart is not under test, and only one of the two runs has it. */
  hasBrokenNeighbour = false;
  /**
   * True if the stored revisions were ever lost while the cluster may have differed from the source, for example during a
   * pause. The version that was running then may be missing from the revisions.
   */
  hasLostUnapplied = false;
  /** True once the state was deleted, and a leader has stored again what it had in memory. */
  hasLostVersions = false;
  /**
   * Add-ons that were removed, but still ran an earlier version, when the state was lost. Nothing stores that version any
   * more. They leave this set once they run the source's version.
   */
  readonly removedAtLoss: Set<string> = new Set();
  /**
   * Add-ons that were deleted when all add-ons were rolled back to an earlier revision. Keelson does not treat that as an
   * uninstall. So if such an add-on comes back, Keelson treats it as an upgrade and runs no install hook.
   */
  readonly deletedByRollback: Set<string> = new Set();
  /** Add-ons whose running objects a rollback has created. */
  readonly restoredByRollback: Set<string> = new Set();
  /**
   * For each add-on, the versions that Keelson rolled back automatically. Each entry includes the replica count, so the same
   * version with another replica override is a different entry.
   */
  readonly rejected: Map<string, Set<string>> = new Map();
  /**
   * The revision numbers so far. Each entry has the current revision of both runs at one moment: first the undisturbed
   * run's, then the disturbed run's.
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
    this.rejected.clear();
    this.revisions.length = 0;
  }

  /** Records a command that has succeeded. */
  commanded(verb: string, id: string): void {
    if (verb === "rollback") this.pinned.add(id);
    if (verb === "rollback" || verb === "resume") this.pinChanges += 1;
    if (verb === "resume") this.pinned.delete(id);
    if (verb === "refresh") this.refreshing.add(id);
    if (verb === "pause") this.paused.add(id);
    if (verb === "unpause") this.paused.delete(id);
    if (verb === "rollback" && this.paused.has(id)) this.awaitingRollback.add(id);
    if (verb === "unpause") this.awaitingRollback.delete(id);
    if (verb === "resume" || verb === "refresh") this.rejected.delete(id);
  }
}

function inputOf(source: Source, id: string): string {
  const { replicas, hasSecondOverride } = source.addons[id]!;
  return `${stampOf(source, id)} x${replicas} ${!hasSecondOverride}`;
}
