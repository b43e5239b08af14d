// "public-charts": the daemon's first installation of public charts, compared with a loop of `helm upgrade --install`.
import { join } from "node:path";
import { differencesBetween, type EndState, readEndState } from "../controllers/end-state.ts";
import { runContender } from "../controllers/run.ts";
import { type Fixture, withFixture } from "../fixture.ts";
import type { Settings } from "../options.ts";
import {
  ALL_ADDONS,
  describeOrigin,
  FEW_ADDONS,
  findPublicAddons,
  type PublicAddon,
  writeDocuments,
} from "../public-addons.ts";
import { type Ratio, reportRatios } from "../ratios.ts";
import type { Section } from "../results.ts";
import { runPass } from "../run-pass.ts";

interface Sample {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly endState: EndState;
}

export async function measurePublicCharts(settings: Settings): Promise<readonly Section[]> {
  const all = findPublicAddons(settings.isQuick ? FEW_ADDONS : ALL_ADDONS);
  const addons = all.filter(({ archive }) => archive !== undefined);
  const own: Sample[] = [];
  const helm: Sample[] = [];
  for (let round = 1; round <= settings.rounds; round += 1) {
    settings.progress(`public charts, round ${round}: Keelson`);
    const { costs, endState } = await runContender("keelson", { addons, idleSeconds: 0, hasChanges: false });
    if (costs.installation !== undefined) own.push({ ...costs.installation, endState });
    settings.progress(`public charts, round ${round}: Helm`);
    helm.push(await withFixture((fixture) => installWithHelm(fixture, addons)));
  }
  const ratio = (name: string, field: "seconds" | "cpuSeconds", limit: number): Ratio => ({
    name,
    unit: "s",
    own: own.map((sample) => sample[field]),
    peer: "Helm",
    other: helm.map((sample) => sample[field]),
    limit,
  });
  const ratios = [ratio("first installation", "seconds", 1 / 1.15), ratio("its CPU time", "cpuSeconds", 0.8)];
  const differences = differencesBetween(own[0]?.endState ?? new Map(), helm[0]?.endState ?? new Map());
  const verdict =
    differences.length === 0
      ? "Both ended with the same objects."
      : `**The end states have ${differences.length} differences.**`;
  const method = `${addons.length} public charts ${describeOrigin()}. The daemon and a loop of \`helm upgrade --install\` alternate on ${settings.rounds} new control planes each, without hooks and without waiting for Pods. The daemon pulls the charts from a registry on loopback, and its time ends with its last write to a chart's object. Its CPU time includes that of \`helm template\`. ${verdict}`;
  const section = { part: "public-charts", title: "Public charts beside Helm", method } as const;
  return [{ ...section, ...reportRatios(ratios), tables: [], notes: differences }];
}

async function installWithHelm(
  { home, kubeconfigPath, client }: Fixture,
  addons: readonly PublicAddon[],
): Promise<Sample> {
  const environment = { PATH: process.env.PATH, HOME: home, KUBECONFIG: kubeconfigPath };
  const loop = addons.map(({ name, namespace, archive = "", values }) => {
    const file = join(home, `${name}.yaml`);
    writeDocuments(file, values);
    const flags = [`--namespace=${namespace}`, "--create-namespace", "--no-hooks", `--values=${file}`];
    return { program: "helm", args: ["upgrade", "--install", name, archive, ...flags], environment };
  });
  const { wallSeconds: seconds, cpuSeconds } = await runPass(loop);
  return { seconds, cpuSeconds, endState: await readEndState(client) };
}
