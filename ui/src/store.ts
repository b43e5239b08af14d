import { batch, computed, type ReadonlySignal, type Signal, signal } from "@preact/signals";
import { type Context, createContext } from "preact";
import { useContext } from "preact/hooks";
import type { ActionRequest, Me } from "../../src/commands/dashboard/api/action-types.ts";
import type { LiveEvent } from "../../src/commands/dashboard/api/message-types.ts";
import type { ObjectRowView, TimelineEntry } from "../../src/commands/dashboard/api/object-types.ts";
import type { Overview } from "../../src/commands/dashboard/api/overview-types.ts";
import { type Api, INVALID_TOKEN } from "./api/client.ts";
import { isKey, tokenIn } from "./api/credential.ts";
import { causeOf, type Fetched, type Loaded, type Outage, stateOf } from "./api/loaded.ts";
import { Loader } from "./api/loader.ts";
import { type ClusterLabel, clusterLabel, givenContext } from "./cluster.ts";
import { Connection, type ConnectionState } from "./live/connection.ts";
import type { StreamEvent } from "./live/event-stream.ts";
import { followRoute, hrefOf, parseRoute, type Route } from "./router.ts";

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

/** How the store keeps a loader's value current. */
interface Upkeep {
  /** It is read again only after an outage. */
  readonly isCostly?: boolean;
}

type Kept = Pick<Loader<unknown>, "outdate" | "retry">;

const TICK_MS = 5_000;
const ASLEEP_MS = 30_000;
const TOAST_MS = 8_000;

/** The UI's shared state, kept up to date by the event stream. */
export class Store {
  readonly api: Api;
  readonly route: Signal<Route> = signal(parseRoute(""));
  readonly connection: Signal<ConnectionState> = signal({ kind: "connecting", since: Date.now() });
  readonly #overview: Signal<Fetched<Overview>> = signal({});
  readonly #lastOverview: ReadonlySignal<Overview | undefined> = computed(() => this.#overview.value.last?.value);
  /** Why no value can be current; undefined if nothing is known to be wrong. */
  readonly outage: ReadonlySignal<Outage | undefined> = computed(() => {
    const state = this.connection.value;
    const unreachableSince = this.#lastOverview.value?.unreachableSince;
    const confirmed = unreachableSince === undefined ? undefined : Date.parse(unreachableSince) - this.#clockSkew;
    if (state.kind === "lost" || state.kind === "refused") {
      const since = confirmed ?? this.#connection.heardAt ?? state.since;
      return { reason: state.kind === "lost" ? "offline" : "unauthenticated", message: state.reason, since };
    }
    if (confirmed === undefined) return undefined;
    return { reason: "unreachable", message: "Keelson cannot know the cluster's state.", since: confirmed };
  });
  readonly overview: ReadonlySignal<Loaded<Overview>> = computed(() =>
    stateOf(this.#overview.value, this.outage.value),
  );
  readonly #rows: Signal<Loader<Rows> | undefined> = signal(undefined);
  readonly rows: ReadonlySignal<Loaded<Rows>> = computed(() =>
    stateOf(this.#rows.value?.fetched.value ?? {}, this.outage.value),
  );
  readonly #me: Signal<Loader<Me> | undefined> = signal(undefined);
  /** The user; undefined until the server has named one. */
  readonly me: ReadonlySignal<Me | undefined> = computed(() => this.#me.value?.fetched.value.last?.value);
  /** The cluster's display name; undefined until the first overview arrives. */
  readonly cluster: ReadonlySignal<ClusterLabel | undefined> = computed(() => {
    const overview = this.#lastOverview.value;
    return overview && clusterLabel(overview.cluster, givenContext(location.search));
  });
  /** The daemon's controllers. Assumes the add-on controller until the first overview arrives. */
  readonly controllers: ReadonlySignal<Overview["controllers"]> = computed(
    () => this.#lastOverview.value?.controllers ?? ["addon"],
  );
  /** The list of objects with the filter that it last had. */
  readonly objectsHref: Signal<string> = signal(hrefOf("objects"));
  /** The key of the object that was opened from that list. */
  readonly openedObject: Signal<string | undefined> = signal(undefined);
  /** Incremented when the user changes. The pages then start afresh, without the former user's data. */
  readonly session: Signal<number> = signal(0);
  /** Incremented whenever pages should refetch their data. */
  readonly version: Signal<number> = signal(0);
  /** The estimated server time, for relative times such as "4 min ago". */
  readonly now: Signal<number> = signal(Date.now());
  readonly toasts: Signal<readonly Toast[]> = signal([]);
  readonly dialog: Signal<Dialog | undefined> = signal(undefined);
  readonly #connection: Connection;
  #clockSkew = 0;
  #running: AbortController | undefined;
  #tickedAt = Date.now();
  #toasted = 0;
  readonly #loaders: Map<Kept, Upkeep> = new Map();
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
    const { credential } = this.api;
    followRoute(this.route, (token) => this.#takeLink(token));
    this.route.subscribe(({ page, params }) => {
      if (page === "objects") this.objectsHref.value = hrefOf(page, Object.fromEntries(params));
    });
    addEventListener("hashchange", () => {
      if (this.dialog.peek()?.kind === "action") this.dialog.value = undefined;
    });
    credential.share({ works: () => this.connection.peek().kind !== "refused", adopt: (token) => this.#become(token) });
    this.#followVisibility();
    this.#askWho();
    let hadOutage = false;
    this.outage.subscribe((outage) => {
      // Events were missed meanwhile, and requests have failed.
      if (hadOutage && outage === undefined) for (const [loader] of this.#everyLoader()) loader.outdate();
      hadOutage = outage !== undefined;
    });
    setInterval(() => {
      if (document.visibilityState === "visible") this.#tick();
    }, TICK_MS);
    addEventListener("online", () => this.#connection.retry());
    document.addEventListener("visibilitychange", () => this.#followVisibility());
  }

  /** Reads a loader's value again after a failure or a gap in the updates, until the returned function is called. */
  keepCurrent(loader: Kept, upkeep: Upkeep): () => void {
    this.#loaders.set(loader, upkeep);
    return () => this.#loaders.delete(loader);
  }

  /** Fetches the object rows on first use, and after a failure. */
  wantRows(): void {
    const known = this.#rows.peek();
    known?.retry();
    if (known !== undefined) return;
    const loader = new Loader<Rows>(async () => new Map((await this.api.objects()).map((row) => [row.key, row])));
    this.#rows.value = loader;
    loader.refresh();
  }

  /** Reconnects immediately. */
  reconnect(): void {
    this.#connection.retry();
  }

  /**
   * Signs in with a token or a link, once the server has accepted it. Otherwise resolves to the reason, and the current
   * credential stays.
   */
  async signIn(text: string): Promise<string | undefined> {
    const token = tokenIn(text);
    if (token === undefined) return "This token is invalid: it has a character that no token has. Was it shortened?";
    try {
      await this.api.me(token);
    } catch (error) {
      const { reason, message } = causeOf(error);
      return reason === "unauthenticated" ? INVALID_TOKEN : message;
    }
    this.#become(token);
    this.api.credential.announce();
    return undefined;
  }

  /** Signs out, in every tab. */
  signOut(): void {
    this.#become(undefined);
    this.api.credential.announce();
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

  #takeLink(text: string): void {
    if (this.api.credential.isOfCluster && isKey(tokenIn(text)) && this.connection.peek().kind !== "refused") {
      this.showToast("good", "You stay signed in with your token. The link's key could only read.");
      return;
    }
    // Without a credential to lose, keep the link's even if the server cannot check it now: the URL no longer has it.
    if (this.api.credential.token === undefined) this.#become(tokenIn(text));
    void this.signIn(text).then((failure) => {
      if (failure !== undefined) this.showToast("bad", failure);
      else if (this.dialog.peek()?.kind === "sign-in") this.dialog.value = undefined;
    });
  }

  /** Changes the user, and forgets all data. */
  #become(token: string | undefined): void {
    if (token === this.api.credential.token) {
      this.#connection.retry();
      return;
    }
    this.api.credential.store(token);
    batch(() => {
      this.#overview.value = {};
      this.#rows.value = undefined;
      this.session.value += 1;
      this.#askWho();
      this.#connection.restart();
    });
  }

  #askWho(): void {
    const loader = new Loader(() => this.api.me());
    this.#me.value = loader;
    loader.refresh();
  }

  #everyLoader(): readonly (readonly [Kept, Upkeep])[] {
    const own = [this.#me.peek(), this.#rows.peek()].filter((loader) => loader !== undefined);
    return [...this.#loaders, ...own.map((loader) => [loader, {}] as const)];
  }

  #onEvent({ event, data }: StreamEvent): void {
    const live = { ...(JSON.parse(data) as LiveEvent), kind: event } as LiveEvent;
    batch(() => this.#take(live));
  }

  #take(live: LiveEvent): void {
    switch (live.kind) {
      case "overview":
        this.#clockSkew = Date.parse(live.overview.now) - Date.now();
        this.#overview.value = { last: { value: live.overview, at: Date.now() } };
        this.now.value = Date.now() + this.#clockSkew;
        this.#bumpVersion();
        break;
      case "rows":
        this.#onRows(live.changed, live.removed);
        break;
      case "timeline":
        this.#onEntry(live.entry);
        this.#bumpVersion();
        break;
      case "reload":
      // Rows may have changed between the end of one stream and the start of the next.
      case "hello":
        this.#rows.peek()?.refresh();
        this.#bumpVersion();
        break;
    }
  }

  #onRows(changed: readonly ObjectRowView[], removed: readonly string[]): void {
    this.#bumpVersion();
    this.#rows.peek()?.update((before) => {
      const rows = new Map(before);
      for (const row of changed) rows.set(row.key, row);
      for (const key of removed) rows.delete(key);
      return rows;
    });
  }

  /** Adds a timeline entry to the overview at once, without waiting for the daemon to send the next overview. */
  #onEntry(entry: TimelineEntry): void {
    const { last } = this.#overview.value;
    if (last === undefined) return;
    const recent = [entry, ...last.value.recent.filter(({ id }) => id !== entry.id)].slice(0, 12);
    this.#overview.value = { last: { ...last, value: { ...last.value, recent } } };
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

  /** A hidden tab has no stream, because a browser opens only six connections to one server for all its tabs. */
  #followVisibility(): void {
    const hadRun = this.#running !== undefined;
    this.#running?.abort();
    this.#running = new AbortController();
    if (document.visibilityState !== "visible") return;
    this.#tickedAt = Date.now();
    this.now.value = Date.now() + this.#clockSkew;
    void this.#connection.run(this.#running.signal);
    if (!hadRun) return;
    this.#overview.value = { ...this.#overview.peek(), isOutdated: true };
    for (const [loader, { isCostly }] of this.#everyLoader()) if (!isCostly) loader.outdate();
  }

  #tick(): void {
    // If the computer has slept, the tab has missed as much as a hidden one.
    if (Date.now() - this.#tickedAt > ASLEEP_MS) this.#followVisibility();
    this.#tickedAt = Date.now();
    this.now.value = Date.now() + this.#clockSkew;
    // A missing permission may have been granted.
    if (this.connection.peek().kind === "refused" && this.api.credential.token !== undefined) this.#connection.retry();
    if (this.outage.peek() !== undefined) return;
    for (const [loader, { isCostly }] of this.#everyLoader()) if (!isCostly) loader.retry();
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
