import { spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { abortError, killGroup, throwIfAborted } from "../async/index.ts";
import { KeelsonError } from "../errors/index.ts";
import type { Environment } from "../kube/index.ts";

const MIB = 1024 * 1024;
const MEMORY_POLL_MS = 20;
const MAX_STDERR = MIB;

/** A child process is killed if it exceeds any of these limits. */
export interface Limits {
  readonly timeMs: number;
  /** Enforced on Linux only. */
  readonly residentBytes: number;
  readonly outputBytes: number;
}

export const LIMITS: Limits = { timeMs: 60_000, residentBytes: 512 * MIB, outputBytes: 20 * MIB };

/** The programs that render packages. */
export type ProgramName = "helm" | "kustomize";

/** One run of a program. No shell is involved. */
export interface Invocation {
  readonly name: ProgramName;
  /** An absolute path, or a name to look up in the PATH of {@link env}. */
  readonly command: string;
  readonly args: readonly string[];
  readonly cwd: string;
  /** All environment variables of the child process. No others are inherited. */
  readonly env: Environment;
  readonly limits: Limits;
}

const INSTALL: Readonly<Record<ProgramName, string>> = {
  helm: "install Helm 4 on PATH or set KEELSON_HELM",
  kustomize: "install kustomize 5 on PATH or set KEELSON_KUSTOMIZE",
};

/** Runs a program and returns its standard output. The process has ended when the promise settles. */
export function runProgram(
  { name, command, args, cwd, env, limits }: Invocation,
  signal: AbortSignal,
): Promise<string> {
  throwIfAborted(signal);
  return new Promise((resolve, reject) => {
    // The limits must cover the Helm that kustomize starts. A process group of their own lets one signal end both.
    const startsHelm = args.includes("--enable-helm");
    const child = spawn(command, args, { cwd, env, detached: startsHelm });
    // Close the child's stdin. The stdio option "ignore" would have the same effect, but needs /dev/null.
    child.stdin.destroy();
    let [stdout, stderr] = ["", ""];
    let failure: Error | undefined;
    const kill = (error: Error): void => {
      failure ??= error;
      if (startsHelm) killGroup(child.pid);
      child.kill("SIGKILL");
      // Close the pipes too. If the program is a wrapper script, its own child processes would keep them open.
      child.stdout.destroy();
      child.stderr.destroy();
    };
    const exceeded = (what: string): void =>
      kill(
        new KeelsonError(
          "LimitExceeded",
          `${name} was killed because it ${what}: check the package for a runaway loop`,
        ),
      );
    const onAbort = (): void => kill(abortError(signal));
    const deadline = setTimeout(() => exceeded(`ran longer than ${limits.timeMs / 1000} s`), limits.timeMs);
    const poll = setInterval(() => {
      const processes = [child.pid, ...(startsHelm ? childrenOf(child.pid) : [])];
      if (processes.some((pid) => residentBytes(pid) > limits.residentBytes))
        exceeded(`used more than ${limits.residentBytes / MIB} MiB of memory`);
    }, MEMORY_POLL_MS);
    signal.addEventListener("abort", onAbort);
    process.prependOnceListener("exit", onAbort);
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
      if (stdout.length > limits.outputBytes) exceeded(`printed more than ${limits.outputBytes / MIB} MiB`);
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      if (stderr.length < MAX_STDERR) stderr += text;
    });
    child.on("error", (error: NodeJS.ErrnoException) => {
      failure ??= new KeelsonError("Unreadable", `cannot run ${command} (${error.code}): ${INSTALL[name]}`);
    });
    child.on("close", (code, killedBy) => {
      clearTimeout(deadline);
      clearInterval(poll);
      signal.removeEventListener("abort", onAbort);
      process.off("exit", onAbort);
      if (failure === undefined && code === 0) resolve(stdout);
      else
        reject(
          failure ??
            new KeelsonError(
              "InvalidTemplate",
              `${name}: ${errorIn(stderr) || `ended with ${killedBy ?? `exit code ${code}`}`}`,
            ),
        );
    });
  });
}

/**
 * Extracts the error from stderr, skipping the warnings that Helm and kustomize print first. Drops Helm's advice to use
 * `--debug`, which does not apply to Keelson's users.
 */
function errorIn(stderr: string): string {
  return stderr
    .slice(Math.max(0, stderr.search(/^Error: /m)))
    .replace(/^Error: /, "")
    .replace(/^Use --debug flag.*$/m, "")
    .trim();
}

/** Linux lists a child under the thread that started it. */
function childrenOf(pid: number | undefined): readonly number[] {
  try {
    return readdirSync(`/proc/${pid}/task`).flatMap((thread) =>
      (readFileSync(`/proc/${pid}/task/${thread}/children`, "utf8").match(/\d+/g) ?? []).map(Number),
    );
  } catch {
    // The process or one of its threads has exited, or this is not Linux.
    return [];
  }
}

function residentBytes(pid: number | undefined): number {
  try {
    return Number(/^VmRSS:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0) * 1024;
  } catch {
    // The process has exited, or this is not Linux.
    return 0;
  }
}
