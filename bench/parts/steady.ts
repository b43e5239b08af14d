import { pause } from "../../test/control-plane/eventually.ts";
import { markRequests } from "../fixture.ts";
import { countRequests, listOf, type RequestCounts } from "../requests.ts";
import { atMost, type Section } from "../results.ts";
import type { Session } from "./session.ts";

export interface SteadySample {
  readonly size: number;
  readonly requests: RequestCounts;
  readonly listing: readonly string[];
  readonly cpuSeconds: number;
}

const TARGET_CPU_SECONDS = 0.3;

/** The daemon's requests and CPU time while idle. */
export async function measureSteady({ fixture, daemon, load, settings }: Session): Promise<SteadySample> {
  settings.progress(`daemon, N=${load.objects.length}: ${settings.steadySeconds} s idle`);
  const since = await markRequests(fixture);
  const cpuBefore = daemon.cpuSeconds();
  await pause(settings.steadySeconds * 1000);
  const cpuSeconds = daemon.cpuSeconds() - cpuBefore;
  const requests = await since();
  return { size: load.objects.length, requests: countRequests(requests), listing: listOf(requests), cpuSeconds };
}

export function steadySection(samples: readonly SteadySample[], seconds: number): Section {
  return {
    part: "steady",
    title: "Daemon",
    method: `An idle daemon is observed for ${seconds} s, with leader election off; watch renewals are not counted.`,
    figures: samples.flatMap(({ size, requests, cpuSeconds }) => [
      atMost(`idle requests, ${size} objects`, requests.total - requests.watches, { limit: 0 }),
      atMost(`idle CPU time, ${size} objects`, Number(cpuSeconds.toFixed(2)), { limit: TARGET_CPU_SECONDS, unit: "s" }),
    ]),
    tables: [
      {
        title: "Requests and CPU",
        columns: ["N", "watch renewals", "other requests", "writes", "own", "CPU s"],
        rows: samples.map(({ size, requests, cpuSeconds }) => [
          String(size),
          String(requests.watches),
          String(requests.total - requests.watches),
          String(requests.writes),
          String(requests.own),
          cpuSeconds.toFixed(2),
        ]),
      },
    ],
    notes: [
      "`own` are requests for Keelson's own Lease, ConfigMaps and Events, which are counted apart.",
      ...samples.flatMap(({ size, listing }) => listing.slice(0, 5).map((line) => `N=${size}: asked \`${line}\`.`)),
    ],
  };
}
