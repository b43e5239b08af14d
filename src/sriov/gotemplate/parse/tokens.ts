import { byteLength } from "../go/bytes.ts";
import { quote } from "../go/quote.ts";

const KEYWORDS = [
  "block",
  "break",
  "continue",
  "define",
  "else",
  "end",
  "if",
  "range",
  "nil",
  "template",
  "with",
] as const;

export type Keyword = (typeof KEYWORDS)[number];

export type TokenType =
  | "error"
  | "bool"
  | "char"
  | "charConstant"
  | "complex"
  | "assign"
  | "declare"
  | "eof"
  | "field"
  | "identifier"
  | "leftDelim"
  | "leftParen"
  | "number"
  | "pipe"
  | "rawString"
  | "rightDelim"
  | "rightParen"
  | "space"
  | "string"
  | "text"
  | "variable"
  | "dot"
  | Keyword;

export interface Token {
  readonly type: TokenType;
  /** The token's start, as an index into the template's text. */
  readonly at: number;
  /** The token's source text. For an error token, the error message. */
  readonly text: string;
  /** The line on which the token starts, counted from 1. */
  readonly line: number;
}

const KEYWORD_SET: ReadonlySet<string> = new Set(KEYWORDS);

export function isKeyword(word: string): word is Keyword {
  return KEYWORD_SET.has(word);
}

/** Formats a token as Go does in error messages: `EOF`, `<end>`, or the quoted text, truncated to ten characters. */
export function tokenText(token: Token): string {
  if (token.type === "eof") return "EOF";
  if (token.type === "error") return token.text;
  if (token.type === "dot" || isKeyword(token.type)) return `<${token.text}>`;
  if (byteLength(token.text) > 10) return `${quote([...token.text].slice(0, 10).join(""))}...`;
  return quote(token.text);
}
