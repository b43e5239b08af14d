import type { Clock } from "../../async/index.ts";
import type { ObjectRef } from "../../object/index.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Need } from "./needs.ts";

/** What a {@link NeedsCache} works with. */
export interface NeedsCachePorts {
  readonly clock: Clock;
  readonly find: (going: readonly ObjectRef[], signal: AbortSignal) => Promise<readonly Need[]>;
  /** The needs differ from those before. */
  readonly onChange: () => void;
}

/** The deletions of one prune share a reading; a hold is checked this often, since no watch reports users' resources. */
const VALID_MS = 20_000;

/** The last reading of what remaining objects need. It stays valid for holds until the next one replaces it. */
export class NeedsCache {
  readonly #ports: NeedsCachePorts;
  #needs: readonly Need[] = [];
  #covered: ReadonlySet<string> = new Set();
  #until = Number.NEGATIVE_INFINITY;
  #reading: Promise<void> = Promise.resolve();

  constructor(ports: NeedsCachePorts) {
    this.#ports = ports;
  }

  get needs(): readonly Need[] {
    return this.#needs;
  }

  /** Monotonic milliseconds at which the reading is outdated. */
  get until(): number {
    return this.#until;
  }

  /** The set has changed. */
  invalidate(): void {
    this.#until = Number.NEGATIVE_INFINITY;
  }

  /** Resolves when a current reading covers the object `key`; `going` lists all that a new one is to cover. */
  cover(key: string, going: () => readonly LiveRecord[], signal: AbortSignal): Promise<void> {
    const now = this.#ports.clock.monotonic();
    if (now < this.#until && this.#covered.has(key)) return this.#reading;
    const records = going();
    this.#covered = new Set(records.map((live) => live.key));
    this.#until = now + VALID_MS;
    this.#reading = this.#reading.catch(() => {}).then(() => this.#read(records, signal));
    return this.#reading;
  }

  async #read(going: readonly LiveRecord[], signal: AbortSignal): Promise<void> {
    const before = JSON.stringify(this.#needs);
    try {
      this.#needs = await this.#ports.find(
        going.map(({ ref }) => ref),
        signal,
      );
    } catch (error) {
      this.#covered = new Set();
      throw error;
    }
    if (JSON.stringify(this.#needs) !== before) this.#ports.onChange();
  }
}
