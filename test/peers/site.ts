import { execFile } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { type Files, writeFiles } from "./manifests.ts";
import type { Processes } from "./processes.ts";

/**
 * A team's Git repository and chart repository. Both are served over HTTP, because Flux does not speak Git's own protocol.
 * The server runs in the test process, so a test must not block it with a synchronous child process.
 */
export class Site {
  /** The work tree of the branch `main`, with {@link url} as its `origin`. */
  readonly checkout: string;
  readonly #charts: string;
  readonly #processes: Processes;
  readonly #server: Server = createServer((request, response) => this.#serve(request, response));

  constructor(processes: Processes) {
    this.#processes = processes;
    this.checkout = join(processes.folder("git"), "site.git");
    this.#charts = processes.folder("charts");
  }

  /** The address of the Git repository. */
  get url(): string {
    return `${this.#origin}/site.git`;
  }

  /** The address of the chart repository. */
  get chartsUrl(): string {
    return `${this.#origin}/charts`;
  }

  async start(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    mkdirSync(this.checkout);
    await this.git("init", "--initial-branch=main");
    await this.git("remote", "add", "origin", this.url);
    await this.commit({});
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  /** Writes the files and commits the whole work tree. The server has the commit at once. Returns its hash. */
  async commit(files: Files): Promise<string> {
    writeFiles(this.checkout, files);
    await this.git("add", "--all");
    await this.git("commit", "--allow-empty", "--message=Change the site");
    return this.head();
  }

  head(): Promise<string> {
    return this.git("rev-parse", "HEAD");
  }

  git(...args: readonly string[]): Promise<string> {
    return this.#run("git", ["-c", "user.name=Test", "-c", "user.email=test@example.test", ...args]);
  }

  /** Adds a chart to the chart repository. `files` include its Chart.yaml. */
  async publishChart(files: Files): Promise<void> {
    const folder = this.#processes.folder("chart");
    writeFiles(folder, files);
    await this.#run("helm", ["package", folder, "--destination", this.#charts]);
    await this.#index();
  }

  /** Adds a packaged chart to the chart repository. */
  async publishArchive(path: string): Promise<void> {
    copyFileSync(path, join(this.#charts, basename(path)));
    await this.#index();
  }

  async #index(): Promise<void> {
    await this.#run("helm", ["repo", "index", this.#charts, "--url", this.chartsUrl]);
  }

  get #origin(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get #environment(): NodeJS.ProcessEnv {
    return { PATH: process.env.PATH, HOME: this.#processes.home };
  }

  async #run(program: string, args: readonly string[]): Promise<string> {
    const { stdout } = await promisify(execFile)(program, args, { cwd: this.checkout, env: this.#environment });
    return stdout.trim();
  }

  #serve(request: IncomingMessage, response: ServerResponse): void {
    const url = new URL(request.url ?? "/", this.#origin);
    if (!url.pathname.startsWith("/charts/")) {
      this.#serveGit(url, request, response);
      return;
    }
    readFile(join(this.#charts, basename(url.pathname))).then(
      (content) => response.end(content),
      () => response.writeHead(404).end(),
    );
  }

  /** Runs Git's CGI program. */
  #serveGit(url: URL, request: IncomingMessage, response: ServerResponse): void {
    const env = {
      ...this.#environment,
      GIT_PROJECT_ROOT: join(this.checkout, ".."),
      GIT_HTTP_EXPORT_ALL: "1",
      GIT_PROTOCOL: String(request.headers["git-protocol"] ?? ""),
      REQUEST_METHOD: request.method,
      PATH_INFO: url.pathname,
      QUERY_STRING: url.search.slice(1),
      CONTENT_TYPE: request.headers["content-type"],
      HTTP_CONTENT_ENCODING: request.headers["content-encoding"],
    };
    const options = { env, encoding: "buffer", maxBuffer: Number.POSITIVE_INFINITY } as const;
    const { stdin } = execFile("git", ["http-backend"], options, (_error, output) => {
      const end = output.indexOf("\r\n\r\n");
      const header = (name: string): string | undefined =>
        new RegExp(`^${name}: (.*)`, "m").exec(output.subarray(0, end).toString())?.[1];
      const status = end < 0 ? 500 : Number.parseInt(header("Status") ?? "200", 10);
      response.writeHead(status, { "content-type": header("Content-Type") ?? "text/plain" });
      response.end(output.subarray(end + 4));
    });
    // For a GET, the program ends without reading its input.
    if (stdin) request.pipe(stdin.on("error", () => undefined));
  }
}
