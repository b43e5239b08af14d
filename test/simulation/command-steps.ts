// Simulation steps that run Keelson commands with side effects, or change the cluster as another client would. Each step
// happens in both simulated clusters: the one with disturbances, such as failovers, and the one without.
import { isPlain } from "./backups.ts";
import { CRDS, pathOf, SYSTEM } from "./cluster.ts";
import { awaitsAdoption, wasUninstalled } from "./deletions.ts";
import { describeEffect } from "./effects.ts";
import { crdOf, MONITORING, TOKEN } from "./files.ts";
import { checkWait } from "./outputs.ts";
import type { Simulation, StepKind } from "./simulation.ts";
import { type Addon, has, isPackage, ownedBy, releaseOf, stampOf } from "./source.ts";
import type { World } from "./world.ts";

/** Runs `keelson VERB ADDON`. Returns its output in the undisturbed run, or undefined if it failed. */
async function order(
  simulation: Simulation,
  addon: Addon,
  verb: string,
  ...flags: readonly string[]
): Promise<string | undefined> {
  const waiting = verb === "unpause" ? waitingForObjectsOf(simulation, addon) : [];
  const { code, out } = await simulation.command([verb, "ADDON", ...flags], addon);
  if (code === 0) simulation.beliefs.commanded(verb, addon.id);
  if (code === 0 && verb !== "pause") simulation.touch(addon.id, ...waiting);
  return code === 0 ? out : undefined;
}

/** The unpinned add-ons that do not run their files, which declare an object that this add-on once had. Its pause keeps that. */
function waitingForObjectsOf(simulation: Simulation, { id }: Addon): readonly string[] {
  const { addons, beliefs, source, sources } = simulation;
  const heirs = sources.flatMap((each) => ownedBy(each, id)).map((name) => source.owners[name]);
  return addons
    .filter((each) => heirs.includes(each.id) && !beliefs.isPinned(each.id) && !simulation.runsCleanly(each))
    .map((each) => each.id);
}

/** An add-on keeps at most this many versions. */
const MAX_VERSIONS = 10;

/**
 * A slow copy, a lent object or encrypted values give the add-on further versions in the disturbed run. Each takes a rollback
 * of its own, so the user repeats the command until it reaches the workload.
 */
async function repeatRollback(simulation: Simulation, addon: Addon): Promise<void> {
  const { calm, disturbed } = simulation;
  const keys = [`Deployment/${addon.id}`, `ConfigMap/${addon.id}-config`];
  const hasChanged = (world: World): boolean => simulation.effectsIn(world).some(({ key }) => keys.includes(key));
  for (let count = 1; count < MAX_VERSIONS && hasChanged(calm) && !hasChanged(disturbed); count += 1) {
    // The last rollback may have declared objects again, which the next one then removes.
    simulation.deletions.checkPromises(disturbed);
    simulation.deletions.note(disturbed, (await disturbed.status())?.held);
    await simulation.order(disturbed, ["rollback", disturbed.nameOf(addon), "--yes"]);
    await simulation.settle();
  }
}

/** The changed values in a rollback's preview, and the version stamp and replicas of the objects that it creates. */
function changesIn(preview: string): string | undefined {
  return preview.match(/^ *[-+] (?: *(?:example\.test\/stamp|replicas): )?\S+$/gm)?.join();
}

async function rollback(simulation: Simulation, addon: Addon): Promise<void> {
  // A chart that once ran in a mistyped namespace has an extra version in the disturbed run, so the two runs could roll back
  // to different versions.
  if (simulation.beliefs.misplaced.has(addon.id)) return;
  // Skip a pinned add-on that was once uninstalled, because Keelson may have deleted the revisions with its earlier
  // versions.
  if (simulation.beliefs.isPinned(addon.id) && wasUninstalled(simulation.calm, addon)) return;
  // The disturbed run may have further versions, and so a target that the calm one lacks. It may also lack one, because the
  // earlier versions of a pinned or uninstalled add-on expire.
  const { beliefs, calm } = simulation;
  const [preview, other] = await simulation.both((world) =>
    world.keelson(["rollback", world.nameOf(addon), "--dry-run"]),
  );
  const mayBeExpired = beliefs.isPinned(addon.id) || wasUninstalled(calm, addon);
  if (preview!.code !== 0 || (mayBeExpired && /expired|no earlier|history has no add-on/.test(other!.err))) return;
  // Each leader restores only the versions that it had in memory, so the runs may have different targets.
  if (beliefs.hasLostVersions && changesIn(preview!.out) !== changesIn(other!.out)) return;
  const ran = new Set(
    simulation.calm.cluster.effects.all.flatMap((each) => (each.addon === addon.id ? each.stamp : [])),
  );
  const out = await order(simulation, addon, "rollback", "--yes");
  await simulation.settle();
  await repeatRollback(simulation, addon);
  const running = simulation.running(addon);
  const isKnown = running === undefined || ran.has(running);
  simulation.require(isKnown, "Truth/rollback-target", `rollback ${addon.id} went to ${running}, which never ran`);
  const hooks = simulation
    .effectsIn(simulation.calm)
    .filter((each) => each.addon === addon.id && each.what === "succeeded" && !each.key.endsWith("-job"));
  simulation.require(hooks.length === 0, "Truth/rollback-hooks", `a rollback ran ${hooks.map(describeEffect)}`);
  const undone = simulation
    .effectsIn(simulation.calm)
    .filter((each) => each.addon === addon.id && each.what !== "started");
  const isTrue = !out?.includes("nothing is undone") || undone.length === 0;
  simulation.require(isTrue, "Truth/rollback-output", `${out}But: ${undone.map(describeEffect).join(", ")}`);
}

/** Rolls all add-ons back to a revision that is still stored in both runs of the simulation. */
async function rollbackSet(simulation: Simulation, back: number): Promise<void> {
  const { beliefs, worlds, addons } = simulation;
  const revisions = beliefs.revisions.at(-2 - back);
  // Skip the rollback while the disturbed run's extra chart, which is not under test, is broken. A later `keelson resume`
  // would apply the changes of all add-ons together. The broken chart would then delay the other add-ons' deletions, in that
  // run only.
  if (revisions === undefined || beliefs.hasBrokenNeighbour) return;
  const revisionIn = (world: World): string => String(revisions[worlds.indexOf(world)]);
  const previews = await simulation.both((world) => world.keelson(["rollback", revisionIn(world), "--dry-run"]));
  if (previews.some(({ code }) => code !== 0)) return;
  for (const { code, err } of await simulation.both((world) =>
    simulation.order(world, ["rollback", revisionIn(world), "--yes"]),
  ))
    simulation.require(code === 0, "Prediction/rollback", `the preview succeeded, but the rollback failed: ${err}`);
  beliefs.isSetPinned = true;
  simulation.touch(...addons.map(({ id }) => id));
}

/**
 * Rolls an add-on back to the oldest version that `keelson history` lists. Does so only if `--dry-run` shows the same
 * changes in both runs of the simulation.
 */
async function rollbackFar(simulation: Simulation, addon: Addon): Promise<void> {
  const targets = await simulation.both(async (world) => {
    const { code, out } = await world.keelson(["history", world.nameOf(addon), "-o", "json"]);
    const rows: { revision: number; outcome: string }[] = code === 0 ? JSON.parse(out).revisions : [];
    const revision = rows.find(({ outcome }) => outcome === "superseded")?.revision.toString() ?? "";
    if (revision === "") return { revision, changes: undefined };
    const preview = await world.keelson(["rollback", world.nameOf(addon), revision, "--dry-run"]);
    return { revision, changes: preview.code === 0 ? changesIn(preview.out) : undefined };
  });
  if (targets[0]!.changes === undefined || targets[0]!.changes !== targets[1]!.changes) return;
  for (const [at, world] of simulation.worlds.entries()) {
    const { code, err } = await world.keelson(["rollback", world.nameOf(addon), targets[at]!.revision, "--yes"]);
    simulation.require(code === 0, "Prediction/rollback", `the preview succeeded, but the rollback failed: ${err}`);
  }
  simulation.beliefs.commanded("rollback", addon.id);
  simulation.touch(addon.id);
}

/** Checks that a retry only restarts the failed hook, and has no other effect on the add-on. */
async function checkRetry(simulation: Simulation, addon: Addon, how: string): Promise<void> {
  await simulation.settle();
  const effects = simulation
    .effectsIn(simulation.calm)
    .filter((each) => each.addon === addon.id && each.what !== "started");
  simulation.require(effects.length === 0, "Truth/retry", `${how}: ${effects.map(describeEffect).join(", ")}`);
}

/**
 * Whether Keelson may fail to recognize the add-on by its current name. This happens if a rolled-back add-on's folder was
 * renamed while its files do not parse: Keelson then cannot match the new folder to the add-on.
 */
function hasLostName({ source, beliefs, disturbed }: Simulation, addon: Addon): boolean {
  const isRolledBack = beliefs.isPinned(addon.id) || beliefs.isRejected(source, addon.id);
  // `nameOf` alone is not enough, because it returns the former name after a rollback to a revision with that name.
  const isRenamed =
    !isPackage(addon) && [disturbed.nameOf(addon), disturbed.layoutOf(addon).folder].some((name) => name !== addon.id);
  return source.addons[addon.id]!.hasTypo === true && isRolledBack && isRenamed;
}

/** The commands that the add-on's status suggests in each run. */
function readAdvice(simulation: Simulation, addon: Addon): Promise<readonly { purpose: string; args: string[] }[][]> {
  return simulation.both(async (world) => {
    const { out } = await world.keelson(["status", world.nameOf(addon)]);
    // If the status warns "Fix the source first", ignore its prune command: a real user would not confirm that deletion.
    const text = out.includes("Fix the source first") ? out.replace(/^.*keelson prune.*$/gm, "") : out;
    return [...text.matchAll(/^ *(To [^:\n]+): +keelson (.+)$/gm)].map(([, purpose = "", line = ""]) => ({
      purpose,
      args: line
        .split(/ +/)
        .map((word) => (word === "." ? world.directoryOf(world.checkout) : word.replaceAll("'", ""))),
    }));
  });
}

/** Runs one of the commands that the status suggests, as printed. */
async function followAdvice(simulation: Simulation, addon: Addon, pick: number): Promise<void> {
  if (hasLostName(simulation, addon)) return;
  const advice = await readAdvice(simulation, addon);
  const chosen = advice[0]![pick % advice[0]!.length];
  if (chosen === undefined) return;
  const commands = advice.map((own) =>
    own.find(({ purpose, args }) => purpose === chosen.purpose && args.length === chosen.args.length),
  );
  // The two statuses may differ. A command in only one run would be a disturbance that no law allows.
  if (commands.includes(undefined)) return;
  const [verb = ""] = chosen.args;
  const codes = await simulation.both(async (world) => {
    const { args } = commands[simulation.worlds.indexOf(world)]!;
    const { code, err } = await world.keelson(args);
    // Accept the expected non-zero exit codes:
    // - `plan` uses them to report changes and errors.
    // - `prune` exits with 1 until the deletion is confirmed.
    // - `rollback` rejects a version that needs an API which the cluster no longer serves.
    const isRefused = verb === "rollback" && err.includes("no longer serves");
    const works = code === 0 || verb === "plan" || (verb === "prune" && code === 1) || isRefused;
    simulation.require(
      works,
      "Truth/advice",
      `${world.name}: "${chosen.purpose}: keelson ${args.join(" ")}" exits with ${code}: ${err}`,
    );
    return code;
  });
  if (codes[0] !== 0 || ["plan", "status", "history"].includes(verb)) return;
  simulation.beliefs.commanded(verb, addon.id);
  if (verb === "resume" && chosen.args.length === 1) resumedAll(simulation);
  simulation.touch(addon.id);
  if (/retry/i.test(chosen.purpose) && verb !== "resume")
    await checkRetry(simulation, addon, `${chosen.purpose}: keelson ${verb}`);
}

function resumedAll(simulation: Simulation): void {
  simulation.beliefs.isSetPinned = false;
  for (const { id } of simulation.addons) {
    simulation.beliefs.commanded("resume", id);
    if (!simulation.source.addons[id]!.isRemoved) for (const world of simulation.worlds) world.removedAs.delete(id);
  }
  simulation.touch(...simulation.addons.map(({ id }) => id));
}

/**
 * Changes an object manually. Checks that the drift is reverted, and that `keelson audit` does not reveal an encrypted
 * value.
 */
async function drift(simulation: Simulation, addon: Addon, how: string): Promise<void> {
  const { beliefs, disturbed, source } = simulation;
  const name = `${addon.id}-config`;
  const running = simulation.running(addon);
  const { isRemoved, hasTypo } = source.addons[addon.id]!;
  if (
    running !== stampOf(source, addon.id) ||
    releaseOf(running).flaw ||
    isRemoved ||
    hasTypo ||
    beliefs.paused.has(addon.id)
  )
    return;
  // Skip the ConfigMap if it is waiting to be pruned, because Keelson does not revert drift in such an object. This can
  // happen after all add-ons were rolled back to a revision without the ConfigMap.
  if ((await simulation.calm.status())?.held.objects.some(({ object }) => object.name === name)) return;
  const path = pathOf("ConfigMap", name);
  await simulation.both(({ cluster }) =>
    how === "delete" ? cluster.delete(path) : cluster.patch(path, { data: { token: "by hand" } }),
  );
  simulation.touch(addon.id);
  await simulation.settle(3_000);
  for (const { cluster, name: world } of simulation.worlds) {
    const token = cluster.effects.live(`ConfigMap/${name}`)?.data.token;
    simulation.require(
      token !== undefined && token !== "by hand",
      "Truth/drift",
      `${world}: the drift of ${name} stays`,
    );
  }
  if (disturbed.layoutOf(addon).values !== "encrypted" || beliefs.isPinned(addon.id)) return;
  const { out } = await disturbed.keelson(["audit", "--since=5s", `--object=${name}`, "-o", "json"], disturbed.leader);
  simulation.require(!out.includes(TOKEN), "Truth/masking", `keelson audit shows an encrypted value of ${name}`);
}

export const COMMAND_STEPS: Readonly<Record<string, StepKind>> = {
  rollback: { weight: 8, play: rollback },
  "rollback-far": { weight: 2, play: rollbackFar },
  "rollback-set": { weight: 1, hasNumber: true, play: (simulation, _, { n }) => rollbackSet(simulation, n! % 2) },
  resume: {
    weight: 5,
    variants: ["addon", "all"],
    play: async (simulation, addon, { how }) => {
      if (how === "all" && (await simulation.command(["resume"])).code === 0) resumedAll(simulation);
      if (how === "addon" && !hasLostName(simulation, addon)) await order(simulation, addon, "resume");
    },
  },
  "pause-or-unpause": {
    weight: 4,
    isToggle: true,
    play: async (simulation, addon) => {
      if (!simulation.beliefs.paused.has(addon.id)) await order(simulation, addon, "pause", "--for=20d");
      else if (!hasLostName(simulation, addon)) await order(simulation, addon, "unpause");
    },
  },
  refresh: {
    weight: 1,
    fits: isPackage,
    variants: ["new-passwords", "plain"],
    play: (simulation, addon, { how }) =>
      order(simulation, addon, "refresh", ...(how === "plain" ? [] : ["--new-passwords", "--yes"])),
  },
  retry: {
    weight: 2,
    play: async (simulation, addon) => {
      const wasRejected = simulation.beliefs.isRejected(simulation.source, addon.id);
      if ((await order(simulation, addon, "retry")) !== undefined && !wasRejected)
        await checkRetry(simulation, addon, "keelson retry");
    },
  },
  advice: { weight: 5, hasNumber: true, play: (simulation, addon, { n }) => followAdvice(simulation, addon, n!) },
  prune: {
    weight: 3,
    play: async (simulation, addon) => {
      // Act like a careful user, and read the list of `keelson prune` first. Do not confirm it if it has a warning. Also do
      // not confirm it if it lists an object that moves between add-ons.
      const lists = await simulation.both((world) => world.keelson(["prune", world.nameOf(addon)]));
      if (!lists.some(({ out }) => /\/(claim|settings|late)\b|StorageClass settings\b|Fix the source first/.test(out)))
        await order(simulation, addon, "prune", "--yes");
    },
  },
  adopt: {
    weight: 2,
    fits: ({ kind }) => kind === "chart",
    play: async (simulation, addon) => {
      const { message } = (await simulation.calm.status())?.addons?.find(({ name }) => name === addon.id) ?? {};
      if (!awaitsAdoption(simulation, addon, message)) return;
      for (const { code, err } of await simulation.both((world) => world.keelson(["adopt", `helm/${addon.id}`])))
        simulation.require(code === 0, "Truth/advice", `keelson adopt exits with ${code}: ${err}`);
      simulation.touch(addon.id);
    },
  },
  fsck: {
    weight: 1,
    play: (simulation) => simulation.both((world) => world.keelson(["fsck", "--fix"])),
  },
  wait: { weight: 2, play: (simulation, addon) => simulation.both((world) => checkWait(simulation, world, addon)) },
  drift: {
    weight: 3,
    variants: ["edit", "delete"],
    play: (simulation, addon, { how }) => drift(simulation, addon, how!),
  },
  "api-comes-or-goes": {
    weight: 4,
    play: (simulation) => {
      for (const { id } of simulation.addons.filter((each) => has(each, "capabilities"))) {
        // Allow the add-ons that depend on a paused chart to change in this step. The API change makes Keelson render the
        // chart again. If the chart's live objects match the new render, the chart is in sync, and the dependent add-ons
        // stop waiting for it.
        const dependents = simulation.addons.filter(({ after }) => after === id && simulation.beliefs.paused.has(id));
        simulation.touch(...dependents.map((each) => each.id));
      }
      return simulation.both(async ({ cluster }) => {
        const path = `${CRDS}/monitors.${MONITORING}`;
        await ((await cluster.get(path)) ? cluster.delete(path) : cluster.apply(path, crdOf(MONITORING, "Monitor")));
      });
    },
  },
  "lose-state": {
    weight: 1,
    variants: ["back-at-once", "back-later", "back-with-pause", "back-with-restart"],
    play: async (simulation, _, { how }) => {
      const { beliefs, machine } = simulation;
      beliefs.revisions.length = 0;
      beliefs.hasLostVersions = true;
      const { pins = [], hold } = (await simulation.calm.status()) ?? {};
      for (const addon of simulation.addons) {
        const isPinned = hold !== undefined || pins.some((pin) => pin.addon?.startsWith(addon.id));
        const isEarlier = simulation.running(addon) !== stampOf(simulation.source, addon.id);
        if (simulation.source.addons[addon.id]!.isRemoved && isEarlier && !isPinned)
          beliefs.removedAtLoss.add(addon.id);
      }
      beliefs.hasLostUnapplied ||= !isPlain(simulation);
      await simulation.both(async (world) => {
        await world.cluster.delete(`/api/v1/namespaces/${SYSTEM}`);
        while ((await world.cluster.get(`/api/v1/namespaces/${SYSTEM}`))?.metadata.deletionTimestamp)
          await machine.sleep(5);
        if (how === "back-later") await machine.sleep(2_000);
        await world.cluster.createNamespace(SYSTEM);
        await world.restoreValues();
        if (world === simulation.calm) return;
        // By then the leader's watches have reported the deletion, but it has not stored anything again.
        if (how === "back-with-restart") await machine.sleep(100).then(() => world.withoutDaemons(async () => {}));
        const gaveUp = world.lastLogLines.filter((line) => line.includes("may be lost: stopped"));
        simulation.require(gaveUp.length === 0, "Truth/lost-state", `the stop itself was the reason: ${gaveUp}`);
        // This command creates the control ConfigMap before the leader has stored the pins and pauses again.
        if (how !== "back-with-pause") return;
        const { code, err } = await world.keelson(["pause", "Namespace/kube-system", "--for=1s"]);
        simulation.require(code === 0, "Truth/lost-state", `keelson pause exits with ${code}: ${err}`);
      });
    },
  },
};
