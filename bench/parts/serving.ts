// "serving": the cost of serving probes, metrics and web pages, compared with a daemon that has HTTP disabled.
import { get } from "node:http";
import { join } from "node:path";
import { pause } from "../../test/control-plane/eventually.ts";
import { BenchError, messageOf } from "../errors.ts";
import { markRequests, untilQuiet, withFixture } from "../fixture.ts";
import { Daemon } from "../keelson.ts";
import { LiveView } from "../live-view.ts";
import { writeLoad } from "../load.ts";
import type { Settings } from "../options.ts";
import { countRequests } from "../requests.ts";
import type { Section } from "../results.ts";
import { median } from "../statistics.ts";

/**
 * The measurements of one daemon over a period with no changes. If it serves HTTP, its metrics are scraped during that
 * period.
 */
interface ServingSample {
  readonly isServing: boolean;
  readonly residentMegabytes: number;
  readonly cpuSeconds: number;
  /** The number of API requests, excluding watch renewals and dry runs. */
  readonly requests: number;
  /** Milliseconds of each scrape; empty if HTTP is disabled. */
  readonly scrapes: readonly number[];
}

const TARGET_MEGABYTES = 8;
/** A short scrape interval, as used in busy installations. Prometheus' default is a minute. */
const SCRAPE_EVERY_MS = 5_000;
const SETTLE_MS = 10_000;
/** The number of runs with HTTP and without. The runs alternate, so that other load on the machine slows both equally. */
const TURNS = 3;

export async function measureServing(settings: Settings): Promise<readonly Section[]> {
  const [size = 500] = settings.memorySizes;
  const load = writeLoad(join(settings.workspace, `serving-${size}`), size);
  try {
    const samples = await withFixture(async (fixture) => {
      const view = await LiveView.open(fixture.client);
      const taken: ServingSample[] = [];
      for (let turn = 0; turn < TURNS; turn++) {
        for (const isServing of [false, true]) {
          settings.progress(`serving, N=${size}: turn ${turn + 1} of ${TURNS}, ${isServing ? "served" : "off"}`);
          const daemon = await Daemon.start({ fixture, directory: load.directory, isServing });
          try {
            await view.untilCount(size);
            // Wait a fixed time for the start-up to finish. A daemon without HTTP cannot report readiness, and both
            // configurations should get the same wait.
            if (isServing) await daemon.untilReady();
            await pause(SETTLE_MS);
            await untilQuiet(fixture);
            const since = await markRequests(fixture);
            const sample = await leaveAlone(daemon, isServing, settings.memoryPasses * 1000);
            const { total, watches, dryRuns } = countRequests(await since());
            taken.push({ ...sample, requests: total - watches - dryRuns });
          } finally {
            await daemon.stop();
          }
        }
      }
      return taken;
    });
    return [servingSection(size, samples)];
  } catch (error) {
    settings.progress(`serving, N=${size}: failed: ${messageOf(error)}`);
    return [{ ...servingSection(size, []), notes: [`N=${size}: failed: ${messageOf(error)}.`] }];
  }
}

async function leaveAlone(daemon: Daemon, isServing: boolean, forMs: number): Promise<Omit<ServingSample, "requests">> {
  const scrapes: number[] = [];
  const resident: number[] = [];
  const cpuBefore = daemon.cpuSeconds();
  const end = performance.now() + forMs;
  while (performance.now() < end) {
    if (isServing) scrapes.push(await scrape(daemon.port));
    resident.push(daemon.residentMegabytes());
    await pause(Math.min(SCRAPE_EVERY_MS, forMs / 5));
  }
  const cpuSeconds = daemon.cpuSeconds() - cpuBefore;
  return { isServing, residentMegabytes: median(resident.slice(-5)), cpuSeconds, scrapes };
}

/** Requests /metrics, and returns the milliseconds until the response is complete. */
function scrape(port: number): Promise<number> {
  const startedAt = performance.now();
  return new Promise((resolve, reject) => {
    const sent = get({ host: "127.0.0.1", port, path: "/metrics", timeout: 10_000 }, (response) => {
      response.resume();
      if (response.statusCode === 200) response.once("end", () => resolve(performance.now() - startedAt));
      else reject(new BenchError(`/metrics: ${response.statusCode}`));
    });
    sent.once("timeout", () => sent.destroy());
    sent.once("error", reject);
  });
}

function servingSection(size: number, samples: readonly ServingSample[]): Section {
  const [off, on] = [false, true].map((isServing) => samples.filter((sample) => sample.isServing === isServing));
  const residentOf = (of: readonly ServingSample[] = []): number =>
    median(of.map((sample) => sample.residentMegabytes));
  const more = residentOf(on) - residentOf(off);
  const requests = Math.max(0, ...(on ?? []).map((sample) => sample.requests));
  return {
    part: "serving",
    title: "Daemon, serving",
    method:
      `Resident memory of a converged daemon with ${size} objects that serves its address and is scraped every ` +
      `${SCRAPE_EVERY_MS / 1000} s, beside one with \`--http-address off\`; ${TURNS} of each in turns, medians.`,
    figures:
      samples.length === 0
        ? []
        : [
            {
              name: `serving, N=${size}`,
              bar: `≤ ${TARGET_MEGABYTES} MB more`,
              measured: `${more.toFixed(1)} MB`,
              isMet: more <= TARGET_MEGABYTES,
            },
            {
              name: `scraping, N=${size}`,
              bar: "0 requests but watch renewals and self-checks",
              measured: String(requests),
              isMet: requests === 0,
            },
          ],
    tables: [
      {
        title: "Each daemon",
        columns: ["serves", "resident MB", "CPU s", "requests", "scrape ms, median", "most"],
        rows: samples.map(({ isServing, residentMegabytes, cpuSeconds, requests: asked, scrapes }) => [
          isServing ? "yes" : "no",
          residentMegabytes.toFixed(1),
          cpuSeconds.toFixed(2),
          String(asked),
          isServing ? median(scrapes).toFixed(1) : "–",
          isServing ? Math.max(...scrapes).toFixed(1) : "–",
        ]),
      },
    ],
    notes: [],
  };
}
