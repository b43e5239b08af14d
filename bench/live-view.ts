import { eventually } from "../test/control-plane/eventually.ts";
import type { ApiClient, Live, WatchEvent } from "./api-client.ts";
import { BenchError } from "./errors.ts";
import { collections, type LoadObject } from "./load.ts";

/** The state that an object is expected to reach after another client's change. */
export interface Expectation {
  readonly object: LoadObject;
  readonly isRestored: (live: Live) => boolean;
}

interface Pending extends Expectation {
  /** Whether the watch has reported the drift. Until then, a matching state does not count as a repair. */
  hasDrifted: boolean;
  readonly resolve: (seenAt: number) => void;
}

/** Tracks the benchmark's generated objects in the cluster through watches. */
export class LiveView {
  readonly #names = new Set<string>();
  readonly #pending = new Map<string, Pending>();
  #addedAt = 0;
  #deletedAt = 0;

  static async open(client: ApiClient): Promise<LiveView> {
    const view = new LiveView();
    for (const collection of Object.values(collections)) {
      await client.watch(`${collection}?watch=true`, (event) => view.#take(collection, event));
    }
    return view;
  }

  /** Waits until `count` generated objects exist in the cluster. Returns the time at which the last one was seen. */
  async untilCount(count: number): Promise<number> {
    // 60 s plus 60 ms per object: several times as long as it takes on an idle two-core machine.
    const timeoutMs = 60_000 + 60 * count;
    try {
      await eventually("all are there", () => this.#names.size >= count, { timeoutMs, intervalMs: 5 });
    } catch {
      throw new BenchError(`${this.#names.size} of ${count} objects are there after ${timeoutMs / 1000} s`);
    }
    return this.#addedAt;
  }

  /** Waits until only `count` generated objects are left. Returns the time at which the last deletion was seen. */
  async untilOnly(count: number): Promise<number> {
    await eventually("the objects are deleted", () => this.#names.size <= count, {
      timeoutMs: 600_000,
      intervalMs: 100,
    });
    return this.#deletedAt;
  }

  /** The time at which an object reaches the expected state; `undefined` if that takes more than 10 s. */
  untilChanged(expectation: Expectation): Promise<number | undefined> {
    return this.#expect(expectation, true);
  }

  /** Like `untilChanged`, but ignores the expected state until the watch has reported drift or a deletion. */
  untilRestored(expectation: Expectation): Promise<number | undefined> {
    return this.#expect(expectation, false);
  }

  #expect({ object, isRestored }: Expectation, hasDrifted: boolean): Promise<number | undefined> {
    const key = `${object.collection}/${object.name}`;
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        this.#pending.delete(key);
        resolve(undefined);
      }, 10_000);
      const settle = (seenAt: number): void => {
        clearTimeout(timer);
        this.#pending.delete(key);
        resolve(seenAt);
      };
      this.#pending.set(key, { object, isRestored, hasDrifted, resolve: settle });
    });
  }

  #take(collection: string, { type, object, seenAt }: WatchEvent): void {
    const key = `${collection}/${object.metadata.name}`;
    if (type === "DELETED") {
      if (this.#names.delete(key)) this.#deletedAt = seenAt;
    } else if (object.metadata.name.startsWith("bench-") && !this.#names.has(key)) {
      this.#names.add(key);
      this.#addedAt = seenAt;
    }
    const pending = this.#pending.get(key);
    if (!pending) return;
    if (type === "DELETED" || !pending.isRestored(object)) pending.hasDrifted = true;
    else if (pending.hasDrifted) pending.resolve(seenAt);
  }
}
