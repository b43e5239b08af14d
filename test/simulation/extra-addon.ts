// An add-on that one step installs in the disturbed run only. The step itself checks what happens to it.
import { type Cluster, pathOf } from "./cluster.ts";
import { NEIGHBOUR } from "./effects.ts";
import { type Delivery, deliveryOf } from "./files.ts";
import type { Simulation } from "./simulation.ts";
import { type Addon, changed, FIRST, type Layout, type Release } from "./source.ts";
import type { Ran } from "./world.ts";

type Files = Delivery["files"];

export const mapFiles = (files: Files, edit: (text: string, path: string) => string): Files =>
  Object.fromEntries(Object.entries(files).map(([path, text]) => [path, edit(text, path)]));

export class ExtraAddon {
  readonly id: string;
  kind: Addon["kind"];
  readonly #simulation: Simulation;
  readonly #traits: Addon["traits"];
  readonly #check: string;

  /** `check` is the check that fails if a command does. */
  constructor(simulation: Simulation, check: string, kind: string, traits: Addon["traits"] = []) {
    this.id = `${NEIGHBOUR}-${Math.floor(simulation.machine.now())}`;
    this.kind = kind as Addon["kind"];
    this.#simulation = simulation;
    this.#traits = traits;
    this.#check = check;
  }

  filesOf(release: Partial<Release> = {}, layout: Partial<Layout> = {}): Files {
    const addon = { id: this.id, kind: this.kind, traits: this.#traits };
    const source = changed(this.#simulation.source, this.id, { release: { ...FIRST.release, ...release } });
    return deliveryOf(addon, source, { ...this.#simulation.disturbed.layoutOf(addon), ...layout }, String).files;
  }

  /** Replaces the add-on's files. `n` chooses who sees them first: the daemon, a new one or `keelson apply`. */
  async publish(files: Files, n = 0): Promise<void> {
    const { disturbed: world } = this.#simulation;
    world.neighbours.set(this.id, files);
    const publish = async (): Promise<void> => {
      await this.#simulation.publish(world);
      if (n % 3 === 2) await world.keelson(["apply", "--yes"], world.leader);
    };
    await (n % 3 === 0 ? publish() : world.withoutDaemons(publish));
    await this.#simulation.settle();
  }

  /** Runs a command that must succeed, without waiting for its effects. */
  async order(...args: readonly string[]): Promise<void> {
    this.#requireSuccess(args, await this.#simulation.order(this.#simulation.disturbed, args));
  }

  /** Runs commands that must succeed, while no daemon runs. */
  orderUnseen(commands: readonly (readonly string[])[]): Promise<void> {
    const { disturbed: world } = this.#simulation;
    return world.withoutDaemons(async () => {
      for (const args of commands) this.#requireSuccess(args, await world.keelson(args));
    });
  }

  #requireSuccess(args: readonly string[], { code, err }: Ran): void {
    this.#simulation.require(code === 0, this.#check, `keelson ${args.join(" ")}: ${err}`);
  }

  async run(...args: readonly string[]): Promise<void> {
    await this.order(...args);
    await this.#simulation.settle();
  }

  /** Keeps the running version if `obstacle` is `pause` or `pin`. Returns the function that ends that. */
  async hold(obstacle: string | undefined, id: string = this.id): Promise<() => Promise<void>> {
    if (obstacle === "pause") await this.run("pause", id);
    else if (obstacle === "pin")
      await this.run("rollback", id, String((await this.#simulation.disturbed.status())?.revision), "--yes");
    else return async () => {};
    return () => this.run(obstacle === "pin" ? "resume" : "unpause", id);
  }

  /** Reads the object whose name is the add-on's with this suffix. */
  get(kind: Parameters<typeof pathOf>[0], suffix = ""): ReturnType<Cluster["get"]> {
    return this.#simulation.disturbed.cluster.get(pathOf(kind, this.id + suffix));
  }

  remove(): Promise<void> {
    this.#simulation.disturbed.neighbours.delete(this.id);
    return this.#simulation.publishToBoth();
  }
}
