// Simulates an upgrade of Keelson itself. During an upgrade, a node that still runs the previous Keelson release may become
// the leader at any time. That leader drops any fields of the stored state that it does not know.
import { isPlain } from "./backups.ts";
import type { Step } from "./history.ts";
import { PREVIOUS_RELEASE } from "./machine/earlier-build.ts";
import type { Simulation, StepKind } from "./simulation.ts";
import { type Addon, changed, has } from "./source.ts";
import { change, edited } from "./source-steps.ts";

/**
 * Runs the previous Keelson release for a while on the leader of the `disturbed` cluster. Unless `how` is "idle", that
 * leader also upgrades an add-on.
 *
 * If `how` is "image", the upgrade has a missing image, so the leader rolls it back automatically. The step then reverts the
 * files, after the current Keelson release is the leader again.
 */
async function previousLeads(simulation: Simulation, addon: Addon, { how = "" }: Step): Promise<void> {
  const { disturbed: world, machine, source } = simulation;
  const { leader } = world;
  // Skip the step if there are pins, pauses or errors, because the previous release has its own bugs with those.
  const previous = machine.programAt?.(PREVIOUS_RELEASE);
  if (previous === undefined || !isPlain(simulation)) return;
  // It records a chart that fails to render like a revert, which makes the files of a node that is down look newer.
  const { isNodeDown } = world;
  // It can also count that chart as a part of the next change, whose prunes are then held.
  const removesObjects = how === "objects" || (has(addon, "versioned") && ["version", "image"].includes(how));
  if ((removesObjects || isNodeDown) && simulation.beliefs.hasBrokenNeighbour) return;
  await world.stop(leader);
  world.start(leader, previous);
  await simulation.settle();
  if (how !== "idle") {
    simulation.delivery = undefined;
    await change(simulation, changed(source, addon.id, { release: edited(simulation, addon, how) }), addon);
    await simulation.settle();
  }
  await world.stop(leader);
  world.start(leader);
  // The previous Keelson release deletes old revisions when it stores a new one, so earlier versions of any add-on may be
  // gone. If `how` is "idle", it stores a revision only if the extra chart (not under test) is broken. The two releases
  // compute different digests for that chart's files, so the files look changed.
  if (how !== "idle" || simulation.beliefs.hasBrokenNeighbour) simulation.beliefs.mayLackVersions = true;
  if (how !== "image") return;
  simulation.beliefs.rejectedByPrevious.add(addon.id);
  await simulation.settle();
  await change(simulation, source, addon);
  // Keep later steps from returning to a chart version that the previous release has rejected. That release identified
  // the version by its rendered objects, so it is recognized only after its pre hooks, and not at all if it has generated
  // values: see docs/guides/upgrading.md.
  if (has(addon, "generated") || has(addon, "pre-hooks")) simulation.sources.splice(-2, 1, source);
}

export const UPGRADE_STEPS: Readonly<Record<string, StepKind>> = {
  "previous-release-leads": {
    law: "Writer",
    weight: 3,
    variants: ["idle", "version", "values", "objects", "image"],
    fits: (addon, how) => how !== "image" || has(addon, "auto-rollback"),
    play: previousLeads,
  },
};
