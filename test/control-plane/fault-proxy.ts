import { Agent as HttpAgent, request as httpRequest, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer, Agent as HttpsAgent, request as httpsRequest, type Server } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { pipeline } from "node:stream";
import { createLoopbackCertificate } from "./certificate.ts";
import { FixtureError } from "./errors.ts";
import { Fault, type FaultAction, type FaultMatch, type ProxiedRequest } from "./fault.ts";
import { findFreePorts } from "./ports.ts";

export interface FaultProxyOptions {
  /** Base URL of the server behind the proxy, http or https. */
  readonly upstream: string;
  /** PEM of the CA that verifies an https upstream. */
  readonly upstreamCa?: string;
  /** The host in the proxy's URL; default 127.0.0.1. Use `localhost` if the test calls `moveTo`. */
  readonly name?: "localhost";
}

interface Exchange {
  readonly incoming: IncomingMessage;
  readonly outgoing: ServerResponse;
  readonly connection: number;
  readonly request: ProxiedRequest;
}

/** Starts a proxy on a free loopback port. For a control plane's API server, use `ControlPlane.startFaultProxy`. */
export async function startFaultProxy(options: FaultProxyOptions): Promise<FaultProxy> {
  const proxy = new FaultProxy(options);
  await proxy.start();
  return proxy;
}

/**
 * An HTTPS proxy on loopback that injects the faults that a test requests.
 *
 * Without a fault, it behaves like a direct connection: it streams bodies and watches, keeps connections alive on both
 * sides, and passes credentials through. If the upstream connection breaks, it breaks the client's connection too.
 * It supports only HTTP/1.1, without upgrades (exec, port-forward).
 */
export class FaultProxy {
  readonly #options: FaultProxyOptions;
  readonly #server: Server;
  readonly #agent: HttpAgent;
  /** All client sockets, including those still in the TLS handshake. */
  readonly #callers = new Set<Socket>();
  /** The sequence number of each client connection. */
  readonly #sockets = new Map<Socket, number>();
  readonly #watches = new Set<ServerResponse>();
  #faults: readonly Fault[] = [];
  #requests: ProxiedRequest[] = [];
  #connections = 0;
  #attempts = 0;
  #isDropping = false;
  #ca: string;

  constructor(options: FaultProxyOptions) {
    const { key, certificate } = createLoopbackCertificate();
    this.#ca = certificate;
    this.#options = options;
    this.#agent = options.upstream.startsWith("https:")
      ? new HttpsAgent({ keepAlive: true, ...(options.upstreamCa === undefined ? {} : { ca: options.upstreamCa }) })
      : new HttpAgent({ keepAlive: true });
    this.#server = createServer({ key, cert: certificate }, (incoming, outgoing) => {
      const connection = this.#sockets.get(incoming.socket) ?? 0;
      this.#take({ incoming, outgoing, connection, request: describeRequest(incoming) });
    });
    // Never close idle connections. That is left to the client.
    this.#server.keepAliveTimeout = 0;
    this.#server.requestTimeout = 0;
    this.#server.on("connection", (socket: Socket) => {
      this.#attempts += 1;
      this.#callers.add(socket);
      socket.once("close", () => this.#callers.delete(socket));
      if (this.#isDropping) socket.destroy();
    });
    this.#server.on("secureConnection", (socket) => this.#accept(socket));
    this.#server.on("tlsClientError", () => undefined);
  }

  /** PEM of the proxy's certificate, for the client. */
  get ca(): string {
    return this.#ca;
  }

  /** Switches to a certificate from a new CA, and cuts the open connections. */
  renewCertificate(): void {
    const { key, certificate } = createLoopbackCertificate();
    this.#ca = certificate;
    this.#server.setSecureContext({ key, cert: certificate });
    this.#cutAll();
  }

  /** Base URL for clients, without a slash at the end. */
  get url(): string {
    return `https://${this.#options.name ?? "127.0.0.1"}:${this.#port}`;
  }

  get #port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** TLS connections accepted so far. */
  get connections(): number {
    return this.#connections;
  }

  /** Connection attempts so far, including failed ones. */
  get attempts(): number {
    return this.#attempts;
  }

  /** The number of watches that are currently open. */
  get openWatches(): number {
    return this.#watches.size;
  }

  /** Called by `startFaultProxy`. */
  async start(): Promise<void> {
    // Use a port outside the ephemeral range, so that it is still free when `moveTo` listens on it again.
    const [port = 0] = this.#options.name === undefined ? [] : await findFreePorts(1);
    await this.#listen(port, "127.0.0.1");
  }

  /** Cuts all connections, and listens only on this address, with the same port. */
  async moveTo(address: "127.0.0.1" | "::1"): Promise<void> {
    const port = this.#port;
    const closed = new Promise((resolve) => {
      this.#server.close(resolve);
    });
    this.#cutAll();
    await closed;
    await this.#listen(port, address);
  }

  /** Every request received, in order, regardless of its outcome. */
  requests(): readonly ProxiedRequest[] {
    return [...this.#requests];
  }

  clearRequests(): void {
    this.#requests = [];
  }

  /** Activates a fault. If several match a request, the one added first wins. */
  addFault(match: FaultMatch, action: FaultAction): Fault {
    const fault = new Fault(match, action);
    this.#faults = [...this.#faults, fault];
    return fault;
  }

  /** Removes all faults and ends `dropAll`. */
  restore(): void {
    this.#faults = [];
    this.#isDropping = false;
  }

  /** Aborts every open watch, as a network failure would. Returns the number of aborted watches. */
  cutWatches(): number {
    const open = [...this.#watches];
    for (const watch of open) watch.destroy();
    return open.length;
  }

  /** Ends every open watch as the API server does at its timeout, and returns how many there were. */
  endWatches(): number {
    const open = [...this.#watches];
    for (const watch of open) watch.end();
    return open.length;
  }

  /** Like {@link endWatches}, for one watch. */
  endOldestWatch(): void {
    const [oldest] = this.#watches;
    oldest?.end();
  }

  /** Breaks each new connection until `restore()` is called. Open ones keep working, as if kube-proxy's rules were gone. */
  dropNew(): void {
    this.#isDropping = true;
  }

  /** Breaks all open connections, and breaks each new connection immediately, until `restore()` is called. */
  dropAll(): void {
    this.#isDropping = true;
    this.#cutAll();
  }

  async stop(): Promise<void> {
    this.dropAll();
    this.#agent.destroy();
    if (!this.#server.listening) return;
    await new Promise((resolve) => {
      this.#server.close(resolve);
    });
  }

  #cutAll(): void {
    for (const socket of this.#callers) socket.destroy();
  }

  #listen(port: number, address: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#server.once("error", reject);
      this.#server.listen(port, address, () => {
        this.#server.off("error", reject);
        resolve();
      });
    });
  }

  #accept(socket: Socket): void {
    this.#connections += 1;
    this.#sockets.set(socket, this.#connections);
    socket.once("close", () => this.#sockets.delete(socket));
    socket.on("error", () => undefined); // A client that disconnects is not a failure of the proxy.
  }

  #take(exchange: Exchange): void {
    this.#requests.push(exchange.request);
    const fault = this.#faults.find((candidate) => candidate.takes(exchange.request, exchange.connection));
    exchange.outgoing.on("error", () => undefined);
    if (fault) this.#inject(fault.action, exchange);
    else this.#forward(exchange, (answer) => this.#passOn(answer, exchange));
  }

  #inject(action: FaultAction, exchange: Exchange): void {
    const { incoming, outgoing } = exchange;
    switch (action.kind) {
      case "respond":
        incoming.resume();
        respond(action, outgoing);
        return;
      case "cut":
        if (action.when === "before") incoming.destroy();
        else this.#forward(exchange, (answer) => whenRead(answer, () => outgoing.destroy()));
        return;
      case "hang":
        if (action.when === "before") incoming.resume();
        else this.#forward(exchange, (answer) => whenRead(answer, () => undefined));
        return;
      case "delay":
        setTimeout(() => this.#forward(exchange, (answer) => this.#passOn(answer, exchange)), action.ms);
        return;
      case "late":
        this.#forward(exchange, (answer) => void action.until.then(() => this.#passOn(answer, exchange)));
        return;
      case "truncate":
        this.#forward(exchange, (answer) => truncate(answer, outgoing, action.bytes));
        return;
      case "stall":
        this.#forward(exchange, (answer) => stall(answer, outgoing, action.bytes));
        return;
      default:
        throw new FixtureError(`unknown fault ${JSON.stringify(action satisfies never)}`);
    }
  }

  #forward({ incoming, outgoing }: Exchange, receive: (answer: IncomingMessage) => void): void {
    if (outgoing.destroyed) return;
    const upstream = new URL(this.#options.upstream);
    const send = upstream.protocol === "https:" ? httpsRequest : httpRequest;
    const forwarded = send(new URL(incoming.url ?? "/", upstream), {
      method: incoming.method,
      agent: this.#agent,
      headers: { ...withoutHopByHop(incoming.headers), host: upstream.host },
    });
    forwarded.once("response", receive);
    // If the upstream or the client breaks its connection, break the connection on the other side too.
    forwarded.once("error", () => outgoing.destroy());
    outgoing.once("close", () => forwarded.destroy());
    incoming.pipe(forwarded);
  }

  #passOn(answer: IncomingMessage, { outgoing, request }: Exchange): void {
    if (/(^|&)watch=(1|true)(&|$)/.test(request.query)) {
      this.#watches.add(outgoing);
      outgoing.once("close", () => this.#watches.delete(outgoing));
    }
    outgoing.writeHead(answer.statusCode ?? 502, withoutHopByHop(answer.headers));
    outgoing.flushHeaders();
    pipeline(answer, outgoing, () => undefined);
  }
}

function describeRequest({ method, url, headers }: IncomingMessage): ProxiedRequest {
  const [path = "", query = ""] = (url ?? "").split(/\?(.*)/s);
  return { method: method ?? "", path, query, contentType: headers["content-type"] ?? "" };
}

function respond(action: FaultAction & { readonly kind: "respond" }, outgoing: ServerResponse): void {
  const { status, body = statusObject(status) } = action;
  outgoing.writeHead(status, { "content-type": "application/json", ...action.headers });
  outgoing.end(typeof body === "string" ? body : JSON.stringify(body));
}

/** A response body in the format of the API server's own errors: a `Status` object. */
function statusObject(code: number): Readonly<Record<string, unknown>> {
  return {
    kind: "Status",
    apiVersion: "v1",
    metadata: {},
    status: code < 400 ? "Success" : "Failure",
    message: `injected ${code}`,
    reason: reasons.get(code) ?? "",
    code,
  };
}

const reasons: ReadonlyMap<number, string> = new Map([
  [400, "BadRequest"],
  [401, "Unauthorized"],
  [403, "Forbidden"],
  [404, "NotFound"],
  [409, "Conflict"],
  [410, "Expired"],
  [422, "Invalid"],
  [429, "TooManyRequests"],
  [500, "InternalError"],
  [503, "ServiceUnavailable"],
  [504, "Timeout"],
]);

function whenRead(answer: IncomingMessage, then: () => void): void {
  answer.resume();
  answer.once("end", then);
}

function truncate(answer: IncomingMessage, outgoing: ServerResponse, bytes: number): void {
  outgoing.writeHead(answer.statusCode ?? 502, withoutHopByHop(answer.headers));
  let left = bytes;
  answer.on("data", (chunk: Buffer) => {
    if (left < 0) return;
    const part = chunk.subarray(0, left);
    left -= chunk.length;
    if (left >= 0) outgoing.write(part);
    else outgoing.write(part, () => outgoing.destroy());
  });
  answer.once("end", () => {
    if (left >= 0) outgoing.end();
  });
}

function stall(answer: IncomingMessage, outgoing: ServerResponse, bytes: number): void {
  outgoing.writeHead(answer.statusCode ?? 502, withoutHopByHop(answer.headers));
  outgoing.flushHeaders();
  let left = bytes;
  answer.on("data", (chunk: Buffer) => {
    if (left > 0) outgoing.write(chunk.subarray(0, left));
    left -= chunk.length;
  });
}

// Do not forward hop-by-hop headers (RFC 9110, 7.6.1). Node.js sets its own for each connection.
const hopByHop: ReadonlySet<string> = new Set(["connection", "keep-alive", "transfer-encoding", "upgrade"]);

function withoutHopByHop(headers: IncomingMessage["headers"]): Record<string, string | string[]> {
  const kept: Record<string, string | string[]> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (value !== undefined && !hopByHop.has(name)) kept[name] = value;
  }
  return kept;
}
