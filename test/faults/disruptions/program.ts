import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ControlPlane, repositoryRoot } from "../../control-plane/index.ts";
import { KeelsonProcess, type ProcessOptions } from "../fixture/index.ts";
import type { Declared, Subject } from "./disruption.ts";

const PRELOAD = join(repositoryRoot, "test/faults/preload");

/** A running process of the built program, under test. The caller must stop it. */
export interface Program extends Subject {
  readonly keelson: KeelsonProcess;
  stop(): Promise<void>;
}

export interface ProgramOptions extends Pick<ProcessOptions, "set" | "args" | "env"> {
  readonly name: string;
  /** Creates the desired state before the program starts. */
  readonly declare: (directory: string) => Promise<Declared>;
}

/** Starts the built program with its own fault proxy to the API server. */
export async function startProgram(plane: ControlPlane, options: ProgramOptions): Promise<Program> {
  const { name, declare, set = "", args = [] } = options;
  const root = mkdtempSync(join(tmpdir(), "keelson-trouble-"));
  const clockFile = join(root, "clock");
  writeFileSync(clockFile, "0");
  const env = {
    NODE_OPTIONS: ["time", "names"].map((name) => `--require=${join(PRELOAD, name)}.cjs`).join(" "),
    KEELSON_TEST_CLOCK_FILE: clockFile,
    // Put the SR-IOV templates in the add-on directory, so that file faults hit both controllers in the same way.
    KEELSON_SRIOV_MANIFESTS: join(root, "addons"),
    ...options.env,
  };
  const proxy = await plane.startFaultProxy({ name: "localhost" });
  const kubeconfig = plane.kubeconfigThrough(proxy, "keelson");
  const keelson = new KeelsonProcess(root, { set, kubeconfig, env, args });
  const { directory, stateDirectory } = keelson;
  const declared = await declare(directory);
  keelson.start();
  return {
    name,
    keelson,
    directory,
    stateDirectory,
    clockFile,
    isWatching: true,
    proxy,
    declared,
    signal: (signal) => keelson.signal(signal),
    stop: async () => {
      keelson.signal("SIGCONT");
      await keelson.end("SIGKILL");
      rmSync(root, { recursive: true, force: true });
    },
  };
}
