import type { Component } from "../../test/control-plane/component.ts";
import type { Processes, Server } from "../../test/peers/processes.ts";
import { BenchError } from "../errors.ts";
import { treeOf } from "../process-tree.ts";

/** Argo CD's cache has a Pod of its own. If it were lost, charts would generate new passwords. */
const SURVIVES_RESTARTS = "redis";
/** The servers that their clients need at once. All others start together. */
const STARTS_FIRST: readonly string[] = [SURVIVES_RESTARTS, "repo-server"];

/** The processes of one contender. */
export class Servers {
  readonly #processes: Processes;
  readonly #servers: Readonly<Record<string, Server>>;
  readonly #components: Map<string, Component> = new Map();

  constructor(processes: Processes, servers: Readonly<Record<string, Server>>) {
    this.#processes = processes;
    this.#servers = servers;
  }

  get pids(): readonly number[] {
    return [...this.#components.values()].flatMap(({ pid }) => pid ?? []);
  }

  /** Whether a server runs another program, such as Helm. */
  get hasChildren(): boolean {
    return this.pids.some((pid) => treeOf(pid).length > 1);
  }

  /** Adds up a measure of a process and its descendants. */
  sum(measure: (pid: number) => number): number {
    return this.pids.reduce((total, pid) => total + measure(pid), 0);
  }

  /** Starts those that do not run, and waits until they listen. */
  async start(): Promise<void> {
    const starts: Promise<void>[] = [];
    for (const [name, server] of Object.entries(this.#servers)) {
      const start = this.#start(name, server);
      if (STARTS_FIRST.includes(name)) await start;
      else starts.push(start);
    }
    await Promise.all(starts);
  }

  /** Stops them gracefully, for a restart. */
  async stop(): Promise<void> {
    const stopping = [...this.#components].filter(([name]) => name !== SURVIVES_RESTARTS);
    await Promise.all(stopping.map(([, component]) => component.stop("SIGTERM")));
  }

  /** A server that has ended would look like one that needs no CPU. */
  requireRunning(): void {
    for (const [name, { pid }] of this.#components)
      if (pid !== undefined && !treeOf(process.pid).includes(pid))
        throw new BenchError(`${name} has ended: see ${this.#processes.logs}`);
  }

  async #start(name: string, server: Server): Promise<void> {
    const known = this.#components.get(name);
    if (known === undefined) this.#components.set(name, await this.#processes.start(name, server));
    else await known.start();
  }
}
