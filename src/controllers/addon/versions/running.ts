import { type Change, type Declared, isEmptySource } from "../../../engine/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import { hasInvalidFiles } from "../candidates/pipeline.ts";
import { keysOf, type Objects, type Scopes } from "./coverage.ts";
import { isAwaitingPin } from "./decide.ts";
import type { Decided } from "./desired.ts";

/** Tracks the objects that run in the cluster. A rollback keeps those that it does not undo as they are. */
export class RunningObjects {
  readonly #namespace: Scopes;
  #applied: readonly Declared[] = [];
  /** The objects that ran before, and may only seem to be removed from the source. See {@link update}. */
  #kept: readonly Declared[] = [];
  #all: readonly Declared[] = [];
  /** The keys of the objects that Keelson has deleted or orphaned since {@link all} was last read. */
  readonly #removed: Set<string> = new Set();

  constructor(defaultNamespace: string) {
    this.#namespace = { defaultNamespace };
  }

  /** The same array is returned until the objects change. */
  get all(): readonly Declared[] {
    if (this.#removed.size > 0) {
      const exists = (each: Declared): boolean => !keysOf(each, this.#namespace).some((key) => this.#removed.has(key));
      this.#set(this.#applied, this.#kept.filter(exists));
    }
    return this.#all;
  }

  /** Called with each step that the engine has run. */
  onChange({ key, outcome }: Change): void {
    if (this.#kept.length > 0 && (outcome === "deleted" || outcome === "released")) this.#removed.add(key);
  }

  /**
   * Records that `declared` is being applied. An object that ran before is kept until it is deleted, if Keelson cannot tell
   * whether it was removed from the source. That happens in these cases:
   * - The source is empty.
   * - This node's files are outdated.
   * - A rolled-back add-on has an invalid file. The object may have moved into that file.
   * - The object's package has no active render, for example while its record is verified after a restore from a backup.
   *
   * A rejected version that has returned is in `declared` until its pin is stored, but is never applied. Its add-on
   * therefore keeps the objects that ran before.
   */
  update(declared: readonly Declared[], objects: Objects, { directory, decisions }: Decided): void {
    const unknown = new Set(directory.packages.flatMap(({ name, rendered }) => (rendered === undefined ? name : [])));
    const isIgnored =
      decisions.of().stage === "lagging" ||
      isEmptySource(directory.addons.input) ||
      [...decisions.all].some(
        ([addon, { version }]) => version.kind === "revision" && hasInvalidFiles(addon, directory),
      );
    const isRefused = ({ manifest }: Declared): boolean => isAwaitingPin(decisions.of(addonOf(manifest)));
    // An object that the source declares is not missing by accident. If it is not in `declared`, a rollback removes it.
    const inSource = new Set(isIgnored ? objects.source.map((each) => keysOf(each, objects)[0]) : []);
    const mayBeHidden = (each: Declared): boolean => isIgnored && !inSource.has(keysOf(each, objects)[0]);
    this.#set(
      decisions.some(isAwaitingPin) ? declared.filter((each) => !isRefused(each)) : declared,
      objects.running.filter((each) => mayBeHidden(each) || unknown.has(addonOf(each.manifest)) || isRefused(each)),
    );
  }

  #set(applied: readonly Declared[], kept: readonly Declared[]): void {
    [this.#applied, this.#kept] = [applied, kept];
    this.#all = kept.length === 0 ? applied : [...new Set([...kept, ...applied])];
    this.#removed.clear();
  }
}
