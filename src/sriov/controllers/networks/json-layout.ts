/** A JSON token: a string, a punctuation character, or any other value. */
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}:,]|[^\s"[\]{}:,]+/g;
const INDENT = "    ";

/**
 * Indents JSON text by four spaces, with one element per line, and `{}` and `[]` for empty containers. Unlike parsing
 * and serializing, it preserves numbers, escapes, key order and duplicate keys.
 */
export function layOutJson(text: string): string {
  const tokens = text.match(TOKENS) ?? [];
  let out = "";
  let depth = 0;
  const newLine = (): string => `\n${INDENT.repeat(depth)}`;
  tokens.forEach((token, index) => {
    const isOpening = token === "{" || token === "[";
    const isClosing = token === "}" || token === "]";
    const isEmpty = isClosing && /^[[{]$/.test(tokens[index - 1] ?? "");
    if (isClosing) depth -= 1;
    if (isClosing && !isEmpty) out += newLine();
    out += token === ":" ? ": " : token;
    if (isOpening) depth += 1;
    const isNextClosing = /^[\]}]$/.test(tokens[index + 1] ?? "");
    if (token === "," || (isOpening && !isNextClosing)) out += newLine();
  });
  return out;
}

/** Returns the syntax error's message if the text is not valid JSON. */
export function jsonError(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return (error as SyntaxError).message;
  }
}
