import type { AuditedRequest } from "../test/control-plane/audit-log.ts";

/**
 * One user's API requests, counted by type. `own` counts the requests for Keelson's own Lease, ConfigMaps, revisions and
 * Events. The other counts exclude these requests.
 */
export interface RequestCounts {
  /** All requests except those counted in `own`. */
  readonly total: number;
  readonly gets: number;
  /** Lists, and watches with initial events. */
  readonly lists: number;
  /** Watches that resume from a resourceVersion. */
  readonly watches: number;
  readonly writes: number;
  readonly dryRuns: number;
  readonly discovery: number;
  readonly own: number;
}

type Sort = Exclude<keyof RequestCounts, "total">;

export function countRequests(requests: readonly AuditedRequest[]): RequestCounts {
  const sorts = requests.map(sortOf);
  const count = (sort: Sort): number => sorts.filter((candidate) => candidate === sort).length;
  return {
    total: requests.length - count("own"),
    gets: count("gets"),
    lists: count("lists"),
    watches: count("watches"),
    writes: count("writes"),
    dryRuns: count("dryRuns"),
    discovery: count("discovery"),
    own: count("own"),
  };
}

/** Formats the counts, such as `123: 100 gets, 23 writes`. */
export function describeRequests(counts: RequestCounts): string {
  const parts = (["gets", "lists", "watches", "writes", "dryRuns", "discovery"] as const)
    .filter((sort) => counts[sort] > 0)
    .map((sort) => `${counts[sort]} ${sort === "dryRuns" ? "dry runs" : sort}`);
  return `${counts.total}${parts.length > 0 ? `: ${parts.join(", ")}` : ""}`;
}

/** The number of writes to each object, keyed by `resource/name`. */
export function writesByObject(requests: readonly AuditedRequest[]): ReadonlyMap<string, number> {
  const writes = new Map<string, number>();
  for (const request of requests.filter((candidate) => sortOf(candidate) === "writes")) {
    const object = `${request.resource}/${request.name}`;
    writes.set(object, (writes.get(object) ?? 0) + 1);
  }
  return writes;
}

/** CRDs and APIServices, which add APIs to the cluster. Keelson is expected to list them without a label selector. */
const SERVED_KINDS: ReadonlySet<string> = new Set(["customresourcedefinitions", "apiservices"]);

/** The highest number of list requests for any one kind, and the kinds that were listed without a label selector. */
export function listsPerKind(requests: readonly AuditedRequest[]): {
  readonly most: number;
  readonly unlabelled: readonly string[];
} {
  const lists = requests.filter((request) => sortOf(request) === "lists");
  const perKind = new Map<string, number>();
  for (const { group, resource } of lists) {
    const kind = `${resource}.${group}`;
    perKind.set(kind, (perKind.get(kind) ?? 0) + 1);
  }
  const unlabelled = lists.filter(
    ({ uri, resource }) => !uri.includes("labelSelector=") && !SERVED_KINDS.has(resource),
  );
  return { most: Math.max(0, ...perKind.values()), unlabelled: unlabelled.map(({ uri }) => uri) };
}

/** Drops the requests for Keelson's own Lease, ConfigMaps, revisions and Events. */
export function withoutOwn(requests: readonly AuditedRequest[]): readonly AuditedRequest[] {
  return requests.filter((request) => sortOf(request) !== "own");
}

/** One line for each request other than a watch renewal, to show unexpected requests. */
export function listOf(requests: readonly AuditedRequest[]): readonly string[] {
  return requests
    .filter((request) => !["watches", "own"].includes(sortOf(request)))
    .map(({ verb, uri, code }) => `${verb} ${uri} (${code})`);
}

function sortOf(request: AuditedRequest): Sort {
  const { verb, resource, uri } = request;
  if (isOwn(request)) return "own";
  if (resource === "") return "discovery";
  if (uri.includes("dryRun=All")) return "dryRuns";
  if (verb === "watch") return uri.includes("sendInitialEvents=true") ? "lists" : "watches";
  if (verb === "list") return "lists";
  return verb === "get" ? "gets" : "writes";
}

function isOwn({ resource, name, uri }: AuditedRequest): boolean {
  if (resource === "leases" || resource === "events") return true;
  // Revision Secrets, requested by name or by label selector.
  if (resource === "secrets" && (name.startsWith("keelson-") || uri.includes("keelson.dev"))) return true;
  return resource === "configmaps" && (name.startsWith("keelson-") || /metadata\.name(=|%3D)keelson-/.test(uri));
}
