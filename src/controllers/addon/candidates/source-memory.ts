import {
  type DesiredSet,
  Inventory,
  isPackageKey,
  LASTING,
  type LastingDoubt,
  type Origin,
  packageRef,
} from "../../../engine/index.ts";
import { fileAfterRename, plainPlacement, renamedAddons } from "../../../history/index.ts";
import { addonOf, addonOfFile } from "../../../manifest/index.ts";
import { type ObjectRef, parseRefKey, refKey } from "../../../object/index.ts";
import type { SourceState } from "../state/saved-state.ts";
import { type Doubts, doubtsOf, type LastDeclared, type Since } from "./source-doubts.ts";
import type { SourceFacts } from "./source-facts.ts";

/**
 * Tracks when each object was last declared, in which files, and when each error in the source began. "When" is a sequence
 * number: that of the desired set (one version of all desired objects) that was active at the time.
 *
 * An error can explain a missing object only if it began in the change that removed the object, or later. An older error
 * cannot, because the object was still declared while that error existed.
 */
export class SourceMemory {
  #set = 0;
  #known = -1;
  /** The objects that were missing from the source according to the restored state. See {@link suspend}. */
  #missingAtRestore: ReadonlyMap<string, Origin> = new Map();
  /**
   * The keys of `#missingAtRestore`, until the next desired set. The inventory has forgotten those objects if this process saw
   * a rollback restore them before it became the leader.
   */
  #justRestored: readonly string[] = [];
  #isSuspended = false;
  #since: Since = new Map();
  #mounts: ReadonlySet<string> = new Set();
  #source: string | undefined;
  readonly #inventory: Inventory;
  #doubts: Doubts | undefined;
  /** The number of the last desired set before the newest change of the source. */
  #beforeChange = 0;
  /** The digest of the source's files before its newest change. */
  #filesBeforeChange: string | undefined;
  #emptied: SourceState["emptied"];
  /**
   * For each add-on whose applied objects are older than its files, the last desired set in which it was up to date. See
   * `SourceState.behind`.
   */
  #behind: ReadonlyMap<string, number> = new Map();
  /** The value of `#behind` in the restored state. */
  #wasBehind: ReadonlyMap<string, number> = new Map();
  /**
   * The keys of the objects that disappeared when this process saw its source become empty. A key is removed once its object
   * is declared again. Contains "" if the source was empty from the start, because the keys are then unknown.
   */
  readonly #lost: Set<string> = new Set();
  #last: { readonly desired: DesiredSet; readonly facts: SourceFacts } | undefined;

  constructor(state?: SourceState, inventory: Inventory = new Inventory()) {
    this.#inventory = inventory;
    if (state !== undefined) this.#restore(state);
  }

  /**
   * Records the desired set that takes effect, and the state of its source. Returns true if a problem that could hide
   * objects, such as an unreadable file, has ended.
   */
  advance(desired: DesiredSet, facts: SourceFacts): boolean {
    if (facts.change === undefined || facts.change !== this.#last?.facts.change)
      [this.#beforeChange, this.#filesBeforeChange] = [this.#set, this.#last?.facts.files];
    this.#noteLeft(desired.objects);
    this.#noteLost(desired);
    for (const [name, file] of this.#last?.facts.packages ?? [])
      if (!facts.packages?.has(name))
        this.#inventory.setOrigin(refKey(packageRef(name)), { files: [file], set: this.#set });
    const [before, source] = [this.#since, this.#source];
    const next = this.#set + 1;
    const ongoing = this.#withoutUndoneEmptiness(desired, facts);
    this.#doubts = doubtsOf({ desired, facts, set: next, before: ongoing, mounts: this.#mounts, source });
    this.#since = this.#doubts.since;
    this.#noteBehind(desired, facts);
    // Give this desired set a new sequence number only if the source has a new problem. A restart with the same source then
    // does not change the saved state.
    if ([...this.#since.values()].includes(next)) this.#set = next;
    // An object that disappears counts as last declared in the set `#beforeChange`, so every later problem blocks its prune.
    // Exception: the source became empty or was switched during this change, and the object was still declared afterwards.
    // That event cannot explain the object's absence, so move `#beforeChange` forward to it.
    for (const lasting of ["was empty", "other source"] satisfies LastingDoubt[])
      this.#beforeChange = Math.max(this.#beforeChange, this.#since.get(lasting) ?? 0);
    this.#mounts = new Set([...this.#mounts, ...facts.mounts]);
    this.#source = facts.source;
    const [previous, wereInvalid] = [this.#last?.desired, this.invalidFiles];
    this.#last = { desired, facts };
    // The objects of invalid files also show a rename, because the same change may have fixed those files.
    if (previous !== undefined)
      this.followRenames(
        () => new Map([...this.#hiddenBy(wereInvalid, desired), ...plainPlacement(previous.objects.values())]),
      );
    for (const key of before.keys()) if (!this.#since.has(key)) return true;
    return false;
  }

  /** Continues from the state that another process has stored, and evaluates the current source against it again. */
  remember(state: SourceState): void {
    const last = this.#last;
    this.#restore(state);
    // Another process wrote the restored state, so it does not show that this process saw its own source become empty. Add
    // the problem "was empty" again, unless all objects that disappeared then are back in the source.
    if (this.#lost.size > 0) this.#since = new Map([...this.#since, ["was empty", this.#set + 1]]);
    if (last !== undefined) this.advance(last.desired, last.facts);
  }

  /**
   * Call with true while this leader's files are older than those applied to the cluster.
   *
   * Such a leader applies a stored revision instead of its files. The revision may include an object that is missing from
   * the newer files only because of an error. Applying the object makes the inventory forget when the source last declared
   * it. That is therefore taken from the restored state, and stored again for the next leader.
   */
  suspend(isSuspended: boolean): void {
    this.#isSuspended = isSuspended;
  }

  /**
   * Describes a YAML document that cannot be applied but may declare the object, if there is one. See
   * `RemovalEvidence.protectedBy`.
   */
  protectedBy(ref: ObjectRef): string | undefined {
    return this.#doubts?.protectedBy(ref, this.#lastDeclared(refKey(ref)));
  }

  /** Why the object may be missing by accident; undefined if there is no such reason. See `RemovalEvidence.doubtOf`. */
  doubtOf(ref: ObjectRef, ignored?: readonly LastingDoubt[]): string | undefined {
    return this.#doubts?.doubtOf(this.#lastDeclared(refKey(ref)), ignored);
  }

  /** Like {@link doubtOf}, but considers only the reasons that last until a user confirms the deletion. */
  lastingDoubtOf(ref: ObjectRef, ignored?: readonly LastingDoubt[]): string | undefined {
    return this.#doubts?.lastingDoubtOf(this.#lastDeclared(refKey(ref)), ignored);
  }

  /** Records that a user has confirmed a removal, so that the source's current problems no longer block it. */
  settle(ref: ObjectRef): void {
    this.#inventory.setOrigin(refKey(ref), { files: [], set: this.#set });
  }

  /** The file that last declared the object, if that is known. */
  fileOf(ref: ObjectRef): string | undefined {
    return this.#lastDeclared(refKey(ref)).files[0];
  }

  /** Whether the source of the current desired set lacks this package. */
  lacksPackage(name: string): boolean {
    return this.#last !== undefined && this.#last.facts.packages?.has(name) !== true;
  }

  /** Files that exist but are unreadable, empty or partly invalid, so they may declare objects that are not known. */
  get invalidFiles(): ReadonlySet<string> {
    if (this.#last === undefined) return new Set();
    const { unreadable, blank, unresolved } = this.#last.facts;
    return new Set([...unreadable.values(), ...blank, ...unresolved.map(({ file }) => file)]);
  }

  get mounts(): ReadonlySet<string> {
    return this.#mounts;
  }

  /** Whether the object comes from a previous source, and the current source has never declared it. */
  wasElsewhere(ref: ObjectRef): boolean {
    return (this.#since.get("other source") ?? -1) > this.#lastDeclared(refKey(ref)).set;
  }

  /**
   * The state that must survive a restart. `undesired` are the keys of the objects that exist in the cluster but are not in
   * the desired set.
   */
  state(undesired: Iterable<string>): SourceState {
    const left = new Map<string, [file: string, set: number, keys: string[]]>();
    const keys = new Set([...undesired, ...(this.#isSuspended ? this.#missingAtRestore.keys() : [])]);
    for (const key of [...keys].sort()) {
      const { files, set } = this.#lastDeclared(key);
      for (const file of files.length === 0 ? [""] : files) {
        const group = left.get(`${set} ${file}`) ?? [file, set, []];
        if (group[2].length === 0) left.set(`${set} ${file}`, group);
        group[2].push(key);
      }
    }
    return {
      source: this.#source ?? "",
      set: this.#set,
      known: this.#isSuspended ? this.#known : this.#set,
      since: Object.fromEntries(this.#since),
      mounts: [...this.#mounts].filter((folder) => folder !== "").sort(),
      left: [...left.values()],
      ...(this.#behind.size > 0 && { behind: Object.fromEntries(this.#behind) }),
      ...(this.#emptied !== undefined && { emptied: this.#emptied }),
    };
  }

  #restore({ source, set, known, since, mounts, left, behind = {}, emptied }: SourceState): void {
    this.#emptied = emptied;
    this.#source = source;
    this.#set = set;
    this.#beforeChange = set;
    this.#behind = new Map(Object.entries(behind));
    this.#wasBehind = this.#behind;
    this.#known = known;
    this.#since = new Map(Object.entries(since));
    this.#mounts = new Set(mounts);
    const origins = new Map<string, Origin>();
    for (const [file, last, keys] of left) {
      for (const key of keys) {
        const others = origins.get(key)?.files ?? [];
        origins.set(key, { files: file === "" ? others : [...others, file], set: last });
      }
    }
    this.#inventory.setOrigins(origins);
    this.#missingAtRestore = origins;
    this.#justRestored = [...origins.keys()];
  }

  #lastDeclared(key: string): LastDeclared {
    const own = this.#inventory.of(key);
    const { files, set } = (own.set === undefined && this.#missingAtRestore.get(key)) || own;
    const ref = this.#last?.facts.strays?.length ? parseRefKey(key) : undefined;
    const isLost = ref !== undefined && this.#last?.facts.lost?.has(`${ref.kind} ${ref.name}`) === true;
    return { files, isLost, set: set ?? Math.min(this.#known, ...this.#behindAtRestore(key, files)) };
  }

  /**
   * Helps to estimate when an object was last declared. If its add-on was out of date when the state was stored, the object
   * may have been removed from the files earlier, without the previous process applying that removal. So this returns the
   * last desired set in which the add-on was up to date.
   *
   * If `files` is empty, the object's add-on is unknown, and the result has one set for each entry of `#wasBehind`.
   */
  #behindAtRestore(key: string, files: readonly string[]): readonly number[] {
    const isOf = (addon: string): boolean => {
      if (isPackageKey(key)) return key === refKey(packageRef(addon));
      const folder = addonOfFile(this.#last?.facts.packages?.get(addon) ?? addon);
      return files.length === 0 || files.some((file) => addonOfFile(file) === folder);
    };
    return [...this.#wasBehind].flatMap(([addon, set]) =>
      addon === "" || isOf(addon) ? this.#beforeErrors(set, files) : [],
    );
  }

  /**
   * Updates `#behind`: the add-ons whose applied objects are older than their files. If this node's own files are outdated
   * (`#isSuspended`), comparing packages with those files proves nothing, so the existing entries stay. Call it with current
   * `#doubts`, because a new process has no earlier ones.
   */
  #noteBehind(desired: DesiredSet, facts: SourceFacts): void {
    const restored = restoredIn(desired);
    const behind = [...restored, ...(this.#isSuspended ? this.#behind.keys() : (facts.outdated ?? []))];
    const hidden = this.#hiddenSince(desired, restored);
    this.#justRestored = [];
    // A new entry may continue one that ends now. A package can outlast a pin of the whole set (the entry ""). And a pin can
    // replace other pins: that of the whole set does, and so does a second rollback that uses the add-on's former name.
    const ended = [...this.#behind].flatMap(([addon, set]) => (addon === "" || !behind.includes(addon) ? set : []));
    const startOf = (addon: string): number =>
      Math.min(this.#beforeChange, ...(restored.includes(addon) ? ended : [this.#behind.get("") ?? Infinity]));
    const setOf = (addon: string): number =>
      Math.min(this.#behind.get(addon) ?? startOf(addon), hidden.get(addon) ?? Infinity);
    this.#behind = new Map(behind.map((addon) => [addon, setOf(addon)]));
  }

  /**
   * For each rolled-back add-on in `restored`, finds the objects that are missing from the source because of an error.
   * Returns the earliest desired set in which one of them was last declared.
   *
   * The rollback makes these objects desired again, so the inventory forgets when the source last declared them. Keeping
   * that number here lets the error still block their prune after the rollback ends.
   */
  #hiddenSince({ objects, isHeld }: DesiredSet, restored: readonly string[]): ReadonlyMap<string, number> {
    const earliest = new Map<string, number>();
    for (const key of restored.length === 0 ? [] : [...this.#inventory.keys(), ...this.#justRestored]) {
      const manifest = objects.get(key)?.manifest;
      if (manifest === undefined || this.#inventory.of(key).isRemoved === true) continue;
      const [addon, last] = [isHeld ? "" : addonOf(manifest), this.#lastDeclared(key)];
      if (restored.includes(addon) && this.#doubts?.doubtOf(last, LASTING) !== undefined)
        earliest.set(addon, Math.min(last.set, earliest.get(addon) ?? Infinity));
    }
    return earliest;
  }

  /**
   * The source problems to carry over to this desired set. Drops the problem "was empty" if the source again has exactly the
   * files that it had before it became empty. Nothing was lost then, so that problem cannot explain a missing object.
   */
  #withoutUndoneEmptiness({ isEmpty }: DesiredSet, facts: SourceFacts): Since {
    if (isEmpty && !this.#since.has("is empty")) {
      const [files, earlier] = [this.#filesBeforeChange, this.#since.get("was empty")];
      this.#emptied = files === undefined ? undefined : { files, ...(earlier !== undefined && { earlier }) };
    }
    if (isEmpty || this.#emptied === undefined || this.#emptied.files !== facts.files) return this.#since;
    const since = new Map(this.#since);
    if (this.#emptied.earlier === undefined) since.delete("was empty");
    else since.set("was empty", this.#emptied.earlier);
    this.#emptied = undefined;
    return since;
  }

  #noteLost(desired: DesiredSet): void {
    if (desired.isEmpty) for (const key of this.#last?.desired.objects.keys() ?? [""]) this.#lost.add(key);
    else for (const key of this.#lost) if (desired.objects.has(key)) this.#lost.delete(key);
  }

  /**
   * The missing objects that one of the `invalid` files was hiding, each with the file that last declared it. That is another
   * file if it was renamed while it was invalid or pinned.
   */
  #hiddenBy(
    invalid: ReadonlySet<string>,
    { objects }: DesiredSet,
  ): readonly (readonly [key: string, { readonly file: string }])[] {
    return this.#inventory.withOrigin().flatMap((key) => {
      const [{ files }, now] = [this.#inventory.of(key), objects.get(key)?.origin.file];
      const file = files.findLast((each) => invalid.has(each)) ?? (now && invalid.has(now) ? files[0] : undefined);
      return file === undefined ? [] : [[key, { file }] as const];
    });
  }

  /**
   * When an add-on is renamed, records the new file paths for the objects that were removed from it. The old paths stay on
   * record too, because the rename may turn out to be an unfinished copy. `before` returns the files that declared the
   * objects before the current desired set.
   */
  followRenames(before: () => ReadonlyMap<string, { readonly file: string }>): void {
    const keys = this.#inventory.withOrigin();
    if (keys.length === 0 || this.#last === undefined) return;
    const renamed = renamedAddons(before(), plainPlacement(this.#last.desired.objects.values(), this.invalidFiles));
    for (const key of renamed.size === 0 ? [] : keys) {
      const { files, set } = this.#inventory.of(key);
      const moved = files.map((file) => fileAfterRename(file, renamed));
      this.#inventory.setOrigin(key, { files: [...new Set([...moved, ...files])], set });
    }
  }

  #noteLeft(objects: DesiredSet["objects"]): void {
    if (this.#last !== undefined) {
      const { desired } = this.#last;
      const repeated = filesOfRepeated(desired);
      for (const [key, { origin, manifest }] of desired.objects) {
        if (objects.has(key)) continue;
        const files = [...(repeated.get(key) ?? [origin.file])];
        this.#inventory.setOrigin(key, { files, set: this.#lastSetOf(addonOf(manifest), origin.file) });
      }
    }
  }

  /**
   * The number of the last desired set in which the source is known to have declared the add-on's objects. For a pinned
   * add-on, that is the last set before the pin began.
   */
  #lastSetOf(addon: string, file: string): number {
    const behind = Math.min(this.#behind.get(addon) ?? Infinity, this.#behind.get("") ?? Infinity);
    return behind === Infinity ? this.#beforeChange : this.#beforeErrors(behind, [file]);
  }

  /**
   * Returns `set`, or the last set before one of `files` became invalid if that is earlier. A rollback can restore the objects
   * of a file that was invalid already.
   */
  #beforeErrors(set: number, files: readonly string[]): number {
    return Math.min(set, ...files.map((file) => (this.#doubts?.invalidSince(file) ?? Infinity) - 1));
  }
}

/** The add-ons whose objects come from a revision. "" stands for the whole set. */
function restoredIn({ objects, isHeld, policies }: DesiredSet): readonly string[] {
  if (isHeld) return [""];
  const addons = new Set<string>();
  for (const { manifest } of objects.values()) addons.add(addonOf(manifest));
  return [...addons].filter((addon) => {
    const { isReviewed = false, keepsData = false } = policies?.of(addon) ?? {};
    return isReviewed || keepsData;
  });
}

/** For each object that is declared more than once, the files that declare it. */
function filesOfRepeated({ remarks }: DesiredSet): ReadonlyMap<string, ReadonlySet<string>> {
  const files = new Map<string, Set<string>>();
  for (const { code, key, origin } of remarks) {
    if (code !== "DuplicateObject") continue;
    const known = files.get(key);
    if (known === undefined) files.set(key, new Set([origin.file]));
    else known.add(origin.file);
  }
  return files;
}
