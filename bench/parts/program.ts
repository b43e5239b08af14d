// "version": the program's start-up time and bundle size.
import { statSync } from "node:fs";
import { join } from "node:path";
import { keelsonProgram } from "../keelson.ts";
import type { Settings } from "../options.ts";
import { atMost, type Section } from "../results.ts";
import { type PassCost, runPass } from "../run-pass.ts";
import { median } from "../statistics.ts";
import { withSandbox } from "./sandbox.ts";

const RUNS = 15;

export async function measureProgram({ progress }: Settings): Promise<readonly Section[]> {
  progress("keelson version");
  const costs: PassCost[] = [];
  for (let run = 0; run <= RUNS; run += 1) {
    costs.push(await runPass([{ program: keelsonProgram, args: ["version"], environment: process.env }]));
  }
  // Discard the first run, which loads the files into the page cache.
  const milliseconds = costs.slice(1).map(({ wallSeconds }) => wallSeconds * 1000);
  const sandbox: number[] = [];
  for (let run = 0; run < RUNS; run += 1) sandbox.push(await withSandbox([], async ({ readyMs }) => readyMs));
  return [
    {
      part: "version",
      title: "Start-up",
      method: `${RUNS} runs each, including the start of Node.js.`,
      figures: [
        atMost("`keelson version`", median(milliseconds), { limit: 150, unit: "ms" }),
        atMost("`keelson sandbox` until its API is ready", median(sandbox), { limit: 300, unit: "ms" }),
        atMost("size of the daemon's bundle", bundleBytes() / 1e6, { limit: 1.25, unit: "MB", isMinor: true }),
      ],
      tables: [],
      notes: [],
    },
  ];
}

/** The bundles that the daemon loads. The sandbox's API server and the library are separate files. */
function bundleBytes(): number {
  return ["keelson.js", "daemon.cjs", "metrics.cjs"].reduce(
    (total, file) => total + statSync(join(keelsonProgram, "../../dist", file)).size,
    0,
  );
}
