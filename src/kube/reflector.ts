import { abortError, Backoff, type Clock, type Heart, Signal } from "../async/index.ts";
import { type ErrorCode, isAborted, isKeelsonError, KeelsonError, messageOf } from "../errors/index.ts";
import type { KubeObject } from "../object/index.ts";
import { allowManyListeners } from "./abort-listener.ts";
import { ConnectionFailure } from "./connection-failure.ts";
import { IdleTimeout } from "./idle-timeout.ts";
import type { Selection, WatchEvent } from "./kube-client.ts";

import type { KubeReader } from "./kube-reader.ts";

import { RecordStore } from "./record-store.ts";
import type { ReflectorEvent } from "./reflector-event.ts";
import { type ApiResource, describeTarget, type Target } from "./resource.ts";
import { isOlder } from "./resource-version.ts";

export interface ReflectorOptions<R> extends Selection {
  readonly client: KubeReader;
  readonly clock: Clock;
  readonly resource: ApiResource;
  /** What to keep of an object. The object itself is dropped. */
  readonly project: (object: KubeObject) => R;
  /** Called synchronously, in order. Must not throw. */
  readonly onEvent: (event: ReflectorEvent<R>) => void;
  /** Objects per page where the server has no WatchList; default 500. */
  readonly pageSize?: number | undefined;
  /** Longest wait, in milliseconds, before a kind that cannot be listed is tried again; default one minute. */
  readonly unavailableMaxMs?: number | undefined;
  /** Told that it goes on; default: nobody is. */
  readonly heart?: Heart | undefined;
}

/** The server's bookmarks come every minute; two and a half of them missing is a dead stream. */
const BOOKMARK_SILENCE_MS = 150_000;
/** Beyond the end that the server was asked to keep. */
const END_SLACK_MS = 30_000;
/** Initial events come in one go, once the server's cache is fresh enough. */
const LISTING_SILENCE_MS = 15_000;
/** Beyond the time at which a stream or a pause ends by itself. */
const HEART_SLACK_MS = 2 * 60_000;
/** Pages of a list, each repeated until it times out. */
const LIST_WITHIN_MS = 15 * 60_000;
/** WatchLists that are cut before their end, after which a plain list is used. */
const MAX_UNFINISHED_LISTS = 2;
/** Watches that are shortened for a load balancer often carry no bookmark. After this long without one, the server is checked. */
const UNCONFIRMED_MS = 10 * 60_000;
/** A stream that ends sooner was refused rather than ended. */
const SHORT_STREAM_MS = 1_000;

/** Refused credentials may be renewed at any moment, and all kinds wait for them. */
const UNAUTHORIZED_MAX_MS = 15_000;

/** Answers in a row, some ten seconds' worth, after which a server that fails with a kind is not waited for any more. */
const MAX_REFUSALS = 8;
/** How much sooner than agreed a stream may end without a doubt about the server. */
const ENDS_EARLY_MS = 5_000;

/**
 * Keeps a projection of a kind's objects current: WatchList where the server has it, else list and watch; resumes broken
 * streams, lists anew where the server no longer knows our resourceVersion or a stream has gone silent.
 *
 * An API server that comes back after etcd was restored from a backup has never heard of our resourceVersion: a watch from
 * there on is silent until the server's own numbers have grown past it, and then tells only what comes. So after each stream that
 * did not end in its time the server is asked, by the smallest list there is, whether it has come that far; and where it does not
 * answer at once, everything is listed anew, for by the time that it does its numbers may have grown.
 */
export class Reflector<R> {
  readonly #options: ReflectorOptions<R>;
  readonly #store: RecordStore<R> = new RecordStore();
  readonly #wake = new Signal();
  readonly #idle: IdleTimeout;
  readonly #breakBackoff: Backoff;
  readonly #unavailableBackoff: Backoff;
  /** Where to resume; undefined: list first. */
  #resourceVersion: string | undefined;
  #isListing = false;
  #synced = false;
  #hasWatchList = true;
  #unfinishedLists = 0;
  /** When the initial events last made progress. */
  #listedAt = 0;
  /** When an event or a check last showed that the server knows our resourceVersion. */
  #confirmedAt = 0;
  /** The server sends bookmarks on its own: their absence means something. */
  #hasBookmarks = false;
  #eventsOfStream = 0;
  #timeoutSeconds = 0;
  /** In a row, by a server that answers. */
  #refusals = 0;
  /** The last stream did not end in its time: there may be another server, or another etcd, behind the same address. */
  #isInDoubt = false;
  #unavailable: ErrorCode | undefined;

  constructor(options: ReflectorOptions<R>) {
    this.#options = options;
    this.#idle = new IdleTimeout(options.clock);
    this.#breakBackoff = new Backoff({ baseMs: 100, maxMs: 5_000, jitter: 0.5 }, options.clock);
    this.#unavailableBackoff = new Backoff({ baseMs: 1_000, maxMs: options.unavailableMaxMs ?? 60_000 }, options.clock);
  }

  /** Runs until `signal` fires or the client is closed; then rejects with `Aborted`. Never ends otherwise. */
  async run(signal: AbortSignal): Promise<never> {
    allowManyListeners(signal);
    try {
      for (;;) {
        const wait = await this.#stream(signal);
        if (signal.aborted) throw abortError(signal);
        if (wait > 0) await this.#pause(wait, signal);
      }
    } catch (error) {
      if (isAborted(error)) this.#options.heart?.stop();
      else this.#options.heart?.fail(`ended: ${messageOf(error)}`);
      throw error;
    }
  }

  /** Tries again now where the reflector waits: a CRD has been established, say, or a right granted. */
  retryNow(): void {
    this.#unavailableBackoff.reset();
    this.#wake.notify();
  }

  /** A complete list has been seen since the kind was last unavailable. */
  get synced(): boolean {
    return this.#synced;
  }

  get size(): number {
    return this.#store.size;
  }

  get(target: Target): R | undefined {
    return this.#store.get(target)?.record;
  }

  entries(): IterableIterator<[Target, R]> {
    return this.#store.entries();
  }

  /** One stream, with the list before it where needed. Returns how long to wait before the next. */
  async #stream(signal: AbortSignal): Promise<number> {
    const { clock } = this.#options;
    const isShortened = this.#idle.watchSeconds !== undefined;
    let start: number | undefined;
    this.#eventsOfStream = 0;
    this.#isListing = false;
    try {
      if (this.#isInDoubt) await this.#askServer(signal);
      this.#isInDoubt = false;
      const usesWatchList = this.#hasWatchList && this.#unfinishedLists < MAX_UNFINISHED_LISTS;
      if (this.#resourceVersion === undefined && !usesWatchList) await this.#list(signal);
      start = clock.monotonic();
      await this.#watch(signal);
    } catch (error) {
      if (isAborted(error)) throw error;
      const isCut =
        start !== undefined && isKeelsonError(error, "Unreachable") && !(error instanceof ConnectionFailure);
      if (isCut && this.#noteCut()) return 0;
      this.#isInDoubt = true;
      return signal.aborted ? 0 : this.#waitAfter(error);
    }
    return this.#waitAfterEnd(clock.monotonic() - start, isShortened);
  }

  /** Returns whether a load balancer's idle timeout cut the stream, so that it can resume at once. */
  #noteCut(): boolean {
    if (!this.#isListing) return this.#idle.noteCut();
    this.#unfinishedLists += 1;
    return false;
  }

  #waitAfterEnd(lasted: number, isShortened: boolean): number {
    const isEarly = this.#isListing || lasted < this.#timeoutSeconds * 1000 - (isShortened ? 500 : ENDS_EARLY_MS);
    if (isEarly ? this.#noteCut() : isShortened) {
      this.#isInDoubt = this.#options.clock.monotonic() - this.#confirmedAt > UNCONFIRMED_MS;
      return 0;
    }
    this.#isInDoubt = isEarly;
    if (lasted < SHORT_STREAM_MS) return this.#breakBackoff.next();
    // Nothing at all, not even a bookmark: our resourceVersion may lie in the future of a restored etcd, where the server
    // would keep silent for ever.
    if (this.#eventsOfStream === 0) this.#resourceVersion = undefined;
    return 0;
  }

  /** What it throws says why the kind cannot be listed, where a watch is only told to come back later. */
  async #askServer(signal: AbortSignal): Promise<void> {
    const { client, resource, namespace, fieldSelector } = this.#options;
    this.#options.heart?.expect("reading the current resourceVersion", LIST_WITHIN_MS);
    const smallest = { namespace, fieldSelector, limit: 1, metadataOnly: true, once: true, signal };
    try {
      for await (const { resourceVersion } of client.list(resource, smallest)) {
        if (this.#resourceVersion !== undefined && isOlder(resourceVersion, this.#resourceVersion)) this.#forget();
        this.#confirmedAt = this.#options.clock.monotonic();
        break;
      }
    } catch (error) {
      // One that has too much to do is there.
      if (!isKeelsonError(error, "TooManyRequests") && !isAborted(error)) this.#forget();
      throw error;
    }
  }

  /** Etcd may be another one: there is no place to resume from, and the versions that are known say nothing. */
  #forget(): void {
    this.#resourceVersion = undefined;
    this.#store.distrust();
  }

  async #list(signal: AbortSignal): Promise<void> {
    const { client, resource, pageSize } = this.#options;
    this.#store.beginList();
    this.#options.heart?.expect("listing", LIST_WITHIN_MS);
    let resourceVersion = "";
    const options = { ...this.#selection(), signal, ...(pageSize !== undefined && { limit: pageSize }) };
    for await (const page of client.list(resource, options)) {
      for (const object of page.objects) this.#upsert(object, true);
      resourceVersion = page.resourceVersion;
    }
    this.#finishList(resourceVersion);
  }

  #watch(signal: AbortSignal): Promise<void> {
    const { client, clock, resource } = this.#options;
    const lists = this.#resourceVersion === undefined;
    if (lists) this.#store.beginList();
    this.#isListing = lists;
    this.#options.heart?.expect("opening a stream", LIST_WITHIN_MS);
    // Spread, so that all the kinds' streams do not end at once; long where bookmarks tell that a stream is alive.
    const baseSeconds = this.#hasBookmarks ? 1_800 : 300;
    const timeoutSeconds = this.#idle.watchSeconds ?? Math.round(baseSeconds * (1 + clock.random()));
    this.#idle.noteActivity();
    this.#listedAt = clock.monotonic();
    this.#timeoutSeconds = timeoutSeconds;
    return client.watch(resource, {
      ...this.#selection(),
      resourceVersion: this.#resourceVersion ?? "",
      sendInitialEvents: lists,
      timeoutSeconds,
      silenceMs: () => this.#silenceMs(timeoutSeconds),
      onEvent: (event) => this.#take(event),
      signal,
    });
  }

  #silenceMs(timeoutSeconds: number): number {
    // A server that ignores `sendInitialEvents` may keep sending other events; they do not extend the wait.
    if (this.#isListing) return Math.max(1, this.#listedAt + LISTING_SILENCE_MS - this.#options.clock.monotonic());
    return this.#hasBookmarks ? BOOKMARK_SILENCE_MS : timeoutSeconds * 1000 + END_SLACK_MS;
  }

  /** Whatever comes, a stream is over by then, or something has come. */
  get #longestSilenceMs(): number {
    return this.#silenceMs(this.#timeoutSeconds) + HEART_SLACK_MS;
  }

  #selection(): Selection {
    const { namespace, labelSelector, fieldSelector, metadataOnly } = this.#options;
    return { namespace, labelSelector, fieldSelector, metadataOnly };
  }

  #take(event: WatchEvent): void {
    this.#eventsOfStream += 1;
    this.#idle.noteActivity();
    this.#confirmedAt = this.#options.clock.monotonic();
    if (event.type === "ADDED") this.#listedAt = this.#confirmedAt;
    switch (event.type) {
      case "BOOKMARK":
        if (event.initialEventsEnd) this.#finishList(event.resourceVersion);
        else this.#hasBookmarks = true;
        break;
      case "DELETED":
        this.#remove(event.object);
        break;
      default:
        this.#upsert(event.object, this.#isListing);
    }
    this.#options.heart?.expect("watching", this.#longestSilenceMs);
    // In the initial list objects come in any order; only its end is a place to resume from.
    if (this.#isListing) return;
    this.#resourceVersion = event.type === "BOOKMARK" ? event.resourceVersion : event.object.metadata.resourceVersion;
    this.#breakBackoff.reset();
    this.#refusals = 0;
  }

  #upsert(object: KubeObject, initial: boolean): void {
    const target = targetOf(object);
    const { uid = "", resourceVersion = "" } = object.metadata;
    if (this.#store.confirm(target, { uid, resourceVersion })) return;
    const record = this.#options.project(object);
    const before = this.#store.get(target)?.record;
    this.#store.set(target, { uid, resourceVersion, record });
    this.#options.onEvent({ kind: "upsert", target, uid, resourceVersion, record, before, initial });
  }

  #remove(object: KubeObject): void {
    const target = targetOf(object);
    const last = this.#store.delete(target);
    if (last === undefined) return;
    const resourceVersion = object.metadata.resourceVersion ?? last.resourceVersion;
    this.#tellDelete(target, { ...last, resourceVersion });
  }

  #tellDelete(
    target: Target,
    last: { readonly uid: string; readonly resourceVersion: string; readonly record: R },
  ): void {
    const { uid, resourceVersion, record } = last;
    const terminalState = "deleted-or-unselected";
    this.#options.onEvent({ kind: "delete", target, uid, resourceVersion, record, terminalState });
  }

  #finishList(resourceVersion: string): void {
    for (const [target, last] of this.#store.endList()) this.#tellDelete(target, last);
    this.#isListing = false;
    this.#resourceVersion = resourceVersion;
    this.#unfinishedLists = 0;
    this.#refusals = 0;
    this.#unavailable = undefined;
    this.#unavailableBackoff.reset();
    this.#synced = true;
    this.#options.onEvent({ kind: "synced", resourceVersion });
  }

  /** Learns from a failure, and returns how long to wait before the next stream. */
  #waitAfter(thrown: unknown): number {
    const error = asKeelsonError(thrown, this.#options.resource);
    const wait = Math.max(this.#breakBackoff.next(), error.retryAfterMs ?? 0);
    // As in client-go, the next attempt is a plain list: an old etcd makes the server reject WatchList with HTTP 500.
    const isOfServer = isKeelsonError(error, "ServerError", "Timeout") && !(error instanceof ConnectionFailure);
    if (this.#isListing && isOfServer) this.#unfinishedLists = MAX_UNFINISHED_LISTS;
    switch (error.code) {
      case "Expired":
      case "Timeout":
        this.#resourceVersion = undefined;
        return wait;
      case "Unauthorized":
      case "Forbidden":
      case "NotFound":
      case "NamespaceNotFound":
      case "NoMatch":
      case "Internal":
        return this.#waitUnavailable(error);
      case "Invalid":
      case "BadRequest":
        return this.#waitAfterBadRequest(error, wait);
      default:
        if (error.httpStatus === undefined) return wait;
        this.#refusals += 1;
        return this.#refusals < MAX_REFUSALS ? wait : Math.max(wait, this.#waitUnavailable(error));
    }
  }

  /** Servers without WatchList refuse its parameters: 422, or 400 from some aggregated ones. */
  #waitAfterBadRequest(error: KeelsonError, wait: number): number {
    if (error.httpStatus === 405) return this.#waitUnavailable(error);
    if (this.#isListing && this.#hasWatchList) {
      this.#hasWatchList = false;
      return 0;
    }
    this.#resourceVersion = undefined;
    return Math.max(wait, this.#waitUnavailable(error));
  }

  #waitUnavailable(error: KeelsonError): number {
    this.#resourceVersion = undefined;
    this.#synced = false;
    if (this.#unavailable !== error.code) {
      this.#unavailable = error.code;
      this.#unavailableBackoff.reset();
      this.#options.onEvent({ kind: "unavailable", error });
    }
    const wait = this.#unavailableBackoff.next();
    return error.code === "Unauthorized" ? Math.min(wait, UNAUTHORIZED_MAX_MS) : wait;
  }

  async #pause(wait: number, signal: AbortSignal): Promise<void> {
    const ms = Math.min(wait, this.#options.client.maxRetryDelayMs ?? wait, this.#options.unavailableMaxMs ?? wait);
    this.#options.heart?.expect("waiting to try again", ms + HEART_SLACK_MS);
    const cancel = this.#options.clock.after(ms, () => this.#wake.notify());
    try {
      await this.#wake.wait(signal);
    } finally {
      cancel();
    }
  }
}

function targetOf({ metadata }: KubeObject): Target {
  return { namespace: metadata.namespace ?? "", name: metadata.name ?? "" };
}

/** What a projection or a consumer throws is our own fault, and must not end the watch for good. */
function asKeelsonError(error: unknown, resource: ApiResource): KeelsonError {
  if (error instanceof KeelsonError) return error;
  const about = describeTarget(resource, { namespace: "", name: "(all)" });
  return new KeelsonError("Internal", `${about}: watch: ${messageOf(error)}`, { cause: error });
}
