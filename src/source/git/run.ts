import { spawn } from "node:child_process";
import { pipeline } from "node:stream/promises";
import { abortError, killGroup, throwIfAborted } from "../../async/index.ts";
import { KeelsonError } from "../../errors/index.ts";

/** Environment variables. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** One run of a program from PATH. No shell is involved. */
export interface Run {
  readonly program: "git" | "ssh-keygen";
  readonly args: readonly string[];
  readonly env: Variables;
  readonly input?: Iterable<Uint8Array | string>;
  /** Receives the output as it arrives, which is then not collected. If it throws, the program is killed. */
  readonly onOutput?: (chunk: Buffer) => void;
}

/** How a program ended. */
export interface Ended {
  /** Null if the program was killed. */
  readonly code: number | null;
  readonly stdout: Buffer;
  readonly stderr: string;
}

const MAX_STDOUT = 64 << 20;
const MAX_STDERR = 64 << 10;

/** An error that may end without a change of the repository's content. */
export function unavailable(message: string): KeelsonError {
  return new KeelsonError("GitUnavailable", message);
}

/**
 * Runs a program in a session of its own. It has no terminal to ask for a password on, and its children, such as ssh, are
 * killed with it.
 */
export function run({ program, args, env, input = [], onOutput }: Run, signal: AbortSignal): Promise<Ended> {
  throwIfAborted(signal);
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { env, detached: true });
    const chunks: Buffer[] = [];
    let [size, stderr] = [0, ""];
    let failure: unknown;
    const kill = (error: unknown): void => {
      failure ??= error;
      killGroup(child.pid);
      child.stdout.destroy();
      child.stderr.destroy();
    };
    const collect = (chunk: Buffer): void => {
      size += chunk.length;
      if (size > MAX_STDOUT) throw unavailable(`${program} printed more than ${MAX_STDOUT >> 20} MiB`);
      chunks.push(chunk);
    };
    const onAbort = (): void => kill(abortError(signal));
    signal.addEventListener("abort", onAbort);
    process.prependOnceListener("exit", onAbort);
    // Ignore write errors: the program may exit before it has read all input.
    pipeline(input, child.stdin).catch(() => {});
    child.stdout.on("data", (chunk: Buffer) => {
      try {
        (onOutput ?? collect)(chunk);
      } catch (error) {
        kill(error);
      }
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      if (stderr.length < MAX_STDERR) stderr += text;
    });
    child.on("error", ({ code }: NodeJS.ErrnoException) => {
      const message = `cannot run ${program} (${code}): install it on PATH, or use the image keelson-sops`;
      failure ??= new KeelsonError("Unreadable", message);
    });
    child.on("close", (code) => {
      signal.removeEventListener("abort", onAbort);
      process.off("exit", onAbort);
      if (failure === undefined) resolve({ code, stdout: Buffer.concat(chunks), stderr });
      else reject(failure);
    });
  });
}
