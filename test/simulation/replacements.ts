// Simulation steps in which one add-on drops an object, and another adds its replacement.
import { NEIGHBOUR } from "./effects.ts";
import { ADDON, TASK, tinyAddon } from "./files.ts";
import type { Step } from "./history.ts";
import { isIdle, upgrade } from "./round-trips.ts";
import type { Simulation, StepKind } from "./simulation.ts";
import { type Addon, changed, has, isPackage } from "./source.ts";
import { change, edited } from "./source-steps.ts";

const SUCCESSOR = `${NEIGHBOUR}-successor`;

/**
 * One change drops a package's ConfigMap and adds its replacement in a file with a syntax error. The next edits fix the syntax,
 * but the API server rejects the replacement. The old ConfigMap must stay until the replacement exists. If `how` is "paused",
 * the package is upgraded only after those edits. If it is "emptied", the file is empty for a while before them.
 */
async function replaceWithErrors(simulation: Simulation, addon: Addon, { how, n = 0 }: Step): Promise<void> {
  const { source, worlds } = simulation;
  if (!isIdle(simulation) || !source.addons[addon.id]!.release.extra) return;
  const old = `ConfigMap/${addon.id}-extra`;
  const valid = tinyAddon(SUCCESSOR, "1");
  const write = (text: string): void => {
    for (const world of worlds) world.neighbours.set(SUCCESSOR, { [`addons/${SUCCESSOR}.yaml`]: text });
  };
  if (how === "paused") await simulation.command(["pause", "ADDON"], addon);
  write(`${valid}typo: [\n`);
  await change(simulation, changed(source, addon.id, { release: edited(simulation, addon, "objects") }), addon);
  await simulation.settle();
  if (how === "emptied") {
    write("");
    await simulation.publishToBoth();
  }
  for (let attempt = 0; attempt <= n % 3; attempt += 1) {
    write(valid.replace("{value:", `{"invalid key ${attempt}":`));
    await simulation.publishToBoth();
  }
  if (how === "paused") await simulation.command(["unpause", "ADDON"], addon);
  await simulation.settle();
  for (const { name, cluster } of worlds) {
    const message = `${name}: ${old} was deleted, although its replacement was rejected`;
    simulation.require(cluster.effects.live(old) !== undefined, "Truth/replacement", message);
  }
  write(valid);
  await simulation.publishToBoth();
  for (const world of worlds) world.neighbours.delete(SUCCESSOR);
  await simulation.publishToBoth();
}

/**
 * One change removes another add-on, and fixes an add-on that was rolled back automatically. The fix adds objects, which may
 * be the replacement. They must exist before anything of the removed add-on is deleted.
 */
async function replaceWithFix(simulation: Simulation, addon: Addon): Promise<void> {
  if (!isIdle(simulation)) return;
  const { worlds } = simulation;
  const text = tinyAddon("replaced", "1").replace(`${ADDON}: other`, `${ADDON}: ${TASK}`);
  simulation.touch(TASK);
  for (const world of worlds) world.neighbours.set("replaced", { "addons/replaced.yaml": text });
  await simulation.publishToBoth();
  await upgrade(simulation, addon, "image");
  for (const world of worlds) world.neighbours.delete("replaced");
  await upgrade(simulation, addon, "version");
  const added = `ConfigMap/${addon.id}-a${simulation.source.addons[addon.id]!.release.version}-extra`;
  for (const { name, cluster } of worlds) {
    const last = cluster.effects.all.findLast(({ key }) => key === added || key === "ConfigMap/replaced");
    const message = `${name}: ConfigMap/replaced must be deleted after ${added} is created`;
    simulation.require(last?.what === "deleted", "Truth/replacement", message);
  }
}

export const REPLACEMENTS: Readonly<Record<string, StepKind>> = {
  "replace-with-fix": {
    weight: 1,
    fits: (addon) => has(addon, "auto-rollback") && has(addon, "versioned") && addon.after === undefined,
    play: replaceWithFix,
  },
  "replace-with-errors": {
    weight: 1,
    variants: ["following", "paused", "emptied"],
    fits: isPackage,
    hasNumber: true,
    play: replaceWithErrors,
  },
};
