// "large-cluster": what the daemon reads and needs in each phase of an upgrade, with few and with many nodes.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pause } from "../../test/control-plane/eventually.ts";
import { BenchError } from "../errors.ts";
import { apiServerOf, type Fixture, withFixture } from "../fixture.ts";
import { Daemon } from "../keelson.ts";
import { ManyNodes, NAMESPACE, podSpec } from "../many-nodes.ts";
import type { Settings } from "../options.ts";
import { writeDocuments } from "../public-addons.ts";
import { atMost, type Figure, type Section } from "../results.ts";

interface Cost {
  readonly readMegabytes: number;
  readonly cpuSeconds: number;
  readonly peakMegabytes: number;
}

interface Phase {
  readonly name: string;
  readonly begin?: () => unknown;
  /** Called every two seconds. Without `isOver`, the phase lasts for the usual time. */
  readonly step?: (count: number) => unknown;
  readonly isOver?: () => boolean | Promise<boolean>;
}

type Costs = ReadonlyMap<string, Cost>;

const DAEMON_SETS = ["network", "logs", "metrics"];
const PHASE_SECONDS = 60;
const TICK_SECONDS = 2;
const MAX_SECONDS = 600;
const JOINING = "a node joins every 10 s";
const BROKEN = "one node's Pods do not start";

export async function measureLargeCluster(settings: Settings): Promise<readonly Section[]> {
  const samples: Costs[] = [];
  for (const size of settings.clusterSizes)
    samples.push(await withFixture((fixture) => measureSize(fixture, size, settings), { controllerManager: false }));
  const cell = ({ readMegabytes, cpuSeconds, peakMegabytes }: Cost): string =>
    `${readMegabytes.toFixed(1)} MB read, ${cpuSeconds.toFixed(1)} CPU s, ${peakMegabytes.toFixed(0)} MB`;
  const rows = [...(samples[0]?.keys() ?? [])].map((phase) => [
    phase,
    ...samples.flatMap((costs) => [costs.get(phase) ?? []].flat().map(cell)),
  ]);
  const method = `Three DaemonSets run on nodes without kubelets, beside ten Pods of others for each node, up to 10,000. A Node has 10 kB, and a DaemonSet's Pod 7 kB. The trial and \`rollback-after\` last a minute. Each cell has the bytes that the daemon has read, its CPU time, and its peak memory.`;
  const comparison = { columns: ["phase", ...settings.clusterSizes.map((size) => `${size} nodes`)], rows };
  const figures = figuresOf(samples, settings.clusterSizes);
  return [{ part: "large-cluster", title: "Large clusters", method, comparison, figures, tables: [], notes: [] }];
}

/** The targets are for 1,000 nodes. */
function figuresOf(samples: readonly Costs[], sizes: readonly number[]): readonly Figure[] {
  const small = samples[sizes.indexOf(100)];
  const large = samples[sizes.indexOf(1_000)];
  if (small === undefined || large === undefined) return [];
  const read = (costs: Costs, phase: string): number => costs.get(phase)?.readMegabytes ?? Number.NaN;
  const peak = Math.max(...large.values().map(({ peakMegabytes }) => peakMegabytes));
  return [
    ...[JOINING, BROKEN].map((phase) =>
      atMost(`100 to 1000 nodes: read while ${phase}`, read(large, phase) / read(small, phase), {
        limit: 1.5,
        unit: "×",
      }),
    ),
    atMost("1000 nodes: read in a trial", read(large, "trial"), { limit: 30, unit: "MB" }),
    atMost("1000 nodes: peak memory", peak, { limit: 150, unit: "MB" }),
  ];
}

async function measureSize(fixture: Fixture, size: number, { workspace, progress }: Settings): Promise<Costs> {
  const directory = join(workspace, `large-cluster-${size}`);
  const nodes = new ManyNodes(fixture.client, Number(new URL(apiServerOf(fixture).etcdUrl).port), DAEMON_SETS);
  const path = `/api/v1/namespaces/${NAMESPACE}/serviceaccounts`;
  await fixture.client.send({ method: "POST", path, body: { metadata: { name: "default" } } });
  await nodes.start(size, Math.min(10 * size, 10_000));
  for (const name of DAEMON_SETS) release(directory, name, { tag: "v1", config: "old" });
  const daemon = await Daemon.start({ fixture, directory, environment: { KEELSON_ROLLBACK_AFTER: "60s" } });
  const costs = new Map<string, Cost>();
  try {
    for (const phase of phasesOf(fixture, nodes, directory)) {
      const cost = await measurePhase(phase, nodes, daemon);
      progress(`large-cluster, ${size} nodes: ${phase.name}: ${JSON.stringify(cost)}`);
      costs.set(phase.name, cost);
    }
    return costs;
  } finally {
    await daemon.stop();
  }
}

function phasesOf({ client }: Fixture, nodes: ManyNodes, directory: string): readonly Phase[] {
  const step = () => nodes.churn();
  const hasNo = async (name: string): Promise<boolean> =>
    (await client.find(`/api/v1/namespaces/${NAMESPACE}/configmaps/${name}`)) === undefined;
  const network = () => [...nodes.versionsOf("network").values()];
  return [
    { name: "installation", step },
    { name: "the installation is watched", step },
    { name: "idle" },
    { name: "heartbeats and Pods of others", step },
    { name: JOINING, step: (count) => (count % 5 === 0 ? nodes.join(`new-${count}`) : step()) },
    {
      name: "trial",
      begin: () => release(directory, "network", { tag: "v2", config: "old" }),
      step,
      isOver: () => network().length > 1 && Math.min(...network()) > 1,
    },
    { name: "rollout", step, isOver: () => network().length === 1 },
    { name: "watched time", step },
    {
      name: "a prune",
      begin: () => release(directory, "logs", { tag: "v1", config: "new" }),
      step,
      isOver: () => hasNo("logs-old"),
    },
    {
      name: "a removed ConfigMap that Pods under OnDelete use",
      begin: () => release(directory, "metrics", { tag: "v1", config: "new", type: "OnDelete" }),
      step,
    },
    {
      name: "its return",
      begin: () => release(directory, "metrics", { tag: "v1", config: "old" }),
      step,
      isOver: () => hasNo("metrics-new"),
    },
    { name: "the return is watched", step },
    { name: BROKEN, begin: () => nodes.join("broken"), step },
  ];
}

async function measurePhase({ name, begin, step, isOver }: Phase, nodes: ManyNodes, daemon: Daemon): Promise<Cost> {
  const bytesRead = (): number => Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${daemon.pid}/io`, "utf8"))?.[1]);
  const bytes = bytesRead();
  const cpuSeconds = daemon.cpuSeconds();
  const startedAt = performance.now();
  const seconds = (): number => (performance.now() - startedAt) / 1_000;
  // This resets the peak of resident memory.
  writeFileSync(`/proc/${daemon.pid}/clear_refs`, "5");
  await begin?.();
  for (let count = 0; isOver === undefined ? seconds() < PHASE_SECONDS : !(await isOver()); count += 1) {
    if (seconds() > MAX_SECONDS) throw new BenchError(`the phase "${name}" does not end: ${daemon.lastLog()}`);
    const paused = pause(1_000 * TICK_SECONDS);
    await step?.(count);
    await nodes.tick();
    await paused;
  }
  return {
    readMegabytes: (bytesRead() - bytes) / 1e6,
    cpuSeconds: daemon.cpuSeconds() - cpuSeconds,
    peakMegabytes: daemon.peakMegabytes(),
  };
}

/** `network` has the host's network and a trial. The Pods of `metrics` read their ConfigMap. */
function release(
  directory: string,
  name: string,
  { tag, config, type = "RollingUpdate" }: { readonly tag: string; readonly config: string; readonly type?: string },
): void {
  const metadata = { name, namespace: NAMESPACE };
  const configName = `${name}-${config}`;
  const volumes = name === "metrics" ? [{ name: "config", configMap: { name: configName } }] : [];
  const template = {
    metadata: { labels: { app: name } },
    spec: { ...podSpec(tag), hostNetwork: name === "network", volumes },
  };
  const spec = { selector: { matchLabels: { app: name } }, template, updateStrategy: { type } };
  writeDocuments(
    join(directory, name, "objects.yaml"),
    { apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec },
    { apiVersion: "v1", kind: "ConfigMap", metadata: { ...metadata, name: configName } },
  );
  writeDocuments(join(directory, name, "keelson.yaml"), {
    apiVersion: "keelson.dev/v1alpha1",
    kind: "Addon",
    metadata: { ...metadata, annotations: name === "network" ? { "keelson.dev/first-node": "60s" } : {} },
    spec: { manifests: ["objects.yaml"] },
  });
}
