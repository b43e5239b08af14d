import { escapeControls } from "../log/index.ts";

/** One of the two output streams. */
export interface OutputStream {
  write(text: string): void;
  readonly isTerminal: boolean;
  /** Lines of a terminal; undefined elsewhere. */
  readonly rows?: number | undefined;
  /** Characters of its lines. */
  readonly columns?: number | undefined;
}

/** Text in which every control character except newline and tab is visible. */
export function escapeLines(text: string): string {
  return text.replace(/[^\n\t]+/g, (part) => escapeControls(part));
}

/** A stream for messages, which quote names from files and from the cluster: nothing written to it can control a terminal. */
export function escapingStream(stream: OutputStream): OutputStream {
  return { isTerminal: stream.isTerminal, write: (text) => stream.write(escapeLines(text)) };
}
