import { spawn } from "node:child_process";
import { abortError, type Clock } from "../async/index.ts";
import { KeelsonError, messageOf } from "../errors/index.ts";
import { isJsonObject } from "../object/index.ts";
import type { ExecPlugin } from "./cluster-config.ts";
import { parseClientYaml } from "./kubeconfig-yaml.ts";

/** The credential that an exec plugin returned. */
export interface PluginCredential {
  readonly token: string | undefined;
  readonly certificate: { readonly cert: string; readonly key: string } | undefined;
  /** The expiry time in milliseconds since the epoch. If undefined, the credential is valid until the server rejects it. */
  readonly expiresAt: number | undefined;
}

/** How an exec plugin interacts with the user. By default the plugin runs unattended. */
export interface LoginOptions {
  /** Receives the plugin's stderr as it arrives: a device code, for example. */
  readonly onOutput?: ((text: string) => void) | undefined;
  /** Whether stdin is a terminal that the plugin may use. If so, the plugin also writes directly to stderr. */
  readonly hasTerminal?: boolean | undefined;
  /** How long the plugin may run; default one minute. */
  readonly timeoutMs?: number | undefined;
  /** Ends a running plugin. */
  readonly signal?: AbortSignal | undefined;
}

const TIMEOUT_MS = 60_000;
const MAX_OUTPUT = 1 << 20;
const MAX_STDERR = 1024;

/**
 * Runs a client-go credential plugin once.
 *
 * @throws KeelsonError CredentialPlugin, with the end of the plugin's stderr
 */
export async function runExecPlugin(
  plugin: ExecPlugin,
  clock: Clock,
  login: LoginOptions = {},
): Promise<PluginCredential> {
  if (plugin.interactiveMode === "Always" && login.hasTerminal !== true) {
    throw failure(plugin, "asks for a terminal (interactiveMode: Always), and there is none");
  }
  const output = await run(plugin, clock, login);
  return parseCredential(output, plugin);
}

function run(plugin: ExecPlugin, clock: Clock, login: LoginOptions): Promise<string> {
  const { timeoutMs = TIMEOUT_MS } = login;
  const interactive = login.hasTerminal === true && plugin.interactiveMode !== "Never";
  const request = {
    kind: "ExecCredential",
    apiVersion: plugin.apiVersion,
    spec: { ...(plugin.cluster !== undefined && { cluster: plugin.cluster }), interactive },
  };
  return new Promise((resolve, reject) => {
    const child = spawn(plugin.command, [...plugin.args], {
      env: { ...plugin.env, KUBERNETES_EXEC_INFO: JSON.stringify(request) },
      stdio: interactive ? ["inherit", "pipe", "inherit"] : ["ignore", "pipe", "pipe"],
      signal: login.signal,
    });
    let stdout = "";
    let stderr = "";
    let killedFor: string | undefined;
    const kill = (why: string): void => {
      killedFor = why;
      child.kill("SIGKILL");
      // Close the pipes too, because a child process of the plugin could keep them open forever.
      child.stdout?.destroy();
      child.stderr?.destroy();
    };
    const cancelTimeout = clock.after(timeoutMs, () => kill(`timed out after ${timeoutMs / 1000} s`));
    child.stdout?.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
      if (stdout.length > MAX_OUTPUT) kill("printed too much output");
    });
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      stderr = (stderr + text).slice(-MAX_STDERR);
      for (const line of printable(text).split("\n")) if (line !== "") login.onOutput?.(line);
    });
    // On success, do not wait for the "close" event, which fires only after all pipes are closed. A browser that the plugin
    // started can keep stderr open.
    const finish = (): void => {
      if (child.exitCode !== 0 || child.stdout?.readableEnded !== true) return;
      cancelTimeout();
      resolve(stdout);
    };
    child.once("exit", finish).stdout?.once("end", finish);
    child.once("error", (error) => {
      cancelTimeout();
      reject(login.signal?.aborted ? abortError() : failure(plugin, startFailure(error, plugin)));
    });
    child.once("close", (code, signal) => {
      cancelTimeout();
      if (killedFor !== undefined) return reject(failure(plugin, killedFor));
      if (code === 0) return resolve(stdout);
      const stderrText = printable(stderr);
      reject(
        failure(
          plugin,
          `failed with ${code === null ? signal : `exit code ${code}`}${stderrText && `: ${stderrText}`}`,
        ),
      );
    });
  });
}

function startFailure(error: Error, plugin: ExecPlugin): string {
  const isMissing = "code" in error && error.code === "ENOENT";
  const hint = isMissing && plugin.installHint !== undefined ? `: ${printable(plugin.installHint)}` : "";
  return isMissing ? `is not installed${hint}` : `cannot be started: ${messageOf(error)}`;
}

function parseCredential(output: string, plugin: ExecPlugin): PluginCredential {
  const answer = parseResponse(output, plugin);
  if (answer.kind !== "ExecCredential" || answer.apiVersion !== plugin.apiVersion) {
    throw failure(
      plugin,
      `returned ${String(answer.apiVersion)} ${String(answer.kind)}, not ${plugin.apiVersion} ExecCredential`,
    );
  }
  const status = isJsonObject(answer.status) ? answer.status : {};
  const token = textOf(status.token);
  const cert = textOf(status.clientCertificateData);
  const key = textOf(status.clientKeyData);
  if (token === undefined && cert === undefined && key === undefined) {
    throw failure(plugin, "returned neither token nor certificate");
  }
  if ((cert === undefined) !== (key === undefined)) throw failure(plugin, "returned a certificate or key alone");
  const expiry = textOf(status.expirationTimestamp);
  const expiresAt = expiry === undefined ? undefined : Date.parse(expiry);
  if (Number.isNaN(expiresAt)) throw failure(plugin, `returned the malformed expirationTimestamp ${expiry}`);
  return {
    token,
    certificate: cert !== undefined && key !== undefined ? { cert, key } : undefined,
    expiresAt,
  };
}

function parseResponse(output: string, plugin: ExecPlugin): { readonly [field: string]: unknown } {
  try {
    const value = parseClientYaml(output);
    if (isJsonObject(value)) return value;
  } catch {
    // Discard the parser's error and never show the plugin's output, because both may contain a credential.
  }
  throw failure(plugin, "did not print an ExecCredential in JSON or YAML");
}

function failure(plugin: ExecPlugin, what: string): KeelsonError {
  return new KeelsonError("CredentialPlugin", `credential plugin ${plugin.command} ${what}`);
}

function textOf(value: unknown): string | undefined {
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** Removes control characters, because escape sequences could manipulate the terminal that shows the message. */
function printable(text: string): string {
  return text.replace(/[^\P{C}\n\t]/gu, "").trim();
}
