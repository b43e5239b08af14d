import { randomBytes } from "node:crypto";
import { createServer, type IncomingMessage, request as requestPlain, type ServerResponse } from "node:http";
import { request as requestTls } from "node:https";
import type { AddressInfo } from "node:net";
import { KeelsonError, messageOf } from "../../errors/index.ts";

/** What stands behind: a forwarded port of a Pod. */
export interface Forwarded {
  readonly port: number;
  readonly scheme: "http" | "https";
}

/** What the front serves, and for whom. */
export interface FrontOptions {
  /** On this machine; 0: any free one. */
  readonly port: number;
  /** What the page's address says of the cluster. */
  readonly context: string | undefined;
  /** Given to the browser once, by {@link DashboardAddress.signIn}; undefined: whoever looks signs in there. */
  readonly token: string | undefined;
  readonly signal: AbortSignal;
}

/** Where the dashboard is for a browser of this machine. */
export interface DashboardAddress {
  readonly url: string;
  /** Signs the browser in that opens it first, and nobody after it. Absent without a token. */
  readonly signIn?: string;
}

/**
 * Serves a forwarded dashboard as plain HTTP on this machine, until the signal fires. A Pod's certificate is of its own making
 * and no browser knows it; the tunnel to the Pod is the API server's, which has proved who it is.
 */
export async function startFront(forwarded: Forwarded, options: FrontOptions): Promise<DashboardAddress> {
  const { context, token, signal } = options;
  const page = context === undefined ? "/" : `/?${new URLSearchParams({ context })}`;
  // A token on a command line could be read by every process of this machine: the browser is given a path that works once.
  let once = token === undefined ? undefined : `/sign-in/${randomBytes(24).toString("base64url")}`;
  const server = createServer((request, response) => {
    if (once === undefined || request.url !== once) return pass(request, response, forwarded);
    once = undefined;
    const location = `${page}#${new URLSearchParams({ token: token ?? "" })}`;
    response.writeHead(303, { location, "cache-control": "no-store", "referrer-policy": "no-referrer" }).end();
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) => reject(new KeelsonError("Refused", `--port: ${messageOf(error)}`)));
    server.listen(options.port, "127.0.0.1", resolve);
  });
  signal.addEventListener("abort", () => server.close().closeAllConnections(), { once: true });
  const origin = `http://localhost:${(server.address() as AddressInfo).port}`;
  return { url: `${origin}${page}`, ...(once === undefined ? {} : { signIn: `${origin}${once}` }) };
}

function pass(request: IncomingMessage, response: ServerResponse, { port, scheme }: Forwarded): void {
  const { method, url, headers } = request;
  const send = scheme === "https" ? requestTls : requestPlain;
  const options = { host: "127.0.0.1", port, method, path: url, headers, rejectUnauthorized: false };
  const onward = send(options, (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers);
    answer.pipe(response);
  });
  onward.on("error", () => (response.headersSent ? response.destroy() : response.writeHead(502).end("no response\n")));
  response.on("close", () => onward.destroy());
  request.pipe(onward);
}
