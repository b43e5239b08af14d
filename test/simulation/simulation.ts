import { Beliefs } from "./beliefs.ts";
import { Deletions } from "./deletions.ts";
import type { Effect } from "./effects.ts";
import { ROLLBACK_AFTER_MS } from "./files.ts";
import type { Choice, History, Step } from "./history.ts";
import type { Machine } from "./machine/machine.ts";
import { type Addon, FIRST, type Source } from "./source.ts";
import { type Ran, World } from "./world.ts";

/** Thrown if a law of docs/reference/laws.md is broken. `check` has the form `Law/name`. */
export class Violation extends Error {
  readonly check: string;

  constructor(check: string, message: string) {
    super(message);
    this.check = check;
  }
}

/** A kind of action that the simulation can take, such as an edit or a failover. */
export interface StepKind extends Choice {
  /**
   * Set if the step is a disturbance, which happens only in the disturbed run. Names the law by which the disturbance must
   * make no difference. All other steps happen in both runs.
   */
  readonly law?: "Undo" | "Independence" | "Layout" | "Writer";
  readonly play: (simulation: Simulation, addon: Addon, step: Step) => Promise<unknown>;
}

export interface SimulationOptions {
  readonly machine: Machine;
  readonly history: History;
  /** Whether to leave a check out. */
  readonly skips: (check: string) => boolean;
  readonly log: (line: string) => void;
}

/**
 * How long to wait for further effects. Longer than Keelson takes to react to a new API, a lagging node or an unhealthy
 * upgrade.
 */
const QUIET_MS = ROLLBACK_AFTER_MS + 5_000;

/** Plays one history (a sequence of steps) in two runs on the same clock: one undisturbed, and one with disturbances. */
export class Simulation {
  readonly machine: Machine;
  readonly addons: readonly Addon[];
  /** The undisturbed run. */
  readonly calm: World;
  readonly disturbed: World;
  readonly worlds: readonly World[];
  /** Every state of the source so far. */
  readonly sources: Source[];
  readonly beliefs: Beliefs = new Beliefs();
  readonly deletions: Deletions = new Deletions(this);
  /** The add-ons on which the current step may have an effect. */
  readonly touched: Set<string> = new Set();
  /** If set, this function delivers the next source change to the disturbed run, in place of the normal file copy. */
  delivery: (() => Promise<void>) | undefined;
  readonly #options: SimulationOptions;
  readonly #marks: Map<World, number> = new Map();
  readonly #compared: Map<World, number> = new Map();

  private constructor(options: SimulationOptions, calm: World, disturbed: World) {
    this.#options = options;
    this.machine = options.machine;
    this.addons = options.history.addons;
    this.calm = calm;
    this.disturbed = disturbed;
    this.worlds = [calm, disturbed];
    const owner = (at: number): string => this.addons[at % this.addons.length]!.id;
    const addons = Object.fromEntries(this.addons.map(({ id }) => [id, FIRST]));
    this.sources = [{ addons, owners: { claim: owner(1), settings: owner(2) } }];
  }

  static async start(options: SimulationOptions): Promise<Simulation> {
    const { machine, history } = options;
    const start = (name: string, nodes: number): Promise<World> => {
      const log = (line: string): void => options.log(`${(machine.now() / 1000).toFixed(3)} ${name} ${line}`);
      return World.start({ name, machine, nodes, revisions: history.revisions, log });
    };
    return new Simulation(options, await start("calm", 1), await start("disturbed", history.nodes));
  }

  get source(): Source {
    return this.sources.at(-1)!;
  }

  /** @throws Violation */
  require(isTrue: boolean, check: string, message: string): void {
    if (!isTrue && !this.#options.skips(check)) throw new Violation(check, message);
  }

  both<T>(work: (world: World) => Promise<T>): Promise<T[]> {
    return Promise.all(this.worlds.map(work));
  }

  beginStep(): void {
    this.touched.clear();
    for (const world of this.worlds) this.#marks.set(world, world.cluster.effects.all.length);
  }

  /** The effects of the current step. */
  effectsIn(world: World): readonly Effect[] {
    return world.cluster.effects.all.slice(this.#marks.get(world));
  }

  /**
   * Excludes all effects so far from the comparison of the two runs. Call it after a race, because the runs may have
   * reached the same state in different ways.
   */
  compareFromHere(): void {
    for (const world of this.worlds) this.#compared.set(world, world.cluster.effects.all.length);
  }

  /** The effects that both runs must share. */
  comparedIn(world: World): readonly Effect[] {
    return world.cluster.effects.all.slice(this.#compared.get(world));
  }

  /** The stamp annotation that identifies the add-on's running version in the undisturbed run. */
  running({ id }: Addon): string | undefined {
    return this.calm.cluster.effects.running(id);
  }

  /** Records that the current step may affect these add-ons, and the add-ons that depend on them. */
  touch(...ids: readonly string[]): void {
    for (const id of ids) this.touched.add(id);
    for (const { id, after } of this.addons) if (this.touched.has(after ?? "")) this.touched.add(id);
  }

  /** Writes the source's files to the nodes of one run. */
  async publish(world: World, source: Source = this.source): Promise<void> {
    await world.storeValues(world.commit(this.addons, source));
    world.deliver();
  }

  /** Runs a command in both runs, and requires the same result. `ADDON` stands for the add-on's name. */
  async command(args: readonly string[], addon?: Addon): Promise<Ran> {
    const [calm, disturbed] = (await this.both((world) =>
      world.keelson(args.map((arg) => (arg === "ADDON" && addon !== undefined ? world.nameOf(addon) : arg))),
    )) as [Ran, Ran];
    const message = `keelson ${args.join(" ")} exits with ${calm.code} undisturbed, and with ${disturbed.code} disturbed: ${calm.err}${disturbed.err}`;
    this.require(calm.code === disturbed.code, "Comparison/exit-code", message);
    return calm;
  }

  /** Waits until nothing has happened to the add-ons under test for a while. */
  async settle(quietMs: number = QUIET_MS): Promise<void> {
    const start = this.machine.now();
    for (;;) {
      const lastAt = Math.max(start, ...this.worlds.map(({ cluster }) => cluster.effects.lastAt));
      const isBusy = this.worlds.some(({ cluster }) => cluster.kubelet.isBusy);
      const left = lastAt + quietMs - this.machine.now();
      if (left <= 0 && !isBusy) return;
      if (this.machine.now() - start > 600_000)
        throw new Violation("Truth/rest", "objects still change after ten minutes");
      await this.machine.sleep(Math.max(left, 1_000));
    }
  }
}
