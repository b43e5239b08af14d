// Substitutes variables in the keys and scalars of an object. Pure.
//
// Flux writes an object as YAML, substitutes in that text, and parses it again. The author's quotes are gone by then: Go's
// YAML library quotes only what needs it. So `"${PORT}"` becomes a number, and `*.${DOMAIN}` stays text. This file gives each
// scalar the same type, but takes a value as text where Flux would read structure, a comment or a tag in it. With `Fields`, a
// value is also kept where that type would change it.
import { KeelsonError } from "../../../base/errors/index.ts";
import { documentsOf, isBuiltIn, keyText, resolvePlain } from "../../../kubernetes/manifest/index.ts";
import { fieldOf, isJsonObject, type JsonObject } from "../../../kubernetes/object/index.ts";
import { Expansion } from "./expansion.ts";

/** The keys and indexes that lead to a scalar, as they are written. */
export type ScalarPath = readonly (string | number)[];

/** Substitutes in the text of one key or scalar. See `substituteText`. */
export type Substitute = (text: string, path: ScalarPath, keepsLines?: boolean) => string;

/** What a field's schema takes: only `text`, anything, or a type such as an integer or a quantity. */
export type FieldType = "text" | "free-form" | "other";

/** What Flux does not know about an object's scalars. Each is asked only if the answer can change the result. */
export interface Fields {
  readonly typeAt: (path: ScalarPath) => FieldType;
  readonly isQuoted: (text: string, path: ScalarPath) => boolean;
  /** Whether the reader of the field prints this number with an exponent. Default: never. */
  readonly getsExponent?: (value: number, path: ScalarPath) => boolean;
}

const SWITCH = "kustomize.toolkit.fluxcd.io/substitute";
/** A character that Go's YAML library writes only in double quotes. */
const SPECIAL = /[^\n -~\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd]/;
/** With {@link SPECIAL}, matches a text that it does not write as a plain scalar. */
const NOT_PLAIN = /^(?:[ #,[\]{}&*!|>'"%@`]|[-?] |---|\.\.\.)|:(?: |$)| #| $|\n/;
const QUOTED = /^(?:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*')$/;
/** The fields that take only text: those of every object, and those of built-in kinds. */
const METADATA_TEXT = /^metadata (?:name|namespace|(?:labels|annotations) \S+)$/;
const BUILT_IN_TEXT =
  /^(?:data|stringData) \S+$| (?:labels|annotations|matchLabels|nodeSelector|args|command) \S+$| env \d+ value$|^(?:spec selector|parameters) \S+$/;
const BASE64 = /^(?:Secret data|ConfigMap binaryData) | caBundle$/;

/**
 * Returns the same object if nothing changes, or if Flux's label or annotation turns substitution off for it.
 *
 * @throws KeelsonError `LimitExceeded` if the variables add too much text
 */
export function substituteObject(object: JsonObject, substitute: Substitute, fields?: Fields): JsonObject {
  if (["labels", "annotations"].some((field) => fieldOf(fieldOf(object.metadata, field), SWITCH) === "disabled"))
    return object;
  const isOfKubernetes = isBuiltIn(String(object.apiVersion), String(object.kind));
  // The API server would reject a number in these fields, so no object that Flux applies has one.
  const takesOnlyText = (path: string): boolean =>
    METADATA_TEXT.test(path) || (isOfKubernetes && BUILT_IN_TEXT.test(path));

  const expansion = new Expansion("document");
  const expanded = (text: string, path: ScalarPath): string => {
    const result = text.includes("$") ? substitute(text, path) : text;
    expansion.count(text, result);
    return result;
  };

  const scalar = (text: string, path: ScalarPath): unknown => {
    const result = expanded(text, path);
    if (result === text) return result;
    const isPlain = isPlainScalar(text);
    const value = isPlain ? typed(result, takesOnlyText(path.join(" ")) ? "text" : "any") : chomped(result, text);
    if (fields === undefined || (isPlain && QUOTED.test(trimmed(result)))) return value;
    const lines = BASE64.test([object.kind, ...path].join(" ")) ? "" : substitute(text, path, true);
    // A value of nothing but line breaks is long only in this form.
    if (lines.length > result.length) expansion.count(result, lines);
    return kept(value, { text, result, path, lines }, fields);
  };

  const keyOf = (text: string, path: ScalarPath): string => {
    const result = expanded(text, path);
    return result !== text && isPlainScalar(text) ? String(typed(result, "key")) : result;
  };

  const visit = (value: unknown, path: ScalarPath): unknown => {
    if (typeof value === "string") return scalar(value, path);
    if (Array.isArray(value)) {
      const items = value.map((item, at) => visit(item, [...path, at]));
      return items.every((item, at) => item === value[at]) ? value : items;
    }
    if (!isJsonObject(value)) return value;
    const entries = new Map<string, unknown>();
    let isSame = true;
    for (const [written, part] of Object.entries(value)) {
      const key = keyOf(written, [...path, written]);
      if (entries.has(key))
        throw new KeelsonError("InvalidTemplate", "the variables make two keys of a mapping equal: change one of them");
      entries.set(key, visit(part, [...path, written]));
      isSame &&= key === written && entries.get(key) === part;
    }
    return isSame ? value : Object.fromEntries(entries);
  };
  return visit(object, []) as JsonObject;
}

function isPlainScalar(text: string): boolean {
  return !NOT_PLAIN.test(text) && !SPECIAL.test(text);
}

/** Corrects Flux's value where that has lost a part of the text. `lines` is the result with its line breaks. */
function kept(
  value: unknown,
  scalar: { readonly text: string; readonly result: string; readonly path: ScalarPath; readonly lines: string },
  fields: Fields,
): unknown {
  const { text, result, path, lines } = scalar;
  const isText = typeof value === "string" || staysText(value, scalar, fields);
  // Spaces around a password are a part of it.
  const losesSpaces = isText && isPlainScalar(text) && lines !== "" && result !== trimmed(result);
  const losesLines = lines.split("\n").length > result.split("\n").length;
  if ((losesSpaces || losesLines) && fields.isQuoted(text, path)) return lines;
  return isText && typeof value !== "string" ? trimmed(result) : value;
}

/** Whether a result that YAML reads as a number or boolean is meant as text. */
function staysText(
  value: unknown,
  { text, result, path }: { readonly text: string; readonly result: string; readonly path: ScalarPath },
  { typeAt, isQuoted, getsExponent }: Fields,
): boolean {
  if (value === null) return false;
  const type = typeAt(path);
  if (type !== "free-form") return type === "text";
  // The API server stores an integer of more than 64 bits as a float.
  const isExact =
    String(value) === trimmed(result) && (typeof value !== "bigint" || BigInt.asIntN(64, value) === value);
  return (
    typeof value !== "boolean" && (!isExact || getsExponent?.(Number(value), path) === true) && isQuoted(text, path)
  );
}

/** Flux has a text of several lines as a block scalar, which drops last lines that have become empty. */
function chomped(result: string, text: string): string {
  if (!text.includes("\n") || text.endsWith("\n\n") || / (?:\n|$)/.test(text) || SPECIAL.test(text)) return result;
  const lines = result.replace(/(?<!\n)\n+$/, "");
  return text.endsWith("\n") && lines !== "" ? `${lines}\n` : lines;
}

/** Reads a text as the scalar that it is in YAML, with quotes or without. */
function typed(text: string, wanted: "key" | "text" | "any"): unknown {
  const plain = trimmed(text);
  const [quoted] = QUOTED.test(plain) ? documentsOf(`text: ${plain}`) : [];
  if (quoted !== undefined) return fieldOf(quoted, "text");
  const resolved = resolvePlain(plain);
  if (wanted === "key") return keyText(resolved) ?? plain;
  const { value } = resolved;
  return wanted === "text" || (typeof value === "number" && !Number.isFinite(value)) ? plain : value;
}

function trimmed(text: string): string {
  return text.replace(/^[ \t\r]+|(?<![ \t\r])[ \t\r]+$/g, "");
}
