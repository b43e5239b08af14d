import { batch, computed, type ReadonlySignal, type Signal, signal } from "@preact/signals";
import { type Context, createContext } from "preact";
import { useContext } from "preact/hooks";
import type { ActionRequest, Me } from "../../src/dashboard/api/action-types.ts";
import type { LiveEvent } from "../../src/dashboard/api/message-types.ts";
import type { ObjectRowView, TimelineEntry } from "../../src/dashboard/api/object-types.ts";
import type { Overview } from "../../src/dashboard/api/overview-types.ts";
import { type Api, ApiFailure } from "./api/client.ts";
import { afterFailure, type Loaded } from "./api/loaded.ts";
import { type ClusterLabel, clusterLabel, givenContext } from "./cluster.ts";
import { Connection, type ConnectionState } from "./live/connection.ts";
import type { StreamEvent } from "./live/event-stream.ts";
import { followRoute, type Route } from "./router.ts";

type Rows = ReadonlyMap<string, ObjectRowView>;

/** A short notification at the edge of the page. */
export interface Toast {
  readonly id: number;
  readonly tone: "good" | "bad";
  readonly text: string;
}

/** The open modal dialog. */
export type Dialog =
  | { readonly kind: "action"; readonly request: ActionRequest }
  | { readonly kind: "sign-in"; readonly next?: Dialog | undefined };

const TICK_MS = 5_000;
const TOAST_MS = 8_000;

/** The UI's shared state, kept up to date by the event stream. */
export class Store {
  readonly api: Api;
  readonly route: Signal<Route> = followRoute();
  readonly connection: Signal<ConnectionState> = signal({ kind: "connecting", since: Date.now() });
  readonly overview: Signal<Loaded<Overview>> = signal({ kind: "loading" });
  readonly rows: Signal<Loaded<Rows>> = signal({ kind: "loading" });
  readonly me: Signal<Me | undefined> = signal(undefined);
  /** The cluster's display name; undefined until the first overview arrives. */
  readonly cluster: ReadonlySignal<ClusterLabel | undefined> = computed(() => {
    const state = this.overview.value;
    return state.kind === "ready" ? clusterLabel(state.value.cluster, givenContext(location.search)) : undefined;
  });
  /** The daemon's controllers. Assumes the add-on controller until the first overview arrives. */
  readonly controllers: ReadonlySignal<Overview["controllers"]> = computed(() => {
    const state = this.overview.value;
    return state.kind === "ready" ? state.value.controllers : ["addon"];
  });
  /** Whether the state that is shown may no longer be true, because Keelson or the API server does not answer. */
  readonly isStale: ReadonlySignal<boolean> = computed(() => {
    const [state, { kind }] = [this.overview.value, this.connection.value];
    return kind === "lost" || kind === "refused" || (state.kind === "ready" && !state.value.isReachable);
  });
  /** Incremented when the user changes. The pages then start afresh, without the former user's data. */
  readonly session: Signal<number> = signal(0);
  /** Incremented when Keelson or the API server is back. All data is then fetched again. */
  readonly connections: Signal<number> = signal(0);
  /** Incremented whenever pages should refetch their data. */
  readonly version: Signal<number> = signal(0);
  /** The newest timeline entry, so that pages can show an object's events live. */
  readonly latest: Signal<TimelineEntry | undefined> = signal(undefined);
  /** The estimated server time, for relative times such as "4 min ago". */
  readonly now: Signal<number> = signal(Date.now());
  readonly toasts: Signal<readonly Toast[]> = signal([]);
  readonly dialog: Signal<Dialog | undefined> = signal(undefined);
  readonly #connection: Connection;
  #clockSkew = 0;
  #toasted = 0;
  #rowsWanted = false;
  #versionDue = false;

  constructor(api: Api) {
    this.api = api;
    this.#connection = new Connection({
      open: (abort) => api.events(abort),
      onEvent: (event) => this.#onEvent(event),
      onState: (state) => {
        this.connection.value = state;
      },
      now: () => Date.now(),
      random: () => Math.random(),
      sleep,
    });
  }

  /** Connects to the daemon, for the lifetime of the page. */
  start(): void {
    void this.#connection.run(new AbortController().signal);
    this.#askWho();
    let wasStale = false;
    this.isStale.subscribe((isStale) => {
      // Events were missed meanwhile, and requests have failed.
      if (wasStale && !isStale) {
        this.connections.value = this.connections.peek() + 1;
        this.#onReload();
      }
      wasStale = isStale;
    });
    setInterval(() => {
      if (document.visibilityState === "visible") this.#tick();
    }, TICK_MS);
    addEventListener("online", () => this.#connection.retry());
    document.addEventListener("visibilitychange", () => {
      if (document.visibilityState !== "visible") return;
      this.#tick();
      this.#connection.retry();
    });
  }

  /** Fetches the object rows on first use. */
  wantRows(): void {
    if (this.#rowsWanted && this.rows.peek().kind !== "failed") return;
    this.#rowsWanted = true;
    this.#fetchRows();
  }

  /** Reconnects immediately. */
  reconnect(): void {
    this.#connection.retry();
  }

  /** Signs in with a token, or signs out, and forgets all data. */
  signIn(token: string | undefined): void {
    this.api.setToken(token);
    this.#rowsWanted = false;
    batch(() => {
      this.me.value = undefined;
      this.overview.value = { kind: "loading" };
      this.rows.value = { kind: "loading" };
      this.latest.value = undefined;
      this.session.value += 1;
    });
    this.#askWho();
    this.#connection.restart();
  }

  showToast(tone: Toast["tone"], text: string): void {
    this.#toasted += 1;
    const id = this.#toasted;
    this.toasts.value = [...this.toasts.value, { id, tone, text }];
    setTimeout(() => this.dismissToast(id), TOAST_MS);
  }

  dismissToast(id: number): void {
    this.toasts.value = this.toasts.value.filter((toast) => toast.id !== id);
  }

  /** Ignores the answer if the user has changed since the request. */
  #ask<T>(request: Promise<T>, onValue: (value: T) => void, onError: (error: unknown) => void): void {
    const session = this.session.peek();
    request.then(
      (value) => session === this.session.peek() && onValue(value),
      (error: unknown) => session === this.session.peek() && onError(error),
    );
  }

  #askWho(): void {
    this.#ask(
      this.api.me(),
      (me) => {
        this.me.value = me;
      },
      (error) => {
        if (!(error instanceof ApiFailure) || error.kind !== "unauthenticated" || this.api.token === undefined) return;
        this.showToast("bad", "This token or key is invalid, or has expired.");
        this.signIn(undefined);
      },
    );
  }

  #fetchRows(): void {
    this.#ask(
      this.api.objects(),
      (rows) => {
        this.rows.value = { kind: "ready", value: new Map(rows.map((row) => [row.key, row])) };
      },
      (error) => {
        this.rows.value = afterFailure(this.rows.value, error);
      },
    );
  }

  #onEvent({ event, data }: StreamEvent): void {
    const live = { ...(JSON.parse(data) as LiveEvent), kind: event } as LiveEvent;
    batch(() => this.#take(live));
  }

  #take(live: LiveEvent): void {
    switch (live.kind) {
      case "overview":
        this.#clockSkew = Date.parse(live.overview.now) - Date.now();
        this.overview.value = { kind: "ready", value: live.overview };
        this.#tick();
        this.#bumpVersion();
        break;
      case "rows":
        this.#onRows(live.changed, live.removed);
        break;
      case "timeline":
        this.latest.value = live.entry;
        this.#onEntry(live.entry);
        this.#bumpVersion();
        break;
      case "reload":
        this.#onReload();
        break;
      case "hello":
        break;
    }
  }

  #onRows(changed: readonly ObjectRowView[], removed: readonly string[]): void {
    this.#bumpVersion();
    const before = this.rows.value;
    if (before.kind !== "ready") return;
    const rows = new Map(before.value);
    for (const row of changed) rows.set(row.key, row);
    for (const key of removed) rows.delete(key);
    this.rows.value = { kind: "ready", value: rows };
  }

  /** Adds a timeline entry to the overview at once, without waiting for the daemon to send the next overview. */
  #onEntry(entry: TimelineEntry): void {
    const before = this.overview.value;
    if (before.kind !== "ready") return;
    const recent = [entry, ...before.value.recent.filter(({ id }) => id !== entry.id)].slice(0, 12);
    this.overview.value = { kind: "ready", value: { ...before.value, recent } };
  }

  #onReload(): void {
    if (this.#rowsWanted) this.#fetchRows();
    this.#bumpVersion();
    this.#askWho();
  }

  /** Increments `version` after a short delay, so that a burst of events causes only one refetch. */
  #bumpVersion(): void {
    if (this.#versionDue) return;
    this.#versionDue = true;
    setTimeout(() => {
      this.#versionDue = false;
      this.version.value += 1;
    }, 150);
  }

  #tick(): void {
    this.now.value = Date.now() + this.#clockSkew;
  }
}

function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const timer = Number.isFinite(ms) ? setTimeout(resolve, ms) : undefined;
    const end = (): void => {
      clearTimeout(timer);
      resolve();
    };
    signal.addEventListener("abort", end, { once: true });
  });
}

/** The store that the pages share. */
export const StoreContext: Context<Store | undefined> = createContext<Store | undefined>(undefined);

/** An internal error: a component was rendered outside the store's provider. */
class MissingStore extends Error {
  override readonly name = "MissingStore";
}

export function useStore(): Store {
  const store = useContext(StoreContext);
  if (store === undefined) throw new MissingStore("no store around this component");
  return store;
}
