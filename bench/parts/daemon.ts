// "steady", "drift", "file" and "restart": measurements of a running daemon, with a new daemon for each workload size.
import { join } from "node:path";
import { untilQuiet, withFixture } from "../fixture.ts";
import { Daemon } from "../keelson.ts";
import { LiveView } from "../live-view.ts";
import { writeLoad } from "../load.ts";
import type { Settings } from "../options.ts";
import type { PartName, Section } from "../results.ts";
import { type DriftSample, driftSection, measureDrift } from "./drift.ts";
import { type FileSample, fileSection, measureFileChanges } from "./file-change.ts";
import { measureRestart, type RestartSample, restartSection } from "./restart.ts";
import type { Session } from "./session.ts";
import { measureSteady, type SteadySample, steadySection } from "./steady.ts";

interface Samples {
  readonly steady: SteadySample[];
  readonly drift: DriftSample[];
  readonly file: FileSample[];
  readonly restart: RestartSample[];
}

export async function measureDaemonParts(settings: Settings): Promise<readonly Section[]> {
  const samples: Samples = { steady: [], drift: [], file: [], restart: [] };
  for (const size of settings.daemonSizes) {
    const load = writeLoad(join(settings.workspace, `daemon-${size}`), size);
    await withFixture((fixture) => measureSize({ fixture, load, settings }, samples));
  }
  const sections = [
    steadySection(samples.steady, settings.steadySeconds),
    driftSection(samples.drift),
    fileSection(samples.file),
    restartSection(samples.restart),
  ];
  return sections.filter(({ part }) => settings.parts.includes(part));
}

async function measureSize(start: Omit<Session, "daemon" | "view">, samples: Samples): Promise<void> {
  const { fixture, load, settings } = start;
  const size = load.objects.length;
  const wants = (part: PartName): boolean => settings.parts.includes(part);
  settings.progress(`daemon, N=${size}: first convergence`);
  const view = await LiveView.open(fixture.client);
  const daemon = await Daemon.start({ fixture, directory: load.directory });
  const session: Session = { ...start, daemon, view };
  try {
    await view.untilCount(size);
    await daemon.untilReady();
    await untilQuiet(fixture);
    settings.progress(`daemon, N=${size}: has converged`);
    if (wants("steady")) samples.steady.push(await measureSteady(session));
    if (wants("drift")) samples.drift.push(await measureDrift(session));
    await untilQuiet(fixture);
    if (wants("file")) samples.file.push(await measureFileChanges(session));
    await untilQuiet(fixture);
  } catch (error) {
    await daemon.stop();
    throw error;
  }
  if (wants("restart")) samples.restart.push(await measureRestart(session));
  else await daemon.stop();
}
