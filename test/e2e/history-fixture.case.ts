import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, type TestContext } from "vitest";
import { eventually, type GetControlPlane, repositoryRoot } from "../control-plane/index.ts";
import { fresh, type KeelsonProcess, PATIENT, type ProcessOptions, startKeelson } from "../faults/fixture/index.ts";

interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface Summary {
  readonly revision: number;
  readonly cause: string;
  readonly objects: number;
  readonly added: number;
  readonly changed: number;
  readonly removed: number;
  readonly result: string;
  readonly digest: string;
  readonly rollbackTo?: number;
}

export interface Line {
  readonly seq: number;
  readonly action: string;
  readonly result: string;
  readonly cause: string;
  readonly revision?: number;
  readonly object?: { readonly kind: string; readonly name: string };
  readonly fields?: readonly { readonly path: string; readonly before?: unknown; readonly after?: unknown }[];
  readonly lost?: number;
}

/** The state that all fixtures of a suite share. */
export interface Suite {
  readonly plane: GetControlPlane;
  /** Collects the output of all commands. */
  readonly printed: string[];
}

/** A daemon with its own `--set` name and state directory, and helpers that run CLI commands with the same `--set`. */
export class Fixture {
  readonly set: string;
  readonly stateDir: string;
  readonly daemon: KeelsonProcess;
  readonly #suite: Suite;

  constructor(suite: Suite, context: TestContext, name: string, options: Partial<ProcessOptions> = {}) {
    this.#suite = suite;
    this.set = options.set ?? fresh(name);
    const root = mkdtempSync(join(tmpdir(), "keelson-history-"));
    context.onTestFinished(() => rmSync(root, { recursive: true, force: true }));
    this.stateDir = options.env?.KEELSON_STATE_DIR ?? join(root, "state");
    this.daemon = startKeelson(context, {
      kubeconfig: suite.plane().kubeconfigFor("keelson"),
      ...options,
      set: this.set,
      env: { KEELSON_STATE_DIR: this.stateDir, ...options.env },
    });
  }

  run(...args: readonly string[]): Promise<Ran> {
    const { plane, printed } = this.#suite;
    const env = {
      PATH: process.env.PATH,
      HOME: this.stateDir,
      USER: "alice",
      KUBECONFIG: plane().kubeconfigFor("admin"),
      KEELSON_SET: this.set,
      KEELSON_STATE_DIR: this.stateDir,
      ADDON_MANAGER_LEADER_ELECTION: "false",
      ADMISSION_CONTROLS_PATH: join(this.stateDir, "none"),
      KUBECTL_PRUNE_WHITELIST_OVERRIDE: "core/v1/ConfigMap core/v1/Secret",
      ADDON_PATH: this.daemon.directory,
      KEELSON_SETTLE: "50ms",
      KEELSON_PRUNE_SETTLE: "100ms",
    };
    return new Promise((resolve) => {
      execFile(join(repositoryRoot, "bin/keelson"), args, { env, maxBuffer: 64 << 20 }, (error, out, err) => {
        printed.push(out, err);
        resolve({ code: error === null ? 0 : Number(error.code), out, err });
      });
    });
  }

  /** The JSON output of a command that must succeed. */
  async json<T>(...args: readonly string[]): Promise<T> {
    const ran = await this.run(...args, "-o", "json");
    expect(ran, args.join(" ")).toMatchObject({ code: 0 });
    return JSON.parse(ran.out) as T;
  }

  async history(): Promise<readonly Summary[]> {
    return (await this.json<{ revisions: readonly Summary[] }>("history")).revisions;
  }

  /** Waits until there are `count` revisions. */
  async revisions(count: number): Promise<readonly Summary[]> {
    return eventually(
      `${count} revisions of ${this.set}`,
      async () => {
        const all = await this.history();
        if (all.length === count) return all;
        throw new TypeError(`${JSON.stringify(all)}\n${this.daemon.log().slice(-2_000)}`);
      },
      PATIENT,
    );
  }

  async lines(...args: readonly string[]): Promise<readonly Line[]> {
    return (await this.json<{ lines: readonly Line[] }>("audit", ...args)).lines;
  }
}
