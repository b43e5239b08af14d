// The values.yaml of a user's umbrella chart has settings, not defaults. This file takes them out of the chart, so that
// they are checked like the package's other values. Pure.

import { DocumentLines, readDocuments } from "../../../kubernetes/manifest/index.ts";
import { isJsonObject, type JsonObject } from "../../../kubernetes/object/index.ts";
import { valuesText } from "../helm.ts";
import { hasTemplates } from "../umbrella-chart.ts";
import { chartKeys, type Keys } from "./chart-keys.ts";

type Files = ReadonlyMap<string, Uint8Array>;

/** An umbrella chart and the user's settings in it. */
export interface UmbrellaValues {
  /** The chart, whose values.yaml lacks {@link values}. */
  readonly files: Files;
  readonly values: JsonObject;
  readonly lineOf: (keys: Keys) => number;
}

/** Matches a YAML anchor. */
const ANCHOR = /(?:^|[\s[{,])&[\w-]/m;

/** Undefined unless values.yaml is one map, and its values work the same from outside the chart. */
export function umbrellaValues(files: Files): UmbrellaValues | undefined {
  // Helm imports a subchart's values before it merges those from outside.
  const imports = (name: string): boolean => new TextDecoder().decode(files.get(name)).includes("import-values");
  if (["Chart.yaml", "requirements.yaml"].some(imports)) return undefined;
  const bytes = files.get("values.yaml") ?? new Uint8Array();
  const [document, ...others] = readDocuments(bytes, { lastKeyWins: true });
  if (document?.kind !== "value" || !isJsonObject(document.value) || others.length > 0) return undefined;
  const subcharts = new Set(chartKeys(files).scopes.map(([name]) => name));
  // Any other key may be a default of the chart's own templates, or only hold an anchor.
  const hasOtherUses = hasTemplates(files) || ANCHOR.test(new TextDecoder().decode(bytes));
  const isSetting = (key: string): boolean => subcharts.has(key) || !hasOtherUses;
  const entries = Object.entries(document.value);
  const defaults = Object.fromEntries(entries.filter(([key]) => !isSetting(key)));
  const lines = new DocumentLines(document);
  return {
    files: new Map([...files, ["values.yaml", Buffer.from(valuesText(defaults))]]),
    values: Object.fromEntries(entries.filter(([key]) => isSetting(key))),
    lineOf: (keys) => lines.ofPath(keys),
  };
}
