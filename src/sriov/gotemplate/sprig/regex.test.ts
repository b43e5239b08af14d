import { describe, expect, it } from "vitest";
import { parseTemplate } from "../index.ts";

function found(pattern: string, text: string): readonly string[] {
  const template = parseTemplate("t", "{{ mustRegexFindAll .pattern .text -1 | toJson }}", { functions: "sprig" });
  return JSON.parse(template.execute({ pattern, text })) ?? [];
}

describe("regular expressions", () => {
  it.each([
    ["a.c", "abc a\nc", ["abc"]],
    ["(?s)a.c", "a\nc", ["a\nc"]],
    ["^b$", "a\nb", []],
    ["(?m)^b$", "a\nb\nc", ["b"]],
    ["\\Ab|c\\z", "bcbc", ["b", "c"]],
    ["(?i)straße|k", "STRASSE Straße K", ["Straße", "K"]],
    ["(?i)[a-c]+", "xABCd", ["ABC"]],
    ["(?i:a)b", "Ab AB", ["Ab"]],
    ["a(?i)b(?-i)c", "aBc aBC", ["aBc"]],
    ["(?U)a+", "aaa", ["a", "a", "a"]],
    ["(?U)a+?", "aaa", ["aaa"]],
    ["\\s+", "a\u00a0b \t", [" \t"]],
    ["\\w+", "é_1 a", ["_1", "a"]],
    ["[^\\d\\s]+", "a1 b", ["a", "b"]],
    ["[[:alpha:][:digit:]-]+", "a1-;", ["a1-"]],
    ["[[:^space:]]+", "a b", ["a", "b"]],
    ["\\p{Greek}\\PL", "aβ1", ["β1"]],
    ["\\pN", "a1", ["1"]],
    ["[]a]+", "]a[", ["]a"]],
    ["\\Qa.b\\E+", "a.bbb a.b", ["a.bbb", "a.b"]],
    ["\\x41\\x{42}\\103", "ABC", ["ABC"]],
    ["a{2,}b{,2}", "aab{,2}", ["aab{,2}"]],
    ["^*a", "a", ["a"]],
    ["(?P<x>a)|(?<y>b)", "ab", ["a", "b"]],
  ])("lets %s find in %j", (pattern, text, matches) => {
    expect(found(pattern, text)).toEqual(matches);
  });

  it("do not backtrack", () => {
    expect(found("(a+)+$", `${"a".repeat(200)}b`)).toEqual([]);
  });

  it.each([
    ["(a", "missing closing ): `(a`"],
    ["a)", "unexpected ): `a)`"],
    ["[a", "missing closing ]: `[a`"],
    ["[z-a]", "invalid character class range: `z-a`"],
    ["[[:foo:]]", "invalid character class range: `[:foo:]`"],
    ["\\p{Foo}", "invalid character class range: `\\p{Foo}`"],
    ["*a", "missing argument to repetition operator: `*`"],
    ["(|+)", "missing argument to repetition operator: `+`"],
    ["a**", "invalid nested repetition operator: `**`"],
    ["a{2}{3}", "invalid nested repetition operator: `{2}{3}`"],
    ["a{1001}", "invalid repeat count: `{1001}`"],
    ["a{2,1}", "invalid repeat count: `{2,1}`"],
    ["\\1", "invalid escape sequence: `\\1`"],
    ["\\y", "invalid escape sequence: `\\y`"],
    ["a\\", "trailing backslash at end of expression: ``"],
    ["(?=a)", "invalid or unsupported Perl syntax: `(?=`"],
    ["(?i-)", "invalid or unsupported Perl syntax: `(?i-)`"],
    ["(?<!a)", "invalid named capture: `(?<!a)`"],
    ["(?P<a b>c)", "invalid named capture: `(?P<a b>`"],
  ])("rejects %s with Go's message", (pattern, message) => {
    expect(() => found(pattern, "")).toThrow(`error parsing regexp: ${message}`);
  });
});
