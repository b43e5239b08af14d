import type { IncomingMessage } from "node:http";
import { isForeignHost, isForeignOrigin } from "../../loopback/index.ts";
import { ApiError } from "../rest/index.ts";

/**
 * Rejects requests from web pages. This server has no authentication, and a page could otherwise reach it by DNS rebinding.
 */
export function refuseForeign({ headers }: IncomingMessage): void {
  if (isForeignHost(headers.host)) {
    throw new ApiError(421, "", "only localhost, 127.0.0.1 and [::1] are served here: use one of these host names");
  }
  if (isForeignOrigin(headers.origin)) throw new ApiError(403, "Forbidden", "cross-origin requests are not allowed");
}
