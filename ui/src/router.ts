import { type Signal, signal } from "@preact/signals";

/** A page and its URL parameters. */
export interface Route {
  readonly page: "overview" | "addons" | "addon" | "objects" | "object" | "history" | "sriov" | "unknown";
  readonly params: URLSearchParams;
}

const PAGES: Readonly<Record<string, Route["page"]>> = {
  "": "overview",
  addons: "addons",
  addon: "addon",
  objects: "objects",
  object: "object",
  history: "history",
  sriov: "sriov",
};

/** Parses `#/objects?kind=Pod`. An unknown path gives the page `unknown`. */
export function parseRoute(hash: string): Route {
  const [path = "", query = ""] = hash.replace(/^#\/?/, "").split("?", 2);
  return {
    page: Object.hasOwn(PAGES, path) ? (PAGES[path] ?? "unknown") : "unknown",
    params: new URLSearchParams(query),
  };
}

/** The URL of a page. Empty parameters are omitted. */
export function hrefOf(page: Route["page"], params: Readonly<Record<string, string>> = {}): string {
  const query = new URLSearchParams(Object.entries(params).filter(([, value]) => value !== "")).toString();
  const path = page === "overview" ? "" : page;
  return `#/${path}${query === "" ? "" : `?${query}`}`;
}

/** A signal that follows the URL for the lifetime of the page. */
export function followRoute(): Signal<Route> {
  const route = signal(parseRoute(location.hash));
  addEventListener("hashchange", () => {
    route.value = parseRoute(location.hash);
  });
  return route;
}

/** Updates the URL parameters without adding a history entry, for filters that change while the user types. */
export function replaceParams(route: Signal<Route>, params: Readonly<Record<string, string>>): void {
  const hash = hrefOf(route.value.page, params);
  history.replaceState(null, "", hash);
  route.value = parseRoute(hash);
}
