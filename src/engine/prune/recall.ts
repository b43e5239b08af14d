import type { LiveRecord } from "../live/record.ts";
import { candidatesIn, type Situation } from "./situation.ts";

/**
 * Asks the source which files used to declare the objects that were removed before this process started. It asks only once
 * for each object.
 */
export class Recall {
  readonly #situation: Situation;
  readonly #onAnswer: () => void;
  readonly #asked: Set<string> = new Set();
  readonly #lookedUp: Set<string> = new Set();
  /** The value of `Objects.generation` at the last check. */
  #checked: number | undefined;
  #answered: Promise<unknown> = Promise.resolve();

  constructor(situation: Situation, onAnswer: () => void) {
    this.#situation = situation;
    this.#onAnswer = onAnswer;
  }

  /** Resolves when the source has recorded in the inventory which files declared the objects. Rejects only with `Aborted`. */
  async run(signal: AbortSignal): Promise<void> {
    const { source, objects } = this.#situation;
    if (source?.recall === undefined) return;
    const due = this.#checked === objects.generation ? [] : candidatesIn(this.#situation).filter(this.#isDue);
    this.#checked = objects.generation;
    if (due.length > 0) {
      const keys = due.map(({ key }) => key);
      for (const key of keys) this.#asked.add(key);
      const answer = source.recall(keys, signal).then(() => {
        for (const key of keys) this.#lookedUp.add(key);
      });
      this.#answered = Promise.all([this.#answered, answer]).then(this.#onAnswer, this.#restart);
    }
    await this.#answered;
  }

  /** Whether an object's add-on is unknown only because the source has not answered yet. */
  awaitsAddon({ key, hasApplyEntry, package: of }: LiveRecord): boolean {
    const { source, inventory } = this.#situation;
    const isUnknown = (of ?? inventory.addonOf(key)) === undefined;
    return isUnknown && hasApplyEntry && source?.recall !== undefined && !this.#lookedUp.has(key);
  }

  /**
   * Whether to ask the source which file used to declare an object. The file identifies the object's add-on. An object of a
   * package names its add-on in a label, so a stored file is enough unless a source error could explain why it is missing.
   * It needs a file all the same, because it may have moved into a paused one.
   */
  readonly #isDue = ({ key, ref, hasApplyEntry, package: of }: LiveRecord): boolean => {
    const { source, inventory } = this.#situation;
    const { files, sinceMs, set } = inventory.of(key);
    // A file from the stored state may have been renamed since. Without `set`, only a follower has seen the removal.
    const isKnown = files.length > 0 && Number.isFinite(sinceMs) && set !== undefined;
    if (!hasApplyEntry || this.#asked.has(key) || isKnown) return false;
    return of === undefined || files.length === 0 || (source?.doubtOf(ref) ?? source?.protectedBy(ref)) !== undefined;
  };

  /** Resets the state when the leadership term ends, so that the next term asks the source again. */
  readonly #restart = (error: unknown): never => {
    this.#asked.clear();
    [this.#checked, this.#answered] = [undefined, Promise.resolve()];
    throw error;
  };
}
