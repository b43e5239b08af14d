/** Controls clusters of real nodes (tools/node) from tests and from the benchmark. */
import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { repositoryRoot } from "../control-plane/binaries.ts";
import { FixtureError } from "../control-plane/errors.ts";

const TOOLS = join(repositoryRoot, "tools/node");
const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

/** Builds the node's programs and images once per machine. Returns the reason if this machine cannot run a node. */
export function buildNode(flags: readonly string[] = []): string | undefined {
  const { status, stderr } = spawnSync(join(TOOLS, "build"), flags, { encoding: "utf8" });
  if (status === 0) return undefined;
  if (status === 3) return stderr.trim();
  throw new FixtureError(stderr);
}

/** A running cluster. */
export class Cluster {
  readonly #process: ChildProcess;
  readonly #folder: string;

  constructor(process: ChildProcess, folder: string) {
    this.#process = process;
    this.#folder = folder;
  }

  /** Runs a shell command on a node as root, and returns its output. Rejects if it fails. */
  async sh(node: string, command: string): Promise<string> {
    return this.#enter(node, "bash", "-euo", "pipefail", "-c", command);
  }

  /** Runs kubectl as the administrator. */
  async kubectl(...args: readonly string[]): Promise<string> {
    return this.#enter("plane", "kubectl", ...args);
  }

  /** Runs a Keelson command, such as `wait --for ready`, as the administrator. */
  async keelson(command: string): Promise<string> {
    return this.#enter("plane", join(repositoryRoot, "bin/keelson"), ...command.split(" "));
  }

  /** Adds simulated nodes, whose Pods are reported as Running. */
  simulate(nodes: number): void {
    spawn(join(TOOLS, "simulate"), [this.#folder, String(nodes)], { stdio: "ignore" });
  }

  /** Disconnects a node from the cluster's network, or reconnects it. */
  async connect(node: string, isConnected: boolean): Promise<void> {
    await this.sh("plane", `ip link set ${node} ${isConnected ? "up" : "down"}`);
  }

  /**
   * Kills and restarts a node, keeping its data. If `machine` is `plane`, restarts etcd and the API server instead.
   * Resolves when the machine is running again.
   */
  async restart(machine: string): Promise<void> {
    await promisify(execFile)(join(TOOLS, "restart"), [this.#folder, machine]);
  }

  async stop(): Promise<void> {
    const ended = new Promise((resolve) => this.#process.once("exit", resolve));
    this.#process.stdin?.end();
    await ended;
  }

  async #enter(node: string, ...command: readonly string[]): Promise<string> {
    const args = [this.#folder, node, ...command];
    return (await promisify(execFile)(join(TOOLS, "enter"), args, { maxBuffer: MAX_OUTPUT_BYTES })).stdout;
  }
}

/** Starts a cluster with `nodes` nodes, named `node-1`, `node-2` and so on. Call {@link buildNode} first, with the same flags. */
export async function startCluster(nodes: number, flags: readonly string[] = []): Promise<Cluster> {
  const child = spawn(join(TOOLS, "start"), [...flags, String(nodes)], { stdio: ["pipe", "pipe", "pipe"] });
  const errors: string[] = [];
  child.stderr.on("data", (chunk: Buffer) => errors.push(chunk.toString()));
  for await (const line of createInterface({ input: child.stdout })) {
    const folder = /^CLUSTER=(.*)$/.exec(line)?.[1];
    if (folder !== undefined) return new Cluster(child, folder);
  }
  throw new FixtureError(`no cluster: ${errors.join("")}`);
}
