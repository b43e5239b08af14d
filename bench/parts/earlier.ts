// "earlier": this build compared with an earlier release, on the default workload.
import { join } from "node:path";
import { alternate } from "../earlier-release.ts";
import { BenchError } from "../errors.ts";
import { emptyCluster, type Fixture, untilQuiet, withFixture } from "../fixture.ts";
import { Daemon, keelsonApply } from "../keelson.ts";
import { LiveView } from "../live-view.ts";
import { writeLoad } from "../load.ts";
import type { Settings } from "../options.ts";
import { EARLIER_RELEASE, type Ratio, reportRatios } from "../ratios.ts";
import type { Section } from "../results.ts";
import { runPass } from "../run-pass.ts";
import { median } from "../statistics.ts";
import { measureDrift } from "./drift.ts";
import type { Session } from "./session.ts";
import { measureSteady } from "./steady.ts";

const IDLE_PASSES = 10;
const MAX_DRIFTS = 60;
const MEASUREMENTS = {
  first: ["first apply", "s"],
  firstCpu: ["first apply, CPU time", "s"],
  unchanged: ["unchanged apply", "s"],
  unchangedCpu: ["unchanged apply, CPU time", "s"],
  drift: ["drift reverted, median", "ms"],
  idleRequests: [`requests in ${IDLE_PASSES} idle passes`, "requests"],
  megabytes: ["idle daemon", "MB"],
} as const;

type Sample = Readonly<Record<keyof typeof MEASUREMENTS, number>>;

export async function measureEarlier(given: Settings): Promise<readonly Section[]> {
  const settings = { ...given, steadySeconds: IDLE_PASSES, drifts: Math.min(given.drifts, MAX_DRIFTS) };
  const load = writeLoad(join(settings.workspace, "earlier"), settings.mainSize);
  const samples = await withFixture(async (fixture) => {
    const view = await LiveView.open(fixture.client);
    // Warm up the API server: its first writes of each kind are slow.
    await runPass([keelsonApply(fixture, load.directory)]);
    return alternate(settings, (program) => measure({ fixture, view, load, settings }, program));
  });
  const ratios = Object.entries(MEASUREMENTS).map(
    ([field, [name, unit]]): Ratio => ({
      name,
      unit,
      own: samples.own.map((sample) => sample[field as keyof Sample]),
      peer: EARLIER_RELEASE,
      other: samples.earlier.map((sample) => sample[field as keyof Sample]),
      limit: 1.05,
    }),
  );
  const method = `This build and ${settings.earlier} alternate ${settings.rounds} times on one control plane. Each applies ${load.objects.length} objects, applies them three times unchanged, and then runs as a daemon for ${IDLE_PASSES} idle passes and ${settings.drifts} edits and deletions. Idle requests include those for Keelson's own objects.`;
  const title = "Beside an earlier release";
  return [{ part: "earlier", title, method, ...reportRatios(ratios), tables: [], notes: [] }];
}

async function measure(session: Omit<Session, "daemon">, program: string): Promise<Sample> {
  const { fixture, load } = session;
  await emptyCluster(fixture);
  const passes = await measurePasses(fixture, load.directory, program);
  const daemon = await Daemon.start({ fixture, directory: load.directory, program, intervalSeconds: 1 });
  try {
    await daemon.untilReady();
    await untilQuiet(fixture);
    const { requests } = await measureSteady({ ...session, daemon });
    const megabytes = daemon.residentMegabytes();
    const { repairs } = await measureDrift({ ...session, daemon });
    const times = repairs.flatMap(({ milliseconds }) => milliseconds ?? []);
    if (times.length < repairs.length) throw new BenchError(`${program} has not reverted every drift`);
    const idleRequests = requests.total + requests.own - requests.watches;
    return { ...passes, drift: median(times), idleRequests, megabytes };
  } finally {
    await daemon.stop();
  }
}

async function measurePasses(
  fixture: Fixture,
  directory: string,
  program: string,
): Promise<Pick<Sample, "first" | "firstCpu" | "unchanged" | "unchangedCpu">> {
  const apply = [{ ...keelsonApply(fixture, directory), program }];
  const first = await runPass(apply);
  await untilQuiet(fixture);
  const again = [await runPass(apply), await runPass(apply), await runPass(apply)];
  return {
    first: first.wallSeconds,
    firstCpu: first.cpuSeconds,
    unchanged: median(again.map(({ wallSeconds }) => wallSeconds)),
    unchangedCpu: median(again.map(({ cpuSeconds }) => cpuSeconds)),
  };
}
