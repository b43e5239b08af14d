// The invariants that are checked after every step of the simulation.

import type { StatusReport } from "../../src/addons/index.ts";
import { shortAddonName } from "../../src/addons/state/config-maps/addon.ts";
import { disagreementsIn } from "./agreement.ts";
import { awaitsAdoption } from "./deletions.ts";
import { DETOUR } from "./detours.ts";
import { describeEffect, type Effect } from "./effects.ts";
import { requireNoHarm, requireSameResult } from "./harm.ts";
import type { Simulation } from "./simulation.ts";
import { type Addon, isDeclared, isPackage, MOVABLES, releaseOf, stampOf } from "./source.ts";
import { changesEnsured, requireOneVersion, skipsInstallation } from "./trait-checks.ts";
import type { World } from "./world.ts";

type Statuses = readonly (StatusReport | undefined)[];

/**
 * An add-on's entry in the status. A pinned add-on is listed under the name that it had in the pinned revision. A removed
 * add-on is listed under the name that last declared its objects, which can be from such a revision too.
 */
function entryOf(status: StatusReport | undefined, world: World, addon: Addon, isRemoved = false) {
  // If a package is not installed and its keelson.yaml is unreadable, the status lists it by its folder name.
  const isFolder = (name: string): boolean => name === `${world.layoutOf(addon).folder}/`;
  const isIt = (name: string): boolean => shortAddonName(name) === world.nameOf(addon) || isFolder(name);
  const isPinned = (name: string): boolean =>
    status?.hold !== undefined || status?.pins?.some((pin) => pin.addon === name) === true;
  const wasIt = (name: string): boolean => name.split(/[-./]/)[0] === addon.id;
  const isFormer = (name: string): boolean => isPinned(name) && wasIt(name);
  const all = status?.addons ?? [];
  const renamed = all.find(({ renamedTo }) => renamedTo?.some(isIt)) ?? all.find(({ name }) => isFormer(name));
  const unreadable = all.find(({ name, state }) => isFolder(name) && state === "broken");
  return (
    renamed ?? unreadable ?? all.find(({ name }) => isIt(name)) ?? all.find(({ name }) => isRemoved && wasIt(name))
  );
}

/** Whether nothing prevents Keelson from applying the add-on's current version from the source. */
function isFree(simulation: Simulation, addon: Addon): boolean {
  const { source, beliefs, addons } = simulation;
  const { isRemoved, hasTypo, release } = source.addons[addon.id]!;
  return (
    !isRemoved &&
    !hasTypo &&
    (release.flaw ?? "slow-hook") === "slow-hook" &&
    !beliefs.isHeld(addon.id) &&
    addons.includes(addon)
  );
}

/** Whether the status names another add-on that keeps one of this one's objects, and the command that ends its pin or pause. */
function awaitsOwner({ beliefs }: Simulation, { id }: Addon, entry: ReturnType<typeof entryOf>): boolean {
  const [, owner = id] =
    /^waiting for .*, which ([a-z]+)\S* keeps .*keelson (?:resume|unpause)/.exec(entry?.message ?? "") ?? [];
  return entry?.stage === "waiting" && owner !== id && beliefs.isHeld(owner);
}

/**
 * Checks that every valid, unblocked version is applied, and that the status reports it. Comparing the runs with and
 * without disturbances is not enough, because both could be wrong in the same way.
 */
function requireProgress(simulation: Simulation, [status]: Statuses): void {
  const { source, calm, addons } = simulation;
  for (const addon of addons.filter(({ id }) => simulation.beliefs.paused.has(id))) {
    // A pinned set's revision may lack the add-on: see versions.md.
    if (simulation.beliefs.isSetPinned && simulation.sources.some((each) => each.addons[addon.id]!.isRemoved)) continue;
    // An add-on that was removed before its pause has no version. The status lists the objects that are left.
    const isKept =
      source.addons[addon.id]!.isRemoved && status?.held.objects.some(({ object }) => object.name === addon.id);
    const isListed = simulation.running(addon) === undefined || isKept || entryOf(status, calm, addon) !== undefined;
    simulation.require(isListed, "Truth/status", `${addon.id} is paused and runs, but the status does not list it`);
  }
  for (const addon of addons.filter((each) => isFree(simulation, each))) {
    const dependency = addons.find(({ id }) => id === addon.after);
    if (dependency && !(isFree(simulation, dependency) && entryOf(status, calm, dependency)?.state === "ready"))
      continue;
    const running = simulation.running(addon);
    const wanted = stampOf(source, addon.id);
    const entry = entryOf(status, calm, addon);
    if (awaitsAdoption(simulation, addon, entry?.message) || awaitsOwner(simulation, addon, entry)) continue;
    const said = `the status says ${entry?.state} (${entry?.stage}): ${entry?.message}`;
    simulation.require(running === wanted, "Truth/progress", `${addon.id} runs ${running}, not ${wanted}; ${said}`);
    // The pause of another add-on holds the deletion of an object that has moved from there.
    const awaitsPause = status?.held.objects.some((each) => each.addon === entry?.name && /paused/.test(each.reason));
    const isReady =
      entry?.state === "ready" ||
      awaitsPause === true ||
      (entry?.held ?? 0) > 0 ||
      status?.objects.some(({ state }) => state === "waiting") === true;
    simulation.require(isReady, "Truth/status", `${addon.id} runs ${wanted} and is ready, but ${said}`);
  }
}

/** Runs the checks that depend on Keelson having finished its work. If one fails, the caller waits and tries again. */
export async function checkOutcome(simulation: Simulation): Promise<void> {
  const statuses = await simulation.both((world) => world.status());
  for (const { name, isBusy } of simulation.worlds)
    simulation.require(!isBusy, "Truth/rest", `${name}: no add-on changes, but the daemons keep writing`);
  requireNoHarm(simulation);
  requireSameResult(simulation, statuses[1]);
  requireProgress(simulation, statuses);
  for (const addon of simulation.addons) requireOneVersion(simulation, addon);
  for (const [at, world] of simulation.worlds.entries()) simulation.deletions.checkOutcomes(world, statuses[at]);
  for (const [at, world] of simulation.worlds.entries()) requireAgreement(simulation, world, statuses[at]);
}

function requireAgreement(simulation: Simulation, world: World, status: StatusReport | undefined): void {
  const found = status === undefined ? [] : disagreementsIn(status);
  simulation.require(found.length === 0, "Truth/agreement", `${world.name}: ${found.join("; ")}`);
}

/**
 * Whether a recorded change is part of an upgrade: a password was rotated, a hook succeeded, or another version was
 * deployed.
 */
const isUpgrade = ({ key, what }: Effect): boolean =>
  what === "succeeded" || (what !== "deleted" && /^(Secret|Deployment)\//.test(key));

/**
 * Whether this Deployment changed because a pre hook timed out. Keelson blocks an add-on's changes while the hook runs. If
 * the hook's Pod never starts, the block ends after ten minutes. By then, the simulation may be in a step for another
 * add-on.
 */
function endsWaitForHook({ cluster }: World, { key, addon, at }: Effect): boolean {
  const hook = cluster.effects.all.findLast((each) => each.addon === addon && each.what === "started");
  const hangs = key === `Deployment/${addon}` && hook !== undefined && releaseOf(hook.stamp ?? "").flaw === "pre-hangs";
  return hangs && Math.abs(at - hook.at - 600_000) < 5_000;
}

/** Whether this is the delete hook of a removed add-on, which has waited for a dependent add-on that the step concerns. */
function endsWaitForDependent({ addons, source, touched }: Simulation, { key, addon }: Effect): boolean {
  const isDeleteHook = key === `Job/${addon}-cleanup` && source.addons[addon]!.isRemoved === true;
  return isDeleteHook && addons.some(({ id, after }) => after === addon && touched.has(id));
}

/** Checks that no forbidden change has happened. Waiting cannot undo such a change, so a failure here is final. */
export function checkEffects(simulation: Simulation): void {
  const { addons, beliefs, sources, source, touched } = simulation;
  for (const world of simulation.worlds) {
    const forbid = (check: string, why: string, isWrong: (effect: Effect) => boolean): void => {
      const wrong = simulation.effectsIn(world).filter(isWrong);
      simulation.require(wrong.length === 0, check, `${world.name}: ${why}: ${wrong.map(describeEffect).join(", ")}`);
    };
    simulation.deletions.checkPromises(world);
    simulation.require(world.crashes.length === 0, "Truth/crash", world.crashes.join("\n"));
    forbid(
      "Independence/bystander",
      "the step does not concern this add-on, or it is pinned or paused",
      (effect) =>
        !touched.has(effect.addon) &&
        isUpgrade(effect) &&
        !endsWaitForHook(world, effect) &&
        !endsWaitForDependent(simulation, effect),
    );
    forbid(
      "Undo/detour",
      "a change that was never to be applied",
      (effect) => effect.what !== "started" && effect.stamp?.endsWith(DETOUR) === true,
    );
    const kept = [
      ...MOVABLES.filter((name) => sources.every((each) => isDeclared(each, name))),
      ...addons
        .filter(({ id }) => sources.every((each) => !each.addons[id]!.isRemoved))
        .flatMap(({ id }) => [
          id,
          ...["generated", "kept", "worker", "widget", "system"].map((name) => `${id}-${name}`),
        ]),
    ];
    forbid(
      "Layout/deleted",
      "the source has always declared this object",
      ({ key, what }) => what === "deleted" && kept.includes(key.split("/")[1]!),
    );
    forbid("Truth/ensure-exists", "its mode is EnsureExists", (effect) => changesEnsured(simulation, world, effect));
    for (const addon of addons) {
      const { id } = addon;
      const stamp = stampOf(source, id);
      if (beliefs.isRejected(source, id) && !beliefs.isHeld(id))
        forbid(
          "Truth/rejected",
          "this version was rolled back automatically",
          (effect) => effect.addon === id && effect.stamp === stamp,
        );
      const dependency = source.addons[addon.after ?? ""];
      if (dependency?.hasTypo && !dependency.isRemoved && !beliefs.isPinned(addon.after!) && !beliefs.isPinned(id))
        forbid(
          "Independence/dependency",
          `${addon.after} has an error`,
          (effect) => [`Job/${id}-migrate`, `Job/${id}-install`].includes(effect.key) && effect.what === "succeeded",
        );
      if (beliefs.isPinned(id) || beliefs.deletedByRollback.has(id)) continue;
      forbid("Truth/install-hook", "it was installed without its install hook or its Job", (effect) =>
        skipsInstallation(world, addon, effect),
      );
    }
  }
}

function noteNames({ addons, source, beliefs }: Simulation, world: World, status: StatusReport | undefined): void {
  for (const addon of addons) {
    const { isRemoved, hasTypo } = source.addons[addon.id]!;
    // While a renamed folder does not parse, commands know its pin only by its former name: see docs/reference/laws.md.
    const isUnlisted = isRemoved || beliefs.isSetPinned || (hasTypo && !isPackage(addon));
    if (!isUnlisted) world.removedAs.delete(addon.id);
    const name = isUnlisted ? entryOf(status, world, addon, isRemoved)?.name : undefined;
    if (name !== undefined) world.removedAs.set(addon.id, shortAddonName(name));
  }
}

/** Reads the status and the running versions, and updates `simulation.beliefs` (what the simulated user knows). */
export async function observe(simulation: Simulation): Promise<void> {
  const { addons, beliefs, source, calm } = simulation;
  const statuses = await simulation.both((world) => world.status());
  for (const [at, world] of simulation.worlds.entries()) {
    simulation.deletions.note(world, statuses[at]?.held);
    noteNames(simulation, world, statuses[at]);
  }
  const revisions = statuses.map((status) => status?.revision ?? 0);
  if (revisions[0] !== beliefs.revisions.at(-1)?.[0]) beliefs.revisions.push(revisions);
  for (const addon of addons) {
    const { id } = addon;
    const running = simulation.running(addon);
    const stamps = simulation
      .effectsIn(calm)
      .filter(({ key }) => key === `Deployment/${id}`)
      .map(({ stamp }) => stamp);
    if (running !== undefined) beliefs.deletedByRollback.delete(id);
    else if (beliefs.isSetPinned && stamps.length > 0) beliefs.deletedByRollback.add(id);
    noteRestoration(simulation, id);
    if (entryOf(statuses[0], calm, addon)?.stage === "current" && isFree(simulation, addon))
      beliefs.refreshing.delete(id);
    if (running === stampOf(source, id) && !source.addons[id]!.isRemoved) beliefs.removedAtLoss.delete(id);
    const isRolledBack = entryOf(statuses[0], calm, addon)?.stage === "rolled-back";
    if (
      isRolledBack &&
      stamps.includes(stampOf(source, id)) &&
      running !== stampOf(source, id) &&
      releaseOf(stampOf(source, id)).flaw === "image"
    )
      beliefs.reject(source, id);
  }
}

function noteRestoration(simulation: Simulation, id: string): void {
  const { beliefs, calm, source } = simulation;
  const last = simulation.effectsIn(calm).findLast(({ key, what }) => key === `Deployment/${id}` && what !== "updated");
  if (last === undefined) return;
  if (last.what === "created" && (beliefs.isPinned(id) || source.addons[id]!.isRemoved))
    beliefs.restoredByRollback.add(id);
  else beliefs.restoredByRollback.delete(id);
}
