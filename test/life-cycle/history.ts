// Plays one random history: operations of users and nodes, with some of the leader's requests between them.
import * as core from "../../src/addons/decide/index.ts";
import { NODES } from "./cluster.ts";
import { EDIT_KINDS } from "./edits.ts";
import { generated } from "./files.ts";
import { Violation } from "./judge.ts";
import { comparePlan, converge, rollBackSet } from "./outcomes.ts";
import { playScenario, SCENARIOS } from "./scenario.ts";
import { World } from "./world.ts";

const STEPS = 40;
/** A seed up to this one plays only one scenario, and they take turns. */
export const LAST_SHORT_SEED = 1000;
const NAMES = ["a", "b", "c", "d", "e"];
const MANY_KEYS = [...["deploy", "cm", "secret", "pvc"].flatMap((kind) => [1, 2, 3].map((at) => kind + at)), "crd1"];
const FEW_KEYS = ["deploy1", "deploy2", "cm1", "secret1", "secret2", "pvc1", "crd1"];

/** The random arguments of an operation. `name` and `key` are undefined while the set has no add-on or object. */
interface Arguments {
  readonly name: string;
  readonly key: string;
  readonly node: string;
}

/** Each operation, with its weight. */
const OPERATIONS: Record<string, [weight: number, operate: (world: World, args: Arguments) => unknown]> = {
  change: [20, change],
  deliver: [
    3,
    ({ cluster: { has, releases }, random }, { node }) =>
      (has[node]! += Math.ceil(random.next() * (releases.length - 1 - has[node]!))),
  ],
  failover: [3, failOver],
  boot: [2, ({ cluster }) => cluster.down.clear()],
  drift: [1, drift],
  apis: [1, ({ cluster }) => (cluster.apis = cluster.apis === "old" ? "new" : "old")],
  suspect: [1, ({ cluster }) => (cluster.suspects = cluster.suspects.length > 0 ? [] : [`file ${cluster.clock}`])],
  "other-source": [
    1,
    ({ cluster, random }) => (cluster.source = random.chance(0.3) ? `source ${cluster.clock}` : cluster.source),
  ],
  crash: [1, (world, { name }) => world.crash(name)],
  lapse: [1, ({ cluster: { lapsed } }, { name }) => lapsed.delete(name) || lapsed.add(name)],
  confirm: [2, (world) => world.confirm()],
  adopt: [1, (world) => world.adopt()],
  retry: [1, (world) => world.retry()],
  refresh: [1, ({ cluster }, { name }) => cluster.control.refresh.set(name, cluster.clock)],
  rollback: [3, rollBack],
  "rollback-set": [1, pinSet],
  resume: [2, (world, { name }) => world.resume([name])],
  "resume-all": [2, resumeAll],
  pause: [1, ({ cluster }, { name }) => cluster.control.pausedAddons.add(name)],
  "pause-part": [1, pausePart],
  "invalid-request": [1, ({ cluster, random }, { name }) => random.chance(0.3) && cluster.control.invalid.add(name)],
  unpause: [3, (world) => world.unpause()],
  lose: [1, (world) => world.random.chance(0.3) && world.lose(core.EMPTY_STATE, world.random.chance(0.5))],
  backup: [1, backUpOrRestore],
  unwritable: [1, unwritable],
  "refuse-writes": [2, ({ cluster }) => (cluster.refusesWrites = true)],
  "allow-writes": [3, ({ cluster }) => (cluster.refusesWrites = false)],
  plan: [1, comparePlan],
  scenario: [2, (world) => playScenario(world)],
};

function change(world: World, { node }: Arguments): void {
  const { cluster, random } = world;
  if (random.chance(0.3)) cluster.releases.push(world.change());
  world.release(world.change(), random.chance(0.7) ? cluster.up : [node]);
}

function failOver(world: World): void {
  const { cluster, random } = world;
  if (random.chance(0.3) && cluster.up.length > 1) cluster.down.add(cluster.leader);
  world.elect();
}

function drift({ cluster: { live } }: World, { key }: Arguments): void {
  const object = live.get(key);
  if (object !== undefined && generated(object.content) === undefined) live.set(key, { ...object, content: "drift" });
}

function rollBack(world: World, { name }: Arguments): void {
  const target = core.rollbackTarget(world.cluster.situation(), name);
  if (target !== undefined) world.pin(name, target);
}

function pinSet({ cluster: { control, state }, random, log }: World): void {
  control.pins.clear();
  control.setPin = Math.max(1, state.revision - random.below(5));
  log?.(`  pin the set to ${control.setPin}`);
}

function resumeAll(world: World): void {
  world.cluster.control.setPin = undefined;
  world.resume([...world.cluster.state.addons.keys(), ...world.cluster.control.pins.keys()]);
}

function pausePart({ cluster: { control, state }, random }: World, { key }: Arguments): void {
  if (random.chance(0.5)) control.pausedObjects.add(key);
  else control.pausedFiles.add(state.inventory.get(key)?.member?.file ?? "none");
}

function backUpOrRestore(world: World): void {
  const { backup } = world;
  world.backup = backup === undefined ? (world.cluster.stored ?? world.cluster.state) : undefined;
  if (backup === undefined) return;
  world.count("backup restored");
  world.lose(core.asRestored(backup));
}

function unwritable(world: World): void {
  world.release(world.change(), [world.cluster.leader]);
  world.applyUnsaved();
  world.elect();
}

/** Each history has its own size and mix of steps, so that rare combinations are frequent in some. */
export function playSteps(world: World, seed: number): void {
  const { cluster, random, judge } = world;
  const thinned = (list: readonly string[], kept: string) => {
    const dropped = random.some([...new Set(list)], random.pick([0.3, 0.6]));
    return list.filter((each) => each === kept || !dropped.includes(each));
  };
  world.names = NAMES.slice(0, random.pick([2, 3, 3, 5]));
  world.keys = random.chance(0.5) ? MANY_KEYS : FEW_KEYS;
  world.edits = thinned(EDIT_KINDS, "add");
  const operations = thinned(
    Object.entries(OPERATIONS).flatMap(([kind, [weight]]) => Array<string>(weight).fill(kind)),
    "change",
  );
  for (let at = 0; at < world.keys.length / 2; at++) cluster.releases.push(world.change("add"));
  world.release(world.change("add"));
  world.settle();
  if (seed <= LAST_SHORT_SEED) {
    playScenario(world, Object.keys(SCENARIOS)[seed % Object.keys(SCENARIOS).length]);
    return;
  }
  for (let step = 0; step < STEPS; step++) {
    const kind = random.pick(operations);
    const args = {
      name: random.pick([...cluster.state.addons.keys()]),
      key: random.pick([...cluster.live.keys()]),
      node: random.pick(NODES),
    };
    world.count(kind);
    world.log?.(`  with ${args.name} ${args.key} ${args.node}`);
    OPERATIONS[kind]![1](world, args);
    const weather = {
      isOverdue: random.chance(0.3),
      unsettled: random.pick([0, 0.3, 1]),
      hooksFail: 0.2,
      failover: random.pick([0, 0, 0, 0.15]),
      late: 0.5,
    };
    for (let left = random.pick([0, 1, 2, 4, 8, 40, 40]); left > 0 && !world.run(1, weather); left--) judge.checkWait();
    world.deliverLate();
  }
  converge(world);
  rollBackSet(world);
}

/** Plays the history of a seed. Returns the check that fails, if any. */
export function play(seed: number, counts?: Map<string, number>, log?: (line: string) => void): Violation | undefined {
  try {
    playSteps(new World(seed, counts, log), seed);
    return undefined;
  } catch (error) {
    return error instanceof Violation ? error : new Violation("crash", String((error as Error).stack));
  }
}
