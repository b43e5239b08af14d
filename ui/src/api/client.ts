import type {
  ActionOrder,
  ActionPreview,
  ActionRequest,
  ActionResult,
  Me,
} from "../../../src/commands/dashboard/api/action-types.ts";
import type { Addon, AddonDetail, ObjectPage } from "../../../src/commands/dashboard/api/addon-types.ts";
import type { RevisionDiff, Revisions } from "../../../src/commands/dashboard/api/history-types.ts";
import type { ObjectRowView } from "../../../src/commands/dashboard/api/object-types.ts";
import type { Overview } from "../../../src/commands/dashboard/api/overview-types.ts";
import type { KeptPods, WorkloadPods } from "../../../src/commands/dashboard/api/pod-types.ts";
import type { SriovStatusReport } from "../../../src/sriov/controllers/policies/index.ts";
import { StreamRefused } from "../live/connection.ts";
import { Credential } from "./credential.ts";

/** Why a request failed. */
export type FailureKind = "offline" | "unreachable" | "unauthenticated" | "forbidden" | "absent" | "failed";

/** A failed request, with a message for the user. */
export class ApiFailure extends Error {
  override readonly name = "ApiFailure";
  readonly kind: FailureKind;

  constructor(kind: FailureKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** What a 401 means if the request had a credential. */
export const INVALID_TOKEN = "This token or key is invalid, or has expired.";

const BASE = "/api/v1";
const TIMEOUT_MS = 20_000;
/** The server plans for up to 15 s, also before an action, and its answer must not be missed. */
const PLAN_TIMEOUT_MS = 45_000;
const OFFLINE = "Keelson is not responding.";

/** A client for the daemon's API. The token is sent as a bearer token and never as a cookie, so that other sites cannot act as the user. */
export class Api {
  readonly credential: Credential = new Credential();

  /** The user of a token; by default, of the stored one. */
  me(token: string | undefined = this.credential.token): Promise<Me> {
    return this.#ask(`${BASE}/me`, { headers: this.#headers("application/json", token) }, TIMEOUT_MS);
  }
  overview(): Promise<Overview> {
    return this.#get("/overview");
  }
  addons(): Promise<readonly Addon[]> {
    return this.#get("/addons");
  }
  addon(name: string): Promise<AddonDetail> {
    return this.#get("/addon", { name });
  }
  objects(): Promise<readonly ObjectRowView[]> {
    return this.#get("/objects");
  }
  object(key: string): Promise<ObjectPage> {
    return this.#get("/object", { key });
  }
  /** A workload's Pods, and why they are not running. Requires a token. */
  pods(key: string): Promise<WorkloadPods> {
    return this.#get("/pods", { key });
  }
  /** The saved log lines of an add-on's failed Pods. Requires a token. */
  keptPods(addon: string): Promise<KeptPods> {
    return this.#get("/kept-pods", { addon });
  }
  /** Policies and nodes of the SR-IOV operator. */
  sriov(): Promise<SriovStatusReport> {
    return this.#get("/sriov");
  }
  revisions(addon: string): Promise<Revisions> {
    return this.#get("/revisions", { addon });
  }
  diff(from: number, to: number, addon: string): Promise<RevisionDiff> {
    return this.#get("/diff", { from: String(from), to: String(to), addon });
  }
  /** Previews an action without running it. */
  preview(request: ActionRequest): Promise<ActionPreview> {
    return this.#get("/preview", { request: JSON.stringify(request) }, PLAN_TIMEOUT_MS);
  }
  act(order: ActionOrder): Promise<ActionResult> {
    return this.#post(`/actions/${order.request.kind}`, order);
  }

  /** Opens the stream of server-sent events. */
  async events(signal: AbortSignal): Promise<AsyncIterable<string>> {
    const response = await fetch(`${BASE}/events`, {
      headers: this.#headers("text/event-stream"),
      signal,
      cache: "no-store",
    }).catch(() => {
      throw new ApiFailure("offline", OFFLINE);
    });
    if (response.status === 401 && this.credential.token !== undefined) throw new StreamRefused(INVALID_TOKEN);
    if (response.status === 401 || response.status === 403)
      throw new StreamRefused((await failureOf(response)).message);
    if (!response.ok || response.body === null) throw await failureOf(response);
    return textOf(response.body);
  }

  async #get<T>(
    path: string,
    query: Readonly<Record<string, string>> = {},
    timeoutMs: number = TIMEOUT_MS,
  ): Promise<T> {
    const search = new URLSearchParams(query).toString();
    return this.#ask(
      `${BASE}${path}${search === "" ? "" : `?${search}`}`,
      {
        headers: this.#headers("application/json"),
      },
      timeoutMs,
    );
  }

  async #post<T>(path: string, body: unknown): Promise<T> {
    const headers = {
      ...this.#headers("application/json"),
      "Content-Type": "application/json",
      // CSRF protection: an HTML form cannot send this header, and a script from another origin would need a CORS
      // preflight.
      "X-Keelson-Action": "1",
    };
    return this.#ask(`${BASE}${path}`, { method: "POST", headers, body: JSON.stringify(body) }, PLAN_TIMEOUT_MS);
  }

  async #ask<T>(url: string, init: RequestInit, timeoutMs: number): Promise<T> {
    let response: Response;
    try {
      response = await fetch(url, { ...init, cache: "no-store", signal: AbortSignal.timeout(timeoutMs) });
    } catch {
      throw new ApiFailure("offline", OFFLINE);
    }
    if (!response.ok) throw await failureOf(response);
    try {
      return (await response.json()) as T;
    } catch {
      throw new ApiFailure("failed", "The response could not be read.");
    }
  }

  #headers(accept: string, token: string | undefined = this.credential.token): Record<string, string> {
    return token === undefined ? { Accept: accept } : { Accept: accept, Authorization: `Bearer ${token}` };
  }
}

async function failureOf(response: Response): Promise<ApiFailure> {
  const bodyText = await response.text().catch(() => "");
  const message = messageIn(bodyText) ?? `The server returned HTTP ${response.status}.`;
  if (response.status === 401) return new ApiFailure("unauthenticated", message);
  if (response.status === 404) return new ApiFailure("absent", message);
  return new ApiFailure(response.status === 403 ? "forbidden" : "failed", message);
}

function messageIn(text: string): string | undefined {
  try {
    const { error } = JSON.parse(text) as { readonly error?: unknown };
    return typeof error === "string" ? error : undefined;
  } catch {
    const line = text.trim();
    return line === "" || line.length > 300 ? undefined : line;
  }
}

async function* textOf(body: ReadableStream<Uint8Array>): AsyncIterable<string> {
  const decoder = new TextDecoder();
  const reader = body.getReader();
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      yield decoder.decode(value, { stream: true });
    }
  } finally {
    await reader.cancel().catch(() => {});
  }
}
