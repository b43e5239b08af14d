// A probe is a render in which every random function, `now` and `lookup` return a fixed marker. Two probes with different markers
// differ exactly where a generated value is. Probes are only compared, and never applied.
import { posix } from "node:path";
import { digestOf, equalJson, isJsonObject, type JsonObject } from "../../../kubernetes/object/index.ts";
import {
  chartValues,
  kustomizationIn,
  type PackageFiles,
  readKustomization,
  type ValidPackage,
  withSubcharts,
} from "../../source/index.ts";
import type { LoadedChart } from "../helm.ts";
import { storedCharts } from "../kustomize-charts.ts";

/** The letter that a marker repeats. */
export type Letter = "q" | "z";

/** The markers of the random functions and of the clock in one probe. */
export interface Markers {
  /** With `real`, the random functions stay. */
  readonly random: Letter | "real";
  readonly clock: Letter;
  /** Each hash shows its input, as a salted one always does: see {@link inputsIn}. */
  readonly showsInputs?: boolean;
  /** Certificates and their keys have other markers than in all other probes. */
  readonly marksCertificates?: boolean;
}

/** The markers of the probe that all others are compared with. Stored recipes depend on them. */
export const BASE: Markers = { random: "q", clock: "q" };

/** What `randInt` returns in a probe. */
export const INTEGER_MARKERS: Readonly<Record<Letter, number>> = { q: 1111, z: 2222 };

/** The two times differ in every part that a format can show. Stored recipes depend on the first. */
const TIMES: Readonly<Record<Letter, string>> = {
  q: "(toDate `2006` `2001`)",
  z: "(toDate `2006-01-02T15:04:05Z07:00` `2012-12-22T13:44:55.123456789-02:30`)",
};
/** What a probe has in place of a certificate or its key. */
const CERTIFICATE = "or (dict `Cert` `certificate` `Key` `key`)";
const OTHER_CERTIFICATE = "or (dict `Cert` `Zb3Fa9c1E7d5` `Key` `zA2f8B4e6C0y`)";
/** Where a probe has its chart. */
export const CHART_FOLDER = "keelson-probe";
/** Has both cases and hexadecimal digits, so that it differs from the base marker after any filter. */
const MIXED_MARKER = "Zb3Fa9c1E7d5zA2f8B4e6C0yD1a3b5cY";
const DIGITS_MARKER = "73491826504738291650372849165038";
/** Sprig's `values`, in the order of the keys. */
const SORTED_VALUES =
  '{{ define "keelson.values" }}{{ $all := list }}{{ range . }}{{ $all = append $all . }}{{ end }}{{ toJson $all }}{{ end }}';
/** A text, a parenthesis, the end of a command, or a call of a function whose result has a random order. */
const ORDER_TOKEN =
  /"(?:[^"\\]|\\.)*"|`[^`]*`|[()|]|\s-\}\}$|\}\}$|(?<=(?:\{\{-?|[(|=]|\b(?:if|with|range)\s)\s*)(?:keys|values)(?=[\s)}|])/g;
/** What a file must have to be changed at all. */
const CHANGED_WORD = /rand[A-Z]|shuffle|uuidv4|now|gen[A-Z]|buildCustomCert|crypt|htpasswd|keys|values|sum/;
const ACTION = /\{\{[\s\S]*?\}\}/g;
/** The first word of a command. */
const CALL = /(?<=(?:\{\{-?|[(|=]|\b(?:if|with|range)\s)\s*)[a-z]\w+(?=[\s)}])/g;
/** The functions without arguments, which can also be an argument themselves. */
const CONSTANT = /(?<=[\s({|])(?:uuidv4|now)(?=[\s)}|])/g;

/** What a random function returns in a probe. */
export function markerOf(letter: Letter): string {
  return letter === "q" ? letter.repeat(32) : MIXED_MARKER;
}

/** The inputs of the hashes in a value of a probe with `showsInputs`. Undefined if it has none, or if one is cut off. */
export function inputsIn(value: string): string | undefined {
  const text = value.includes("salted") ? value : Buffer.from(value, "base64").toString("latin1");
  const inputs = [...text.matchAll(/salted([0-9a-f]*)(Z?)/g)];
  if (inputs.length === 0 || inputs.some(([, , end]) => end === "")) return undefined;
  const texts = inputs.map(([, hex = ""]) => Buffer.from(hex, "hex").toString("latin1"));
  return texts.map((each) => `${each}\n${inputsIn(each) ?? ""}`).join("\n");
}

/** What `lookup` finds in one field of a Secret or ConfigMap in a probe. */
export function lookupMarkerOf(field: string, letter: Letter): string {
  return letter.repeat(8) + digestOf(field).slice(-16) + letter.repeat(8);
}

/** The package with markers in place of its random functions. `loaded` is the chart of a package that names one. */
export function probeOf(found: ValidPackage, loaded: LoadedChart, markers: Markers): ValidPackage {
  const { descriptor, tree = new Map() as PackageFiles } = found;
  const { kustomize } = descriptor.spec;
  if (kustomize === undefined) {
    const given = chartValues({ descriptor, tree });
    const values = inValues(given, markers) as JsonObject;
    // These values have had their variables substituted.
    const { substitute: _, substituteFrom: __, valuesFiles: ___, ...merged } = descriptor.spec;
    const spec = equalJson(given, values) ? descriptor.spec : { ...merged, values };
    return {
      ...found,
      tree: new Map([...tree, ...unpacked(loaded.files, CHART_FOLDER, markers)]),
      descriptor: { ...descriptor, spec: { ...spec, chart: CHART_FOLDER } },
    };
  }
  const charts = storedCharts(readKustomization(tree, kustomizationIn(tree, kustomize) ?? kustomize).charts, tree);
  const others = [...tree].flatMap(([path, file]) => {
    if (charts.some(({ folder }) => path.startsWith(`${folder}/`))) return [];
    const bytes = file.read();
    const changed = inFile(bytes, markers);
    return [[path, changed === bytes ? file : fileOf(changed)] as const];
  });
  return {
    ...found,
    tree: new Map([...others, ...charts.flatMap((each) => unpacked(each.files, each.folder, markers))]),
  };
}

/** A package that renders one Secret. The data `0`, `1` and so on are the bcrypt hashes of these values. */
export function hashingOf(found: ValidPackage, values: readonly string[]): ValidPackage {
  const hashes = values.map((value, at) => `  "${at}": {{ b64dec "${btoa(value)}" | bcrypt | b64enc }}\n`);
  const files = {
    "Chart.yaml": "{apiVersion: v2, name: hashes, version: 1.0.0}",
    "templates/hashes.yaml": `apiVersion: v1\nkind: Secret\nmetadata: {name: hashes}\ndata:\n${hashes.join("")}`,
  };
  return {
    ...found,
    tree: new Map(Object.entries(files).map(([path, text]) => [`${CHART_FOLDER}/${path}`, fileOf(Buffer.from(text))])),
    descriptor: { ...found.descriptor, spec: { chart: CHART_FOLDER, mode: "Reconcile" } },
  };
}

/** Helm takes a name that ends in .tgz for an archive, and would apply .helmignore to the unpacked subcharts. */
function unpacked(files: LoadedChart["files"], folder: string, markers: Markers) {
  return [...withSubcharts(files), ["templates/_keelson-probe.tpl", Buffer.from(SORTED_VALUES)] as const]
    .filter(([path]) => path !== ".helmignore")
    .map(([path, bytes]) => {
      const placed = posix.join(folder, path.replace(/(?<=(?:^|\/)charts\/[^/]+)\.tgz\//g, "-tgz/"));
      return [placed, fileOf(/(?:^|\/)crds\//.test(path) ? bytes : inFile(bytes, markers))] as const;
    });
}

function fileOf(bytes: Uint8Array): NonNullable<ReturnType<PackageFiles["get"]>> {
  return { size: bytes.length, digest: "", read: () => bytes, derive: (compute) => compute(bytes) };
}

function inFile(bytes: Uint8Array, markers: Markers): Uint8Array {
  const text = Buffer.from(bytes).toString("latin1");
  const changed = inTemplate(text, markers);
  return changed === text ? bytes : Buffer.from(changed, "latin1");
}

/** `tpl` can execute any value. */
function inValues(value: unknown, markers: Markers): unknown {
  if (typeof value === "string") return inTemplate(value, markers);
  if (Array.isArray(value)) return value.map((item) => inValues(item, markers));
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, inValues(part, markers)]));
}

function inTemplate(text: string, markers: Markers): string {
  if (!text.includes("{{") || !CHANGED_WORD.test(text)) return text;
  const constant = (name: string): string => {
    if (name === "now") return TIMES[markers.clock];
    return markers.random === "real" ? name : `\`${markerOf(markers.random)}\``;
  };
  return text.replace(ACTION, (action) =>
    CHANGED_WORD.test(action)
      ? inOrder(action.replace(CONSTANT, constant).replace(CALL, (name) => standInFor(name, markers)))
      : action,
  );
}

/** `or` returns its first argument and accepts any others. A salted function shows its input, which an edit may change. */
function standInFor(name: string, { random, showsInputs = false, marksCertificates }: Markers): string {
  const end = showsInputs ? "Z" : "";
  if (/^(?:gen(?:CA|SelfSignedCert|SignedCert)(?:WithKey)?|buildCustomCert)$/.test(name))
    return marksCertificates ? OTHER_CERTIFICATE : CERTIFICATE;
  if (name === "bcrypt" || (showsInputs && /^(?:sha\d+|adler32)sum$/.test(name))) return `printf \`salted%x${end}\``;
  if (name === "htpasswd") return `printf \`%s:salted%x${end}\``;
  if (name === "encryptAES") return `printf \`salted%x%x${end}\``;
  if (random === "real") return name;
  if (name === "randInt") return `or ${INTEGER_MARKERS[random]}`;
  if (name === "randNumeric" && random === "z") return `or \`${DIGITS_MARKER}\``;
  const isRandom = /^(?:rand(?:Alpha|AlphaNum|Ascii|Bytes|Numeric)|shuffle|genPrivateKey)$/.test(name);
  return isRandom ? `or \`${markerOf(random)}\`` : name;
}

/** Sorts the results of `keys` and `values`. Their order is random, but is no generated value. */
function inOrder(action: string): string {
  if (!/keys|values/.test(action) || /^\{\{-?\s*\/\*/.test(action)) return action;
  // What to add at the end of the current command, for each level of parentheses.
  const endings = [""];
  return action.replace(ORDER_TOKEN, (token) => {
    if (/^["`]/.test(token)) return token;
    const ending = token === "(" ? "" : (endings.pop() ?? "");
    if (token === "keys") endings.push(" | sortAlpha");
    if (token === "values") endings.push(" | fromJsonArray");
    if (token === "(" || token === "|") endings.push("");
    if (token === "values") return "include `keelson.values`";
    return ending === "" ? token : `${ending} ${token}`;
  });
}
