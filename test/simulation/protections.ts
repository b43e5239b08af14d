// Simulation steps in which a user keeps Keelson from updating or deleting objects.
import { pathOf } from "./cluster.ts";
import { NEIGHBOUR } from "./effects.ts";
import { deliveryOf, tinyAddon } from "./files.ts";
import { isIdle, RETURN_MS, upgrade } from "./round-trips.ts";
import type { Simulation, StepKind } from "./simulation.ts";
import { type Addon, changed, FIRST, has, KINDS, type Layout, type Release } from "./source.ts";

const GUARDED = `${NEIGHBOUR}-guarded`;

const withPruneDisabled = (text: string, n = 0): string =>
  text.replace(
    "annotations:",
    `annotations:\n    ${n % 2 === 0 ? "keelson.dev/prune: disabled" : "helm.sh/resource-policy: keep"}`,
  );

/** Checks that a ConfigMap of an extra add-on exists exactly if it `isProtected`, and then removes both. */
async function requireKeptAndRemove(
  simulation: Simulation,
  { addon, name }: Record<"addon" | "name", string>,
  isProtected: boolean,
): Promise<void> {
  const { disturbed: world } = simulation;
  const isKept = (await world.cluster.get(pathOf("ConfigMap", name))) !== undefined;
  simulation.require(isKept === isProtected, "Truth/protection", `${name} was wrongly ${isKept ? "kept" : "deleted"}`);
  await world.cluster.delete(pathOf("ConfigMap", name));
  world.neighbours.delete(addon);
  await simulation.publishToBoth();
}

/** A ConfigMap in an extra add-on of the disturbed run. */
function guardedObject(simulation: Simulation) {
  const { disturbed: world, machine } = simulation;
  const name = `guarded-${Math.floor(machine.now())}`;
  const declare = (...more: readonly string[]): Promise<void> => {
    world.neighbours.set(GUARDED, { [`addons/${GUARDED}.yaml`]: [tinyAddon(GUARDED, name), ...more].join("---\n") });
    return simulation.publishToBoth();
  };
  const requireKept = (isProtected = true) => requireKeptAndRemove(simulation, { addon: GUARDED, name }, isProtected);
  return { text: tinyAddon(name, "1"), declare, requireKept };
}

/**
 * Protects an object of an extra add-on in one change, and removes it in the next. A pause or a dependency keeps the
 * protection from reaching the cluster, but the object must not be deleted.
 * `n` chooses who sees the removal: the daemon, a new one or `keelson apply`.
 */
const protectWhilePaused: StepKind["play"] = async (simulation, _, { how, n = 0 }) => {
  const { disturbed: world, machine } = simulation;
  if (!isIdle(simulation) || world.nodes.some(({ isDown }) => isDown)) return;
  const { text, declare, requireKept } = guardedObject(simulation);
  await declare(text);
  if (how !== "waiting") await world.keelson(["pause", GUARDED]);
  await machine.sleep(1_000);
  await declare(
    how === "mode"
      ? text.replace("Reconcile", "EnsureExists")
      : withPruneDisabled(
          how === "waiting" ? text.replace("annotations:", "annotations:\n    keelson.dev/after: nothing") : text,
          n,
        ),
  );
  const remove = async (): Promise<void> => {
    await declare();
    await world.keelson(["unpause", GUARDED]);
    if (n % 3 === 2) await world.keelson(["apply", "--yes"], world.leader);
  };
  await (n % 3 === 0 ? remove() : world.withoutDaemons(remove));
  await simulation.settle();
  await requireKept();
};

/**
 * Protects an object of an extra add-on, and removes it. A rollback to before the protection declares it again for a while. The
 * resume must not delete it. If the protection is `reverted` instead, a later removal must delete it.
 */
const rollBackProtection: StepKind["play"] = async (simulation, _, { how }) => {
  if (!isIdle(simulation)) return;
  const { disturbed: world } = simulation;
  const { text, declare, requireKept } = guardedObject(simulation);
  await declare(text);
  const revision = String((await world.status())?.revision);
  await declare(withPruneDisabled(text));
  const isReverted = how === "reverted";
  if (!isReverted) await declare();
  for (const args of [
    ["rollback", GUARDED, revision, "--yes"],
    ["resume", GUARDED],
  ]) {
    const { code, err } = await simulation.order(world, args);
    simulation.require(code === 0, "Truth/protection", `keelson ${args.join(" ")}: ${err}`);
    await simulation.settle();
    if (isReverted) await declare(text);
  }
  await declare();
  await requireKept(!isReverted);
};

/**
 * Installs an extra add-on of the kind in `how`, protects one of its objects, and then removes that object. Meanwhile the obstacle
 * in `how` keeps both versions from becoming active. The object must stay, unless the protection was reverted first (`n` ≥ 3).
 */
const protectInactiveVersion: StepKind["play"] = async (simulation, _, { how = "", n = 0 }) => {
  const { disturbed: world, machine } = simulation;
  if (!isIdle(simulation) || world.nodes.some(({ isDown }) => isDown)) return;
  const [[kind, obstacle], id] = [how.split("-"), `${NEIGHBOUR}-${Math.floor(machine.now())}`];
  const addon = { id, kind, traits: ["pre-hooks"] } as Addon;
  const declare = async (release: Partial<Release>, isProtected = false): Promise<void> => {
    const source = changed(simulation.source, id, { release: { ...FIRST.release, ...release } });
    const files = Object.entries(deliveryOf(addon, source, world.layoutOf(addon), String).files);
    const edit = (text: string): string =>
      isProtected ? text.replace(/-extra\n[\s\S]*/, (rest) => withPruneDisabled(rest, n)) : text;
    world.neighbours.set(id, Object.fromEntries(files.map(([path, text]) => [path, edit(text)])));
    const publish = async (): Promise<void> => {
      await simulation.publish(world);
      if (n % 3 === 2) await world.keelson(["apply", "--yes"], world.leader);
    };
    await (n % 3 === 0 ? publish() : world.withoutDaemons(publish));
    await simulation.settle();
  };
  const run = async (...args: readonly string[]): Promise<void> => {
    const { code, err } = await simulation.order(world, args);
    simulation.require(code === 0, "Truth/protection", `keelson ${args.join(" ")}: ${err}`);
    await simulation.settle();
  };
  await declare({});
  const rollback = ["rollback", id, String((await world.status())?.revision), "--yes"];
  if (obstacle === "pause") await run("pause", id);
  if (obstacle === "pin") await run(...rollback);
  await declare({ flaw: obstacle === "hook" ? "pre-fails" : undefined }, true);
  if (n >= 3) await declare({}).then(() => simulation.settle(RETURN_MS));
  await declare({ extra: false });
  if (obstacle !== "hook") await run(obstacle === "pin" ? "resume" : "unpause", id);
  // A rollback declares the held object again, which must not end the hold.
  if (n < 3) for (const args of [rollback, ["resume", id]]) await run(...args);
  await requireKeptAndRemove(simulation, { addon: id, name: `${id}-extra` }, n < 3);
};

/**
 * Installs an extra chart whose template builds its names, and protects one ConfigMap. An upgrade must still delete the other
 * ConfigMap of that template. If `n` is odd, the chart is paused meanwhile.
 */
const dropBesideProtected: StepKind["play"] = async (simulation, _, { n = 0 }) => {
  if (!isIdle(simulation)) return;
  const { disturbed: world, machine } = simulation;
  const id = `${NEIGHBOUR}-${Math.floor(machine.now())}`;
  const [addon, template] = [{ id, kind: "chart", traits: [] } as const, `addons/${id}/chart/templates/objects.yaml`];
  for (const extra of [true, false]) {
    const source = changed(simulation.source, id, { release: { ...FIRST.release, extra } });
    const { files } = deliveryOf(addon, source, world.layoutOf(addon), String);
    const text = withPruneDisabled(files[template]!, n).replaceAll(`name: ${id}`, "name: {{ .Release.Name }}");
    world.neighbours.set(id, { ...files, [template]: text });
    await simulation.publishToBoth();
    if (n % 2 === 1) await world.keelson([extra ? "pause" : "unpause", id]);
    await simulation.settle();
  }
  await requireKeptAndRemove(simulation, { addon: id, name: `${id}-extra` }, false);
  await requireKeptAndRemove(simulation, { addon: id, name: `${id}-config` }, true);
};

/**
 * Upgrades a chart. In the disturbed run it is EnsureExists meanwhile, so the upgrade reaches its objects only when it becomes
 * Reconcile again. The same hooks must run.
 */
const upgradeWhileEnsured: StepKind["play"] = async (simulation, addon, { how, n = 0 }) => {
  if (!isIdle(simulation)) return;
  const { disturbed: world } = simulation;
  const setMode = (mistake: "mode" | undefined): Promise<void> => {
    world.layouts.set(addon.id, { ...world.layoutOf(addon), mistake });
    return simulation.publishToBoth();
  };
  await setMode("mode");
  // `apply --wait` would rightly exit with 0 while the earlier version runs: see laws.md.
  simulation.delivery = undefined;
  await upgrade(simulation, addon, how!);
  const restarts = n % 2 === 1 && !world.nodes.some(({ isDown }) => isDown);
  if (restarts) await world.withoutDaemons(() => simulation.settle(1_000));
  await simulation.settle();
  await setMode(undefined);
};

/**
 * Installs an extra chart as EnsureExists, and takes it through the versions in `how`: `E2` is version 2 as EnsureExists, and
 * `R2` as Reconcile. Its migration must run, and its password change, exactly if a Reconcile version replaces another version.
 */
const switchModes: StepKind["play"] = async (simulation, _, { how = "" }) => {
  if (!isIdle(simulation)) return;
  const { disturbed: world, machine } = simulation;
  const id = `${NEIGHBOUR}-${Math.floor(machine.now())}`;
  const addon: Addon = { id, kind: "chart", traits: ["generated", "pre-hooks"] };
  const install = async ([mode, version]: string): Promise<readonly unknown[]> => {
    const source = changed(simulation.source, id, { release: { ...FIRST.release, version: Number(version) } });
    const layout: Layout = { ...world.layoutOf(addon), mistake: mode === "E" ? "mode" : undefined };
    world.neighbours.set(id, deliveryOf(addon, source, layout, String).files);
    await simulation.publishToBoth();
    const paths = [pathOf("Secret", `${id}-generated`), pathOf("Job", `${id}-migrate`)];
    const [secret, job] = await Promise.all(paths.map((path) => world.cluster.get(path)));
    return [secret?.data.password, job?.metadata.uid];
  };
  let [running, before] = ["R1", await install("E1")];
  for (const next of how.split("-")) {
    const [after, isUpgrade] = [await install(next), next.startsWith("R") && next !== running];
    const isRight = after.every((each, at) => (each !== before[at]) === isUpgrade);
    simulation.require(
      isRight,
      "Undo/mode",
      `from ${running} to ${next}, password and hook went from ${before} to ${after}`,
    );
    [running, before] = [isUpgrade ? next : running, after];
  }
  world.neighbours.delete(id);
  await simulation.publishToBoth();
};

/** Every sequence of four versions that ends with Reconcile. */
const MODE_SEQUENCES: readonly string[] = [1, 2, 3].reduce(
  (tails) => ["E1", "E2", "E3", "R1", "R2"].flatMap((head) => tails.map((tail) => `${head}-${tail}`)),
  ["R1", "R2"],
);

export const PROTECTION_STEPS: Readonly<Record<string, StepKind>> = {
  "protect-while-paused": {
    weight: 1,
    hasNumber: true,
    variants: ["mode", "annotation", "waiting"],
    play: protectWhilePaused,
  },
  "protect-inactive-version": {
    weight: 1,
    hasNumber: true,
    variants: [...KINDS.flatMap((kind) => [`${kind}-pin`, `${kind}-pause`]), "chart-hook"],
    play: protectInactiveVersion,
  },
  "drop-beside-protected": { weight: 1, hasNumber: true, play: dropBesideProtected },
  "roll-back-protection": { weight: 1, variants: ["removed", "reverted"], play: rollBackProtection },
  "switch-modes": { weight: 1, variants: MODE_SEQUENCES, play: switchModes },
  "upgrade-while-ensured": {
    weight: 1,
    hasNumber: true,
    variants: ["version", "values"],
    // An EnsureExists chart keeps the objects that an upgrade drops, and does not replace its Job.
    fits: (addon) => addon.kind === "chart" && !has(addon, "versioned") && !has(addon, "job"),
    play: upgradeWhileEnsured,
  },
};
