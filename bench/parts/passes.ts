// "apply": the cost of applying a directory once, with Keelson and with each competing tool. The tools take turns, each on
// a new control plane.
import { join } from "node:path";
import { type Contender, findContenders, type Input } from "../contenders.ts";
import { BenchError, messageOf } from "../errors.ts";
import { countLive, type Fixture, markRequests, untilQuiet, withFixture } from "../fixture.ts";
import { Daemon } from "../keelson.ts";
import { LiveView } from "../live-view.ts";
import { type Load, writeChart, writeLoad } from "../load.ts";
import type { Settings } from "../options.ts";
import { countRequests } from "../requests.ts";
import type { Section } from "../results.ts";
import { type Command, runPass } from "../run-pass.ts";
import { applySection, type Outcome, type PassSample } from "./passes-report.ts";

interface Job {
  readonly contender: Contender;
  readonly outcome: Outcome;
  readonly input: Input;
  readonly load: Load;
}

export async function measurePasses(settings: Settings): Promise<readonly Section[]> {
  const contenders = findContenders(settings.peers);
  const sections: Section[] = [];
  for (const size of settings.passSizes)
    sections.push(applySection(await measureSize(size, contenders, settings), size));
  return sections;
}

async function measureSize(
  size: number,
  contenders: readonly Contender[],
  settings: Settings,
): Promise<readonly Outcome[]> {
  const load = writeLoad(join(settings.workspace, `load-${size}`), size);
  const input = { directory: load.directory, chart: writeChart(join(settings.workspace, `chart-${size}`), size) };
  const main = size === settings.mainSize;
  const daemon = newOutcome("keelson run", { isKeelson: true });
  const jobs = contenders
    .filter(({ isSlow }) => main || !isSlow)
    .map((contender): Job => {
      const { id, name, isFloor = false, program } = contender;
      const outcome = newOutcome(name, { isFloor, isKeelson: id === "keelson" });
      if (program.kind === "missing") outcome.failure = `skipped: ${program.why}`;
      return { contender, outcome, input, load };
    });

  // Let the tools take turns in each round, so that a temporary slowdown of the machine affects all of them.
  const rounds = main ? settings.rounds : 1;
  for (let round = 1; round <= rounds; round += 1) {
    for (const job of jobs) {
      const { isSlow, isFloor, id } = job.contender;
      const limit = isSlow ? 1 : isFloor || id === "keelson" ? rounds : Math.min(rounds, settings.peerRounds);
      if (job.outcome.failure !== undefined || round > limit) continue;
      settings.progress(`N=${size}, round ${round}: ${job.outcome.name}`);
      await measureJob(job, settings).catch((error: unknown) => fail(job.outcome, error));
    }
    if (daemon.failure !== undefined) continue;
    settings.progress(`N=${size}, round ${round}: ${daemon.name}`);
    await measureDaemon(daemon, load).catch((error: unknown) => fail(daemon, error));
  }
  return [daemon, ...jobs.map(({ outcome }) => outcome)];
}

async function measureJob(job: Job, { unchangedPasses }: Settings): Promise<void> {
  const { contender, outcome, input, load } = job;
  if (contender.program.kind === "missing") return;
  const { path } = contender.program;
  await withFixture(async (fixture) => {
    outcome.first.push(await measurePass(fixture, contender.onePass(fixture, input, path)));
    const live = await countLive(fixture);
    if (live !== load.objects.length) throw new BenchError(`${live} of ${load.objects.length} objects are there`);
    await untilQuiet(fixture);
    for (let pass = 1; pass <= (contender.isSlow ? 1 : unchangedPasses); pass += 1) {
      outcome.unchanged.push(await measurePass(fixture, contender.onePass(fixture, input, path)));
    }
  });
}

async function measurePass(fixture: Fixture, commands: readonly Command[]): Promise<PassSample> {
  const since = await markRequests(fixture);
  const cost = await runPass(commands);
  const requests = await since();
  return { ...cost, requests: countRequests(requests) };
}

async function measureDaemon(outcome: Outcome, load: Load): Promise<void> {
  await withFixture(async (fixture) => {
    const view = await LiveView.open(fixture.client);
    const since = await markRequests(fixture);
    const daemon = await Daemon.start({ fixture, directory: load.directory });
    try {
      const doneAt = await view.untilCount(load.objects.length);
      const requests = await since();
      outcome.first.push({
        wallSeconds: (doneAt - daemon.startedAt) / 1000,
        cpuSeconds: daemon.cpuSeconds(),
        peakMegabytes: daemon.peakMegabytes(),
        requests: countRequests(requests),
      });
    } finally {
      await daemon.stop();
    }
  });
}

function newOutcome(
  name: string,
  { isFloor = false, isKeelson = false }: { isFloor?: boolean; isKeelson?: boolean },
): Outcome {
  return { name, isFloor, isKeelson, first: [], unchanged: [], failure: undefined };
}

function fail(outcome: Outcome, error: unknown): void {
  outcome.failure = `failed: ${messageOf(error)}`;
}
