import type { Settings } from "../config/index.ts";
import { isKeelsonError } from "../errors/index.ts";
import {
  createLogger,
  descriptorSink,
  type LineSink,
  type Logger,
  type LogLevel,
  rotatingFileSink,
} from "../log/index.ts";
import type { OutputStream } from "./output-stream.ts";
import type { Progress } from "./progress.ts";

const STDOUT = 1;
const STDERR = 2;

/**
 * The daemon's log: stdout, or the file that settings name. Who reads it later wants to know when. Stdout says where the file is,
 * as that is all that `kubectl logs` shows; a file that cannot be opened is no reason to leave the cluster alone.
 */
export function openDaemonLog(
  { logFile, logFormat, logLevel }: Pick<Settings, "logFile" | "logFormat" | "logLevel">,
  stdout: Pick<OutputStream, "isTerminal">,
): Logger {
  const open = (sink: LineSink, isTimed: boolean): Logger => {
    // Where a reader is behind, the last lines still wait.
    process.once("exit", () => sink.close());
    return createLogger({ sink, format: logFormat, level: logLevel, isTimed });
  };
  const onStdout = open(descriptorSink(STDOUT), !stdout.isTerminal);
  if (logFile === undefined) return onStdout;
  try {
    const log = open(rotatingFileSink({ path: logFile }), true);
    onStdout.info("Logging to {file}", { file: logFile });
    return log;
  } catch (error) {
    if (!isKeelsonError(error, "Unreadable")) throw error;
    onStdout.warn("{error}: logging to stdout", { error: error.message });
    return onStdout;
  }
}

/** The log of every other command: stderr, as stdout is for its report. */
export function openStderrLog(level: LogLevel, progress: Progress): Logger {
  const sink = descriptorSink(STDERR);
  process.once("exit", () => sink.close());
  const write = (line: string): boolean => {
    progress.clear();
    return sink.write(line);
  };
  return createLogger({ sink: { write, close: () => sink.close() }, level });
}
