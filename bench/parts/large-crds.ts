// "large-crds": apply and the daemon on a directory with large CRDs, beside kubectl, and at ten times the size.
import { join } from "node:path";
import { pause } from "../../test/control-plane/eventually.ts";
import { type Bed, countLive, untilQuiet, withBed } from "../bed.ts";
import { kubectlOfThePlane } from "../contenders.ts";
import { type CrdLoad, writeCrdLoad } from "../crd-load.ts";
import { BenchError } from "../errors.ts";
import { Daemon, keelsonApply } from "../keelson.ts";
import type { Settings } from "../options.ts";
import type { Figure, Section } from "../results.ts";
import { type Command, type PassCost, runPass } from "../run-pass.ts";

interface Passes {
  readonly first: PassCost;
  readonly unchanged: PassCost;
}

interface Outcome {
  readonly load: CrdLoad;
  readonly kubectl: Passes;
  readonly keelson: Passes & { readonly daemonMegabytes: number };
}

/** V8 returns unused memory about eight seconds after a process becomes idle. */
const IDLE_MS = 20_000;
/** The API server keeps building OpenAPI documents for new CRDs, which no request shows. */
const OPENAPI_MS = 5_000;

export async function measureLargeCrds(settings: Settings): Promise<readonly Section[]> {
  const scale = settings.isQuick ? 0.05 : 1;
  const small = await measureScale(scale, settings.isQuick ? 1 : 3, settings);
  const large = await measureScale(10 * scale, 1, settings);
  const { definitions, otherObjects, megabytes } = small.load;
  const columns = ["YAML, MB", "program", "apply", "wall, s", "CPU, s", "peak, MB"];
  return [
    {
      part: "large-crds",
      title: "Large CRDs",
      method:
        `${definitions} generated CRDs and ${otherObjects} small objects, ${megabytes.toFixed(1)} MB of YAML, shaped like release ` +
        "manifests. `keelson apply` and `kubectl apply --server-side` each get a new control plane. In a separate CPU profile, the API server used 5 CPU seconds of the same cores during a first apply, and Keelson 1.2. An unchanged apply spent 25 % on start-up, 40 % on reading YAML and 35 % on listing and comparing.",
      figures: [...mainFigures(small), ...growthFigures(small, large)],
      tables: [{ title: "All runs", columns, rows: [small, large].flatMap(rowsOf) }],
      notes: [],
    },
  ];
}

async function measureScale(scale: number, repeats: number, settings: Settings): Promise<Outcome> {
  const load = writeCrdLoad(join(settings.workspace, `crds-${scale}`), scale);
  const measure = async (bed: Bed, command: Command): Promise<Passes> => {
    const first = await runPass([command]);
    await requireApplied(bed, load);
    await untilQuiet(bed);
    if (!settings.isQuick) await pause(OPENAPI_MS);
    const runs: PassCost[] = [];
    while (runs.length < repeats) runs.push(await runPass([command]));
    const unchanged = runs.sort((a, b) => a.wallSeconds - b.wallSeconds)[Math.floor(repeats / 2)];
    if (unchanged === undefined) throw new BenchError("no unchanged apply was measured");
    return { first, unchanged };
  };
  settings.progress(`${load.megabytes.toFixed(1)} MB of CRDs: keelson`);
  const keelson = await withBed(async (bed) => ({
    ...(await measure(bed, keelsonApply(bed, load.directory))),
    daemonMegabytes: await idleMegabytes(bed, load, settings.isQuick ? 0 : IDLE_MS),
  }));
  settings.progress(`${load.megabytes.toFixed(1)} MB of CRDs: kubectl`);
  return { load, keelson, kubectl: await withBed((bed) => measure(bed, kubectlApply(bed, load))) };
}

function kubectlApply(bed: Bed, { directory }: CrdLoad): Command {
  const kubectl = kubectlOfThePlane();
  if (kubectl.kind === "missing") throw new BenchError(kubectl.why);
  const environment = { ...process.env, HOME: bed.home, KUBECONFIG: bed.kubeconfigPath };
  return { program: kubectl.path, args: ["apply", "--server-side", "--recursive", "-f", directory], environment };
}

async function requireApplied(bed: Bed, { definitions, otherObjects }: CrdLoad): Promise<void> {
  const { stdout } = await bed.plane.kubectl("get", "customresourcedefinitions", "--no-headers");
  const live = stdout.trim().split("\n").length + (await countLive(bed));
  if (live !== definitions + otherObjects)
    throw new BenchError(`${live} of ${definitions + otherObjects} objects exist`);
}

async function idleMegabytes(bed: Bed, { directory }: CrdLoad, idleMs: number): Promise<number> {
  const daemon = await Daemon.start({ bed, directory });
  try {
    await daemon.untilReady();
    await pause(idleMs);
    return daemon.residentMegabytes();
  } finally {
    await daemon.stop();
  }
}

const seconds = ({ wallSeconds }: PassCost): string => `${wallSeconds.toFixed(1)} s`;
const size = (megabytes: number): string => `${megabytes.toFixed(0)} MB`;
const peakOf = ({ first, unchanged }: Passes): number => Math.max(first.peakMegabytes, unchanged.peakMegabytes);

/** The memory targets are in MiB, as container limits are. */
const MIB = 2 ** 20 / 1e6;

function mainFigures({ keelson, kubectl }: Outcome): readonly Figure[] {
  const speed = (pass: keyof Passes, target: number): Figure => {
    const factor = kubectl[pass].wallSeconds / keelson[pass].wallSeconds;
    const measured = `${seconds(keelson[pass])}; kubectl ${seconds(kubectl[pass])} (${factor.toFixed(1)} ×)`;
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

function growthFigures({ keelson: small }: Outcome, { keelson, kubectl }: Outcome): readonly Figure[] {
  const times = ({ first, unchanged }: Passes): string => `${seconds(first)}, ${seconds(unchanged)}`;
  const isLinear = (pass: keyof Passes): boolean => keelson[pass].wallSeconds <= 10 * small[pass].wallSeconds;
  return [
    {
      name: "ten times the size: first, unchanged apply",
      bar: "at most linear",
      measured: `${times(keelson)}; kubectl ${times(kubectl)}`,
      isMet: isLinear("first") && isLinear("unchanged"),
    },
    {
      name: "ten times the size: memory of apply, daemon",
      bar: "at most linear",
      measured: `${size(peakOf(keelson))}, ${size(keelson.daemonMegabytes)}; kubectl ${size(peakOf(kubectl))}`,
      isMet: peakOf(keelson) <= 10 * peakOf(small) && keelson.daemonMegabytes <= 10 * small.daemonMegabytes,
    },
  ];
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
