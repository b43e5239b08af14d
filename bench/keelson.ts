import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { get } from "node:http";
import { join } from "node:path";
import { repositoryRoot } from "../test/control-plane/binaries.ts";
import { eventually, pause } from "../test/control-plane/eventually.ts";
import { findFreePorts } from "../test/control-plane/ports.ts";
import { BenchError } from "./errors.ts";
import type { Access } from "./fixture.ts";
import { cpuSecondsOf, peakMegabytesOf, residentMegabytesOf } from "./process-tree.ts";
import type { Command } from "./run-pass.ts";

/** The program under test: this checkout's build, unless KEELSON_BENCH_PROGRAM names another build. */
export const keelsonProgram: string = process.env.KEELSON_BENCH_PROGRAM ?? join(repositoryRoot, "bin/keelson");

/** The environment variables that kube-addon-manager gets as a static Pod, with leader election disabled. */
export function keelsonEnvironment(fixture: Access, directory: string): NodeJS.ProcessEnv {
  const { KUBECONFIG: _, ...inherited } = process.env;
  return {
    ...inherited,
    HOME: fixture.home,
    HOSTNAME: "bench",
    ADDON_PATH: directory,
    ADDON_MANAGER_LEADER_ELECTION: "false",
    ADMISSION_CONTROLS_PATH: join(fixture.home, "no-admission-controls"),
    KUBECTL_OPTS: `--kubeconfig=${fixture.kubeconfigPath}`,
    KEELSON_STATE_DIR: join(fixture.home, "state"),
  };
}

export function keelsonApply(fixture: Access, directory: string): Command {
  return { program: keelsonProgram, args: ["apply", directory], environment: keelsonEnvironment(fixture, directory) };
}

export interface DaemonOptions {
  readonly fixture: Access;
  readonly directory: string;
  /** Default: {@link keelsonProgram}. */
  readonly program?: string;
  /** Seconds between reconcile passes; default 60. */
  readonly intervalSeconds?: number;
  /** Added to the environment that all benchmark daemons have. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Whether the daemon serves HTTP, which {@link Daemon.untilReady} needs. Default: true. */
  readonly isServing?: boolean;
}

/** A running `keelson run`. */
export class Daemon {
  /** The time at which the process was started, from `performance.now()`. */
  readonly startedAt: number;
  /** `startedAt` on the wall clock, in ms. */
  readonly startedOn: number;
  readonly pid: number;
  readonly #process: ChildProcess;
  readonly #exited: Promise<void>;
  readonly port: number;
  readonly #logPath: string;

  static async start(options: DaemonOptions): Promise<Daemon> {
    const { fixture, directory, intervalSeconds, isServing = true, program = keelsonProgram } = options;
    const [port = 0] = await findFreePorts(1);
    mkdirSync(join(fixture.home, "state"), { recursive: true });
    const environment = {
      ...keelsonEnvironment(fixture, directory),
      KEELSON_HTTP_ADDRESS: isServing ? `127.0.0.1:${port}` : "off",
      ...(intervalSeconds === undefined ? {} : { TEST_ADDON_CHECK_INTERVAL_SEC: String(intervalSeconds) }),
      ...options.environment,
    };
    return new Daemon(environment, { program, port, logPath: join(fixture.home, "daemon.log") });
  }

  private constructor(
    environment: NodeJS.ProcessEnv,
    { program, port, logPath }: { program: string; port: number; logPath: string },
  ) {
    this.port = port;
    this.#logPath = logPath;
    const log = openSync(logPath, "a");
    this.startedAt = performance.now();
    this.startedOn = Date.now();
    this.#process = spawn(program, ["run"], { env: environment, stdio: ["ignore", log, log] });
    closeSync(log);
    // Kill the daemon when this process exits, because a failed measurement may leave it running.
    const kill = (): boolean => this.#process.kill("SIGKILL");
    process.once("exit", kill);
    this.#process.once("exit", () => process.off("exit", kill));
    if (this.#process.pid === undefined) throw new BenchError(`${program} cannot be run`);
    this.pid = this.#process.pid;
    this.#exited = new Promise((resolve) => {
      this.#process.once("exit", () => resolve());
    });
  }

  cpuSeconds(): number {
    return cpuSecondsOf(this.pid);
  }

  residentMegabytes(): number {
    return residentMegabytesOf(this.pid);
  }

  peakMegabytes(): number {
    return peakMegabytesOf(this.pid);
  }

  /** The end of the daemon's log. */
  lastLog(): string {
    return readFileSync(this.#logPath, "utf8").slice(-800);
  }

  /** Waits until the daemon reports that its first pass is done. Returns the seconds since the daemon started. */
  async untilReady(timeoutMs = 180_000): Promise<number> {
    await eventually("keelson is ready", () => this.#isReady(), { timeoutMs, intervalMs: 10 });
    return (performance.now() - this.startedAt) / 1000;
  }

  /** Waits until the daemon has used almost no CPU time for two seconds. */
  async untilIdle(): Promise<void> {
    const isIdle = async (): Promise<boolean> => {
      const before = this.cpuSeconds();
      await pause(2000);
      return Math.abs(this.cpuSeconds() - before) < 0.035;
    };
    await eventually("keelson is idle", isIdle, { timeoutMs: 180_000 });
  }

  /** Stops the daemon gracefully, and returns the duration of the shutdown in seconds. */
  async stop(): Promise<number> {
    const askedAt = performance.now();
    this.#process.kill("SIGTERM");
    const kill = setTimeout(() => this.#process.kill("SIGKILL"), 15_000);
    await this.#exited;
    clearTimeout(kill);
    return (performance.now() - askedAt) / 1000;
  }

  #isReady(): Promise<boolean> {
    if (this.#process.exitCode !== null) {
      const log = this.lastLog();
      return Promise.reject(new BenchError(`keelson run ended with exit code ${this.#process.exitCode}: ${log}`));
    }
    return new Promise((resolve) => {
      const sent = get({ host: "127.0.0.1", port: this.port, path: "/readyz", timeout: 2000 }, (response) => {
        response.resume();
        resolve(response.statusCode === 200);
      });
      sent.once("timeout", () => sent.destroy());
      sent.once("error", () => resolve(false));
    });
  }
}
