import { spawn } from "node:child_process";
import { BenchError } from "./errors.ts";
import { cpuSecondsOfEndedChildren, peakMegabytesOf } from "./process-tree.ts";

export interface Command {
  readonly program: string;
  readonly args: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
  /** For commands that may fail: kube-addon-manager's create exits with 1 on AlreadyExists. */
  readonly mayFail?: boolean;
}

/** The time and memory that a run of one or more commands used, including their child processes. */
export interface PassCost {
  readonly wallSeconds: number;
  readonly cpuSeconds: number;
  readonly peakMegabytes: number;
}

const PASS_TIMEOUT_MS = 1_200_000;

/** Runs commands in sequence, and returns their total cost. */
export async function runPass(commands: readonly Command[]): Promise<PassCost> {
  const cpuBefore = cpuSecondsOfEndedChildren();
  const startedAt = performance.now();
  let peakMegabytes = 0;
  for (const command of commands) peakMegabytes = Math.max(peakMegabytes, await runCommand(command));
  return {
    wallSeconds: (performance.now() - startedAt) / 1000,
    cpuSeconds: cpuSecondsOfEndedChildren() - cpuBefore,
    peakMegabytes,
  };
}

/** @returns the command's peak memory, sampled every 50 ms. */
function runCommand({ program, args, environment, mayFail }: Command): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      env: environment,
      stdio: ["ignore", "pipe", "pipe"],
      timeout: PASS_TIMEOUT_MS,
    });
    let peak = 0;
    const sampling = setInterval(() => {
      if (child.pid !== undefined) peak = Math.max(peak, peakMegabytesOf(child.pid));
    }, 50);
    let errors = "";
    child.stdout.resume();
    child.stderr.on("data", (chunk: Buffer) => {
      errors = (errors + chunk.toString()).slice(-600);
    });
    child.once("error", (cause) => reject(new BenchError(`${program} cannot be run`, { cause })));
    child.once("close", (code, signal) => {
      clearInterval(sampling);
      if (code === 0 || (mayFail && code !== null)) resolve(peak);
      else reject(new BenchError(`${program}: ${signal ?? `exit ${code}`}: ${errors.trim()}`));
    });
  });
}
