import { isDeepStrictEqual } from "node:util";
import { dump } from "js-yaml";
import { readDocuments } from "../../manifest/index.ts";
import { digestOf, fieldOf, isJsonObject } from "../../object/index.ts";

/** Parses the first YAML document of a `keelson.yaml`, without filling in defaults. */
export function descriptorTree(text: string): unknown {
  const [document] = readDocuments(text);
  return document?.kind === "value" ? document.value : undefined;
}

/**
 * Sets one field in the text of a `keelson.yaml`. Tries an in-place edit that keeps comments and layout, and verifies the
 * edit by parsing it. If that fails, the whole file is reformatted.
 */
export function withField(
  text: string,
  [section, key]: readonly [string, string],
  value: string | readonly string[],
): string {
  const tree = descriptorTree(text);
  const fields = fieldOf(tree, section);
  if (!isJsonObject(tree) || !isJsonObject(fields) || isDeepStrictEqual(fields[key], value)) return text;
  const wanted = { ...tree, [section]: { ...fields, [key]: value } };
  const entry = `${key}: ${dump(value, { flowLevel: 0, lineWidth: -1 }).trimEnd()}`;
  const written = new RegExp(`\\b${key}:(?:\\s*\\[[^\\]]*\\]|(?:(?:\\s*#.*)*\\s+- .*)+| +[^\\s,}]+)`);
  const edits = [
    text.replace(written, () => entry),
    text.replace(new RegExp(`^${section}:.*(\\r?\\n +)`, "m"), (start, indent: string) => `${start}${entry}${indent}`),
  ];
  return (
    edits.find((edit) => digestOf(descriptorTree(edit) ?? null) === digestOf(wanted)) ?? dump(wanted, { lineWidth: -1 })
  );
}
