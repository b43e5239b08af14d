import { join } from "node:path";
import type { Settings } from "../../config/index.ts";
import { isKeelsonError, KeelsonError, messageOf } from "../../errors/index.ts";
import type { ChartReference } from "../../render/index.ts";
import { type OperationIo, renderSettings } from "../../setup/index.ts";
import { findPackages, loadDirectoryOnce } from "../../source/index.ts";
import { filesNamedBy, loadVariants, type Variant } from "../offline/environment-files.ts";
import { renderPackage } from "../offline/render-packages.ts";
import { type ChartTools, chartArchive, valuesFile } from "./chart.ts";
import { ChartOrigins } from "./chart-origin.ts";
import { descriptorTree } from "./descriptor.ts";
import { type Input, isChart, readInputs, rejected } from "./inputs.ts";
import {
  type AddOptions,
  type AddReport,
  type Content,
  existingDescriptor,
  missingPackage,
  originIn,
  writeForEnvironment,
  writePackage,
} from "./package.ts";

/**
 * Runs `keelson add`: copies files into a package's folder, and creates or updates its `keelson.yaml`. Everything is
 * checked before anything is written.
 */
export async function add(settings: Settings, options: AddOptions, io: OperationIo): Promise<AddReport> {
  const { addonPath: root } = settings;
  const { name, environment } = options;
  const found = findPackages(await loadDirectoryOnce(root, io.signal)).find((each) => each.name === name);
  const folder = join(root, found?.folder ?? name);
  const tools = { settings: renderSettings(settings, io), signal: io.signal, folder };
  const values = (options.values ?? []).map(valuesFile);
  const { variants } = await loadVariants(settings, io);
  const { inputs, origin } = await gather(options, tools, variants);
  const content = { inputs, values, origin, variants };
  try {
    const report =
      environment === undefined
        ? writePackage(folder, content, options)
        : writeForEnvironment({ root, folder, environment }, content, options);
    const chartsOf = (variant: Variant): readonly string[] => filesNamedBy(variant, name).filter(isChart);
    const others = variants.filter((each) => each.environment !== environment && chartsOf(each).length > 0);
    const pinned = others.flatMap((each) =>
      each.environment === undefined ? [] : { environment: each.environment, chart: chartsOf(each).at(-1) ?? "" },
    );
    if (report.files.some(isChart) || inputs.length === 0) await warnIfNotRendering(report, settings, io);
    return { ...report, ...(environment === undefined && pinned.length > 0 && { pinned }) };
  } catch (cause) {
    if (isKeelsonError(cause)) throw cause;
    // The system's error message ends with a path in the temporary staging folder. Remove that path.
    const why = messageOf(cause).replace(/, \w+ '.*/s, "");
    throw new KeelsonError("Unreadable", `cannot write to ${folder} (see --addon-path): ${why}`, { cause });
  }
}

/** Reads or downloads the files to add. For a downloaded chart, also returns the URL that it came from (`origin`). */
async function gather(
  options: AddOptions,
  tools: ChartTools,
  variants: readonly Variant[],
): Promise<Pick<Content, "inputs" | "origin">> {
  const { name, chart, version, environment } = options;
  const origins = new ChartOrigins(tools.settings, tools.signal);
  const download = async (reference: ChartReference): Promise<readonly Input[]> => [
    { ...(await chartArchive(reference, tools)), objects: [] },
  ];
  const exact = (text: string | undefined): string | undefined => (text === "latest" ? undefined : text);
  if (chart !== undefined) {
    const origin = await origins.originOf(chart);
    // If the chart is named through a Helm repository alias (`REPO/CHART`), call `referenceOf`, which updates Helm's cached
    // index of that repository. A stale index may lack the requested version.
    const isByName = origin !== undefined && chart.repo === undefined && !origin.startsWith("oci://");
    const reference = (isByName && (await origins.referenceOf(origin))) || chart;
    return { inputs: await download({ ...reference, version: exact(chart.version) }), origin };
  }
  if (version !== undefined) {
    const own =
      environment &&
      variants.find((each) => each.environment === environment)?.packages.find((each) => each.name === name);
    const descriptor =
      own && own.kind === "valid" ? own.descriptor : descriptorTree(existingDescriptor(tools.folder, name) ?? "");
    if (descriptor === undefined) throw missingPackage(name, tools.folder);
    const origin = originIn(descriptor);
    const reference = origin === undefined ? undefined : await origins.referenceOf(origin, exact(version));
    if (reference === undefined)
      throw rejected(`the origin of ${name}'s chart is not known: pass --chart once, which records it`);
    return { inputs: await download(reference), origin };
  }
  const inputs: Input[] = [];
  for (const file of options.files) inputs.push(...(await readInputs(file, name, tools)));
  return { inputs, origin: undefined };
}

/**
 * Warns if the package fails to render on this machine. This is not an error, because the chart may need cluster access to
 * render. If rendering fails in the cluster too, the daemon keeps using the last successful render.
 */
async function warnIfNotRendering(
  { name, folder, environment }: AddReport,
  settings: Settings,
  io: OperationIo,
): Promise<void> {
  const selected = environment === undefined ? [] : [environment];
  const options = { ...renderSettings(settings, io), overrides: settings.overrides, selected };
  const [problem] = (await renderPackage(folder, options, io.signal))?.problems ?? [];
  if (problem === undefined) return;
  io.log.warn("Package {package} does not render without a cluster: {problem}", {
    package: name,
    problem: problem.message,
  });
}
