import type { Logger } from "../log/index.ts";

/** Environment variables, as the process was given them. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** What an operation is given of the process it runs in. */
export interface OperationIo {
  /** Fires once the operation is to end in good order (SIGTERM, SIGINT). */
  readonly signal: AbortSignal;
  /** The daemon's log (stdout or `--log-file`); warnings and worse of the other commands (stderr). */
  readonly log: Logger;
  /** For what a library takes from the environment: kubeconfig, proxies, credential plug-ins. */
  readonly environment: Environment;
  /** Says on stderr what is going on; overwritten by the next one on a terminal, silent elsewhere. */
  progress(message: string): void;
  /** Calls `listener` when the files are to be read anew at once (SIGHUP); the returned function ends that. */
  onRescan(listener: () => void): () => void;
  /** Of this program. */
  readonly version: string;
}
