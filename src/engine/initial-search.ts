import type { Cluster } from "./cluster.ts";
import type { EngineOptions } from "./engine-types.ts";
import type { KnownKinds } from "./live/known-kinds.ts";
import type { Scope } from "./live/scope.ts";
import { searchElsewhere } from "./live/search.ts";
import type { RemovalJudge } from "./prune/removal-judge.ts";

/** The parts of an engine that the search uses. */
interface SearchPorts {
  readonly judge: RemovalJudge;
  readonly kinds: KnownKinds;
  readonly scope: () => Scope;
  readonly redeclare: () => Promise<void>;
  readonly whenIdle: () => Promise<void>;
}

/** A one-time search of the unwatched kinds for objects that belong to the set: see `EngineOptions.isSearching`. */
export class InitialSearch {
  readonly #cluster: Cluster;
  readonly #options: EngineOptions;
  readonly #ports: SearchPorts;
  #isRunning = false;

  constructor(cluster: Cluster, options: EngineOptions, ports: SearchPorts) {
    this.#cluster = cluster;
    this.#options = options;
    this.#ports = ports;
  }

  /** Whether this process or an earlier one has completed the search. */
  get isDone(): boolean {
    return this.#options.isSearching === true && !this.#ports.judge.isInitialSearch;
  }

  /** Searches now. Returns the keys of the objects found, and adds their kinds to the watched kinds. */
  async run(signal: AbortSignal): Promise<readonly string[]> {
    const { kinds, keys } = await searchElsewhere(this.#cluster, this.#ports.scope().kinds, signal);
    this.#ports.kinds.add(kinds);
    if (kinds.length > 0) await this.#ports.redeclare();
    return keys;
  }

  /** Runs the search once the engine is idle, so that it does not delay the initial reconciliation. */
  async runWhenIdle(signal: AbortSignal): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      await this.#ports.whenIdle();
      this.#ports.judge.endInitialSearch(await this.run(signal));
      this.#options.listener.onStatus();
    } finally {
      this.#isRunning = false;
    }
  }
}
