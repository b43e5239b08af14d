import type { durationMs, Facts, KUBECTL_FLAGS, loadSettings, Settings, SettingsTable } from "../config/index.ts";
import type { Logger, LogLevel } from "../log/index.ts";
import type { Environment } from "../setup/index.ts";
import type * as operations from "./operations.ts";
import type { OutputStream } from "./terminal/output-stream.ts";
import type { Progress } from "./terminal/progress.ts";

/** The functions that commands call. Failures are thrown as `KeelsonError`; per-object failures are data of the report. */
export type Operations = typeof operations;

/** The settings and operations. They are loaded only for commands that need them. */
export interface Backend {
  readonly operations: Operations;
  readonly settings: SettingsTable;
  readonly kubectlFlags: typeof KUBECTL_FLAGS;
  readonly loadSettings: typeof loadSettings;
  readonly durationMs: typeof durationMs;
}

/** Adds this invocation's cluster and set flags, such as `--context` and `--set`, to every command suggested in a text. */
export type Suggest = (text: string) => string;

/** The process as commands see it. Tests pass a fake. */
export interface CliHost {
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  readonly environment: Environment;
  readonly facts: Facts;
  /** Fires on the first SIGTERM or SIGINT. */
  readonly signal: AbortSignal;
  /** Calls `listener` on SIGHUP. The returned function removes the listener. */
  onRescan(listener: () => void): () => void;
  readonly progress: Progress;
  /** Prompts for one line. Undefined if the input or the output is not a terminal. */
  readonly ask?: ((question: string) => Promise<string>) | undefined;
  /** How the program was called: `keelson`, or `kubectl keelson`. */
  readonly programName: string;
  /** Set by `runProgram` for commands that have settings. It is already applied to reports, stderr and logs. */
  readonly suggest?: Suggest | undefined;
  loadBackend(): Promise<Backend>;
  /** A logger on stdout or on a file, for the daemon. */
  openDaemonLog(settings: Settings): Promise<Logger>;
  /** A logger on stderr, for every other command. */
  openCommandLog(level: LogLevel): Promise<Logger>;
}
