// "rss": a daemon's memory after it has applied all objects. The measurement covers as many reconcile passes as a daemon
// normally runs in an hour.
import { join } from "node:path";
import { pause } from "../../test/control-plane/eventually.ts";
import { untilQuiet, withFixture } from "../fixture.ts";
import { Daemon } from "../keelson.ts";
import { LiveView } from "../live-view.ts";
import { writeLoad } from "../load.ts";
import type { Settings } from "../options.ts";
import { atMost, type Section } from "../results.ts";
import { median } from "../statistics.ts";

interface MemorySample {
  readonly size: number;
  /** Resident memory in MB, sampled twice a second once everything is applied and the daemon is idle. */
  readonly resident: readonly number[];
  readonly peakMegabytes: number;
  readonly cpuSeconds: number;
  readonly seconds: number;
}

const TARGETS_MEGABYTES: Readonly<Record<number, number>> = { 500: 65, 5000: 85, 20000: 150, 50000: 250 };
/**
 * Memory counts as flat if it grows by at most this much between the first and the last third of the samples. A single
 * garbage collection can change memory use by this much.
 */
const FLAT_MEGABYTES = 5;

export async function measureMemory(settings: Settings): Promise<readonly Section[]> {
  const samples: MemorySample[] = [];
  for (const size of settings.memorySizes) samples.push(await measureSize(size, settings));
  return [memorySection(samples, settings)];
}

function measureSize(size: number, settings: Settings): Promise<MemorySample> {
  const load = writeLoad(join(settings.workspace, `memory-${size}`), size);
  return withFixture(async (fixture) => {
    settings.progress(`memory, N=${size}: first convergence`);
    const view = await LiveView.open(fixture.client);
    const daemon = await Daemon.start({ fixture, directory: load.directory, intervalSeconds: 1 });
    try {
      await view.untilCount(size);
      await daemon.untilReady();
      await untilQuiet(fixture);
      settings.progress(`memory, N=${size}: ${settings.memoryPasses} passes`);
      const cpuBefore = daemon.cpuSeconds();
      const startedAt = performance.now();
      const resident: number[] = [];
      while (performance.now() - startedAt < settings.memoryPasses * 1000) {
        resident.push(daemon.residentMegabytes());
        await pause(500);
      }
      return {
        size,
        resident,
        peakMegabytes: daemon.peakMegabytes(),
        cpuSeconds: daemon.cpuSeconds() - cpuBefore,
        seconds: (performance.now() - startedAt) / 1000,
      };
    } finally {
      await daemon.stop();
    }
  });
}

function memorySection(samples: readonly MemorySample[], settings: Settings): Section {
  return {
    part: "rss",
    title: "Daemon",
    method: `Memory is the resident set after ${settings.memoryPasses} passes, one per second.`,
    figures: samples.flatMap(({ size, resident }) => {
      const limit = TARGETS_MEGABYTES[size];
      return [
        ...(limit === undefined
          ? []
          : [atMost(`memory, ${size} objects`, median(resident.slice(-10)), { limit, unit: "MB" })]),
        atMost(`memory growth, ${size} objects`, growthOf(resident), {
          limit: FLAT_MEGABYTES,
          unit: "MB",
          isMinor: true,
        }),
      ];
    }),
    tables: [
      {
        title: "Resident MB",
        columns: [
          "N",
          "once quiet",
          "at the end",
          "most meanwhile",
          "last third − first third",
          "peak",
          "CPU s a pass",
        ],
        rows: samples.map(({ size, resident, peakMegabytes, cpuSeconds, seconds }) => [
          String(size),
          (resident[0] ?? Number.NaN).toFixed(1),
          median(resident.slice(-10)).toFixed(1),
          Math.max(...resident).toFixed(1),
          growthOf(resident).toFixed(1),
          peakMegabytes.toFixed(1),
          (cpuSeconds / seconds).toFixed(3),
        ]),
      },
    ],
    notes: [],
  };
}

function growthOf(resident: readonly number[]): number {
  const third = Math.floor(resident.length / 3);
  return median(resident.slice(-third)) - median(resident.slice(0, third));
}
