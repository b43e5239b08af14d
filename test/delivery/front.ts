import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";

/** A request to a {@link Front}. */
export interface Asked {
  readonly method: string;
  readonly url: URL;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/**
 * A {@link Front}'s response. `reset` closes the connection without responding; `isCut` closes it halfway through the body.
 */
export type Answer =
  | "reset"
  | {
      readonly status: number;
      readonly headers?: Readonly<Record<string, string | string[]>>;
      readonly body?: string | Buffer;
      readonly isCut?: boolean;
    };

/** A proxy on loopback that imitates the behavior of some registry product. It runs in front of a real registry. */
export class Front {
  host = "";
  answer: (asked: Asked) => Answer | Promise<Answer> = () => ({ status: 404 });
  readonly #server: Server = createServer(async (request, response) => {
    const { method = "", url = "", headers } = request;
    const body = `${await buffer(request).catch(() => "")}`;
    const answer = await this.answer({ method, url: new URL(url, `http://${this.host}`), headers, body });
    if (answer === "reset") return void request.socket.resetAndDestroy();
    const content = Buffer.from(answer.body ?? "");
    response.writeHead(answer.status, { "content-length": content.length, ...answer.headers });
    if (answer.isCut !== true) response.end(content);
    else response.write(content.subarray(0, content.length >> 1), () => request.socket.destroy());
  });

  static async start(): Promise<Front> {
    const front = new Front();
    await once(front.#server.listen(0, "127.0.0.1"), "listening");
    front.host = `127.0.0.1:${(front.#server.address() as AddressInfo).port}`;
    return front;
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }
}

/**
 * Forwards a GET to the registry at `host` and returns the response. Also usable for a HEAD: the HTTP server drops the
 * body.
 */
export async function passOn(host: string, path: string): Promise<Exclude<Answer, "reset"> & { body: Buffer }> {
  const response = await fetch(`http://${host}${path}`);
  const headers = [...response.headers].filter(([name]) => name === "content-type" || name.startsWith("docker-"));
  const body = Buffer.from(await response.arrayBuffer());
  return { status: response.status, headers: Object.fromEntries(headers), body };
}
