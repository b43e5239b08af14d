// "large-crds": apply and the daemon on a directory with large CRDs, beside kubectl, and at ten times the size.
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
  const times = ({ first, unchanged }: Passes): string => `${seconds(first)}, ${seconds(unchanged)}`;
  const isLinear = (pass: keyof Passes): boolean => keelson[pass].wallSeconds <= 10 * small[pass].wallSeconds;
  return [
    {
      name: "ten times the size: first, unchanged apply",
      bar: "at most linear",
      measured: `${times(keelson)}; kubectl ${times(kubectl)}`,
      isMet: isLinear("first") && isLinear("unchanged"),
    },
    {
      name: "ten times the size: memory of apply, daemon",
      bar: "at most linear",
      measured: `${size(peakOf(keelson))}, ${size(keelson.daemonMegabytes)}; kubectl ${size(peakOf(kubectl))}`,
      isMet: peakOf(keelson) <= 10 * peakOf(small) && keelson.daemonMegabytes <= 10 * small.daemonMegabytes,
    },
  ];
}
