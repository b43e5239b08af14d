// Simulation steps in which a node with outdated files leads while a user runs commands.
import { COMMAND_STEPS } from "./command-steps.ts";
import { ExtraAddon } from "./extra-addon.ts";
import { hasOutdatedNode, LAG_ENDS_MS, lag } from "./outdated-nodes.ts";
import { isIdle } from "./round-trips.ts";
import type { Simulation, StepKind } from "./simulation.ts";

const CHECK = "Writer/rollback-target";

/** Runs `act` while the node that is down leads, and then updates that node. */
async function whileLagging(simulation: Simulation, act: () => Promise<unknown>): Promise<void> {
  const { offline } = simulation;
  simulation.offline = undefined;
  await lag(simulation, 0, () => act().then(() => simulation.settle()));
  simulation.offline = offline;
  await simulation.settle();
}

/** Plays the command step in `how`, under an outdated leader if there can be one. Leaves a node down for the next such step. */
const commandDuringLag: StepKind["play"] = async (simulation, addon, { how = "", ...step }) => {
  const [name = "", variant = ""] = how.split("/");
  const act = (): Promise<unknown> => COMMAND_STEPS[name]!.play(simulation, addon, { ...step, how: variant });
  // Commands accept the name of a removed add-on if the leader's files still have it: see high-availability.md.
  const isNameGone =
    simulation.running(addon) === undefined && !["rollback", "rollback-set", "resume/all"].includes(how);
  await (hasOutdatedNode(simulation) && !isNameGone ? whileLagging(simulation, act) : act());
  if (!simulation.disturbed.isNodeDown) await lag(simulation, 0);
};

/**
 * Upgrades an extra add-on twice while a node is down. A rollback, its resume and another rollback must end at the version in
 * between. The outdated node leads from the first command, or from the second if `n` is odd.
 */
const renewDuringLag: StepKind["play"] = async (simulation, _, { how = "", n = 0 }) => {
  if (!isIdle(simulation) || simulation.disturbed.isNodeDown) return;
  const addon = new ExtraAddon(simulation, CHECK, how, how === "chart" ? ["pre-hooks", "generated"] : []);
  const rollBack = (): Promise<void> => addon.run("rollback", addon.id, "--yes");
  await addon.publish(addon.filesOf({ version: 1 }));
  await lag(simulation, 0);
  for (const version of [2, 3]) await addon.publish(addon.filesOf({ version }));
  if (n % 2 === 1) await rollBack();
  await whileLagging(simulation, async () => {
    if (n % 2 === 0) await rollBack();
    await addon.run("resume", addon.id);
    await rollBack();
  });
  const { image } = (await addon.get("Deployment"))?.spec.template.spec.containers[0] ?? {};
  simulation.require(image.endsWith(":2"), CHECK, `${image} runs after the second rollback`);
  await addon.run("resume", addon.id);
  await addon.remove();
  await simulation.settle(LAG_ENDS_MS);
};

export const LAGGING_COMMAND_STEPS: Readonly<Record<string, StepKind>> = {
  "command-during-lag": {
    weight: 4,
    hasNumber: true,
    variants: ["rollback", "rollback-set", "resume/addon", "resume/all", "pause-or-unpause", "refresh", "retry"],
    fits: (addon, how) => COMMAND_STEPS[how]?.fits?.(addon, "") !== false,
    play: commandDuringLag,
  },
  "renew-during-lag": {
    law: "Writer",
    weight: 1,
    hasNumber: true,
    variants: ["folder", "kustomize", "chart"],
    play: renewDuringLag,
  },
};
