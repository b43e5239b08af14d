import type { ErrorCode } from "../../base/errors/index.ts";
import type { GroupKind, GroupVersionKind, KubeObject } from "../object/index.ts";
import type { ApiResource, Target } from "./resource.ts";

/** API discovery, cached until {@link invalidate}. Concurrent calls share one request. */
export interface Discovery {
  /** The kind in exactly this version, or undefined if that version is not served. */
  find(gvk: GroupVersionKind, signal?: AbortSignal): Promise<ApiResource | undefined>;
  /** The kind in the version that the server prefers. */
  preferred(gk: GroupKind, signal?: AbortSignal): Promise<ApiResource | undefined>;
  /** The served versions of the kind, preferred first; empty if it is not served. */
  versions(gk: GroupKind, signal?: AbortSignal): Promise<readonly string[]>;
  /** Every served group-version-kind. */
  all(signal?: AbortSignal): Promise<readonly ApiResource[]>;
  /**
   * Groups whose aggregated API server did not respond in the last discovery. The kinds of these groups may still exist, so
   * discovery keeps returning the kinds that it found earlier.
   */
  unavailableGroups(): readonly string[];
  /**
   * Makes the next call query the server again. If nothing has changed, the reload costs only two requests that return 304.
   * With `groups`, the core group is not reloaded: no CRD or APIService can change it.
   */
  invalidate(scope?: "groups"): void;
  /**
   * Reloads the API groups, and returns the server's responses by path (`/api` and `/apis`), to pass on to another program.
   * Empty if that program's `accept` header lacks their format, or if the server has no aggregated discovery.
   */
  documents?(accept: string, signal?: AbortSignal): Promise<ReadonlyMap<string, RawResponse>>;
}

export interface RequestOptions {
  /** Aborting this signal cancels the request at once, and the call rejects with `Aborted`. */
  readonly signal?: AbortSignal | undefined;
  /** Called right before each attempt is sent. If it throws, the call fails with that error. */
  readonly beforeSending?: (() => void) | undefined;
}

export interface ReadOptions extends RequestOptions {
  /** Disables retries, for callers that retry themselves and need to see each failure. */
  readonly once?: boolean;
}

export interface GetOptions extends ReadOptions {
  /** Fetches only `metadata` (PartialObjectMetadata). The result still has the resource's `apiVersion` and `kind`. */
  readonly metadataOnly?: boolean;
  readonly subresource?: string;
}

/** Selects objects of one kind. */
export interface Selection {
  /** If "" or omitted, all namespaces are selected. */
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
  readonly metadataOnly?: boolean | undefined;
}

export interface ListOptions extends Selection, ReadOptions {
  /** Objects per page. Defaults to 500, or to 50 when listing CRDs without `metadataOnly`. */
  readonly limit?: number;
  /** Gives each page this long, if that is more than the client's timeout for a request. */
  readonly pageTimeoutMs?: number;
}

/**
 * One page of a list. Each object has `apiVersion` and `kind`, even though the server omits them from lists of built-in
 * kinds.
 */
export interface ListPage {
  readonly objects: readonly KubeObject[];
  /** The resourceVersion of the whole list, equal on all pages. A watch can start from it. */
  readonly resourceVersion: string;
}

/** Options of every verb that writes an object. */
export interface WriteOptions extends RequestOptions {
  /** At most 128 bytes. */
  readonly fieldManager: string;
  readonly dryRun?: boolean;
  /** Default `Strict`: an unknown field is a `SchemaError`. */
  readonly fieldValidation?: "Strict" | "Warn" | "Ignore";
}

/** Options for a verb that can also write a subresource, such as `status` or `scale`. */
export interface SubresourceWriteOptions extends WriteOptions {
  readonly subresource?: string;
}

export interface ApplyOptions extends SubresourceWriteOptions {
  /** Take over fields that other field managers own; default true. */
  readonly force?: boolean;
}

export interface Patch {
  readonly type: "json" | "merge" | "strategic";
  readonly body: string;
}

export interface WriteResult {
  /**
   * The stored object, with managedFields. Callers should check `deletionTimestamp`, because an apply succeeds even if the
   * object is being deleted.
   */
  readonly object: KubeObject;
  /** True if the write created the object (HTTP 201). */
  readonly created: boolean;
  /** Texts of the `Warning:` headers. */
  readonly warnings: readonly string[];
}

export interface DeleteOptions extends RequestOptions {
  /** Preconditions: the server returns 409 (`Conflict`) if they are not met. */
  readonly uid?: string;
  readonly resourceVersion?: string;
  /** Default `Background`. */
  readonly propagationPolicy?: "Background" | "Foreground" | "Orphan";
  readonly dryRun?: boolean;
}

/** The result of an accepted DELETE. A missing object is a `NotFound` error instead. */
export type DeleteResult =
  | { readonly kind: "deleted"; readonly warnings: readonly string[] }
  /** Finalizers or a grace period delay the deletion. */
  | { readonly kind: "terminating"; readonly object: KubeObject; readonly warnings: readonly string[] };

/** One event of a watch. ERROR events are not delivered: they end the watch with an error (`Expired` for 410). */
export type WatchEvent =
  | { readonly type: "ADDED" | "MODIFIED" | "DELETED"; readonly object: KubeObject }
  | {
      readonly type: "BOOKMARK";
      readonly resourceVersion: string;
      /** Marks the end of the initial events of a watch with `sendInitialEvents`. */
      readonly initialEventsEnd: boolean;
    };

export interface WatchOptions extends Selection, RequestOptions {
  /** The resourceVersion to start from. With `sendInitialEvents`, "" means the latest state. */
  readonly resourceVersion: string;
  /** Requests a WatchList (KEP-3157): the server sends all existing objects first, then a bookmark with `initialEventsEnd`. */
  readonly sendInitialEvents?: boolean;
  /** The server ends the stream after this many seconds. */
  readonly timeoutSeconds: number;
  /**
   * Returns how many milliseconds the stream may stay silent before the watch ends with a `Timeout` error. Called again
   * after every event. Infinity disables the timeout.
   */
  readonly silenceMs: () => number;
  /** Called synchronously for each event, in order. An exception ends the watch. */
  readonly onEvent: (event: WatchEvent) => void;
}

/** The response of {@link KubeClient.raw}. */
export interface RawResponse {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

export interface RawOptions extends RequestOptions {
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Disables retries. */
  readonly once?: boolean;
}

/**
 * One cluster's API. Errors are {@link KeelsonError}s classified from the server's response, with `object`,
 * `httpStatus`, `causes` and `retryAfterMs` if known.
 *
 * Idempotent calls (get, list, apply, update with a resourceVersion, delete with a precondition) are retried on broken
 * connections, 429 and 5xx until the request timeout. Other calls are retried only on 429, or if the server cannot have
 * received them. Credentials are refreshed once on 401.
 */
export interface KubeClient extends Disposable {
  /** The namespace of the context or ServiceAccount; `default` if none is set. */
  readonly defaultNamespace: string;
  /** URL of the API server. */
  readonly server: string;
  readonly discovery: Discovery;
  /** Upper limit for retry delays. Applies to this client's requests, and to reflectors that use this client. */
  readonly maxRetryDelayMs?: number | undefined;
  /** Obtains credentials in advance, which may run a login plugin. If this is not called, the first request obtains them. */
  authenticate?(signal?: AbortSignal): Promise<void>;
  get(resource: ApiResource, target: Target, options?: GetOptions): Promise<KubeObject>;
  /** Yields pages of the latest state, in the server's order. Throws `Expired` if the continue token expires. */
  list(resource: ApiResource, options?: ListOptions): AsyncIterable<ListPage>;
  /** Server-side apply of `body` (JSON or YAML). */
  apply(resource: ApiResource, target: Target, body: string, options: ApplyOptions): Promise<WriteResult>;
  /** POST of `body`. The request path uses only the target's namespace. The target's name is used only in messages. */
  create(resource: ApiResource, target: Target, body: string, options: WriteOptions): Promise<WriteResult>;
  /** PUT of `body`. */
  update(resource: ApiResource, target: Target, body: string, options: SubresourceWriteOptions): Promise<WriteResult>;
  patch(resource: ApiResource, target: Target, patch: Patch, options: SubresourceWriteOptions): Promise<WriteResult>;
  delete(resource: ApiResource, target: Target, options?: DeleteOptions): Promise<DeleteResult>;
  /** Runs one watch until its stream ends (resolves) or breaks (rejects). Use a reflector to resume and relist. */
  watch(resource: ApiResource, options: WatchOptions): Promise<void>;
  /** Sends a request to any other path, such as `/version`, `/readyz` or a token review. Only GET is retried. */
  raw(method: string, path: string, options?: RawOptions): Promise<RawResponse>;
  /** Destroys all connections, as disposing of the client does. */
  close(): void;
}

/** Observes every request, for metrics and logs. Must not throw. */
export interface ClientObserver {
  /**
   * Called after each attempt. `code` is the HTTP status, or 0 without a response. For a watch, `ms` is the time until
   * the response headers.
   */
  readonly onRequest?: (request: {
    readonly verb: string;
    readonly resource?: ApiResource | undefined;
    readonly code: number;
    readonly ms: number;
    /** True if the request ended because the caller's signal fired. */
    readonly isAborted: boolean;
    /** True if only this request's connection has failed: watches are still open, so the API server is not down. */
    readonly isIsolated?: boolean;
  }) => void;
  /**
   * Called when a watch ends and will be restarted, but not when it is aborted. `reason` is `ended` for a normal end,
   * otherwise the error code.
   */
  readonly onWatchEnd?: (resource: ApiResource, reason: "ended" | ErrorCode) => void;
  /** Called for each `Warning:` header from the server, except in list and watch responses. */
  readonly onWarning?: (text: string, resource: ApiResource | undefined) => void;
}
