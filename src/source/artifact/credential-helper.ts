import { execFile } from "node:child_process";
import { abortError } from "../../async/index.ts";

/** One call of a Docker credential helper. */
export interface HelperCall {
  /** The value of `credsStore`, or of an entry of `credHelpers`. */
  readonly name: string;
  readonly server: string;
  /**
   * The environment variables for the helper. They are passed on unfiltered, because the helpers of cloud providers read
   * their login settings from environment variables.
   */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** How long the helper may run. Default: 30,000. */
  readonly timeoutMs?: number | undefined;
}

/** The helper's JSON output, or a failure message that includes the helper's name. */
export type HelperResult = { readonly output: string } | { readonly failure: string };

const MAX_OUTPUT_BYTES = 1 << 20;

/** Runs `docker-credential-NAME get` from PATH, without a shell. Rejects only with `Aborted`. */
export function runCredentialHelper(
  { name, server, environment, timeoutMs = 30_000 }: HelperCall,
  signal: AbortSignal,
): Promise<HelperResult> {
  const program = `docker-credential-${name}`;
  if (/[/\\\0]/.test(name))
    return Promise.resolve({ failure: `${JSON.stringify(program)} is not run, because its name is a path` });
  const limits = { timeout: timeoutMs, maxBuffer: MAX_OUTPUT_BYTES, killSignal: "SIGKILL", signal } as const;
  return new Promise((resolve, reject) => {
    const child = execFile(program, ["get"], { env: environment, ...limits }, (error, stdout, stderr) => {
      if (signal.aborted) reject(abortError(signal));
      else if (error === null) resolve({ output: stdout });
      else if (error.code === "ENOENT") resolve({ failure: `${program} is not on PATH` });
      else if (error.code === null) resolve({ failure: `${program} was killed, or took over ${timeoutMs / 1000} s` });
      else resolve({ failure: `${program} failed (${error.code})${explanation(stdout, stderr)}` });
    });
    // Ignore write errors: a helper may exit without reading its input.
    child.stdin?.on("error", () => {}).end(server);
  });
}

/**
 * Builds the error text for a failed credential helper. Includes stdout, because helpers print their errors there. Omits
 * stdout if it contains JSON, because the JSON may include the secret.
 */
function explanation(stdout: string, stderr: string): string {
  const text = `${stdout.includes("{") ? "" : stdout} ${stderr}`.replace(/[\s\p{Cc}]+/gu, " ").trim();
  return text && `: ${text.slice(0, 300)}`;
}
