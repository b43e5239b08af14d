import { type Change, type Declared, isEmptySource } from "../../../engine/index.ts";
import type { RevisionObject } from "../../../history/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import { keysOf, lastApplied, type Objects, type Scopes } from "./coverage.ts";
import { isAwaitingPin } from "./decide.ts";
import type { Decided } from "./desired.ts";

type Running = Required<Pick<Objects, "running" | "leaving">>;

/** Tracks the objects that run in the cluster. A rollback keeps those that it does not undo as they are. */
export class RunningObjects {
  readonly #namespace: Scopes;
  readonly #mayExist: (key: string) => boolean;
  #applied: readonly Declared[] = [];
  /** The objects that ran before, and may only seem to be removed from the source. See {@link update}. */
  #kept: readonly Declared[] = [];
  #current: Running = { running: [], leaving: [] };
  /** The keys of the objects that Keelson has deleted or orphaned since {@link current} was last read. */
  readonly #removed: Set<string> = new Set();

  /** `mayExist` is false for the key of an object that is known not to be in the cluster. */
  constructor(defaultNamespace: string, mayExist: (key: string) => boolean) {
    this.#namespace = { defaultNamespace };
    this.#mayExist = mayExist;
  }

  /** The same arrays are returned until the objects change. */
  get current(): Running {
    const leaving = this.#current.leaving.filter((each) => keysOf(each, this.#namespace).some(this.#mayExist));
    if (this.#removed.size > 0 || leaving.length < this.#current.leaving.length) {
      const exists = (each: Declared): boolean => !keysOf(each, this.#namespace).some((key) => this.#removed.has(key));
      this.#set(this.#applied, this.#kept.filter(exists), leaving);
    }
    return this.#current;
  }

  /**
   * Takes the place of {@link current} when a leadership term begins. A follower does not see deletions, so only the newest
   * `revision` can tell which objects are leaving.
   */
  forNewLeader(revision: readonly RevisionObject[] | undefined): Running {
    if (revision === undefined) return { running: this.current.running, leaving: [] };
    return {
      running: revision.filter(({ isLeaving }) => !isLeaving),
      leaving: revision.filter(({ isLeaving }) => isLeaving),
    };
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
   * - The object's package has no active render, for example while its record is verified after a restore from a backup.
   *
   * A rejected version that has returned is in `declared` until its pin is stored, but is never applied. Its add-on
   * therefore keeps the objects that ran before. See also {@link addedByFixes}.
   */
  update(declared: readonly Declared[], objects: Objects, decided: Decided): void {
    const { directory, decisions } = decided;
    const unknown = new Set(directory.packages.flatMap(({ name, rendered }) => (rendered === undefined ? name : [])));
    const isLagging = decisions.of().stage === "lagging";
    const isIgnored = isLagging || isEmptySource(directory.addons.input);
    const isRefused = ({ manifest }: Declared): boolean => isAwaitingPin(decisions.of(addonOf(manifest)));
    // An object that the source declares is not missing by accident. If it is not in `declared`, a rollback removes it.
    const inSource = new Set(isIgnored ? objects.source.map((each) => keysOf(each, objects)[0]) : []);
    const mayBeHidden = (each: Declared): boolean => isIgnored && !inSource.has(keysOf(each, objects)[0]);
    const copies = new Set(isLagging ? declared.filter(isLeavingCopy) : []);
    const added = addedByFixes(declared, objects, decided);
    const isApplied = (each: Declared): boolean => !isRefused(each) && !copies.has(each) && !added.has(each);
    this.#set(
      isLagging || added.size > 0 || decisions.some(isAwaitingPin) ? declared.filter(isApplied) : declared,
      objects.running.filter((each) => mayBeHidden(each) || unknown.has(addonOf(each.manifest)) || isRefused(each)),
      decisions.some(({ version }) => version.kind === "revision")
        ? [...leavingAfter(declared, objects), ...copies]
        : [],
    );
  }

  #set(applied: readonly Declared[], kept: readonly Declared[], leaving: readonly Declared[]): void {
    [this.#applied, this.#kept] = [applied, kept];
    this.#current = { running: kept.length === 0 ? applied : [...new Set([...kept, ...applied])], leaving };
    this.#removed.clear();
  }
}

/**
 * Whether this is the newest revision's copy of a leaving object. A leader with outdated files declares it only to keep it, so
 * its prune goes on once the files are current.
 */
function isLeavingCopy(each: Declared): boolean {
  return "isLeaving" in each && each.restored === undefined;
}

/**
 * The new objects of the fixes whose automatic pins are about to be removed. If these counted as running while a pin exists, they
 * would seem to have moved in from another add-on, and a move ends no pin.
 */
function addedByFixes(
  declared: readonly Declared[],
  objects: Objects,
  { decisions, moves }: Decided,
): ReadonlySet<Declared> {
  if (!decisions.some(({ action }) => action === "unpin")) return new Set();
  const ran = lastApplied(objects);
  const isFix = (each: Declared): boolean =>
    decisions.of(moves?.get(each)?.addon ?? addonOf(each.manifest)).action === "unpin";
  return new Set(declared.filter((each) => isFix(each) && !ran.has(keysOf(each, objects)[0])));
}

/** See `Objects.leaving`. */
function leavingAfter(declared: readonly Declared[], objects: Objects): readonly Declared[] {
  const present = new Set([...declared, ...objects.source].map((each) => keysOf(each, objects)[0]));
  return [...lastApplied(objects)].flatMap(([key, each]) => (present.has(key) ? [] : each));
}
