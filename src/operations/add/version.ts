import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { loadText, versionOfObjects } from "../../manifest/index.ts";
import { chartVersionOf, readChartArchive } from "../../render/index.ts";
import { parseDescriptor } from "../../source/index.ts";

/** The version of the package in a folder, taken from its chart or its manifests. Undefined if they show no version. */
export function versionOfPackage(folder: string, descriptor: string, otherChart?: string): string | undefined {
  const parsed = parseDescriptor(descriptor);
  if (parsed.kind !== "valid") return undefined;
  const { chart: own, manifests = [] } = parsed.descriptor.spec;
  const chart = otherChart ?? own;
  try {
    if (chart !== undefined) return versionOfChart(join(folder, chart));
    return versionOfObjects(manifests.flatMap((path) => loadText(readFileSync(join(folder, path)), path).objects));
  } catch {
    // Ignore the error: the user may be running `keelson add` to replace this missing or damaged file.
    return undefined;
  }
}

function versionOfChart(path: string): string {
  const chartYaml = statSync(path).isDirectory()
    ? readFileSync(join(path, "Chart.yaml"))
    : readChartArchive(readFileSync(path), path).get("Chart.yaml");
  return chartVersionOf(chartYaml).version;
}
