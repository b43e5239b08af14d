// A simulation step in which another add-on replaces an object that a package drops.
import { NEIGHBOUR } from "./effects.ts";
import { tinyAddon } from "./files.ts";
import type { Step } from "./history.ts";
import { isIdle } from "./round-trips.ts";
import type { Simulation, StepKind } from "./simulation.ts";
import { type Addon, changed, isPackage } from "./source.ts";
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

export const REPLACEMENTS: Readonly<Record<string, StepKind>> = {
  "replace-with-errors": {
    weight: 1,
    variants: ["following", "paused", "emptied"],
    fits: isPackage,
    hasNumber: true,
    play: replaceWithErrors,
  },
};
