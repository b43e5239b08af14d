// `keelson add --environment`: writes the version and values into that environment's override of the package.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { dump } from "js-yaml";
import { readDocuments, readValues } from "../../manifest/index.ts";
import { fieldOf, isJsonObject, type JsonObject } from "../../object/index.ts";
import { DESCRIPTOR_API_VERSION, ENVIRONMENTS_FOLDER, valueLeaves } from "../../source/index.ts";
import type { Variant } from "../offline/environment-files.ts";
import type { AddedFile } from "./chart.ts";
import { rejected } from "./inputs.ts";
import { withPath } from "./yaml-edit.ts";

/** The path of a field in a `keelson.yaml`, and the field's new value. */
export type Field = readonly [path: readonly string[], value: unknown];

/** The package and environment to write an override for. */
interface OverridePlace {
  /** The add-on directory. */
  readonly root: string;
  readonly name: string;
  readonly environment: string;
  /** Undefined if the environment does not exist yet. */
  readonly variant: Variant | undefined;
}

/**
 * Converts a values file to one field per value, under an override's `spec.values`. Setting the fields one by one keeps the
 * override's other values, as Helm does when it merges values files.
 */
export function valuesFields({ path, bytes }: AddedFile): readonly Field[] {
  const values = readValues(bytes, path);
  if (isEncrypted(values))
    throw rejected(`${path} is encrypted: write the override by hand, and encrypt it as a whole with sops`);
  return valueLeaves(values as JsonObject, ["spec", "values"]).map(({ keys, value }) => [keys, value]);
}

/**
 * Returns the environment's override file for a package, updated with `fields`. The file's path is relative to the add-on
 * directory. If the package has several overrides, the last unencrypted one is edited, because later overrides take
 * precedence.
 */
export function overrideFile({ root, name, environment, variant }: OverridePlace, fields: readonly Field[]): AddedFile {
  const [unknown] = variant?.unknown ?? [];
  if (unknown !== undefined)
    throw rejected(`${join(root, unknown)} cannot be read, and may override ${name}: see keelson lint`);
  const own = (variant?.overrides ?? []).filter((each) => each.kind === "Addon" && each.name === name);
  const edited = (text: string): string =>
    fields.reduce(
      (before, [path, value]) => (isEmptyOver(before, [path, value]) ? before : withPath(before, path, value)),
      text,
    );
  for (const { origin, patch } of own.toReversed()) {
    const text = readFileSync(join(root, origin.file), "utf8");
    const documents = [...readDocuments(text)].flatMap((each) => (each.kind === "value" ? [each] : []));
    if (documents.some(({ value }) => isEncrypted(value))) {
      const [path] = fields.find(([keys]) => keys.reduce(fieldOf, patch) !== undefined) ?? [];
      if (path === undefined) continue;
      throw rejected(
        `${join(root, origin.file)} is encrypted and sets ${path.join(".")}: change it there with sops edit`,
      );
    }
    const found = documents.findLast(
      ({ value }) => fieldOf(value, "kind") === "Addon" && fieldOf(fieldOf(value, "metadata"), "name") === name,
    );
    const at = found === undefined ? -1 : text.lastIndexOf(found.text);
    if (found === undefined || at < 0)
      throw rejected(
        `${join(root, origin.file)}:${origin.line} is in a list: make this override a document of its own`,
      );
    return {
      path: origin.file,
      bytes: Buffer.from(text.slice(0, at) + edited(found.text) + text.slice(at + found.text.length)),
    };
  }
  const path = [`${name}.yaml`, `${name}.addon.yaml`]
    .map((file) => `${ENVIRONMENTS_FOLDER}/${environment}/${file}`)
    .find((file) => !existsSync(join(root, file)));
  if (path === undefined) throw rejected(`${name}.yaml and ${name}.addon.yaml exist in ${environment}: rename one`);
  return {
    path,
    bytes: Buffer.from(edited(dump({ apiVersion: DESCRIPTOR_API_VERSION, kind: "Addon", metadata: { name } }))),
  };
}

/** Whether the new value is an empty mapping and the field already contains a mapping. Merging then changes nothing. */
function isEmptyOver(text: string, [path, value]: Field): boolean {
  const [document] = isJsonObject(value) ? readDocuments(text) : [];
  return document?.kind === "value" && isJsonObject(path.reduce(fieldOf, document.value));
}

function isEncrypted(document: unknown): boolean {
  return fieldOf(fieldOf(document, "sops"), "mac") !== undefined;
}
