// Changes one field of a YAML document that a user maintains, and keeps their comments and layout.

import { dump } from "js-yaml";
import { digestOf, fieldOf, isJsonObject, type JsonObject, stringifyJson } from "../../object/index.ts";
import { descriptorTree } from "./descriptor.ts";

/**
 * Sets the field at `path` in a YAML document, or removes the field if `value` is undefined. The edit is verified by
 * parsing the result. If that check fails, the whole document is reformatted.
 */
export function withPath(text: string, path: readonly string[], value: unknown): string {
  const tree = descriptorTree(text);
  const wanted = changed(tree, path, value);
  const isWanted = (edit: string): boolean => digestOf(descriptorTree(edit) ?? null) === digestOf(wanted);
  if (isWanted(text)) return text;
  if (text.trimStart().startsWith("{")) return `${stringifyJson(wanted)}\n`;
  const newline = text.includes("\r\n") ? "\r\n" : "\n";
  const edit = `${editLines(text.replace(/\r?\n$/, "").split(newline), path, wanted).join(newline)}${newline}`;
  return isWanted(edit) ? edit : `${linesOf(wanted, "").join(newline)}${newline}`;
}

function changed(parent: unknown, [key = "", ...rest]: readonly string[], value: unknown): JsonObject {
  const inner = rest.length === 0 ? value : changed(fieldOf(parent, key), rest, value);
  const isRemoved = value === undefined && (rest.length === 0 || Object.keys(inner ?? {}).length === 0);
  const entries = Object.entries({ ...(isJsonObject(parent) ? parent : {}), [key]: inner });
  return Object.fromEntries(entries.filter(([name]) => !isRemoved || name !== key)) as JsonObject;
}

/** Edits the lines of a block mapping, so that the entry for the first key of `path` matches `wanted`. */
function editLines(
  lines: readonly string[],
  [key = "", ...rest]: readonly string[],
  wanted: unknown,
): readonly string[] {
  const isContent = (line: string): boolean => !/^\s*(?:#|$)|^---/.test(line);
  const indent = /^ */.exec(lines.find(isContent) ?? "")?.[0] ?? "";
  const value = fieldOf(wanted, key);
  const entry = value === undefined ? [] : linesOf({ [key]: value }, indent);
  const start = lines.findIndex((line) =>
    [key, `"${key}"`, `'${key}'`].some((name) => `${line} `.startsWith(`${indent}${name}: `)),
  );
  if (start < 0) return lines.toSpliced(lines.findLastIndex(isContent) + 1, 0, ...entry);
  const next = lines.findIndex((line, at) => at > start && isContent(line) && !/^[ -]/.test(line.slice(indent.length)));
  const end = lines.slice(0, next < 0 ? undefined : next).findLastIndex(isContent) + 1;
  const head = lines[start] ?? "";
  if (rest.length > 0 && value !== undefined && end > start + 1 && /:\s*(?:#.*)?$/.test(head))
    return lines.toSpliced(start + 1, end - start - 1, ...editLines(lines.slice(start + 1, end), rest, value));
  const comment = /\s+#[^"']*$/.exec(head)?.[0] ?? "";
  return lines.toSpliced(start, end - start, ...entry.map((line, at) => (at === 0 ? line + comment : line)));
}

/** Formats a mapping as YAML lines. Falls back to JSON, which is valid YAML, because js-yaml cannot write a bigint. */
function linesOf(mapping: object, indent: string): readonly string[] {
  const entries = Object.entries(mapping).flatMap(([key, value]) => {
    try {
      return dump({ [key]: value }, { lineWidth: -1 })
        .replace(/\n$/, "")
        .split("\n");
    } catch {
      return `${JSON.stringify(key)}: ${stringifyJson(value)}`;
    }
  });
  return entries.map((line) => (line === "" ? line : indent + line));
}
