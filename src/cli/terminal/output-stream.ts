import { escapeControls } from "../../log/index.ts";

/** One of the two output streams. */
export interface OutputStream {
  write(text: string): void;
  readonly isTerminal: boolean;
  /** The terminal's height; undefined if the stream is not a terminal. */
  readonly rows?: number | undefined;
  /** The terminal's width. */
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
