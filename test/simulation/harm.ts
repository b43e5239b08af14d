// Compares the two runs. The disturbed one may take other steps than the calm one, if they do no harm and have the same result.
import type { StatusReport } from "../../src/addons/index.ts";
import { isKeptByPin } from "./deletions.ts";
import { describeEffect, type Effect } from "./effects.ts";
import type { Simulation } from "./simulation.ts";
import { releaseOf } from "./source.ts";
import type { World } from "./world.ts";

/** Whether an effect is harmful if the calm run lacks it. `earlier` has the earlier effects on the same object. */
type Harm = (effect: Effect, earlier: readonly Effect[]) => boolean;

const stateOf = ({ stamp, content }: Effect): string => `${stamp} ${content}`;
const versionOf = ({ stamp }: Effect): number => (stamp === undefined ? 0 : releaseOf(stamp).version);

const isDeletion: Harm = ({ what }) => what === "deleted";

const replacesValue: Harm = ({ key, content }, earlier) => {
  const last = earlier.findLast(({ what }) => what !== "deleted");
  return key.startsWith("Secret/") && content !== "" && last !== undefined && last.content !== content;
};

/** Starts do not count, because the number of retries depends on timers. */
const isHook: Harm = ({ what }) => what === "succeeded";

/** A version that was never applied in full expires with the set's revisions, and its hooks can then run again: see laws.md. */
const isFurtherHook: Harm = (effect, earlier) =>
  isHook(effect, earlier) &&
  !(
    releaseOf(effect.stamp ?? "").flaw === "invalid" &&
    earlier.some((each) => isHook(each, []) && each.stamp === effect.stamp)
  );

/** An object gets a lower version, or returns to content that it had before. */
const isDowngrade: Harm = (effect, earlier) =>
  effect.what === "updated" &&
  (earlier.slice(-1).some((last) => versionOf(effect) < versionOf(last)) ||
    earlier.some((each) => stateOf(each) === stateOf(effect)));

const HARMS: Readonly<Record<string, Harm>> = {
  "Harm/deletion": isDeletion,
  "Harm/hook": isFurtherHook,
  "Harm/value": replacesValue,
  "Harm/downgrade": isDowngrade,
};

function harmIn(simulation: Simulation, world: World, isHarm: Harm): readonly Effect[] {
  const { all } = world.cluster.effects;
  const before = (effect: Effect): Effect[] =>
    all.slice(0, all.indexOf(effect)).filter(({ key }) => key === effect.key);
  return simulation.comparedIn(world).filter((effect) => isHarm(effect, before(effect)));
}

/** The effects in `own` that remain after each of `others` has cancelled one on the same object, with the same content. */
function without(own: readonly Effect[], others: readonly Effect[]): readonly Effect[] {
  const left = [...own];
  for (const other of others) {
    const at = left.findIndex((each) => each.key === other.key && stateOf(each) === stateOf(other));
    if (at >= 0) left.splice(at, 1);
  }
  return left;
}

/** Checks that the disturbances have caused no deletion, hook, replaced value or downgrade. */
export function requireNoHarm(simulation: Simulation): void {
  for (const [check, isHarm] of Object.entries(HARMS)) {
    const further = without(
      harmIn(simulation, simulation.disturbed, isHarm),
      harmIn(simulation, simulation.calm, isHarm),
    );
    const message = `only the disturbed run has ${further.map(describeEffect).join(", ")}`;
    simulation.require(further.length === 0, check, message);
  }
}

/** What an object is like after all effects so far. */
function resultIn({ cluster }: World, key: string): string {
  const last = cluster.effects.all.findLast((each) => each.key === key);
  return last === undefined || last.what === "deleted" ? "nothing" : stateOf(last);
}

/**
 * Checks that the disturbed run has caught up: it has the same objects, and has left out no hook. It may have needed the
 * command that its status prints: see questions.ts. `status` is that of the disturbed run.
 */
export function requireSameResult(simulation: Simulation, status: StatusReport | undefined): void {
  const { calm, disturbed, worlds } = simulation;
  const keys = new Set(worlds.flatMap((world) => simulation.comparedIn(world)).map(({ key }) => key));
  for (const key of [...keys].filter((each) => !each.startsWith("Job/"))) {
    const wanted = resultIn(calm, key);
    const found = resultIn(disturbed, key);
    // A rollback does not delete an object that has moved in, such as one that was lent.
    if (wanted === "nothing" && isKeptByPin(status, key)) continue;
    simulation.require(found === wanted, "Comparison/result", `${key}: undisturbed ${wanted}; disturbed ${found}`);
  }
  const omitted = without(harmIn(simulation, calm, isHook), harmIn(simulation, disturbed, isHook));
  const message = `only the undisturbed run has ${omitted.map(describeEffect).join(", ")}`;
  simulation.require(omitted.length === 0, "Comparison/result", message);
}
