// Which file, object or override each value of a chart comes from.

import { posix } from "node:path";
import { DocumentLines, readDocuments } from "../../manifest/index.ts";
import { equalJson, fieldOf, formatPath, isJsonObject, type JsonObject } from "../../object/index.ts";
import { DESCRIPTOR_FILE } from "../directory/file-rules.ts";
import { chartValues, type ValuesLayer } from "./chart-values.ts";
import type { ValidPackage } from "./find-packages.ts";

/** One of the merged values, unmasked. A list is a single value, because lists are not merged. */
export interface SourcedValue {
  readonly keys: readonly string[];
  readonly value: unknown;
  /** Where the value is set, such as `dns/values.yaml:3`. */
  readonly source: string;
  readonly isConfidential: boolean;
}

/** Flattens nested values. Descends only into non-empty mappings, so a list or an empty mapping counts as one value. */
export function valueLeaves(
  values: JsonObject,
  above: readonly string[] = [],
): readonly Pick<SourcedValue, "keys" | "value">[] {
  return Object.entries(values).flatMap(([key, value]) =>
    isJsonObject(value) && Object.keys(value).length > 0
      ? valueLeaves(value, [...above, key])
      : [{ keys: [...above, key], value }],
  );
}

/**
 * The values that a package gives to its chart, without the chart's own defaults.
 *
 * @throws KeelsonError if a values file cannot be read
 */
export function sourcedValues(found: ValidPackage): readonly SourcedValue[] {
  const { folder, descriptor, tree = new Map(), clusterLayers = [], overrideLayers = [] } = found;
  const merged = chartValues({ descriptor, tree });
  const own: ValuesLayer = { source: `${folder}/${DESCRIPTOR_FILE}`, values: descriptor.spec.values };
  const layers = [...fileLayers(found), ...clusterLayers, own, ...overrideLayers];
  return valueLeaves(merged).map(({ keys, value }) => {
    const present = layers.filter(({ values }) => keys.reduce(fieldOf, values) !== undefined);
    const target = present.findLast(({ isLast }) => isLast === true);
    const layer = target ?? present.findLast(({ values }) => equalJson(keys.reduce(fieldOf, values), value)) ?? own;
    const source = layer.lineOf === undefined ? layer.source : `${layer.source}:${layer.lineOf(keys)}`;
    const isConfidential = (target === undefined ? [layer] : present).some((each) => each.isConfidential === true);
    return { keys, value, source, isConfidential };
  });
}

function fileLayers({ folder, descriptor, tree }: ValidPackage): readonly ValuesLayer[] {
  return (descriptor.spec.valuesFiles ?? []).flatMap((written) => {
    const file = tree?.get(posix.join(written, "."));
    if (file === undefined) return [];
    return [...readDocuments(file.read(), { lastKeyWins: true })].flatMap((document): ValuesLayer[] => {
      if (document.kind === "fault") return [];
      const [source, lines] = [posix.join(folder, written), new DocumentLines(document)];
      // Omit line numbers for a decrypted file, because they would not match the encrypted file.
      if ("decrypted" in file) return [{ source, values: document.value, isConfidential: true }];
      return [{ source, values: document.value, lineOf: (keys) => lines.ofPath(keys) }];
    });
  });
}

const NAMED_SOURCES = 5;

/** The paths of values in Helm's errors: `at '/a/b'` for a schema, `<.Values.a.b>` for a template. */
const NAMED_VALUES = /\bat '\/?([^']*)'(?:: additional propert(?:y|ies) ((?:'[^']*'(?:, )?)+))?|\.Values((?:\.\w+)+)/g;

/**
 * Says where the values in a Helm error are set: `replicas is set in dns/values.yaml:3`. Empty if the error names none.
 */
export function describeValueSources(found: ValidPackage, message: string): string {
  const named = [...message.matchAll(NAMED_VALUES)].flatMap(([, pointer, extra, chain]) => {
    if (chain !== undefined) return [chain.slice(1).split(".")];
    const keys = (pointer ?? "")
      .split("/")
      .filter(Boolean)
      .map((key) => key.replaceAll("~1", "/").replaceAll("~0", "~"));
    return extra === undefined ? [keys] : extra.split(", ").map((key) => [...keys, key.slice(1, -1)]);
  });
  if (!named.some(({ length }) => length > 0)) return "";
  // Match each path from the error against the values. If nothing matches, try again without each value's first key,
  // because a subchart's error omits the subchart's key.
  const overlaps = (keys: readonly string[], path: readonly string[]): boolean =>
    keys.length > 0 && path.length > 0 && path.every((key, at) => (keys[at] ?? key) === key);
  const values = sourcedValues(found);
  const meant = named.flatMap((path) => {
    const direct = values.filter(({ keys }) => overlaps(keys, path));
    return direct.length > 0 ? direct : values.filter(({ keys }) => overlaps(keys.slice(1), path));
  });
  return [...new Set(meant)]
    .slice(0, NAMED_SOURCES)
    .map(({ keys, source }) => `${formatPath(keys)} is set in ${source}`)
    .join(", ");
}
