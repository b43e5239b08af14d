// Simulation steps in which commands follow each other or a restart at once, as in a script.
import { ExtraAddon } from "./extra-addon.ts";
import { LAG_ENDS_MS } from "./outdated-nodes.ts";
import { isIdle } from "./round-trips.ts";
import type { StepKind } from "./simulation.ts";

/** The version that must run after each sequence, which starts at version 3. `settle` lets the leader catch up. */
const SEQUENCES: Readonly<Record<string, number>> = {
  "rollback-rollback": 1,
  "rollback-resume": 3,
  "rollback-resume-rollback": 2,
  "rollback-settle-resume": 3,
  "rollback-settle-resume-rollback": 2,
  "pause-rollback-unpause": 2,
  "rollback-settle-pause-resume-unpause": 3,
};
/** The time between two commands, by `Step.n`. */
const GAPS_MS: readonly number[] = [0, 20, 80, 200, 600, 1_500];
const CHECK = "Writer/quick-commands";

/** Runs one of the {@link SEQUENCES} on an extra add-on. Its version must run as soon as `keelson wait` returns, and must stay. */
const runQuickly: StepKind["play"] = async (simulation, _, { how = "", n = 0 }) => {
  if (!isIdle(simulation)) return;
  const [kind, ...verbs] = how.split("-") as [string, ...string[]];
  const addon = new ExtraAddon(simulation, CHECK, kind, kind === "chart" ? ["pre-hooks", "generated"] : []);
  for (const version of [1, 2, 3]) await addon.publish(addon.filesOf({ version, extra: version === 3 }));
  // The leader needs a moment to store the resumed version. Until then a rollback has another target: see versions.md.
  const gapMs = Math.max(GAPS_MS[n]!, how.endsWith("rollback-resume-rollback") ? 200 : 0);
  for (const verb of verbs) {
    if (verb === "settle") await simulation.settle();
    else await addon.order(verb, addon.id, ...(verb === "rollback" ? ["--yes"] : []));
    await simulation.machine.sleep(gapMs);
  }
  await addon.order("wait", addon.id, "--timeout=60s");
  for (const moment of ["after keelson wait", "later"]) {
    const { image } = (await addon.get("Deployment"))?.spec.template.spec.containers[0] ?? {};
    simulation.require(image.endsWith(`:${SEQUENCES[verbs.join("-")]}`), CHECK, `${image} runs ${moment}`);
    await simulation.settle();
  }
  await addon.run("resume", addon.id);
  await addon.remove();
  await simulation.settle(LAG_ENDS_MS);
};

/** Pauses and unpauses an add-on at several moments of a leader's start. The leader must not miss any of these commands. */
const commandDuringStart: StepKind["play"] = async (simulation, _, { how = "", n = 0 }) => {
  const { disturbed: world, machine } = simulation;
  if (!isIdle(simulation) || world.isNodeDown) return;
  const addon = new ExtraAddon(simulation, CHECK, how);
  await addon.publish(addon.filesOf());
  for (let round = 0; round < 6; round += 1) {
    const verb = round % 2 === 0 ? "pause" : "unpause";
    await world.withoutDaemons(async () => {});
    await machine.sleep(30 * round + 5 * n);
    await addon.run(verb, addon.id);
    const isPaused = JSON.stringify((await world.status())?.pauses ?? []).includes(addon.id);
    simulation.require(isPaused === (verb === "pause"), CHECK, `the leader has missed keelson ${verb}`);
  }
  await addon.remove();
  await simulation.settle(LAG_ENDS_MS);
};

export const QUICK_COMMAND_STEPS: Readonly<Record<string, StepKind>> = {
  "quick-commands": {
    weight: 1,
    hasNumber: true,
    variants: ["folder", "kustomize", "chart"].flatMap((kind) =>
      Object.keys(SEQUENCES).map((name) => `${kind}-${name}`),
    ),
    play: runQuickly,
  },
  "command-during-start": {
    law: "Writer",
    weight: 1,
    hasNumber: true,
    variants: ["folder", "chart"],
    play: commandDuringStart,
  },
};
