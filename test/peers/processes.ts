import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { repositoryRoot } from "../control-plane/binaries.ts";
import { Component } from "../control-plane/component.ts";
import { FixtureError } from "../control-plane/errors.ts";
import { Watchdog } from "../control-plane/watchdog.ts";

/** Long enough for a controller on a busy machine. */
export const PATIENCE: { readonly timeoutMs: number; readonly intervalMs: number } = {
  timeoutMs: 120_000,
  intervalMs: 400,
};

/** How to start a server. */
export interface Server {
  readonly command: readonly string[];
  /** It is ready once this port accepts connections. */
  readonly port: number;
  readonly environment?: Readonly<Record<string, string>>;
}

/** The servers of one suite, with their temporary folder and their logs. */
export class Processes {
  /** A short path, because Argo CD creates Unix sockets in it. */
  readonly home: string = mkdtempSync(join(tmpdir(), "keelson-peers-"));
  readonly logs: string;
  readonly #watchdog = new Watchdog(this.home);
  readonly #started: Component[] = [];

  constructor(logs: string) {
    this.logs = logs;
    rmSync(logs, { recursive: true, force: true });
    mkdirSync(logs, { recursive: true });
  }

  /** Creates an empty folder in {@link home}. */
  folder(name: string): string {
    return mkdtempSync(join(this.home, `${name}-`));
  }

  /** Starts a server. It inherits only PATH, so it sees no proxy, credentials or cluster of the developer. */
  async start(name: string, { command, port, environment }: Server): Promise<Component> {
    const home = this.folder("home");
    const variables = Object.entries({ PATH: process.env.PATH, HOME: home, TMPDIR: home, ...environment });
    const component = new Component({
      name,
      program: "env",
      args: ["-i", ...variables.map(([key, value]) => `${key}=${value}`), ...command],
      logFile: join(this.logs, `${name}.log`),
      watchdog: this.#watchdog,
      isReady: () => isListening(port),
    });
    this.#started.push(component);
    await component.start();
    return component;
  }

  async stop({ keepLogs }: { readonly keepLogs: boolean }): Promise<void> {
    for (const component of this.#started.toReversed()) await component.stop();
    await this.#watchdog.release();
    if (!keepLogs) rmSync(this.logs, { recursive: true, force: true });
  }
}

async function isListening(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  try {
    await once(socket, "connect");
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

/** The folder with a peer's programs. @throws FixtureError if they are not installed */
export function findPrograms(peer: "flux" | "argo" | "rotator"): string {
  const tool = join(repositoryRoot, "tools/peers/programs");
  const { status, stdout, stderr } = spawnSync(tool, [peer, "--where"], { encoding: "utf8" });
  if (status !== 0) throw new FixtureError(`${stderr.trim()}: run tools/peers/programs ${peer}`);
  return stdout.trim();
}
