/**
 * The bench: what Keelson costs, beside what else can apply a directory. `npm run bench -- --help` tells its flags.
 *
 * Invariants: each measurement has a fresh, quiet control plane; requests are counted by the API server's audit log and
 * times by watches of the bench's own client, never by the program under test; it prints and judges nothing by exit
 * code, for times depend on the machine.
 *
 * `passes` runs whole passes of all contenders, `daemon`, `memory` and `serving` a running daemon, `program` the program
 * alone, `sandbox` the built-in API server beside the real one, `trouble` how soon all is right again after it, `node` static
 * pods on real nodes, `fleet` one beside hundreds of simulated nodes, `sriov` the SR-IOV operator's infrastructure,
 * `sriov-nodes` its policies and `sriov-drain` its drains on many nodes.
 */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BenchError, messageOf } from "./errors.ts";
import { keelsonProgram } from "./keelson.ts";
import { help, parseOptions, type Settings } from "./options.ts";
import { measureCharts } from "./parts/charts.ts";
import { measureDaemonParts } from "./parts/daemon.ts";
import { measureFleet } from "./parts/fleet.ts";
import { measureHistory } from "./parts/history.ts";
import { measureMemory } from "./parts/memory.ts";
import { measureNode } from "./parts/node.ts";
import { measurePasses } from "./parts/passes.ts";
import { measureProgram } from "./parts/program.ts";
import { measureSandbox } from "./parts/sandbox.ts";
import { measureServing } from "./parts/serving.ts";
import { measureSriov } from "./parts/sriov.ts";
import { measureSriovDrain } from "./parts/sriov-drain.ts";
import { measureSriovNodes } from "./parts/sriov-nodes.ts";
import { measureTrouble } from "./parts/trouble.ts";
import { loadAverage } from "./process-tree.ts";
import { describeMachine, PART_NAMES, type PartName, renderSections, type Section, saveSections } from "./results.ts";

const GROUPS: readonly {
  readonly parts: readonly PartName[];
  readonly measure: (settings: Settings) => Promise<readonly Section[]>;
}[] = [
  { parts: ["version"], measure: measureProgram },
  { parts: ["first", "one-pass"], measure: measurePasses },
  { parts: ["steady", "drift", "file", "restart"], measure: measureDaemonParts },
  { parts: ["rss"], measure: measureMemory },
  { parts: ["serving"], measure: measureServing },
  { parts: ["history"], measure: measureHistory },
  { parts: ["charts"], measure: measureCharts },
  { parts: ["trouble"], measure: measureTrouble },
  { parts: ["sandbox"], measure: measureSandbox },
  { parts: ["sriov"], measure: measureSriov },
  { parts: ["sriov-nodes"], measure: measureSriovNodes },
  { parts: ["sriov-drain"], measure: measureSriovDrain },
  { parts: ["node"], measure: measureNode },
  { parts: ["fleet"], measure: measureFleet },
];

const workspace = mkdtempSync(join(tmpdir(), "keelson-bench-load-"));
try {
  const args = process.argv.slice(2);
  const settings = parseOptions(args, workspace);
  if (settings) await run(settings, args);
  else process.stdout.write(help);
} catch (error) {
  process.stderr.write(`bench: ${messageOf(error)}\n`);
  process.exitCode = 1;
} finally {
  rmSync(workspace, { recursive: true, force: true });
}

async function run(settings: Settings, args: readonly string[]): Promise<void> {
  if (!existsSync(keelsonProgram)) throw new BenchError("bin/keelson is not there");
  const load = loadAverage();
  settings.progress(`${describeMachine()}; load average at the start: ${load}`);
  const measured: Section[] = [];
  const commandOf = (part: string): string => ["npm run bench --", ...withoutOnly(args), "--only", part].join(" ");
  for (const { parts, measure } of GROUPS) {
    if (!parts.some((part) => settings.parts.includes(part))) continue;
    const sections = await measure(settings);
    measured.push(...sections);
    // After each group, so that a run that is ended in between leaves what it has measured.
    if (settings.isSaved) saveSections(sections, { commandOf, load });
  }
  measured.sort((a, b) => PART_NAMES.indexOf(a.part) - PART_NAMES.indexOf(b.part));
  process.stdout.write(`${renderSections(measured)}\n`);
}

/** The flags of this run, without the choice of parts: each part's section names its own. */
function withoutOnly(args: readonly string[]): readonly string[] {
  return args.filter((arg, at) => !/^--only(=|$)/.test(arg) && args[at - 1] !== "--only");
}
