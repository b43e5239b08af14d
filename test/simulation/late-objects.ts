// Rolls an add-on back across the move of an object that is newer than the rollback's revision. Only the history in between
// shows that the object came from another add-on.
import { CONSUMER, consumerFiles } from "./files.ts";
import { isIdle, upgrade } from "./round-trips.ts";
import type { Simulation, StepKind } from "./simulation.ts";
import { type Addon, changed, has, type Source } from "./source.ts";
import { change, edited } from "./source-steps.ts";

const givenTo = (source: Source, { id }: Addon): Source => ({ ...source, owners: { ...source.owners, late: id } });

/** Picks the add-on that gets `late` first. Undefined if one has had it already, or if not all are in sync. */
function giverOf(simulation: Simulation, addon: Addon, n = 0): Addon | undefined {
  const others = simulation.addons.filter((each) => each !== addon);
  const isNew = simulation.sources.every(({ owners }) => owners.late === undefined);
  return isNew && isIdle(simulation) ? others[n % others.length] : undefined;
}

async function publish(simulation: Simulation, source: Source, addon: Addon): Promise<void> {
  await change(simulation, source, addon);
  await simulation.settle();
}

function requireKept(simulation: Simulation, { id }: Addon): void {
  for (const { name, cluster } of simulation.worlds) {
    const isDeleted = cluster.effects.all.some(({ key, what }) => key === "ConfigMap/late" && what === "deleted");
    simulation.require(
      !isDeleted,
      "Layout/deleted",
      `${name}: the rollback of ${id} deleted an object that had moved in`,
    );
  }
}

/**
 * Adds the ConfigMap `late` to another add-on, moves it into `addon` together with an upgrade, and rolls that upgrade back.
 * The ConfigMap must stay. `how` says what happens before the rollback:
 * - `expired`: the other add-on changes until its versions with the ConfigMap are no longer kept.
 * - `typo`: the files of `addon` become unreadable. They are fixed after the rollback.
 * - `resumed`: nothing. But the user resumes afterwards, with a version whose pre-upgrade hook fails.
 * - `automatic`: the upgrade is broken, so Keelson rolls it back. A user then pins an older version.
 */
const rollBackMove: StepKind["play"] = async (simulation, addon, { how, n }) => {
  const giver = giverOf(simulation, addon, n);
  if (giver === undefined) return;
  const revisions = await simulation.both(async (world) => (await world.status())?.revision);
  await publish(simulation, givenTo(simulation.source, giver), addon);
  const release = edited(simulation, addon, how === "automatic" ? "image" : "version");
  await publish(simulation, givenTo(changed(simulation.source, addon.id, { release }), addon), addon);
  if (how === "expired") for (let count = 0; count < 6; count += 1) await upgrade(simulation, giver, "version");
  if (how === "typo") await publish(simulation, changed(simulation.source, addon.id, { hasTypo: true }), addon);
  await rollBack(simulation, addon, how === "automatic" ? revisions : []);
  if (how === "typo") await publish(simulation, changed(simulation.source, addon.id, { hasTypo: false }), addon);
  if (how === "resumed") {
    await upgrade(simulation, addon, "pre-fails");
    await simulation.command(["resume", "ADDON"], addon);
    simulation.beliefs.commanded("resume", addon.id);
    await simulation.settle();
  }
  requireKept(simulation, addon);
};

/** Rolls back to each cluster's entry of `revisions`, or else to the previous version. Does nothing if one has expired. */
async function rollBack(simulation: Simulation, addon: Addon, revisions: readonly (number | undefined)[]) {
  const run = (flag: string) =>
    simulation.both((world) => {
      const revision = revisions[simulation.worlds.indexOf(world)];
      return world.keelson(["rollback", world.nameOf(addon), ...(revision ? [String(revision)] : []), flag]);
    });
  if (revisions.length > 0 && (await run("--dry-run")).some(({ code }) => code !== 0)) return;
  for (const { code, err } of await run("--yes")) simulation.require(code === 0, "Truth/rollback-target", err);
  simulation.beliefs.commanded("rollback", addon.id);
  await simulation.settle();
}

/** Adds `late` to another add-on and moves it into `addon`, both while an upgrade of `addon` is already unhealthy. */
const moveWhileUnhealthy: StepKind["play"] = async (simulation, addon, { n }) => {
  const giver = giverOf(simulation, addon, n);
  if (giver === undefined || giver.after !== undefined) return;
  const broken = changed(simulation.source, addon.id, { release: edited(simulation, addon, "image") });
  const racing = simulation.delivery === undefined ? [giver] : [giver, addon];
  for (const owner of [giver, addon]) {
    const startedAt = simulation.machine.now();
    await change(simulation, givenTo(broken, owner), addon);
    // A slow delivery delays the disturbed run's rollback timer, so let both runs roll back before the move.
    await (simulation.machine.now() - startedAt > 1_000 ? simulation.settle() : simulation.machine.sleep(5_000));
  }
  await simulation.settle();
  // A chart's second upgrade races with the Job of its first. A Job that still runs is updated instead of run again.
  if (racing.some((each) => has(each, "job"))) simulation.compareFromHere();
  requireKept(simulation, addon);
};

/**
 * Moves `late` in two changes, with an upgrade of `addon` in between, and rolls the second change back. A workload needs the
 * ConfigMap meanwhile, so it stays in the cluster although no add-on declares it. With `typo`, the files of `addon` become
 * unreadable after the rollback.
 */
const rollBackSlowMove: StepKind["play"] = async (simulation, addon, { how, n }) => {
  const giver = giverOf(simulation, addon, n);
  if (giver === undefined) return;
  const { source, worlds } = simulation;
  simulation.touch(CONSUMER);
  for (const { neighbours } of worlds) neighbours.set(CONSUMER, consumerFiles("late"));
  await publish(simulation, givenTo(source, giver), addon);
  await publish(simulation, source, addon);
  await upgrade(simulation, addon, "version");
  await publish(simulation, givenTo(simulation.source, addon), addon);
  for (const { neighbours } of worlds) neighbours.delete(CONSUMER);
  await simulation.publishToBoth();
  await rollBack(simulation, addon, []);
  if (how === "typo") await publish(simulation, changed(simulation.source, addon.id, { hasTypo: true }), addon);
  requireKept(simulation, addon);
};

export const LATE_OBJECT_STEPS: Readonly<Record<string, StepKind>> = {
  "move-while-unhealthy": {
    weight: 1,
    hasNumber: true,
    fits: (addon) => has(addon, "auto-rollback") && addon.after === undefined,
    play: moveWhileUnhealthy,
  },
  "roll-back-slow-move": { weight: 1, hasNumber: true, variants: ["valid", "typo"], play: rollBackSlowMove },
  "roll-back-move": {
    weight: 1,
    hasNumber: true,
    variants: ["recent", "expired", "typo", "resumed", "automatic"],
    fits: (addon, how) =>
      (how !== "automatic" || has(addon, "auto-rollback")) && (how !== "resumed" || has(addon, "pre-hooks")),
    play: rollBackMove,
  },
};
