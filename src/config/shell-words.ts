import { malformed, ok, type Parsed } from "./settings-values.ts";

/** The next token of a shell line: whitespace, '…', "…", an escaped character, or a run of plain characters. */
const PIECE = /(\s+)|'([^']*)'|"((?:[^"\\]|\\[\s\S])*)"|\\([\s\S])|([^\s'"\\]+)/y;
/** Inside double quotes, a backslash escapes only these characters. */
const ESCAPED_IN_QUOTES = /\\(["\\$`])/g;

/** Splits a line into words like a POSIX shell, with quotes and backslashes but without expansions. */
export function splitShellWords(line: string): Parsed<readonly string[]> {
  const words: string[] = [];
  let word: string | undefined;
  for (let at = 0; at < line.length; at = PIECE.lastIndex) {
    PIECE.lastIndex = at;
    const piece = PIECE.exec(line);
    if (piece === null) return malformed(line.charAt(at) === "\\" ? "it ends in a backslash" : "a quote is not closed");
    const [, blank, single, double, escaped, plain] = piece;
    if (blank === undefined) {
      word = (word ?? "") + (single ?? double?.replace(ESCAPED_IN_QUOTES, "$1") ?? escaped ?? plain ?? "");
    } else if (word !== undefined) {
      words.push(word);
      word = undefined;
    }
  }
  return ok(word === undefined ? words : [...words, word]);
}
