// Runs the simulation's random step sequences in real time, with the real Helm, kustomize and sops. The simulation compares
// two clusters. The one that gets the disturbances, such as failovers, has a real control plane.
import { expect, it } from "vitest";
import { findBinaries } from "../control-plane/index.ts";
import { hasPrograms } from "../delivery/programs.ts";
import { TEST_SEED } from "../seed.ts";
import { generate } from "./history.ts";
import { RealMachine } from "./machine/real-machine.ts";
import { play, STEPS } from "./play.ts";
import { describeFailure } from "./shrink.ts";

const COUNT = Number(process.env.KEELSON_REAL_HISTORIES ?? "3");
/** A step takes about 20 s. */
const LENGTH = 10;
const canRun = findBinaries().kind === "ready" && hasPrograms("helm", "kustomize", "sops", "age-keygen");

it.skipIf(!canRun).each(Array.from({ length: COUNT }, (_, at) => TEST_SEED + at))(
  "finds no broken law on a real control plane with seed %d",
  { timeout: 1_200_000 },
  async (seed) => {
    const history = generate(seed, STEPS, LENGTH);
    const lines: string[] = [];
    const failure = await play({
      machine: new RealMachine(),
      history,
      skips: () => false,
      log: (line) => lines.push(line),
    });
    if (failure !== undefined) expect.fail(`${lines.slice(-150).join("\n")}\n${describeFailure({ history, failure })}`);
  },
);
