import * as core from "../../../src/addons/decide/index.ts";
import { CALM, type Cluster, type Control, type Timers } from "../cluster.ts";
import type { AddonFiles, Directory, Objects } from "../files.ts";
import { check } from "../judge.ts";
import type { Weather, World } from "../world.ts";

export type Scenario = (stage: Stage) => void;

export const plain = (objects: Objects): AddonFiles => ({ isChart: false, objects, overrides: {} });
export const chart = (objects: Objects, more: Partial<AddonFiles> = {}): AddonFiles => ({
  ...plain(objects),
  isChart: true,
  ...more,
});

/** A converged set, one of its add-ons, and unused names for further add-ons and objects. */
export class Stage {
  readonly world: World;
  readonly cluster: Cluster;
  readonly base: Directory;
  readonly name: string;
  readonly revision: number;
  readonly extra: string;
  readonly other: string;
  readonly keys: Record<"deploy" | "cm" | "secret" | "pvc" | "crd" | "spare", string>;
  readonly #kind: string;
  readonly #before: string;

  constructor(world: World, kind: string) {
    const { cluster, newest, random } = world;
    const id = cluster.clock;
    this.world = world;
    this.cluster = cluster;
    this.base = newest;
    this.name = random.pick(Object.keys(newest));
    this.revision = cluster.state.revision;
    // Either may be decided first.
    [this.extra, this.other] = random
      .shuffled(["x", "y"])
      .map((name) => name + [...`${id}`].map((digit) => "abcdefghij"[+digit]).join("")) as [string, string];
    this.keys = {
      deploy: `deploy-${id}`,
      cm: `cm-${id}`,
      secret: `secret-${id}`,
      pvc: `pvc-${id}`,
      crd: `crd-${id}`,
      spare: `cm-${id}b`,
    };
    this.#kind = kind;
    this.#before = this.snapshot();
  }

  get control(): Control {
    return this.cluster.control;
  }

  /** The contents and uids of some objects. Default: those of the converged set. */
  snapshot(keys: readonly string[] = Object.values(this.base).flatMap(({ objects }) => Object.keys(objects))): string {
    return keys.map((key) => `${key}=${this.contentOf(key)}@${this.cluster.live.get(key)?.uid}`).join(" ");
  }

  contentOf(key: string): string | undefined {
    return this.cluster.live.get(key)?.content;
  }

  expect(isTrue: unknown, otherwise: string): void {
    check(isTrue, this.#kind, otherwise);
  }

  expectSame(when: string): void {
    this.expect(this.snapshot() === this.#before, `${when}: ${this.snapshot()} instead of ${this.#before}`);
  }

  /** The effects of `act`, in order. */
  effectsOf(act: () => unknown): string[] {
    this.cluster.effects = [];
    act();
    return this.cluster.effects;
  }

  /** The phases of the hooks that `act` runs, in order. */
  hooksOf(act: () => unknown): string {
    return this.effectsOf(act)
      .flatMap((each) => /^hook .* (.*)/.exec(each)?.[1] ?? [])
      .join();
  }

  settle(weather: Weather = {}): void {
    this.world.settle({ failover: 0.1, ...weather });
  }

  /** Makes requests until a condition is met. */
  runUntil(isMet: () => unknown): void {
    for (let left = 800; !isMet(); left--) this.expect(left > 0 && !this.world.run(1), "the leader stopped early");
  }

  /** Runs the converged set with further add-ons. Returns the revision. */
  add(addons: Directory, weather?: Weather): number {
    this.world.release({ ...this.base, ...addons });
    this.settle(weather);
    return this.cluster.state.revision;
  }

  /** Runs the converged set with the add-on `extra`. Returns the revision. */
  install(files: AddonFiles, weather?: Weather): number {
    return this.add({ [this.extra]: files }, weather);
  }

  /** Releases an upgrade of the add-on `name` that adds a workload. */
  upgrade(value: string): void {
    this.world.edit(this.base, (directory) => (directory[this.name]!.objects[this.keys.deploy] = value));
  }

  pin(name: string, revision: number): void {
    this.world.pin(name, revision);
    this.settle();
  }

  targetOf(name: string): number | undefined {
    return core.rollbackTarget(this.cluster.situation(), name);
  }

  rollBack(name: string = this.name): void {
    const target = this.targetOf(name);
    this.expect(target, `${name} has no rollback target`);
    this.pin(name, target!);
  }

  resume(name: string = this.name): void {
    this.world.resume([name]);
    this.settle();
  }

  /** Lets the timeouts of upgrades pass once. */
  timeOut(): void {
    this.store({ ...CALM, areOverdue: true });
    this.settle();
  }

  /** Stores the decisions that are due, and does nothing else. */
  store(timers: Timers = CALM): void {
    const request = this.cluster.enabled(timers).find(({ kind }) => kind === "store");
    if (request !== undefined) this.world.send(request);
  }

  /** Stores the attempt of an add-on's Job, as the program does before it creates one. */
  noteAttempt(name: string, more: Partial<core.Attempt> = {}): void {
    const draft = new core.Draft(this.cluster.situation());
    const job = this.cluster.jobs.get(name);
    const attempt = job && ({ ...job, id: "", status: "running", startedAt: 0, failures: 0, ...more } as const);
    draft.editAddon(name, () => ({ attempt }));
    this.cluster.state = draft.state;
  }

  adopt(): void {
    this.world.adopt();
    this.settle();
  }

  confirm(): void {
    this.world.confirm();
    this.settle();
  }
}
