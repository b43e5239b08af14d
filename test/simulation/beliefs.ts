import { type Source, stampOf } from "./source.ts";

/** The simulated user's knowledge, from their own commands and from observing the cluster. */
export class Beliefs {
  /** Add-ons that a user has rolled back. */
  readonly pinned: Set<string> = new Set();
  readonly paused: Set<string> = new Set();
  /** Packages whose `keelson refresh` may still be pending, for example until a pause ends. */
  readonly refreshing: Set<string> = new Set();
  isSetPinned = false;
  /** Add-ons whose objects a rollback of the set has deleted. That is no uninstall, so their return is an upgrade. */
  readonly deletedByRollback: Set<string> = new Set();
  /** By add-on: the inputs, with their overrides, that were rolled back automatically. */
  readonly rejected: Map<string, Set<string>> = new Map();
  /** By add-on: the inputs that were applied since the last event other than an edit, oldest first. */
  readonly lineage: Map<string, string[]> = new Map();
  /** The newest revision number in each of the two runs, recorded at the same moments. */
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
