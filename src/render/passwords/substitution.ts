// Replaces values in a text, also where a template has encoded or hashed them. Pure.
import { createHash } from "node:crypto";

/** A value, and the one that takes its place. */
export type Replacement = readonly [from: string, to: string];

/** A shorter value may be a part of another word by chance. */
const MIN_LENGTH = 8;
const BASE64 = /[A-Za-z0-9+/]{8,}={0,2}/g;

/** The forms of a value, always in the same order. */
export function encodingsOf(value: string): readonly string[] {
  const bytes = Buffer.from(value, "latin1");
  const escaped = (character: string): string => Buffer.from(character, "latin1").toString("hex");
  return [
    value,
    bytes.toString("base64"),
    value.replace(/[^\w.~-]/g, (each) => (each === " " ? "+" : `%${escaped(each).toUpperCase()}`)),
    JSON.stringify(value).slice(1, -1),
    JSON.stringify(value)
      .slice(1, -1)
      .replace(/[<>&]/g, (each) => `\\u00${escaped(each)}`),
    ...["sha1", "sha256", "sha512"].map((hash) => createHash(hash).update(bytes).digest("hex")),
  ];
}

/** A function that makes these replacements. Of two for the same value, the first counts. */
export function substitutionOf(replacements: readonly Replacement[]): (text: string) => string {
  const targets = new Map<string, string>();
  const forms = replacements.map((pair) => pair.map(encodingsOf));
  for (const [from = [], to = []] of forms)
    for (const [at, form] of from.entries()) if (form !== "" && !targets.has(form)) targets.set(form, to[at] ?? form);
  if ([...targets].every(([from, to]) => from === to)) return (text) => text;
  // The longest come first, because one value may contain another.
  const pattern = new RegExp(
    [...targets.keys()]
      .sort((a, b) => b.length - a.length)
      .map((form) => (form.length < MIN_LENGTH ? `(?<![A-Za-z0-9])${literal(form)}(?![A-Za-z0-9])` : literal(form)))
      .join("|"),
    "g",
  );
  const substitute = (text: string): string => {
    const direct = text.replace(pattern, (form) => targets.get(form) ?? form);
    return direct.replace(BASE64, (word) => {
      const decoded = Buffer.from(word, "base64").toString("latin1");
      const isEncoded = text.includes(word) && Buffer.from(decoded, "latin1").toString("base64") === word;
      return isEncoded ? Buffer.from(substitute(decoded), "latin1").toString("base64") : word;
    });
  };
  return substitute;
}

/** The regular expression that matches a text. */
export function literal(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
}
