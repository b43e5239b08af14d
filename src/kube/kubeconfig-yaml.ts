import { boolYaml11Tag, CORE_SCHEMA, loadAll, mergeTag } from "js-yaml";

/** The text of a kubeconfig file: UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. */
export function decodeKubeconfig(bytes: Buffer): string {
  const mark = bytes.length % 2 === 0 ? bytes.toString("hex", 0, 2) : "";
  if (mark === "fffe") return bytes.toString("utf16le", 2);
  if (mark === "feff") return Buffer.from(bytes).swap16().toString("utf16le", 2);
  return bytes.toString("utf8");
}

/**
 * Parses the first YAML document as client-go does: `yes` is a boolean, a date is a string, and the last of duplicate keys
 * wins.
 */
export function parseClientYaml(text: string): unknown {
  return loadAll(text, { schema: CORE_SCHEMA.withTags(boolYaml11Tag, mergeTag), json: true })[0];
}
