const OTHER = "other";
const MAX_LENGTH = 64;

/**
 * Limits the cardinality of a label whose values Keelson does not control: after `max` distinct values, new ones become
 * `other`. Otherwise, creating many field managers or kinds could exhaust the memory of Keelson or Prometheus.
 */
export class BoundedLabel {
  readonly #max: number;
  readonly #seen: Set<string> = new Set();

  constructor(max: number) {
    this.#max = max;
  }

  of(value: string): string {
    const text = value.length > MAX_LENGTH ? value.slice(0, MAX_LENGTH) : value;
    if (this.#seen.has(text)) return text;
    if (this.#seen.size >= this.#max) return OTHER;
    this.#seen.add(text);
    return text;
  }
}
