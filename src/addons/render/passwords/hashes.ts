// Keeps hashes in step with the values that they are computed from, once those are chosen. Pure.
import { isHashOfLookup } from "./order.ts";
import type { Texts } from "./probes.ts";
import { INPUT } from "./shapes.ts";
import { Derivations, MIN_COPY } from "./substitution.ts";
import { Trace } from "./trace.ts";
import { isFollower, isNew, type Obstacle, type Value } from "./value.ts";

/** What further runs of Helm have shown: see `Findings`. */
export interface Evidence {
  readonly traced?: Texts;
  readonly hashed?: ReadonlyMap<string, string> | undefined;
}

const BCRYPT = /^\$2a\$\d\d\$[./A-Za-z0-9]{53}$/;

/** Computes the new hashes of kept values, and checks that no kept hash is computed from a new value. */
export class Hashes {
  readonly obstacles: Obstacle[] = [];
  /** See `Choices.unhashed`. */
  readonly unhashed: Map<string, string> = new Map();
  /** See `Choices.needsTrace`. */
  needsTrace = false;
  readonly #values: readonly Value[];
  readonly #trace: Trace | undefined;
  readonly #hashed: Evidence["hashed"];

  constructor(values: readonly Value[], { traced, hashed }: Evidence) {
    this.#values = values;
    this.#trace = traced && new Trace(traced);
    this.#hashed = hashed;
  }

  /** Computes a hash from the kept values, if the same computation gives the new hash from the new values. */
  recompute(hash: Value): boolean {
    const trace = this.#trace;
    this.needsTrace ||= trace === undefined;
    if (trace === undefined) return false;
    const input = trace.onlyInputOf(hash);
    const sources = this.#values.filter(
      (value) => value.slot.form !== INPUT && input.includes(trace.textOf(value) ?? "\0"),
    );
    if (sources.length === 0) return false;
    const inputWith = (pick: (value: Value) => string): string =>
      sources.reduce((text, value) => text.replaceAll(trace.textOf(value) ?? "", () => pick(value)), input);
    const hashes = new Derivations<Value>(1);
    hashes.add(hash, [inputWith(({ fresh }) => fresh), inputWith(({ kept, fresh }) => kept ?? fresh)]);
    const derived = hashes.of(hash.fresh);
    if (derived !== undefined) this.#chooseAgain(hash, derived.value);
    return derived !== undefined;
  }

  /** @param hasReplacedLookup see `Chooser.hasReplacedLookup` */
  check(hasReplacedLookup: boolean): void {
    const originals = this.#values.filter(isOriginal);
    const added = originals.filter(isNew);
    const replaced = this.#values.filter(isReplaced);
    if (replaced.length === 0) return;
    if (hasReplacedLookup)
      for (const { field } of originals.filter(isNewHashOfLookup)) this.obstacles.push({ id: field.id, cause: "new" });
    if (added.length === 0) return;
    this.#regenerateCopiesOf(added, replaced);
    const newHashes = added.filter((value) => isOpaque(value) && value.kept === value.fresh);
    const keptHashes = replaced.filter((value) => isOpaque(value) && value.source === undefined);
    const fresh = this.#values.filter((value) => isNew(value) && !isOpaque(value) && !value.slot.isTime);
    const mayHashNewValue = keptHashes.length > 0 && fresh.length > 0;
    if (newHashes.length === 0 && !mayHashNewValue) return;
    const trace = this.#trace;
    this.needsTrace ||= trace === undefined;
    if (trace === undefined) return;
    const findKept = trace.finderOf(replaced.filter((value) => !isOpaque(value)));
    const findNew = trace.finderOf(fresh);
    const isCopyOfNew = trace.copyTestOf(fresh);
    for (const hash of keptHashes) this.#regenerate(hash, findNew(trace.inputOf(hash) ?? ""));
    for (const hash of newHashes.filter((each) => !isCopyOfNew(each))) {
      const input = trace.inputOf(hash);
      if (input === undefined) this.obstacles.push({ id: hash.field.id, cause: "replaces" });
      else if (findKept(input) !== undefined && !this.recompute(hash))
        this.#rehash(hash, replaced.find((each) => trace.textOf(each) === trace.onlyInputOf(hash))?.kept);
    }
  }

  #regenerateCopiesOf(added: readonly Value[], replaced: readonly Value[]): void {
    const forms = new Derivations<Value>(added.length);
    for (const value of added) forms.add(value, [value.fresh, value.fresh]);
    for (const value of replaced.filter(({ fresh }) => fresh.length >= 2 * MIN_COPY))
      this.#regenerate(value, forms.of(value.fresh)?.source);
  }

  /** A kept value that is computed from a new one can only be generated again. */
  #regenerate(value: Value, source: Value | undefined): void {
    if (source === undefined) return;
    this.obstacles.push({ id: source.field.id, cause: "replaces", other: value.field.id });
    this.#chooseAgain(value, value.fresh);
    value.predecessor = undefined;
  }

  /** A new salted hash can be kept in step only if it is the bcrypt hash of nothing but a kept `password`. */
  #rehash(value: Value, password: string | undefined): void {
    const hash = this.#hashed?.get(value.fresh) ?? "";
    const canAskHelm = BCRYPT.test(value.fresh) && this.#hashed === undefined;
    if (BCRYPT.test(hash)) this.#chooseAgain(value, hash);
    else if (canAskHelm && password !== undefined) this.unhashed.set(value.fresh, password);
    else this.obstacles.push({ id: value.field.id, cause: "new" });
  }

  /** Changes a value that has been chosen, and its copies. */
  #chooseAgain(value: Value, kept: string): void {
    value.kept = kept;
    const forms = new Derivations<Value>(1);
    forms.add(value, [value.fresh, kept]);
    for (const copy of this.#values.filter(({ source }) => source === value))
      copy.kept = forms.within(copy.fresh)?.value ?? copy.fresh;
  }
}

/** Whether a value is random, and no copy of another. */
function isOriginal(value: Value): boolean {
  return value.source === undefined && !value.slot.isTime && !isFollower(value);
}

/** Whether a random value gets another text than the chart has generated. */
function isReplaced({ kept, fresh, slot }: Value): boolean {
  return kept !== fresh && !slot.isTime;
}

function isNewHashOfLookup(value: Value): boolean {
  return isHashOfLookup(value) && value.predecessor === undefined;
}

/** Whether only a trace tells what a value is computed from. */
function isOpaque({ slot }: Value): boolean {
  return slot.form === INPUT || slot.isSalted === true;
}
