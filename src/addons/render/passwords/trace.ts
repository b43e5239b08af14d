// Reads the probe in which each hash shows its input. Pure.
import type { Generated } from "./predecessors.ts";
import { inputsIn } from "./probe.ts";
import type { Texts } from "./probes.ts";
import { readAlike } from "./reading.ts";
import { MIN_COPY, Substitution } from "./substitution.ts";
import type { Value } from "./value.ts";

/** Reads the texts of `Findings.traced`. */
export class Trace {
  readonly #texts: Texts;
  readonly #values: Map<Generated, ReadonlyMap<number, string>> = new Map();

  constructor(texts: Texts) {
    this.#texts = texts;
  }

  /** Undefined if it is not known what the value is computed from. */
  inputOf(value: Value): string | undefined {
    const text = this.textOf(value);
    if (text === undefined) return undefined;
    const decoded = Buffer.from(text, "base64").toString("latin1");
    const isEncoded = btoa(decoded) === text && /^[\s -~]+$/.test(decoded) && !`${text}${decoded}`.includes("salted");
    return isEncoded ? decoded : inputsIn(text);
  }

  /** Empty unless the value is the whole result of one hash function. */
  onlyInputOf(hash: Value): string {
    const [, hex = ""] = /^salted([0-9a-f]+)Z$/.exec(this.textOf(hash) ?? "") ?? [];
    return Buffer.from(hex, "hex").toString("latin1");
  }

  /** Returns a function that finds the one of these values that a text contains. */
  finderOf(values: readonly Value[]): (text: string) => Value | undefined {
    const known = values.flatMap((value) => {
      const text = this.textOf(value) ?? "";
      return text.length < MIN_COPY ? [] : { value, text, search: new Substitution([[text, ""]]) };
    });
    return (input) =>
      known.find(
        ({ text, search }) => input.toLowerCase().includes(text.toLowerCase()) || search.apply(input) !== input,
      )?.value;
  }

  /** Returns a test for a text that has nothing random but copies of these values: without them, both renders have the same. */
  copyTestOf(values: readonly Value[]): (copy: Value) => boolean {
    const removing = (textOf: (value: Value) => string | undefined): Substitution =>
      new Substitution(values.map((value) => [textOf(value) ?? "", "-"]));
    const inRender = removing(({ fresh }) => fresh);
    const inTrace = removing((value) => this.textOf(value));
    return (copy) => {
      const rest = inRender.apply(copy.fresh);
      return rest !== copy.fresh && rest === inTrace.apply(this.textOf(copy) ?? "");
    };
  }

  textOf({ field, at }: Value): string | undefined {
    if (!this.#values.has(field)) {
      const text = this.#texts.get(field.id);
      const { values = [], places = [] } = (text !== undefined && readAlike(text, field.pieces)) || {};
      this.#values.set(field, new Map(places.map((place, index) => [place, values[index] ?? ""])));
    }
    return this.#values.get(field)?.get(at);
  }
}
