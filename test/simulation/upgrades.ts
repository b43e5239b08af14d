// Simulates an upgrade of Keelson itself. During an upgrade, a node that still runs the previous Keelson release may become
// the leader at any time. That leader is fenced: it must change no add-on.
import { isPlain } from "./backups.ts";
import { describeEffect } from "./effects.ts";
import type { History, Step } from "./history.ts";
import { PREVIOUS_RELEASE } from "./machine/earlier-build.ts";
import type { Simulation, StepKind } from "./simulation.ts";
import { type Addon, changed, has } from "./source.ts";
import { change, edited } from "./source-steps.ts";

const PREVIOUS_LEADS = "previous-release-leads";

/** Lets the previous release create the set, without the add-ons under test. Only a set that was converted has a fence. */
export async function beginOnPrevious(simulation: Simulation, { steps }: History): Promise<void> {
  const { disturbed: world, machine, source } = simulation;
  const isNeeded = world.program === machine.program && steps.some((step) => step.do === PREVIOUS_LEADS);
  const previous = isNeeded ? machine.programAt?.(PREVIOUS_RELEASE) : undefined;
  if (previous === undefined) return;
  world.commit([], source);
  world.deliver();
  await world.elect(world.leader);
  world.start(world.leader, previous);
  await machine.sleep(5_000);
  await world.stop(world.leader);
}

/**
 * Runs the previous Keelson release for a while on the leader of the `disturbed` cluster. Unless `how` is "idle", an add-on is
 * edited meanwhile, and that edit must wait for the current release.
 *
 * If `how` is "image", the edit has a missing image, so it is rolled back automatically. The step then reverts the files.
 */
async function previousLeads(simulation: Simulation, addon: Addon, { how = "" }: Step): Promise<void> {
  const { disturbed: world, machine, source } = simulation;
  const { leader } = world;
  // Skip the step if there are pins, pauses or errors, because a timer of theirs could end while no leader acts.
  const previous = machine.programAt?.(PREVIOUS_RELEASE);
  if (previous === undefined || world.program !== machine.program || !isPlain(simulation)) return;
  await world.stop(leader);
  world.start(leader, previous);
  await simulation.settle();
  if (how !== "idle") {
    simulation.delivery = undefined;
    await change(simulation, changed(source, addon.id, { release: edited(simulation, addon, how) }), addon);
    await simulation.settle();
  }
  const effects = simulation.effectsIn(world).map(describeEffect);
  simulation.require(effects.length === 0, "Writer/fence", `the previous release has caused ${effects.join(", ")}`);
  await world.stop(leader);
  world.start(leader);
  if (how !== "image") return;
  await simulation.settle();
  await change(simulation, source, addon);
}

export const UPGRADE_STEPS: Readonly<Record<string, StepKind>> = {
  [PREVIOUS_LEADS]: {
    law: "Writer",
    weight: 3,
    variants: ["idle", "version", "values", "objects", "image"],
    fits: (addon, how) => how !== "image" || has(addon, "auto-rollback"),
    play: previousLeads,
  },
};
