// Limits how much text variables may add, as `MAX_FILE_BYTES` does for YAML aliases.
import { KeelsonError } from "../../../base/errors/index.ts";
import { MAX_FILE_BYTES } from "../../../kubernetes/manifest/index.ts";

/** In characters. Aliases have the same limits for one document and for one file. */
const LIMITS = { document: MAX_FILE_BYTES, package: 2 * MAX_FILE_BYTES };

/** Counts the characters that variables add to one document or package. */
export class Expansion {
  readonly #scope: keyof typeof LIMITS;
  #added = 0;

  constructor(scope: "document" | "package") {
    this.#scope = scope;
  }

  /** @throws KeelsonError `LimitExceeded` */
  count(written: string, result: string): void {
    this.#added += result.length - written.length;
    this.requireRoom();
  }

  /** @throws KeelsonError `LimitExceeded` if the variables have already added too much */
  requireRoom(): void {
    const limit = LIMITS[this.#scope];
    if (this.#added > limit)
      throw new KeelsonError(
        "LimitExceeded",
        `the variables add more than ${limit} characters to the ${this.#scope}: shorten their values, or use them less often`,
      );
  }
}
