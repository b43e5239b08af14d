import type { IncomingMessage } from "node:http";
import { isForeignHost } from "../loopback/index.ts";
import type { Reply } from "./route.ts";

/** For a server on loopback: rejects requests whose Host is not a loopback name. */
export function refuseForeignHost(request: IncomingMessage): Reply | undefined {
  if (!isForeignHost(request.headers.host)) return undefined;
  const body = "only localhost, 127.0.0.1 and [::1] are served here: use one of these host names\n";
  return { status: 421, body };
}

/**
 * Guards against cross-site request forgery: rejects a POST that is not JSON (such as an HTML form), or that comes from
 * another origin. A browser sends cross-origin JSON only after a CORS preflight, which this server never grants.
 */
export function refuseForeignPost(request: IncomingMessage): Reply | undefined {
  const { headers } = request;
  const type = headers["content-type"]?.split(";", 1)[0]?.trim().toLowerCase();
  if (type !== "application/json") return { status: 415, body: "only application/json is accepted\n" };
  const site = headers["sec-fetch-site"];
  const isForeignSite = site !== undefined && site !== "same-origin" && site !== "none";
  const { origin } = headers;
  if (isForeignSite || (origin !== undefined && hostOfOrigin(origin) !== headers.host?.toLowerCase())) {
    return { status: 403, body: "cross-origin requests are not allowed\n" };
  }
  return undefined;
}

function hostOfOrigin(origin: string): string | undefined {
  return URL.canParse(origin) ? new URL(origin).host : undefined;
}
