import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";

/** A template for Go to render. */
export interface OracleRequest {
  readonly template: string;
  readonly data: unknown;
  readonly functions: "builtin" | "sprig";
  readonly missingkey: "default" | "zero" | "error";
}

/** Go's result: its output, or the text of its error. */
export interface OracleAnswer {
  readonly out: string;
  readonly error?: string;
}

/**
 * A running gotemplate-oracle process, which renders templates with Go's text/template. Responses come in the order of the
 * requests.
 */
export class Oracle {
  private readonly process: ChildProcessWithoutNullStreams;
  private readonly waiting: { resolve: (answer: OracleAnswer) => void; reject: (error: Error) => void }[] = [];

  constructor(binary: string) {
    this.process = spawn(binary, { stdio: ["pipe", "pipe", "pipe"] });
    createInterface({ input: this.process.stdout }).on("line", (line) => {
      this.waiting.shift()?.resolve(JSON.parse(line) as OracleAnswer);
    });
    this.process.on("exit", () => {
      for (const { reject } of this.waiting.splice(0)) {
        reject(new Error("the oracle has ended: the template brought Go down"));
      }
    });
  }

  render(request: OracleRequest): Promise<OracleAnswer> {
    return new Promise((resolve, reject) => {
      this.waiting.push({ resolve, reject });
      this.process.stdin.write(`${JSON.stringify(request)}\n`);
    });
  }

  /** Ends the process after it has handled all requests. */
  close(): void {
    this.process.stdin.end();
  }
}
