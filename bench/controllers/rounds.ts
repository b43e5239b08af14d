// The order in which the contenders run.
import type { ContenderId, Settings } from "../options.ts";
import { CONTENDERS, type Outcome, type Plan, runContender } from "./run.ts";

/** The runs of each contender. */
export type Outcomes = ReadonlyMap<ContenderId, readonly Outcome[]>;

/** Runs each of these contenders once, and returns their outcomes in the same order. */
type Round = (ids: readonly ContenderId[], plan: Plan, progress: Settings["progress"]) => Promise<readonly Outcome[]>;

/** The contenders alternate, so that a slow period of the machine concerns them all. Argo CD is slow, and runs once. */
export async function runAll(
  plan: Plan,
  peers: readonly ContenderId[],
  { rounds, progress }: Settings,
  runRound: Round = oneAfterTheOther,
): Promise<Outcomes> {
  const outcomes = new Map<ContenderId, readonly Outcome[]>();
  for (let round = 1; round <= rounds; round += 1) {
    progress(`${plan.addons.length} public add-ons, round ${round}`);
    const ids = ["keelson" as const, ...peers].filter((each) => each !== "argo" || round === 1);
    for (const outcome of await runRound(ids, plan, progress)) {
      const costs = JSON.stringify(outcome.costs, (_, value) =>
        typeof value === "number" ? +value.toFixed(2) : value,
      );
      progress(`${CONTENDERS[outcome.id].name}: ${costs}`);
      outcomes.set(outcome.id, [...(outcomes.get(outcome.id) ?? []), outcome]);
    }
  }
  return outcomes;
}

const oneAfterTheOther: Round = async (ids, plan, progress) => {
  const outcomes: Outcome[] = [];
  for (const id of ids) {
    progress(`starting ${CONTENDERS[id].name}`);
    outcomes.push(await runContender(id, plan));
  }
  return outcomes;
};

/** Idle tools leave the cores almost free, so they can share their wait. The slowest installs first. */
export const sideBySide: Round = async (ids, plan, progress) => {
  const runs: Promise<Outcome>[] = [];
  const waiting: (() => void)[] = [];
  for (const id of ids.toReversed()) {
    progress(`starting ${CONTENDERS[id].name}`);
    await new Promise<void>((next) => {
      const onInstalled = (): Promise<void> =>
        new Promise((resume) => {
          waiting.push(resume);
          next();
        });
      const run = runContender(id, { ...plan, onInstalled });
      run.catch(() => next());
      runs.unshift(run);
    });
  }
  for (const resume of waiting) resume();
  // If one run fails, the others must still stop their processes.
  await Promise.allSettled(runs);
  return Promise.all(runs);
};
