import type { Lexer } from "./lexer.ts";
import type { Token } from "./tokens.ts";

/**
 * Reads tokens from the lexer. The parser needs three tokens of look-ahead to distinguish `$x foo` from `$x := foo`.
 *
 * All template definitions in a text share one lexer, but each has its own stream. This lets a parse error report the
 * line of the last token that was read for that definition.
 */
export class TokenStream {
  readonly #lexer: Lexer;
  /** Tokens that were pushed back; the last one is read next. */
  readonly #pending: Token[] = [];
  #latest: Token = { type: "eof", at: 0, text: "", line: 0 };
  #taken: Token = this.#latest;

  constructor(lexer: Lexer) {
    this.#lexer = lexer;
  }

  /** The line number of the last token read from the lexer. */
  get line(): number {
    return this.#latest.line;
  }

  next(): Token {
    const token = this.#pending.pop();
    if (token !== undefined) {
      this.#taken = token;
      return token;
    }
    this.#latest = this.#lexer.next();
    this.#taken = this.#latest;
    return this.#latest;
  }

  /** Pushes back the token that next() returned last. */
  backup(): void {
    this.#pending.push(this.#taken);
  }

  /** Pushes back these tokens, which were read in this order. */
  giveBack(...tokens: readonly Token[]): void {
    for (const token of tokens.toReversed()) {
      this.#pending.push(token);
    }
  }

  peek(): Token {
    const token = this.next();
    this.backup();
    return token;
  }

  nextNonSpace(): Token {
    for (;;) {
      const token = this.next();
      if (token.type !== "space") return token;
    }
  }

  /** Skips white space, and peeks at the next token. */
  peekNonSpace(): Token {
    const token = this.nextNonSpace();
    this.backup();
    return token;
  }
}
