// "large-crds": `keelson apply` and the daemon on a directory with large CRDs, compared with kubectl. The measurement is
// repeated with a directory ten times as large.
import { join } from "node:path";
import {
  costTables,
  describeRounds,
  mainFigures,
  measureBesideKubectl,
  type Outcome,
  type Passes,
  peakOf,
  seconds,
  size,
} from "../beside-kubectl.ts";
import { writeCrdLoad } from "../crd-load.ts";
import type { Settings } from "../options.ts";
import type { Figure, Section } from "../results.ts";

export async function measureLargeCrds(settings: Settings): Promise<readonly Section[]> {
  const { isQuick, workspace, rounds } = settings;
  const scale = isQuick ? 0.05 : 1;
  const load = writeCrdLoad(join(workspace, "crds"), scale);
  const small = await measureBesideKubectl(load, rounds, settings);
  const large = await measureBesideKubectl(writeCrdLoad(join(workspace, "more-crds"), 10 * scale), 1, settings);
  const method = [
    `${load.definitions} generated CRDs and ${load.otherObjects} small objects, ${load.megabytes.toFixed(1)} MB of YAML.`,
    describeRounds(small, rounds),
    "Ten times the size is one run.",
  ].join("\n");
  const figures = [...mainFigures(small), ...growthFigures(small, large)];
  return [{ part: "large-crds", title: "Large CRDs", method, figures, tables: costTables([small, large]), notes: [] }];
}

function growthFigures({ keelson: small }: Outcome, { keelson, kubectl }: Outcome): readonly Figure[] {
  const linear = (name: string, measured: string, growth: number): Figure => ({
    name: `ten times the size: ${name}`,
    bar: "at most linear",
    measured,
    isMet: growth <= 10,
  });
  const time = (pass: keyof Passes): Figure =>
    linear(
      `${pass} apply`,
      `${seconds(keelson[pass])}; kubectl ${seconds(kubectl[pass])}`,
      keelson[pass].wallSeconds / small[pass].wallSeconds,
    );
  return [
    time("first"),
    time("unchanged"),
    linear(
      "peak memory of apply",
      `${size(peakOf(keelson))}; kubectl ${size(peakOf(kubectl))}`,
      peakOf(keelson) / peakOf(small),
    ),
    linear("memory of the idle daemon", size(keelson.daemonMegabytes), keelson.daemonMegabytes / small.daemonMegabytes),
  ];
}
