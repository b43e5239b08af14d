import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { startApiServer } from "../../../src/apiserver/index.ts";
import { startControlPlane } from "../../control-plane/index.ts";
import { loadProgram, type Machine, type Plane, type Program } from "./machine.ts";

/**
 * Flags for kube-controller-manager. Leader election and the workload controllers are off, because the simulation itself
 * writes the Lease and the status of workloads.
 */
const CONTROLLER_MANAGER = [
  "--leader-elect=false",
  "--controllers=namespace,garbagecollector,serviceaccount,pvc-protection",
];

/**
 * A machine with real time, files, servers, Helm, kustomize and sops. It cannot simulate SIGKILL: a killed daemon stops
 * gracefully.
 */
export class RealMachine implements Machine {
  readonly root: string = join(tmpdir(), `keelson-simulation-${process.pid}`);
  readonly environment: Readonly<Record<string, string>> = {
    PATH: process.env.PATH ?? "",
    SOPS_AGE_KEY_FILE: join(this.root, "age.txt"),
  };
  readonly program: Program = loadProgram();
  #startedAt = 0;
  #planes = 0;

  async run<T>(_seed: number, work: () => Promise<T>): Promise<T> {
    this.#startedAt = performance.now();
    mkdirSync(this.root);
    try {
      execFileSync("age-keygen", ["-o", this.environment.SOPS_AGE_KEY_FILE!], { stdio: "ignore" });
      return await work();
    } finally {
      this.remove(this.root);
    }
  }

  now(): number {
    return performance.now() - this.#startedAt;
  }

  sleep(ms: number): Promise<void> {
    return setTimeout(ms);
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }

  remove(path: string): void {
    rmSync(path, { recursive: true, force: true });
  }

  encrypt(text: string): string {
    const recipient = execFileSync("age-keygen", ["-y", this.environment.SOPS_AGE_KEY_FILE!]).toString().trim();
    const file = join(mkdtempSync(join(this.root, "plain-")), "values.yaml");
    writeFileSync(file, text);
    return execFileSync("sops", ["encrypt", "--age", recipient, "--encrypted-regex", "^token$", file]).toString();
  }

  /**
   * Starts a cluster. The first call uses the embedded API server, and later calls use a real control plane. Comparing the
   * simulation's two runs therefore also compares the two servers.
   */
  async startPlane(): Promise<Plane> {
    if (++this.#planes === 1) {
      const server = await startApiServer();
      const kubeconfig = join(this.root, "kubeconfig");
      this.write(kubeconfig, server.kubeconfig);
      return { route: () => ({ kubeconfig, cut: () => {} }), close: () => server.close() };
    }
    const suite = "simulation";
    const plane = await startControlPlane({ suite, controllerManagerFlags: CONTROLLER_MANAGER });
    return { route: () => ({ kubeconfig: plane.kubeconfigPath, cut: () => {} }), close: () => plane.stop() };
  }
}
