// "overrides": the cost of overriding every tenth object, both while a daemon first creates the objects and while it is
// idle.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BenchError } from "../errors.ts";
import { emptyCluster, type Fixture, untilQuiet, withFixture } from "../fixture.ts";
import { Daemon } from "../keelson.ts";
import { LiveView } from "../live-view.ts";
import { collections, type Load, NAMESPACE, writeLoad } from "../load.ts";
import type { Settings } from "../options.ts";
import { atMost, type Section } from "../results.ts";
import { median, spread } from "../statistics.ts";
import type { Session } from "./session.ts";
import { measureSteady, type SteadySample } from "./steady.ts";

const IMAGE = "mirror.example/server:overridden";
const PAIRS = 10;
const IDLE_PASSES = 10;

interface OverridesSession extends Omit<Session, "daemon"> {
  readonly overrides: { readonly directory: string; readonly count: number };
}

interface Sample {
  readonly wallSeconds: number;
  readonly cpuSeconds: number;
}

type Samples = Readonly<Record<"with" | "without", Sample[]>>;

export function measureOverrides(settings: Settings): Promise<readonly Section[]> {
  const load = writeLoad(join(settings.workspace, "overridden"), settings.mainSize);
  const overrides = writeOverrides(join(settings.workspace, "overrides"), load);
  // Use one control plane for all samples. Results on two control planes differ by more than the 5 % overhead that this
  // benchmark must detect.
  return withFixture(async (fixture) => {
    const session = { fixture, load, settings, overrides, view: await LiveView.open(fixture.client) };
    // Measure idle cost first, because that also warms up the API server.
    const idle = await measureIdle(session);
    const samples: Samples = { with: [], without: [] };
    for (let pair = 0; pair < (settings.isQuick ? 1 : PAIRS); pair += 1) {
      settings.progress(`overrides, pair ${pair + 1}`);
      for (const isOverridden of pair % 2 === 0 ? [true, false] : [false, true]) {
        await emptyCluster(fixture);
        samples[isOverridden ? "with" : "without"].push(await converge(session, isOverridden));
      }
    }
    return [sectionOf(samples, idle, overrides.count)];
  });
}

/**
 * Writes an override file for every second Deployment. Each one sets a container's image, so Keelson has to merge the list
 * `containers` by name.
 */
export function writeOverrides(directory: string, { objects }: Load): OverridesSession["overrides"] {
  mkdirSync(directory, { recursive: true });
  const targets = objects.filter(({ kind, index }) => kind === "Deployment" && index % 2 === 0);
  for (const { name } of targets) {
    const text = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: ${name}
  namespace: ${NAMESPACE}
spec:
  template:
    spec:
      containers:
        - name: server
          image: ${IMAGE}
`;
    writeFileSync(join(directory, `${name}.yaml`), text);
  }
  return { directory, count: targets.length };
}

async function measureIdle(session: OverridesSession): Promise<SteadySample> {
  const { fixture, load, view, overrides, settings } = session;
  const environment = { KEELSON_OVERRIDES: overrides.directory };
  const daemon = await Daemon.start({ fixture, directory: load.directory, environment, intervalSeconds: 1 });
  try {
    await view.untilCount(load.objects.length);
    await daemon.untilReady();
    await untilQuiet(fixture);
    return await measureSteady({ ...session, daemon, settings: { ...settings, steadySeconds: IDLE_PASSES } });
  } finally {
    await daemon.stop();
  }
}

async function converge({ fixture, load, view, overrides }: OverridesSession, isOverridden: boolean): Promise<Sample> {
  const environment = isOverridden ? { KEELSON_OVERRIDES: overrides.directory } : {};
  const daemon = await Daemon.start({ fixture, directory: load.directory, environment });
  try {
    const doneAt = await view.untilCount(load.objects.length);
    const sample = { wallSeconds: (doneAt - daemon.startedAt) / 1000, cpuSeconds: daemon.cpuSeconds() };
    await requireOverridden(fixture, isOverridden ? overrides.count : 0);
    return sample;
  } finally {
    await daemon.stop();
  }
}

/** @throws BenchError unless exactly `expected` Deployments have the image that {@link writeOverrides} sets. */
export async function requireOverridden({ client }: Fixture, expected: number): Promise<void> {
  const { body } = await client.send({ method: "GET", path: collections.Deployment });
  const found = body.split(`"image":"${IMAGE}"`).length - 1;
  if (found !== expected) throw new BenchError(`${found} Deployments are overridden, expected ${expected}`);
}

function sectionOf(samples: Samples, { size, requests, listing }: SteadySample, count: number): Section {
  const wall = (of: readonly Sample[]): readonly number[] => of.map(({ wallSeconds }) => wallSeconds);
  // Compute a ratio for each pair, so that a change in the machine's speed cancels out.
  const ratios = wall(samples.with).map((seconds, at) => seconds / (samples.without[at]?.wallSeconds ?? Number.NaN));
  const percent = (median(ratios) - 1) * 100;
  return {
    part: "overrides",
    title: "Overrides",
    method: `A daemon creates ${size} objects with and without ${count} overrides, in ${ratios.length} alternating pairs on one control plane. The percentage is the median over the pairs.`,
    figures: [
      {
        ...atMost("extra time with overrides", percent, { limit: 5, unit: "%" }),
        measured: `${percent.toFixed(1)} % (single pairs: ${[Math.min(...ratios), Math.max(...ratios)].map((ratio) => ((ratio - 1) * 100).toFixed(0)).join(" to ")} %)`,
      },
      atMost(`requests in ${IDLE_PASSES} idle passes`, requests.total - requests.watches, { limit: 0 }),
    ],
    tables: [
      {
        title: "Median (minimum–maximum)",
        columns: ["overrides", "wall s", "CPU s"],
        rows: Object.entries(samples).map(([name, of]) => [
          name,
          spread(wall(of)),
          spread(of.map(({ cpuSeconds }) => cpuSeconds)),
        ]),
      },
    ],
    notes: listing.slice(0, 5).map((line) => `Request while idle: \`${line}\`.`),
  };
}
