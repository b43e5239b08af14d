import { Backoff, type Clock, throwIfAborted, waitFor } from "../../base/async/index.ts";
import { isKeelsonError, type KeelsonError } from "../../base/errors/index.ts";
import { maskText } from "../object/index.ts";
import { allowManyListeners } from "./abort-listener.ts";
import { parseStatus } from "./api-status.ts";
import { classify, maskedValuesIn, withoutSentValues } from "./classify.ts";
import { ConnectionFailure, isTrustFailure } from "./connection-failure.ts";
import { retryAfterOf, warningsOf } from "./headers.ts";
import type { Identity, Proof } from "./identity.ts";
import type { ClientObserver } from "./kube-client.ts";
import type { ApiResource } from "./resource.ts";
import { readText, type Transport, type WireRequest, type WireResponse, type WireStream } from "./transport.ts";

/** One API call, before credentials are added. Retries reuse the same call. */
export interface ApiCall {
  /** The verb for metrics and messages: get, list, watch, apply, create, update, patch, delete, discovery or raw. */
  readonly verb: string;
  readonly method: string;
  /** The URL path, including the query string. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | undefined;
  /** The target, formatted for messages. */
  readonly object: string;
  readonly resource?: ApiResource | undefined;
  readonly isJsonPatch?: boolean | undefined;
  /** Whether sending the request twice is harmless. Only called before a retry. */
  readonly isRepeatable: () => boolean;
  /** No retry, whatever the failure. */
  readonly once?: boolean | undefined;
  /** Raises the client's timeout for this call. */
  readonly minTimeoutMs?: number | undefined;
  readonly beforeSending?: (() => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface ApiAnswer extends WireResponse {
  readonly warnings: readonly string[];
}

export interface RequesterOptions {
  readonly transport: Transport;
  readonly identity: Identity;
  readonly clock: Clock;
  /** Timeout of a call including its retries; 0 for none. */
  readonly timeoutMs: number;
  readonly maxRetryDelayMs?: number | undefined;
  /** Headers that are sent with every request: user agent and impersonation. */
  readonly headers: Readonly<Record<string, string | string[]>>;
  readonly observer: ClientObserver;
}

/** How long a watch, or a call without a timeout, waits for the response headers. */
const HEADERS_TIMEOUT_MS = 30_000;

/**
 * Maximum number of immediate retries after a request fails on a keep-alive socket that the server has closed. The pool may
 * contain several such sockets, and each retry discards one. If the request still fails after this many retries, closed
 * sockets are not the cause.
 */
const MAX_IMMEDIATE_RETRIES = 4;

/**
 * Give up after this many 500s. A 500 (such as from a failing webhook) is usually specific to the object, so further
 * retries are left to the caller's back-off.
 */
const MAX_INTERNAL_ERRORS = 3;
/**
 * A 500 is not retried once the call has taken this long. A webhook that has timed out would time out again, and the call's
 * deadline would then replace the error that names it.
 */
const SLOW_ERROR_MS = 4_000;

/** Adds credentials and retries to the transport, and turns error responses into errors. */
export class Requester {
  readonly #options: RequesterOptions;
  readonly #openWatches: Set<WireStream> = new Set();

  constructor(options: RequesterOptions) {
    this.#options = options;
  }

  /** Waits for credentials. A login can take minutes, and does not count towards the timeout of a request. */
  async authenticate(signal: AbortSignal | undefined): Promise<void> {
    throwIfAborted(signal);
    allowManyListeners(signal);
    const proof = this.#options.identity.current();
    await (signal === undefined ? proof : waitFor(proof, signal));
  }

  /** Resolves with a response whose status is below 400, including 304. Otherwise rejects with a classified error. */
  async send(call: ApiCall): Promise<ApiAnswer> {
    const { clock, timeoutMs, maxRetryDelayMs = Number.POSITIVE_INFINITY } = this.#options;
    await this.authenticate(call.signal);
    const deadline =
      timeoutMs > 0 ? clock.monotonic() + Math.max(timeoutMs, call.minTimeoutMs ?? 0) : Number.POSITIVE_INFINITY;
    const retries = new Retries(call, clock, deadline);
    for (;;) {
      throwIfAborted(call.signal);
      try {
        return await this.#attempt(call, deadline);
      } catch (error) {
        const wait = call.once === true ? undefined : retries.waitAfter(error);
        if (wait === undefined) throw error;
        if (wait > 0) await clock.sleep(Math.min(wait, maxRetryDelayMs), call.signal);
      }
    }
  }

  /** Opens a watch stream, without retries. The caller must call `release` on the returned stream. */
  async open(call: ApiCall): Promise<WireStream> {
    const { clock, transport } = this.#options;
    await this.authenticate(call.signal);
    const deadline = clock.monotonic() + (this.#options.timeoutMs || HEADERS_TIMEOUT_MS);
    const stream = await this.#authorized(call, (headers, context) =>
      this.#observed(call, () => transport.open(this.#wire(call, { headers, context, deadline, pool: "watch" }))),
    );
    if (stream.status < 400) {
      this.#openWatches.add(stream);
      const release = (): void => {
        this.#openWatches.delete(stream);
        stream.release();
      };
      return { ...stream, release };
    }
    try {
      throw this.#refusal(call, { ...stream, text: await readText(stream.body) });
    } finally {
      stream.release();
    }
  }

  async #attempt(call: ApiCall, deadline: number): Promise<ApiAnswer> {
    const { transport } = this.#options;
    const answer = await this.#authorized(call, (headers, context) =>
      this.#observed(call, () => transport.exchange(this.#wire(call, { headers, context, deadline, pool: "request" }))),
    );
    const warnings = warningsOf(answer.headers).map((text) => maskText(text, maskedValuesIn(call.body)));
    if (call.verb !== "list")
      for (const text of warnings)
        this.#options.observer.onWarning?.(withoutSentValues(text, call.body), call.resource);
    if (answer.status < 300 || answer.status === 304) return { ...answer, warnings };
    throw this.#refusal(call, answer);
  }

  /** Sends with the current credential. After a 401, retries once if a newer credential is available. */
  async #authorized<A extends { readonly status: number; readonly release?: () => void }>(
    call: ApiCall,
    send: (headers: Record<string, string>, context: WireRequest["context"]) => Promise<A>,
  ): Promise<A> {
    const { identity } = this.#options;
    const sendWith = ({ credential: { authorization }, context }: Proof): Promise<A> =>
      send(authorization === undefined ? {} : { authorization }, context);
    const proof = await identity.current();
    const answer = await sendWith(proof);
    if (answer.status !== 401 || !(await identity.renew(proof))) return answer;
    answer.release?.();
    throwIfAborted(call.signal);
    return sendWith(await identity.current());
  }

  async #observed<A extends { readonly status: number }>(call: ApiCall, send: () => Promise<A>): Promise<A> {
    const { clock, observer, identity } = this.#options;
    const start = clock.monotonic();
    const report = (code: number, isIsolated = false): void =>
      observer.onRequest?.({
        verb: call.verb,
        resource: call.resource,
        code,
        ms: clock.monotonic() - start,
        isAborted: call.signal?.aborted === true,
        isIsolated,
      });
    try {
      const answer = await send();
      report(answer.status);
      return answer;
    } catch (error) {
      // A request that was sent and then timed out is different: the watches of a frozen server stay open too.
      const isBroken =
        error instanceof ConnectionFailure && (error.point === "before-sending" || error.code !== "Timeout");
      report(0, isBroken && this.#openWatches.size > 0);
      // The CA may have been rotated, so reload the certificate files before the next attempt.
      if (error instanceof ConnectionFailure && isTrustFailure(error.cause)) identity.expire();
      throw error;
    }
  }

  #wire(
    call: ApiCall,
    sending: Pick<WireRequest, "context" | "deadline" | "pool"> & { readonly headers: Record<string, string> },
  ): WireRequest {
    const { method, path, body, signal, beforeSending } = call;
    const headers = { accept: "application/json", ...this.#options.headers, ...call.headers, ...sending.headers };
    return { method, path, body, signal, beforeSending, ...sending, headers };
  }

  #refusal(call: ApiCall, answer: WireResponse): KeelsonError {
    const asked = { ...call, resource: call.resource?.resource ?? "" };
    const retryAfterMs = retryAfterOf(answer.headers, this.#options.clock.now());
    return classify(parseStatus(answer.status, answer.text), asked, retryAfterMs);
  }
}

/** Decides whether a failed call is worth another try, and when. */
class Retries {
  readonly #call: ApiCall;
  readonly #clock: Clock;
  readonly #deadline: number;
  readonly #backoff: Backoff;
  readonly #started: number;
  #immediate = 0;
  #internalErrors = 0;

  constructor(call: ApiCall, clock: Clock, deadline: number) {
    this.#call = call;
    this.#clock = clock;
    this.#deadline = deadline;
    this.#started = clock.monotonic();
    this.#backoff = new Backoff({ baseMs: 100, maxMs: 5_000 }, clock);
  }

  /** Milliseconds until the next attempt, or undefined to give up. */
  waitAfter(error: unknown): number | undefined {
    if (error instanceof ConnectionFailure) return this.#waitAfterFailure(error);
    if (isKeelsonError(error, "TooManyRequests", "ServerError")) return this.#waitAfterRefusal(error);
    return undefined;
  }

  #waitAfterFailure(failure: ConnectionFailure): number | undefined {
    if (failure.disposition === "user") return undefined;
    if (failure.point === "before-sending") return this.#within(this.#backoff.next());
    if (!this.#call.isRepeatable()) return undefined;
    if (failure.point === "on-reused-socket" && this.#immediate < MAX_IMMEDIATE_RETRIES) {
      this.#immediate += 1;
      return this.#within(0);
    }
    return this.#within(this.#backoff.next());
  }

  #waitAfterRefusal(refusal: KeelsonError): number | undefined {
    // Retry a 5xx only if the call is repeatable. A 429 is always safe to retry, because the server has not executed the
    // request.
    if (refusal.code !== "TooManyRequests" && !this.#call.isRepeatable()) return undefined;
    if (refusal.httpStatus === 500) this.#internalErrors += 1;
    if (refusal.httpStatus === 500 && this.#clock.monotonic() - this.#started >= SLOW_ERROR_MS) return undefined;
    if (this.#internalErrors >= MAX_INTERNAL_ERRORS) return undefined;
    return this.#within(refusal.retryAfterMs ?? this.#backoff.next());
  }

  /**
   * Returns the delay `ms` if it ends before the deadline, otherwise undefined to give up. After giving up, the caller can
   * still read the server's `retryAfterMs` from the error.
   */
  #within(ms: number): number | undefined {
    return this.#clock.monotonic() + ms < this.#deadline ? ms : undefined;
  }
}
