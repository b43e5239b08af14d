// The two kinds of pattern in Applications. Does no I/O.

import { KeelsonError } from "../../errors/index.ts";

const TOKEN = /\\.|(?<=^|\/)\*\*\/|\*+|\[[!^]?(?:\\.|[^\]])+\]|./gs;
const GROUPING: ReadonlyMap<string, { readonly source: string; readonly depth: number }> = new Map([
  ["{", { source: "(?:", depth: 1 }],
  [",", { source: "|", depth: 0 }],
  ["}", { source: ")", depth: -1 }],
]);

/**
 * Compiles a pattern with `*`, `?`, `[...]` and `{a,b}`. In a directory's `include` and `exclude`, a star also matches
 * slashes. In `valueFiles`, only a double star that is a whole segment does.
 *
 * @throws KeelsonError `Refused` if the pattern is malformed
 */
export function globOf(pattern: string, field: "directory" | "valueFiles"): RegExp {
  const any = field === "directory" ? "." : "[^/]";
  const wildcardOf = (token: string, isLast: boolean): string => {
    if (token === "**/") return field === "directory" ? ".*/" : "(?:.*/)?";
    if (token === "**" && isLast) return ".*";
    return token === "?" ? any : `${any}*`;
  };
  let depth = 0;
  const source = pattern.replace(TOKEN, (token, at: number) => {
    if (/^[*?]/.test(token)) return wildcardOf(token, at + token.length === pattern.length);
    if (token.length > 2 && token.startsWith("[")) return token.replace(/^\[!/, "[^");
    const group = token === "{" || depth > 0 ? GROUPING.get(token) : undefined;
    depth += group?.depth ?? 0;
    return group?.source ?? token.replace(/^\\/, "").replace(/\W/, "\\$&");
  });
  try {
    return new RegExp(`^(?:${source})$`, "s");
  } catch {
    throw new KeelsonError("Refused", `the pattern ${JSON.stringify(pattern)} in ${field} is malformed: correct it`);
  }
}
