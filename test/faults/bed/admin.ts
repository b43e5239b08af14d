import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { setTimeout as pause } from "node:timers/promises";
import { type ControlPlane, TestBedError } from "../../control-plane/index.ts";

/** An untyped live object. */
// biome-ignore lint/suspicious/noExplicitAny: tests read any field of any kind
export type Live = Record<string, any> & {
  // biome-ignore lint/suspicious/noExplicitAny: as above
  readonly metadata: Record<string, any> & { readonly name: string; readonly uid: string };
};

interface Answer {
  readonly status: number;
  readonly body: string;
}

interface Content {
  readonly body: unknown;
  readonly type?: string;
}

const MERGE = "application/merge-patch+json";

/** Makes requests as the administrator, by path and without any proxy, to act as other clients. */
export class Admin {
  readonly #plane: ControlPlane;
  readonly #agent: Agent;

  constructor(plane: ControlPlane) {
    this.#plane = plane;
    this.#agent = new Agent({ keepAlive: true, maxSockets: 8, ca: readFileSync(plane.caPath) });
  }

  close(): void {
    this.#agent.destroy();
  }

  /** Undefined if it does not exist. */
  async get(path: string): Promise<Live | undefined> {
    const answer = await this.#send("GET", path);
    return answer.status === 404 ? undefined : parse(answer, `GET ${path}`);
  }

  /** Throws if the object does not exist. */
  async find(path: string): Promise<Live> {
    const found = await this.get(path);
    if (found === undefined) throw new TestBedError(`${path} does not exist`);
    return found;
  }

  async list(path: string): Promise<readonly Live[]> {
    return parse(await this.#send("GET", path), `GET ${path}`).items;
  }

  /** POST. If the object already exists, leaves it unchanged and returns undefined. */
  async create(collection: string, object: unknown, manager = "admin"): Promise<Live | undefined> {
    const answer = await this.#send("POST", `${collection}?fieldManager=${manager}`, { body: object });
    return answer.status === 409 ? undefined : parse(answer, `POST ${collection}`);
  }

  async patch(path: string, patch: unknown, type: string = MERGE): Promise<Live> {
    return parse(await this.#send("PATCH", `${path}?fieldManager=admin`, { body: patch, type }), `PATCH ${path}`);
  }

  /** Forced server-side apply. */
  async apply(path: string, object: unknown): Promise<Live> {
    const content = { body: object, type: "application/apply-patch+yaml" };
    return parse(await this.#send("PATCH", `${path}?fieldManager=admin&force=true`, content), `PATCH ${path}`);
  }

  /** Does nothing if the object does not exist. */
  async delete(path: string): Promise<void> {
    const answer = await this.#send("DELETE", path);
    if (answer.status !== 404) parse(answer, `DELETE ${path}`);
  }

  /** Retries on 429, which the API server returns for a kind whose CRD was just created. */
  async #send(method: string, path: string, content?: Content): Promise<Answer> {
    for (;;) {
      const answer = await this.#sendOnce(method, path, content);
      if (answer.status !== 429) return answer;
      await pause(100);
    }
  }

  #sendOnce(method: string, path: string, content?: Content): Promise<Answer> {
    const { port } = this.#plane;
    const headers = {
      authorization: `Bearer ${this.#plane.tokenFor("admin")}`,
      "content-type": content?.type ?? "application/json",
    };
    return new Promise((resolve, reject) => {
      const sent = request({ host: "127.0.0.1", port, method, path, headers, agent: this.#agent, timeout: 30_000 });
      sent.once("timeout", () => sent.destroy(new TestBedError(`${method} ${path}: no response in 30 s`)));
      sent.once("error", reject);
      sent.once("response", (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk: Buffer) => chunks.push(chunk));
        response.once("error", reject);
        response.once("end", () =>
          resolve({ status: response.statusCode ?? 0, body: Buffer.concat(chunks).toString("utf8") }),
        );
      });
      sent.end(content === undefined ? undefined : JSON.stringify(content.body));
    });
  }
}

function parse({ status, body }: Answer, asked: string): Live {
  if (status >= 300) throw new TestBedError(`${asked}: ${status}: ${body.slice(0, 300)}`);
  return JSON.parse(body) as Live;
}
