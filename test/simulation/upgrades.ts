// During an upgrade of Keelson, the previous release may lead at any time. It drops the stored fields that it does not know.
import { isPlain } from "./backups.ts";
import type { Step } from "./history.ts";
import type { Simulation, StepKind } from "./simulation.ts";
import { type Addon, changed } from "./source.ts";
import { change, edited } from "./source-steps.ts";

/** The leader of the disturbed run is the previous release for a while. Unless `how` is "idle", it applies an upgrade. */
async function previousLeads(simulation: Simulation, addon: Addon, { how = "" }: Step): Promise<void> {
  const { disturbed: world, machine, source } = simulation;
  const { leader } = world;
  // The previous release has its own bugs with pins, pauses and errors.
  if (machine.previous === undefined || !isPlain(simulation)) return;
  await world.stop(leader);
  world.start(leader, machine.previous);
  await simulation.settle();
  if (how !== "idle") {
    simulation.delivery = undefined;
    await change(simulation, changed(source, addon.id, { release: edited(simulation, addon, how) }), addon);
    await simulation.settle();
  }
  await world.stop(leader);
  world.start(leader);
}

export const UPGRADE_STEPS: Readonly<Record<string, StepKind>> = {
  "previous-release-leads": {
    law: "Writer",
    weight: 3,
    variants: ["idle", "version", "values", "objects"],
    play: previousLeads,
  },
};
