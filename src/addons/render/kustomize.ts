import { posix } from "node:path";
import { isKeelsonError, KeelsonError } from "../../base/errors/index.ts";
import { documentsOf } from "../../kubernetes/manifest/index.ts";
import type { SecretValues } from "../../kubernetes/secrets/index.ts";
import {
  chartVersionOf,
  isSharedPath,
  kustomizationIn,
  type PackageFiles,
  pathsAt,
  readKustomization,
  withDownloadPaths,
  withSubcharts,
} from "../source/index.ts";
import { ChartText } from "./chart-text.ts";
import { type ChartContext, type LoadedChart, type RenderedChart, requireHelm4 } from "./helm.ts";
import { withoutKsops } from "./ksops.ts";
import { capabilitiesOf, placeCharts, type StoredChart, storedCharts, withoutHelmCommand } from "./kustomize-charts.ts";
import { rejectMergeConflict } from "./leftovers.ts";
import { parseOutput } from "./output.ts";
import { commandOf, type Workspace } from "./workspace.ts";

/** A package whose source is a kustomization. */
interface KustomizedPackage {
  readonly folder: string;
  readonly tree: PackageFiles;
  readonly kustomize: string;
  /** See `asWritten`. */
  readonly isRaw?: boolean;
}

type Reads = ReturnType<typeof readKustomization>;

/** Runs `kustomize build` on a folder of a package. With `helmCharts`, the result names the first of their charts. */
export async function renderKustomization(
  found: KustomizedPackage,
  context: ChartContext,
  workspace: Workspace,
): Promise<Pick<RenderedChart, "objects"> & Partial<RenderedChart>> {
  const { folder, tree } = found;
  const { file, reads } = checkedReads(found);
  for (const path of reads.files.keys()) {
    const bytes = tree.get(path)?.read();
    if (bytes !== undefined) rejectMergeConflict(path, bytes);
  }
  const place = placeInWorkspace(folder, tree);
  await workspace.copy(new Map([...tree].map(([path, content]) => [posix.join(place, path), content])));
  const local = withDownloadPaths(tree, reads, place);
  for (const [path, content] of local) await workspace.write(posix.join("package", place, path), content);
  const read = (path: string): string | Uint8Array | undefined => local.get(path) ?? tree.get(path)?.read();
  for (const user of new Set(reads.references.flatMap((each) => (each.isOfPlugin ? each.file : []))))
    for (const [path, content] of withoutKsops(user, read))
      await workspace.write(posix.join("package", place, path), content);
  const flags = reads.leavesFolder ? ["--load-restrictor", "LoadRestrictionsNone"] : [];
  const charts = storedCharts(reads.charts, tree);
  if (charts.length > 0) {
    await requireHelm4(workspace);
    const capabilities = await capabilitiesOf(context, workspace);
    await placeCharts(charts, { tree, copy: posix.join("package", place), capabilities }, workspace);
    flags.push("--enable-helm", `--helm-command=${commandOf(workspace.settings, "helm")}`);
  }
  try {
    const objects = await parseOutput(
      await workspace.run("kustomize", ["build", `./package/${posix.join(place, posix.dirname(file))}`, ...flags]),
      `${folder}/${file}`,
      { isHelm: charts.length > 0, isRaw: found.isRaw },
    );
    if (charts.length === 0) return { objects };
    const { chart, files } = asOneChart(charts, reads, tree);
    const { readsCluster, usesRevision, mayGenerate } = new ChartText(withSubcharts(files), {});
    return { objects, chart, traits: { readsCluster, usesRevision, mayGenerate, looksUp: false, promised: [] } };
  } catch (error) {
    collectSecrets(tree, workspace.secrets);
    if (charts.length === 0 || !isKeelsonError(error, "InvalidTemplate")) throw error;
    throw new KeelsonError(error.code, withoutHelmCommand(error.message));
  }
}

/** The text that Helm may execute for a kustomization with `helmCharts`, in the form of one chart. */
export function loadKustomizedCharts(found: KustomizedPackage): LoadedChart {
  const { reads } = checkedReads(found);
  return asOneChart(storedCharts(reads.charts, found.tree), reads, found.tree);
}

/** The charts become subcharts. The values are among the files, because `tpl` can execute them. */
function asOneChart(charts: readonly StoredChart[], reads: Reads, tree: PackageFiles): LoadedChart {
  const valuesFiles = reads.references.filter(({ field }) => field.startsWith("helmCharts."));
  const values = [
    ...charts.map(({ file }) => file),
    ...valuesFiles.map(({ file, written }) => posix.join(posix.dirname(file), written)),
  ];
  const files = new Map([
    ...values.map((path, at) => [`values-${at}.yaml`, tree.get(path)?.read() ?? new Uint8Array()] as const),
    ...charts.flatMap((chart, at) => [...chart.files].map(([path, bytes]) => [`charts/${at}/${path}`, bytes] as const)),
  ]);
  return { chart: chartVersionOf(charts[0]?.files.get("Chart.yaml")), base: ".", files };
}

function checkedReads({ tree, kustomize }: KustomizedPackage): { readonly file: string; readonly reads: Reads } {
  const file = kustomizationIn(tree, kustomize) ?? kustomize;
  const reads = readKustomization(tree, file);
  // kustomize itself would follow a path that is remote or leaves the source.
  if (reads.errors[0] !== undefined) throw reads.errors[0];
  return { file, reads };
}

/**
 * The package's folder in the workspace's copy. With shared files, the copy has the layout of the source, below enough
 * folders for the path that climbs highest.
 */
function placeInWorkspace(folder: string, tree: PackageFiles): string {
  const levels = [...tree.keys()].filter(isSharedPath).map((path) => path.split("/").lastIndexOf("..") + 1);
  if (levels.length === 0) return ".";
  return ".source/".repeat(Math.max(0, Math.max(...levels) - folder.split("/").length)) + folder;
}

/** Collects the package's Secret values for masking, because kustomize's errors quote whole objects and generators. */
function collectSecrets(tree: PackageFiles, secrets: SecretValues): void {
  for (const [path, file] of tree) {
    const documents = documentsOf(file.read());
    const inline = pathsAt(documents, "patches.patch").flatMap((patch) => documentsOf(patch));
    for (const document of [...documents, ...inline]) secrets.addObject(document);
    const contents = ["files", "envs", "env"]
      .flatMap((field) => pathsAt(documents, `secretGenerator.${field}`))
      .map((name) => new TextDecoder().decode(tree.get(posix.join(posix.dirname(path), name))?.read()));
    const pairs = [...pathsAt(documents, "secretGenerator.literals"), ...contents.flatMap((text) => text.split("\n"))];
    secrets.addValues([contents, pairs.map((pair) => pair.slice(pair.indexOf("=") + 1))], true);
  }
}
