import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, posix } from "node:path";
import { dump } from "js-yaml";
import type { Settings } from "../config/index.ts";
import { isKeelsonError, KeelsonError, messageOf } from "../errors/index.ts";
import type { ManifestObject } from "../manifest/index.ts";
import { loadText } from "../manifest/index.ts";
import { fieldOf } from "../object/index.ts";
import type { ChartReference } from "../render/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { renderSettings } from "../setup/index.ts";
import {
  DESCRIPTOR_API_VERSION,
  DESCRIPTOR_FILE,
  findPackages,
  loadDirectoryOnce,
  parseDescriptor,
} from "../source/index.ts";
import type { AddedFile } from "./add-chart.ts";
import { chartArchive, valuesFile } from "./add-chart.ts";
import { descriptorTree, withField } from "./add-descriptor.ts";
import { type Input, isChart, isManifest, readInputs, rejected } from "./add-inputs.ts";
import { versionOfPackage } from "./add-version.ts";
import { renderPackage } from "./render-packages.ts";

/** What `keelson add` is asked for. */
export interface AddOptions {
  readonly name: string;
  /** Manifests, their folders or globs, or one chart; `-` is standard input. Without these and `chart`, the package keeps its own. */
  readonly files: readonly string[];
  /** A chart to download. */
  readonly chart?: ChartReference | undefined;
  /** Values files of a chart. They take precedence over those of an existing package, and replace a file of the same name. */
  readonly values?: readonly string[];
  /** These two keep their value in an existing descriptor if they are undefined. */
  readonly namespace: string | undefined;
  readonly mode: string | undefined;
  /** Also remove a file of the package that has no object in common with the new files. */
  readonly replace: boolean;
}

/** The package that was written. */
export interface AddReport {
  readonly name: string;
  readonly namespace: string;
  readonly folder: string;
  readonly outcome: "created" | "upgraded" | "unchanged";
  readonly files: readonly string[];
  /** All values files of the package, in the order of merging. Absent if there are none. */
  readonly valuesFiles?: readonly string[];
  /** Files of the previous version that were deleted. */
  readonly removed: readonly string[];
  /** The chart's version, or the one that the labels or images of the manifests show. Absent if there is none. */
  readonly version?: string;
  /** The same for the package that was replaced. */
  readonly previousVersion?: string;
}

/** Copies files into a package, and creates or updates its descriptor. Everything is checked before anything is written. */
export async function add(settings: Settings, options: AddOptions, io: OperationIo): Promise<AddReport> {
  const { addonPath } = settings;
  const found = findPackages(await loadDirectoryOnce(addonPath, io.signal)).find(({ name }) => name === options.name);
  const folder = join(addonPath, found?.folder ?? options.name);
  const tools = { settings: renderSettings(settings, io), signal: io.signal, folder };
  const values = (options.values ?? []).map(valuesFile);
  const inputs: Input[] = [];
  if (options.chart !== undefined) inputs.push({ ...(await chartArchive(options.chart, tools)), objects: [] });
  for (const file of options.files) inputs.push(...(await readInputs(file, options.name, tools)));
  const versionNow = (): string | undefined => versionOfPackage(folder, existingDescriptor(folder, options.name) ?? "");
  try {
    const previousVersion = versionNow();
    const report = writePackage(folder, { inputs, values }, options);
    const version = versionNow();
    if (report.files.some(isChart) || inputs.length === 0) await warnIfNotRendering(report, settings, io);
    return { ...report, ...(version && { version }), ...(previousVersion && { previousVersion }) };
  } catch (cause) {
    if (isKeelsonError(cause)) throw cause;
    // The system's message ends in the path of the staging folder.
    const why = messageOf(cause).replace(/, \w+ '.*/s, "");
    throw new KeelsonError("Unreadable", `cannot write to ${folder} (see --addon-path): ${why}`, { cause });
  }
}

/** Only a warning: the chart may need the cluster, and the daemon keeps its last good render. */
async function warnIfNotRendering({ name, folder }: AddReport, settings: Settings, io: OperationIo): Promise<void> {
  const options = { ...renderSettings(settings, io), overrides: settings.overrides };
  const [problem] = (await renderPackage(folder, options, io.signal))?.problems ?? [];
  if (problem === undefined) return;
  io.log.warn("Package {package} does not render without a cluster: {problem}", {
    package: name,
    problem: problem.message,
  });
}

function writePackage(
  folder: string,
  { inputs, values }: { readonly inputs: readonly Input[]; readonly values: readonly AddedFile[] },
  options: AddOptions,
): AddReport {
  const files = [...inputs, ...values].map(({ path }) => path);
  const twice = files.find((path, at) => files.indexOf(path) !== at);
  if (twice !== undefined) throw rejected(`two files would be stored as ${twice}: rename one`);
  const before = existingDescriptor(folder, options.name);
  if (before === undefined && inputs.length === 0)
    throw rejected(
      `there is no package ${options.name} in ${dirname(folder)}: give its chart too, or check --addon-path`,
    );
  const described = nextDescriptor(before, files.slice(0, inputs.length), options);
  const listed = [fieldOf(fieldOf(descriptorTree(described), "spec"), "valuesFiles") ?? []]
    .flat()
    .map((path) => posix.normalize(String(path)));
  const text =
    values.length === 0
      ? described
      : withField(
          described,
          ["spec", "valuesFiles"],
          [...listed.filter((path) => !files.includes(path)), ...values.map(({ path }) => path)],
        );
  const parsed = parseDescriptor(text);
  if (parsed.kind !== "valid")
    throw rejected(`invalid package: ${parsed.kind === "invalid" ? parsed.errors[0]?.message : text}`);
  const replaced = before === undefined || inputs.length === 0 ? [] : listedFiles(before);
  const previous = replaced.filter((path) => existsSync(join(folder, path)));
  if (!options.replace) requireSuccessors(folder, previous, inputs);
  const contents = [...inputs, ...values, { path: DESCRIPTOR_FILE, bytes: Buffer.from(text) }];
  const changed = contents.filter(
    ({ path, bytes }) => !existsSync(join(folder, path)) || !bytes.equals(readFileSync(join(folder, path))),
  );
  const other = changed.find(
    ({ path }) => ![...previous, ...listed, DESCRIPTOR_FILE].includes(path) && existsSync(join(folder, path)),
  );
  if (other !== undefined)
    throw rejected(`${join(folder, other.path)} exists and is not a manifest of the package: rename one of the two`);
  const outside = changed.find(({ path }) => !staysInside(folder, path));
  if (outside !== undefined) throw rejected(`${join(folder, outside.path)} is behind a link that leaves the package`);
  install(folder, changed, before === undefined);
  const removed = previous.filter((path) => !files.includes(path) && staysInside(folder, path));
  for (const path of removed) rmSync(join(folder, path), { force: true });
  const outcome = before === undefined ? "created" : changed.length === 0 ? "unchanged" : "upgraded";
  const {
    metadata,
    spec: { valuesFiles },
  } = parsed.descriptor;
  return {
    name: options.name,
    namespace: metadata.namespace,
    folder,
    outcome,
    files,
    removed,
    ...(valuesFiles && { valuesFiles }),
  };
}

/** Whether the folder of a file is in the package, also if links are followed. */
function staysInside(folder: string, path: string): boolean {
  const parent = posix.dirname(path);
  if (parent === "." || parent === path) return parent === ".";
  if (!existsSync(join(folder, parent))) return staysInside(folder, parent);
  return `${realpathSync(join(folder, parent))}/`.startsWith(`${realpathSync(folder)}/`);
}

/** Undefined if the folder is missing or empty. */
function existingDescriptor(folder: string, name: string): string | undefined {
  if (!existsSync(folder) || readdirSync(folder).length === 0) return undefined;
  const path = join(folder, DESCRIPTOR_FILE);
  const text = existsSync(path) ? readFileSync(path, "utf8") : "";
  const parsed = parseDescriptor(text);
  if (parsed.kind === "invalid") throw rejected(`${path}:${parsed.errors[0]?.line}: ${parsed.errors[0]?.message}`);
  if (parsed.kind === "valid" && parsed.descriptor.metadata.name === name) return text;
  throw rejected(
    `${folder} exists and is not the package ${name}: choose another name, or write its ${DESCRIPTOR_FILE} by hand`,
  );
}

function nextDescriptor(
  before: string | undefined,
  files: readonly string[],
  { name, namespace, mode }: AddOptions,
): string {
  const chart = files.find(isChart);
  if (chart !== undefined && files.length > 1) throw rejected("a package has either one chart or manifests");
  const [field, value] = chart === undefined ? (["manifests", files] as const) : (["chart", chart] as const);
  const metadata = { name, namespace: "kube-system" };
  let text = before ?? dump({ apiVersion: DESCRIPTOR_API_VERSION, kind: "Addon", metadata, spec: { [field]: value } });
  if (namespace !== undefined) text = withField(text, ["metadata", "namespace"], namespace);
  if (mode !== undefined) text = withField(text, ["spec", "mode"], mode);
  return files.length === 0 ? text : withField(text, ["spec", field], value);
}

/** The manifests or the archive that a descriptor names. */
function listedFiles(descriptor: string): readonly string[] {
  const spec = fieldOf(descriptorTree(descriptor), "spec");
  const paths = [fieldOf(spec, "manifests") ?? fieldOf(spec, "chart")]
    .flat()
    .map((path) => posix.normalize(String(path)));
  return paths.filter((path) => path !== DESCRIPTOR_FILE && (isChart(path) || isManifest(path)));
}

/** A file that is left out by mistake would have all of its objects pruned. */
function requireSuccessors(folder: string, previous: readonly string[], inputs: readonly Input[]): void {
  const idOf = ({ kind, name }: ManifestObject): string => `${kind}/${name}`;
  const next = new Set(inputs.flatMap(({ objects }) => objects.map(idOf)));
  for (const path of previous.filter((each) => !isChart(each))) {
    const objects = loadText(readFileSync(join(folder, path)), path).objects.filter(({ kind }) => kind !== "Namespace");
    if (objects.length === 0 || objects.some((object) => next.has(idOf(object)))) continue;
    throw rejected(
      `the new files have none of the objects of ${join(folder, path)}, which would all be pruned: pass that file too, or use --replace`,
    );
  }
}

/** Files appear complete, and the descriptor last. The daemon does not read names that start with "..". */
function install(folder: string, files: readonly Pick<Input, "path" | "bytes">[], isNew: boolean): void {
  mkdirSync(dirname(folder), { recursive: true });
  const staging = mkdtempSync(join(isNew ? dirname(folder) : folder, "..add-"));
  try {
    const staged = join(staging, "package");
    const withParent = (path: string): string => {
      mkdirSync(dirname(path), { recursive: true });
      return path;
    };
    for (const { path, bytes } of files) writeFileSync(withParent(join(staged, path)), bytes);
    if (isNew) renameSync(staged, folder);
    else for (const { path } of files) renameSync(join(staged, path), withParent(join(folder, path)));
  } finally {
    rmSync(staging, { recursive: true });
  }
}
