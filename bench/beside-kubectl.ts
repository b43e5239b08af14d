// Measures `keelson apply` and `kubectl apply --server-side` on one directory, and the idle daemon's memory.
import { pause } from "../test/control-plane/eventually.ts";
import { kubectlOfThePlane } from "./contenders.ts";
import { BenchError } from "./errors.ts";
import { type Fixture, untilQuiet, withFixture } from "./fixture.ts";
import { Daemon, keelsonApply } from "./keelson.ts";
import type { Settings } from "./options.ts";
import { cpuSecondsOf } from "./process-tree.ts";
import type { Figure, Section } from "./results.ts";
import { type Command, type PassCost, runPass } from "./run-pass.ts";
import { quantile } from "./statistics.ts";

type Cost = Pick<PassCost, "wallSeconds" | "cpuSeconds" | "peakMegabytes"> & { readonly serverCpuSeconds: number };

export interface Passes {
  readonly first: Cost;
  readonly unchanged: Cost;
}

/** A directory of labelled manifests. */
interface Workload {
  readonly directory: string;
  readonly megabytes: number;
}

/** Medians over all rounds. */
export interface Outcome {
  readonly load: Workload;
  readonly kubectl: Passes;
  readonly keelson: Passes & { readonly daemonMegabytes: number };
}

/** How long the daemon idles before its memory is read. V8 frees unused memory after about eight idle seconds. */
const IDLE_MS = 20_000;
/** Time to wait while the API server builds OpenAPI documents for new CRDs. No request shows when it has finished. */
const OPENAPI_MS = 5_000;

/** Measures Keelson and kubectl `rounds` times. In each round, each program gets a new control plane. */
export async function measureBesideKubectl(load: Workload, rounds: number, settings: Settings): Promise<Outcome> {
  const { directory, megabytes } = load;
  const measure = async (fixture: Fixture, command: Command): Promise<Passes> => {
    const first = await costOfPass(command);
    // Check that all objects were created: this command fails if one is missing.
    await fixture.plane.kubectl("get", "--recursive", "-f", directory);
    await untilQuiet(fixture);
    if (!settings.isQuick) await pause(OPENAPI_MS);
    return { first, unchanged: await costOfPass(command) };
  };
  const keelson: Passes[] = [];
  const kubectl: Passes[] = [];
  let daemonMegabytes = 0;
  for (let round = 1; round <= rounds; round += 1) {
    settings.progress(`${megabytes.toFixed(1)} MB beside kubectl: round ${round} of ${rounds}`);
    await withFixture(async (fixture) => {
      keelson.push(await measure(fixture, keelsonApply(fixture, directory)));
      if (round === rounds) daemonMegabytes = await idleMegabytes(fixture, load, settings.isQuick ? 0 : IDLE_MS);
    });
    kubectl.push(await withFixture((fixture) => measure(fixture, kubectlApply(fixture, load))));
  }
  return { load, keelson: { ...medianOf(keelson), daemonMegabytes }, kubectl: medianOf(kubectl) };
}

async function costOfPass(command: Command): Promise<Cost> {
  // The control plane runs as child processes, so measure its CPU time as the total of all children. That total also counts
  // children that have exited, so the CPU time of `command` is subtracted.
  const serverCpu = (): number => {
    const { user, system } = process.cpuUsage();
    return cpuSecondsOf(process.pid) - (user + system) / 1e6;
  };
  const before = serverCpu();
  const cost = await runPass([command]);
  return { ...cost, serverCpuSeconds: serverCpu() - before - cost.cpuSeconds };
}

/** Describes the method, and how a first apply's CPU time is split between the control plane and the client. */
export function describeRounds({ keelson, kubectl }: Outcome, rounds: number): string {
  const cpu = ({ first }: Passes): string => `${first.serverCpuSeconds.toFixed(1)} and ${first.cpuSeconds.toFixed(1)}`;
  return `\`keelson apply\` and \`kubectl apply --server-side\` alternate on ${rounds} new control planes each.
During a first apply, the control plane and the client use ${cpu(keelson)} CPU seconds of the shared cores; with kubectl, ${cpu(kubectl)}.`;
}

function medianOf(rounds: readonly Passes[]): Passes {
  const costOf = (pass: keyof Passes): Cost => {
    const median = (field: keyof Cost): number =>
      quantile(
        rounds.map((round) => round[pass][field]),
        0.5,
      );
    return {
      wallSeconds: median("wallSeconds"),
      cpuSeconds: median("cpuSeconds"),
      serverCpuSeconds: median("serverCpuSeconds"),
      peakMegabytes: median("peakMegabytes"),
    };
  };
  return { first: costOf("first"), unchanged: costOf("unchanged") };
}

export function kubectlPath(): string {
  const kubectl = kubectlOfThePlane();
  if (kubectl.kind === "missing") throw new BenchError(kubectl.why);
  return kubectl.path;
}

function kubectlApply(fixture: Fixture, { directory }: Workload): Command {
  const environment = { ...process.env, HOME: fixture.home, KUBECONFIG: fixture.kubeconfigPath };
  return { program: kubectlPath(), args: ["apply", "--server-side", "--recursive", "-f", directory], environment };
}

async function idleMegabytes(fixture: Fixture, { directory }: Workload, idleMs: number): Promise<number> {
  const daemon = await Daemon.start({ fixture, directory });
  try {
    await daemon.untilReady();
    await pause(idleMs);
    return daemon.residentMegabytes();
  } finally {
    await daemon.stop();
  }
}

export const seconds = ({ wallSeconds }: Cost): string => `${wallSeconds.toFixed(2)} s`;
export const size = (megabytes: number): string => `${megabytes.toFixed(0)} MB`;
export const peakOf = ({ first, unchanged }: Passes): number => Math.max(first.peakMegabytes, unchanged.peakMegabytes);

/** The size of one MiB in MB (about 1.049). The memory targets are in MiB, like container limits. */
const MIB = 2 ** 20 / 1e6;

export function mainFigures({ keelson, kubectl }: Outcome): readonly Figure[] {
  const speed = (pass: keyof Passes, target: number): Figure => {
    const factor = kubectl[pass].wallSeconds / keelson[pass].wallSeconds;
    const measured = `${seconds(keelson[pass])}; kubectl ${seconds(kubectl[pass])} (${factor.toFixed(2)} ×)`;
    return { name: `${pass} apply`, bar: `≥ ${target} × as fast`, measured, isMet: factor >= target };
  };
  return [
    speed("first", 1.5),
    speed("unchanged", 6),
    {
      name: "peak memory of apply",
      bar: `≤ 120 MiB (${size(120 * MIB)})`,
      measured: `${size(peakOf(keelson))}; kubectl ${size(peakOf(kubectl))}`,
      isMet: peakOf(keelson) <= 120 * MIB,
    },
    {
      name: "memory of the idle daemon",
      bar: `≤ 75 MiB (${size(75 * MIB)})`,
      measured: size(keelson.daemonMegabytes),
      isMet: keelson.daemonMegabytes <= 75 * MIB,
    },
  ];
}

export function costTables(outcomes: readonly Outcome[]): Section["tables"] {
  const columns = ["YAML, MB", "program", "apply", "wall, s", "CPU, s", "peak, MB"];
  return [{ title: "Medians", columns, rows: outcomes.flatMap(rowsOf) }];
}

function rowsOf(outcome: Outcome): readonly (readonly string[])[] {
  return (["keelson", "kubectl"] as const).flatMap((program) =>
    (["first", "unchanged"] as const).map((pass) => {
      const { wallSeconds, cpuSeconds, peakMegabytes } = outcome[program][pass];
      const costs = [wallSeconds.toFixed(2), cpuSeconds.toFixed(2), peakMegabytes.toFixed(0)];
      return [outcome.load.megabytes.toFixed(1), program, pass, ...costs];
    }),
  );
}
