import { mkdir, readdir, readFile, stat } from "node:fs/promises";
import { join, posix } from "node:path";
import { KeelsonError } from "../errors/index.ts";
import type { KubeClient } from "../kube/index.ts";
import { Interner, type ManifestObject } from "../manifest/index.ts";
import { fieldOf, stringifyJson } from "../object/index.ts";
import type { Descriptor, PackageFiles } from "../source/index.ts";
import { isInFolder } from "../source/index.ts";
import { withApiGateway } from "./api-gateway.ts";
import { readChartArchive } from "./chart-archive.ts";
import { contentOf, documentsOf, parseOutput } from "./output.ts";
import { ociArchive } from "./pull-chart.ts";
import type { Workspace } from "./workspace.ts";

/** What a chart's Chart.yaml says. */
export interface ChartVersion {
  readonly name: string;
  readonly version: string;
  readonly appVersion?: string;
}

/** The cluster that a chart is rendered for. */
export interface ChartContext {
  /** Without one, `lookup` finds nothing and `.Capabilities` has Helm's defaults. */
  readonly client?: Pick<KubeClient, "raw"> | undefined;
  readonly isUpgrade?: boolean;
}

/** A package of a chart. */
interface ChartPackage {
  readonly folder: string;
  readonly descriptor: Descriptor;
  readonly tree: PackageFiles;
  readonly chart: string;
}

/** What Helm makes of a chart. */
interface RenderedChart {
  /** Hooks and the contents of `crds/` included. */
  readonly objects: readonly ManifestObject[];
  readonly chart: ChartVersion;
  /** The origins of its zero-length files. */
  readonly blank: readonly string[];
  readonly readsCluster: boolean;
}

/** Helm 3 reports removed APIs as served, so charts would render objects that the cluster rejects. */
export async function requireHelm4(workspace: Workspace): Promise<void> {
  const version = (await workspace.run("helm", ["version", "--short"])).trim();
  if (!(Number(/^v?(\d+)\./.exec(version)?.[1]) >= 4))
    throw new KeelsonError(
      "Refused",
      `charts need Helm 4, but helm is ${JSON.stringify(version)}: install Helm 4 on PATH or set KEELSON_HELM`,
    );
}

/** Runs `helm template`. */
export async function renderChart(
  found: ChartPackage,
  { client, isUpgrade }: ChartContext,
  workspace: Workspace,
): Promise<RenderedChart> {
  const { name, namespace } = found.descriptor.metadata;
  const { argument, chart, base, files } = await placeChart(found, workspace);
  const values = valuesOf(found);
  const args = [
    ...["template", name, argument, `--namespace=${namespace}`, "--include-crds", "--skip-tests"],
    // Without an output folder, Helm fails for a kind that is not served yet.
    "--output-dir=output",
    ...(await placeValues(values, workspace)),
    ...(isUpgrade === true ? ["--is-upgrade"] : []),
  ];
  const output = join(workspace.root, "output");
  await mkdir(output);
  if (client === undefined) await workspace.run("helm", args);
  else {
    // The API server validates each object when it is applied.
    const flags = ["--dry-run=server", "--disable-openapi-validation", "--qps=200"];
    await withApiGateway(client, workspace, (kubeconfig) =>
      workspace.run("helm", [...args, ...flags, `--kubeconfig=${kubeconfig}`]),
    );
  }
  const origin = posix.join(found.folder, base);
  const objects = await readOutput(output, origin, workspace.limits.outputBytes);
  const blank = [...files].filter(([, { length }]) => length === 0).map(([path]) => `${origin}/${path}`);
  return { objects, chart, blank, readsCluster: [...files, ...values].some(mayReadCluster) };
}

/** Reads a Chart.yaml. Its name and version become parts of paths. */
export function chartVersionOf(chartYaml: Uint8Array | undefined): ChartVersion {
  const [metadata] = documentsOf(chartYaml ?? "");
  const [name = "", version = "", appVersion] = ["name", "version", "appVersion"].map((key) =>
    String(fieldOf(metadata, key) ?? ""),
  );
  if (![name, version].every((text) => /^[^./\\][^/\\]*$/.test(text)))
    throw new KeelsonError("InvalidTemplate", "Chart.yaml does not parse, or has no valid name and version");
  return { name, version, ...(appVersion && { appVersion }) };
}

interface PlacedChart {
  readonly argument: string;
  readonly chart: ChartVersion;
  /** What origins call the chart's folder. For an archive that is the chart's name, which an upgrade leaves alone. */
  readonly base: string;
  /** By their path in the chart. */
  readonly files: ReadonlyMap<string, Uint8Array>;
}

async function placeChart({ chart: written, tree }: ChartPackage, workspace: Workspace): Promise<PlacedChart> {
  const path = posix.join(written, ".");
  const archive = written.startsWith("oci://") ? await ociArchive(written, workspace) : tree.get(path)?.read();
  if (archive !== undefined) {
    const files = await readChartArchive(archive, written);
    const chart = chartVersionOf(files.get("Chart.yaml"));
    return { argument: await workspace.write("chart.tgz", archive), chart, base: chart.name, files };
  }
  const files = new Map<string, Uint8Array>();
  for (const [file, { read }] of tree) {
    if (path !== "." && !isInFolder(file, path)) continue;
    const [inChart, content] = [posix.relative(path, file), read()];
    files.set(inChart, content);
    await workspace.write(`chart/${inChart}`, content);
  }
  return { argument: "./chart", chart: chartVersionOf(files.get("Chart.yaml")), base: path, files };
}

/** Errs towards true: a packed subchart is not searched. Values count, because `tpl` can run them. */
function mayReadCluster([path, content]: readonly [string, string | Uint8Array]): boolean {
  if (/^crds\/|\.md$|NOTES\.txt$/.test(path)) return false;
  const bytes = Buffer.from(content);
  return path.endsWith(".tgz") || bytes.includes("Capabilities") || bytes.includes("lookup");
}

/** Names and contents of values files, in Helm's order. */
type Values = readonly (readonly [string, string | Uint8Array])[];

function valuesOf({ descriptor: { spec }, tree }: ChartPackage): Values {
  return [
    ...(spec.valuesFiles ?? []).map((path) => [path, contentOf(tree, path)] as const),
    ["spec.values", stringifyJson(spec.values ?? {})],
  ];
}

/** Values go through files, as arguments are visible to every process. Helm splits a file's name at commas. */
async function placeValues(values: Values, workspace: Workspace): Promise<readonly string[]> {
  const flags: string[] = [];
  for (const [path, content] of values) {
    workspace.secrets.addValues(documentsOf(content));
    flags.push(
      `--values=${await workspace.write(`values/${flags.length}/${posix.basename(path).replace(/[^\w.-]/g, "_")}`, content)}`,
    );
  }
  return flags;
}

async function readOutput(output: string, origin: string, maxBytes: number): Promise<readonly ManifestObject[]> {
  const objects: (readonly ManifestObject[])[] = [];
  const interner = new Interner();
  let bytes = 0;
  for (const path of (await readdir(output, { recursive: true })).sort()) {
    const entry = await stat(join(output, path));
    if (!entry.isFile()) continue;
    bytes += entry.size;
    if (bytes > maxBytes)
      throw new KeelsonError("LimitExceeded", `the chart renders more than ${maxBytes / 2 ** 20} MiB: split it`);
    objects.push(
      await parseOutput(await readFile(join(output, path), "utf8"), origin + path.slice(path.indexOf("/")), interner),
    );
  }
  return objects.flat();
}
