/** Selects the requests that a fault affects. All conditions must match. */
export interface FaultMatch {
  readonly method?: string;
  /** Tested against the path without the query. */
  readonly path?: RegExp;
  /** Tested against the query without its question mark; "" if there is none. */
  readonly query?: RegExp;
  /**
   * Selects connections by their sequence number, starting at 1. Use it to simulate a load balancer that sends some
   * connections to a broken server.
   */
  readonly connection?: (number: number) => boolean;
  /** The fault starts with the nth matching request, counted from 1; default 1. */
  readonly nth?: number;
  /** The number of matching requests that the fault affects once it has started; default all. */
  readonly times?: number;
}

/**
 * What the proxy does to a request. With `when: "before"`, the API server never sees the request. With `when: "after"`, the
 * API server executes it first.
 */
export type FaultAction =
  | {
      readonly kind: "respond";
      readonly status: number;
      readonly headers?: Readonly<Record<string, string>>;
      /** Text, or a value to send as JSON; default: a Status object with the code. */
      readonly body?: unknown;
    }
  | { readonly kind: "cut"; readonly when: "before" | "after" }
  | { readonly kind: "hang"; readonly when: "before" | "after" }
  | { readonly kind: "delay"; readonly ms: number }
  /** The server executes the request at once, and the client gets the response later. */
  | { readonly kind: "late"; readonly until: Promise<unknown> }
  /** Sends the response headers and this many bytes of the body, then cuts the connection. */
  | { readonly kind: "truncate"; readonly bytes: number }
  /** Like `truncate`, but the connection then stays open and silent. */
  | { readonly kind: "stall"; readonly bytes: number };

/** One request that reached the proxy. */
export interface ProxiedRequest {
  readonly method: string;
  readonly path: string;
  /** Without the question mark; "" if there is none. */
  readonly query: string;
  /** "" if the request has none. */
  readonly contentType: string;
}

/** An active fault, as returned by `addFault`. */
export class Fault {
  readonly action: FaultAction;
  readonly #match: FaultMatch;
  #seen = 0;
  #hits = 0;
  #isRemoved = false;

  constructor(match: FaultMatch, action: FaultAction) {
    this.#match = match;
    this.action = action;
  }

  /** The number of requests that this fault has affected. */
  get hits(): number {
    return this.#hits;
  }

  remove(): void {
    this.#isRemoved = true;
  }

  /** Counts the request if it matches, and returns whether it is affected. */
  takes(request: ProxiedRequest, connection: number): boolean {
    if (this.#isRemoved || !this.#matches(request) || this.#match.connection?.(connection) === false) return false;
    this.#seen += 1;
    const { nth = 1, times = Number.POSITIVE_INFINITY } = this.#match;
    if (this.#seen < nth || this.#seen >= nth + times) return false;
    this.#hits += 1;
    return true;
  }

  #matches({ method, path, query }: ProxiedRequest): boolean {
    const match = this.#match;
    if (match.method !== undefined && match.method !== method) return false;
    // Use search(), because test() keeps its position between calls if the regular expression has the flag g.
    if (match.path && path.search(match.path) < 0) return false;
    return !match.query || query.search(match.query) >= 0;
  }
}
