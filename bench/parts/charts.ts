// "charts": ten charts as packages, beside `helm upgrade --install`. KEELSON_BENCH_CHARTS names a folder of charts to use.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { repositoryRoot } from "../../test/control-plane/binaries.ts";
import { eventually, pause } from "../../test/control-plane/eventually.ts";
import { type Bed, markRequests, untilQuiet, withBed } from "../bed.ts";
import { Daemon, keelsonApply, keelsonEnvironment, keelsonProgram } from "../keelson.ts";
import { MODE_LABEL } from "../load.ts";
import type { Settings } from "../options.ts";
import { countRequests } from "../requests.ts";
import type { Section } from "../results.ts";
import { type Command, runPass } from "../run-pass.ts";
import { quantile } from "../statistics.ts";

interface Charts {
  readonly helm: string;
  /** Paths by release name. */
  readonly charts: ReadonlyMap<string, string>;
  /** The add-on directory that has them as packages. */
  readonly directory: string;
  readonly settings: Settings;
}

export async function measureCharts(settings: Settings): Promise<readonly Section[]> {
  const load = writeCharts(settings);
  settings.progress("charts: Helm");
  const helm = await withBed((bed) => twoPasses(bed, helmCommands(bed, load)));
  settings.progress("charts: keelson apply");
  const keelson = await withBed((bed) => {
    const apply = keelsonApply(bed, load.directory);
    return twoPasses(bed, [{ ...apply, args: [...apply.args, "--helm", load.helm] }]);
  });
  const beside = (pass: "first" | "unchanged"): string =>
    `${keelson[pass].toFixed(2)} s; Helm ${helm[pass].toFixed(2)} s`;
  const figures = [
    {
      name: "first install",
      bar: "as fast as Helm",
      measured: beside("first"),
      isMet: keelson.first <= helm.first,
    },
    {
      name: "unchanged pass",
      bar: "10 times as fast as Helm",
      measured: beside("unchanged"),
      isMet: 10 * keelson.unchanged <= helm.unchanged,
    },
  ];
  const method = `One run of \`keelson apply\` beside one \`helm upgrade --install\` per chart, with default values and without hooks. ${describeCharts(load)}`;
  return [{ part: "charts", title: "Helm charts", method, figures, tables: [], notes: [] }];
}

function describeCharts({ charts }: Charts): string {
  return process.env.KEELSON_BENCH_CHARTS === undefined
    ? `The charts are ${charts.size} copies of the small example chart.`
    : `The charts, given in \`KEELSON_BENCH_CHARTS\`: ${[...charts.keys()].join(", ")}.`;
}

export async function measureChartsDaemon(settings: Settings): Promise<readonly Section[]> {
  const load = writeCharts(settings);
  settings.progress("charts: daemons");
  const plain = await withDaemon(writePlain(load), load, (bed, daemon) => idle(bed, daemon, load));
  const packaged = await withDaemon(load.directory, load, async (bed, daemon) => ({
    ...(await idle(bed, daemon, load)),
    p99: await driftDuringRenders(bed, load),
  }));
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

function writeCharts(settings: Settings): Charts {
  const given = process.env.KEELSON_BENCH_CHARTS;
  const charts = new Map<string, string>(
    given === undefined
      ? Array.from({ length: settings.isQuick ? 2 : 10 }, (_, at) => [
          `hello-${at}`,
          join(repositoryRoot, "examples/packages/hello/chart"),
        ])
      : readdirSync(given).map((file) => [file.replace(/(?:-v?\d.*)?\.tgz$/, ""), join(given, file)]),
  );
  const directory = join(settings.workspace, "charts");
  for (const [name, path] of charts) {
    cpSync(path, join(directory, name, basename(path)), { recursive: true });
    const spec = { chart: basename(path), hooks: "Skip" };
    writeFileSync(
      join(directory, name, "keelson.yaml"),
      JSON.stringify({ apiVersion: "keelson.dev/v1alpha1", kind: "Addon", metadata: { name }, spec }),
    );
  }
  const helm = execFileSync(join(repositoryRoot, "tools/programs"), ["helm"], { encoding: "utf8" }).trim();
  return { helm, charts, directory, settings };
}

/** The same objects as labelled files. */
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

function helmCommands(bed: Bed, { helm, charts }: Charts): readonly Command[] {
  const environment = { HOME: bed.home, KUBECONFIG: bed.kubeconfigPath };
  return [...charts].map(([name, path]) => ({
    program: helm,
    args: ["upgrade", "--install", name, path, "-n", "kube-system", "--no-hooks"],
    environment,
  }));
}

async function twoPasses(bed: Bed, commands: readonly Command[]): Promise<Record<"first" | "unchanged", number>> {
  const first = (await runPass(commands)).wallSeconds;
  await untilQuiet(bed);
  return { first, unchanged: (await runPass(commands)).wallSeconds };
}

function withDaemon<T>(
  directory: string,
  { helm }: Charts,
  measure: (bed: Bed, daemon: Daemon) => Promise<T>,
): Promise<T> {
  return withBed(async (bed) => {
    const daemon = await Daemon.start({ bed, directory, environment: { KEELSON_HELM: helm } });
    try {
      await daemon.untilReady();
      await runPass([
        {
          program: keelsonProgram,
          args: ["wait", "--for", "converged"],
          environment: keelsonEnvironment(bed, directory),
        },
      ]);
      return await measure(bed, daemon);
    } finally {
      await daemon.stop();
    }
  });
}

async function idle(bed: Bed, daemon: Daemon, { settings }: Charts): Promise<Record<"requests" | "megabytes", number>> {
  // The charts' own CRDs cause one more render.
  await pause(15_000);
  await untilQuiet(bed);
  const since = await markRequests(bed);
  await pause(settings.steadySeconds * 1000);
  const { total, watches } = countRequests(await since());
  return { requests: total - watches, megabytes: daemon.residentMegabytes() };
}

/** A new file in each package has them all rendered again. Each object drifts once: repeated drift counts as a conflict. */
async function driftDuringRenders(bed: Bed, { charts, directory, settings }: Charts): Promise<number> {
  const configMaps = "/api/v1/namespaces/default/configmaps";
  const { client } = bed;
  const items = Array.from({ length: settings.drifts }, (_, at) => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: `probe-${at}`, namespace: "default", labels: { [MODE_LABEL]: "Reconcile" } },
    data: { v: "declared" },
  }));
  writeFileSync(join(directory, "probes.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await eventually("the probes are applied", () => client.send({ method: "GET", path: `${configMaps}/probe-0` }));
  await untilQuiet(bed);
  const repairs: number[] = [];
  await client.watch(`${configMaps}?watch=1`, ({ type, object, seenAt }) => {
    if (type === "MODIFIED" && JSON.stringify(object).includes('"declared"')) repairs.push(seenAt);
  });
  for (const name of charts.keys()) writeFileSync(join(directory, name, "touched"), "");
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
