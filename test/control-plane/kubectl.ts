import { spawn } from "node:child_process";
import { FixtureError } from "./errors.ts";

export interface KubectlOptions {
  /** Standard input, for `-f -`. */
  readonly input?: string;
  /** Variables to add to the test process's environment when running kubectl. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Whether a non-zero exit code throws; default true. */
  readonly check?: boolean;
  /** Kubeconfig to use instead of the administrator's. */
  readonly kubeconfigPath?: string;
}

export interface KubectlResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

/** kubectl's arguments, optionally followed by an options object: `kubectl("apply", "-f", "-", { input })`. */
export type KubectlArguments = readonly [...string[], string | KubectlOptions];

export interface KubectlSetting {
  readonly program: string;
  readonly kubeconfigPath: string;
  /** kubectl's discovery cache. Clusters that reuse a port must not share it. */
  readonly cacheDirectory: string;
}

/** Runs kubectl. @throws FixtureError with its standard error if it fails and `check` is not false. */
export async function runKubectl(setting: KubectlSetting, given: KubectlArguments): Promise<KubectlResult> {
  const last = given.at(-1);
  const options = typeof last === "object" ? last : {};
  const args = given.filter((argument) => typeof argument === "string");
  const result = await run(
    setting,
    ["--kubeconfig", options.kubeconfigPath ?? setting.kubeconfigPath, ...args],
    options,
  );
  if (result.exitCode !== 0 && options.check !== false) {
    throw new FixtureError(`kubectl ${args.join(" ")}: exit ${result.exitCode}: ${result.stderr.trim()}`);
  }
  return result;
}

function run(setting: KubectlSetting, args: readonly string[], options: KubectlOptions): Promise<KubectlResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(setting.program, args, {
      env: { ...process.env, ...options.environment, KUBECACHEDIR: setting.cacheDirectory },
      stdio: ["pipe", "pipe", "pipe"],
    });
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    child.stdout.on("data", (chunk: Buffer) => stdout.push(chunk));
    child.stderr.on("data", (chunk: Buffer) => stderr.push(chunk));
    child.once("error", (cause) => reject(new FixtureError(`${setting.program} cannot be run`, { cause })));
    child.once("close", (code) => {
      resolve({
        stdout: Buffer.concat(stdout).toString("utf8"),
        stderr: Buffer.concat(stderr).toString("utf8"),
        exitCode: code ?? -1,
      });
    });
    // Ignore write errors, because kubectl may exit before it has read all of its input.
    child.stdin.on("error", () => undefined);
    child.stdin.end(options.input ?? "");
  });
}
