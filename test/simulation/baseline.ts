// Compares the working tree with an earlier commit, the baseline, which runs the calm cluster. The working tree may be more
// cautious: it may wait or ask, if the command that it prints leads to the baseline's effects.
import { Random } from "../random.ts";
import type { History, Step } from "./history.ts";
import type { Simulation, StepKind } from "./simulation.ts";

const TAKE_OVER = "new-build-takes-over";

/** A history beside a baseline. If `takesOver`, both clusters begin on the baseline, and one is upgraded at a random point. */
export function beside(history: History, baseline: string, takesOver: boolean): History {
  if (!takesOver) return { ...history, baseline };
  const random = new Random(history.seed + history.steps.length);
  const step = { do: TAKE_OVER, addon: history.addons[0]!.id, how: random.pick(["idle", "busy"]), n: random.below(12) };
  return { ...history, baseline, steps: history.steps.toSpliced(random.below(history.steps.length), 0, step) };
}

/** Chooses the build that each cluster begins with. */
export function useBaseline({ machine, calm, disturbed }: Simulation, { baseline, steps }: History): void {
  if (baseline === undefined) return;
  const program = machine.programAt?.(baseline);
  if (program === undefined) throw new Error(`the Git history has no commit ${baseline}`);
  calm.program = program;
  if (steps.some((step) => step.do === TAKE_OVER)) disturbed.program = program;
}

/** Upgrades Keelson on all nodes. If `how` is "busy", it kills the old daemons after `n` further writes, whatever they are doing. */
async function takeOver({ machine, disturbed: world }: Simulation, _: unknown, { how, n = 0 }: Step): Promise<void> {
  if (world.program === machine.program) return;
  const upgrade = async (): Promise<void> => {
    world.log("the new build takes over");
    world.program = machine.program;
  };
  if (how !== "busy") return world.withoutDaemons(upgrade);
  let writes = 0;
  world.onAnyWrite = () => {
    if (writes++ < n) return;
    world.onAnyWrite = undefined;
    const up = world.nodes.filter(({ daemon }) => daemon !== undefined);
    for (const node of up) world.kill(node);
    void upgrade();
    for (const node of up) world.start(node);
  };
}

export const BASELINE_STEPS: Readonly<Record<string, StepKind>> = {
  [TAKE_OVER]: { law: "Writer", weight: 0, play: takeOver },
};
