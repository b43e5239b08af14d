// What the prune rules ask about all add-ons.
import { someMember } from "./manifests.ts";
import { type Named, pinOf, type Situation } from "./situation.ts";
import { activeOf, entryAt, type ObjectKey, type Version } from "./state.ts";
import { restoredAt } from "./trial.ts";
import { isActive, isApplied, isKnown, isMentioned, owesHooks, wantedOf } from "./wanted.ts";

/** After this many look-ups in every add-on, an index of all objects is cheaper. */
const LOOK_UPS_WITHOUT_INDEX = 32;

type Finder = (key: ObjectKey) => readonly Named[];

/** Computes each answer once, so that judging many objects does not iterate over all add-ons for each object. */
export class Survey {
  readonly situation: Situation;
  /** The add-ons whose files declare an object. */
  readonly declarersOf: Finder;
  /** The add-ons whose pinned version has an object, or whose active version shares that object with its owner. */
  readonly holdersOf: Finder;
  readonly #all: readonly Named[];
  readonly #unfinished: Map<number, readonly Named[]> = new Map();
  readonly #reduced: Map<number, readonly Named[]> = new Map();
  readonly #applied: Map<string, boolean> = new Map();
  readonly #finished: Map<string, boolean> = new Map();
  #unknown: readonly Named[] | undefined;
  #mentioning: readonly Named[] | undefined;

  constructor(situation: Situation) {
    this.situation = situation;
    this.#all = [...situation.state.addons].map(([name, addon]) => ({ name, addon }));
    this.declarersOf = finderOf(this.#all, (each) => wantedOf(situation, each));
    this.holdersOf = finderOf(this.#all, ({ name, addon }) => {
      const pin = pinOf(situation, name);
      return (pin === undefined ? undefined : restoredAt(addon, pin)?.version) ?? activeOf(addon);
    });
  }

  /** The add-ons whose files are unreadable or not rendered. */
  get unknown(): readonly Named[] {
    this.#unknown ??= this.#all.filter((each) => !this.isKnown(each));
    return this.#unknown;
  }

  isKnown(subject: Named): boolean {
    return isKnown(this.situation, subject);
  }

  /** Whether the active version has been applied. Later drift is no part of any change. */
  wasApplied({ name, addon }: Named): boolean {
    // A plan's copy of the state marks a version as applied before the dry runs have shown whether the version can be
    // applied.
    const isPlan = this.situation.cluster.willApply !== undefined;
    if (!isPlan && addon.history.at(-1)?.wasApplied === true) return true;
    const result = this.#applied.get(name) ?? isApplied(this.situation, addon);
    this.#applied.set(name, result);
    return result;
  }

  /** Like `runsItsFiles`, but regardless of drift. */
  hasRunFiles(subject: Named): boolean {
    const result = this.#finished.get(subject.name) ?? this.#runsFiles(subject);
    this.#finished.set(subject.name, result);
    return result;
  }

  #runsFiles(subject: Named): boolean {
    const { name, addon } = subject;
    if (this.situation.cluster.awaitsUnpause?.(name) === true) return false;
    if (addon.source?.error !== undefined || !isActive(addon, wantedOf(this.situation, subject))) return false;
    return !owesHooks(addon, activeOf(addon), "post") && this.wasApplied(subject);
  }

  /** The add-ons that were edited in this generation or later, and have not run those files. */
  unfinishedSince(generation: number): readonly Named[] {
    const found =
      this.#unfinished.get(generation) ??
      this.#all.filter((each) => each.addon.lastEdit >= generation && !this.hasRunFiles(each));
    this.#unfinished.set(generation, found);
    return found;
  }

  /** The add-ons whose active version has an object that the add-on lacked at a revision. */
  reducedIn(revision: number): readonly Named[] {
    const isReduced = ({ addon }: Named): boolean => {
      const members = entryAt(addon, revision)?.version.manifests.members;
      return members !== undefined && someMember(activeOf(addon).manifests, (key) => !members.has(key));
    };
    const found = this.#reduced.get(revision) ?? this.#all.filter(isReduced);
    this.#reduced.set(revision, found);
    return found;
  }

  /** The add-ons whose files name an object. */
  mentionersOf(key: ObjectKey): readonly Named[] {
    this.#mentioning ??= this.#all.filter(({ addon }) => (addon.source?.mentions.size ?? 0) > 0);
    return [...this.declarersOf(key), ...this.#mentioning].filter(({ addon }) => isMentioned(addon, key));
  }
}

function finderOf(all: readonly Named[], versionOf: (subject: Named) => Version | undefined): Finder {
  let versions: readonly (Version | undefined)[] | undefined;
  let index: Map<ObjectKey, Named[]> | undefined;
  let lookUps = 0;
  return (key) => {
    versions ??= all.map(versionOf);
    lookUps += 1;
    if (lookUps <= LOOK_UPS_WITHOUT_INDEX) return all.filter((_, at) => versions?.[at]?.manifests.members.has(key));
    index ??= indexOf(all, versions);
    return index.get(key) ?? [];
  };
}

function indexOf(all: readonly Named[], versions: readonly (Version | undefined)[]): Map<ObjectKey, Named[]> {
  const index = new Map<ObjectKey, Named[]>();
  for (const [at, subject] of all.entries())
    for (const key of versions[at]?.manifests.members.keys() ?? [])
      index.set(key, [...(index.get(key) ?? []), subject]);
  return index;
}
