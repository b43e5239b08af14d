// "charts-daemon": the cost of charts in a running daemon, compared with the same objects as plain files.
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, pause } from "../../test/control-plane/eventually.ts";
import { type Fixture, markRequests, untilQuiet, withFixture } from "../fixture.ts";
import { type Daemon, keelsonProgram } from "../keelson.ts";
import { MODE_LABEL } from "../load.ts";
import type { Settings } from "../options.ts";
import { countRequests } from "../requests.ts";
import type { Section } from "../results.ts";
import { quantile } from "../statistics.ts";
import { type Charts, describeCharts, writeCharts, writeValues } from "./chart-load.ts";
import { withDaemon } from "./charts.ts";

export async function measureChartsDaemon(settings: Settings): Promise<readonly Section[]> {
  const load = writeCharts(settings);
  settings.progress("charts: daemons");
  const files = { ...load, directory: writePlain(load) };
  const plain = await withFixture((fixture) => withDaemon(fixture, files, (daemon) => idle(fixture, daemon, load)));
  const packaged = await withFixture((fixture) =>
    withDaemon(fixture, load, async (daemon) => ({
      ...(await idle(fixture, daemon, load)),
      p99: await driftDuringRenders(fixture, load),
    })),
  );
  const memory = `${packaged.megabytes.toFixed(1)} MB; plain files ${plain.megabytes.toFixed(1)} MB`;
  const figures = [
    {
      name: "steady state",
      bar: "0 requests",
      measured: `${packaged.requests} requests`,
      isMet: packaged.requests === 0,
    },
    {
      name: "drift repair during renders",
      bar: "p99 < 50 ms",
      measured: `${packaged.p99.toFixed(0)} ms`,
      isMet: packaged.p99 < 50,
    },
    {
      name: "idle memory",
      bar: "within 5 MB of plain files",
      measured: memory,
      isMet: packaged.megabytes - plain.megabytes <= 5,
    },
  ];
  const notes = ["Helm reads the cluster through the daemon, so a steady state without requests has no render either."];
  return [
    { part: "charts-daemon", title: "Daemon with charts", method: describeCharts(load), figures, tables: [], notes },
  ];
}

/** Renders the charts into plain, labelled manifest files. */
function writePlain({ helm, charts, directory, settings }: Charts): string {
  const plain = join(settings.workspace, "charts-plain");
  mkdirSync(plain);
  const options = { env: { ...process.env, KEELSON_HELM: helm }, stdio: "pipe", maxBuffer: 2 ** 26 } as const;
  for (const name of charts.keys())
    writeFileSync(
      join(plain, `${name}.yaml`),
      execFileSync(keelsonProgram, ["render", join(directory, name)], options),
    );
  return plain;
}

async function idle(
  fixture: Fixture,
  daemon: Daemon,
  { settings }: Charts,
): Promise<Record<"requests" | "megabytes", number>> {
  // Wait for a possible second render: if a chart's templates check for another chart's CRDs, Keelson renders it again.
  await pause(15_000);
  await untilQuiet(fixture);
  const since = await markRequests(fixture);
  await pause(settings.steadySeconds * 1000);
  const { total, watches } = countRequests(await since());
  return { requests: total - watches, megabytes: daemon.residentMegabytes() };
}

/**
 * Measures drift repair while the smallest and the largest chart are being rendered. Each object is edited only once,
 * because Keelson treats repeated drift as a field manager conflict.
 */
async function driftDuringRenders(fixture: Fixture, load: Charts): Promise<number> {
  const { directory, settings } = load;
  const configMaps = "/api/v1/namespaces/default/configmaps";
  const { client } = fixture;
  const items = Array.from({ length: settings.drifts }, (_, at) => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: `probe-${at}`, namespace: "default", labels: { [MODE_LABEL]: "Reconcile" } },
    data: { v: "declared" },
  }));
  writeFileSync(join(directory, "probes.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await eventually("the probes are applied", () => client.send({ method: "GET", path: `${configMaps}/probe-0` }));
  await untilQuiet(fixture);
  const repairs: number[] = [];
  await client.watch(`${configMaps}?watch=1`, ({ type, object, seenAt }) => {
    if (type === "MODIFIED" && JSON.stringify(object).includes('"declared"')) repairs.push(seenAt);
  });
  for (const name of load.probed) writeValues(load, name, 1);
  await pause(300);
  const latencies: number[] = [];
  for (let at = 0; at < settings.drifts; at += 1) {
    const { answeredAt } = await client.send({
      method: "PATCH",
      path: `${configMaps}/probe-${at}`,
      body: { data: { v: "drift" } },
      contentType: "application/merge-patch+json",
    });
    latencies.push((await eventually("the drift is reverted", () => repairs[at], { intervalMs: 5 })) - answeredAt);
  }
  return quantile(latencies, 0.99);
}
