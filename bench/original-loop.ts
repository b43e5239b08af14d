import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ControlPlane } from "../test/control-plane/index.ts";
import { declareTen, type Subject } from "../test/faults/disruptions/index.ts";
import type { Admin } from "../test/faults/fixture/index.ts";
import { kubectlOfThePlane, originalPass } from "./contenders.ts";
import { BenchError } from "./errors.ts";

/** A running program under test. The caller must stop it. */
export interface RunningSubject extends Subject {
  stop(): Promise<void>;
}

/**
 * A shell loop that runs the commands in `$2` each minute, even if they failed the last time. It ignores SIGHUP, like PID 1
 * in a container.
 */
const LOOP = `trap "" HUP
sleep "$1"
while true; do
  start=$SECONDS
  eval "$2"
  rest=$((60 - SECONDS + start))
  [ "$rest" -le 0 ] || sleep "$rest"
done`;

/** Starts kube-addon-manager's kubectl loop on ten manifest files. Its first pass starts after `delaySeconds`. */
export async function startOriginal(plane: ControlPlane, admin: Admin, delaySeconds: number): Promise<RunningSubject> {
  const kubectl = kubectlOfThePlane();
  if (kubectl.kind !== "ready") throw new BenchError(kubectl.why);
  const home = mkdtempSync(join(tmpdir(), "keelson-original-"));
  const directory = join(home, "addons");
  mkdirSync(directory);
  const declared = await declareTen(admin, directory, `original-${delaySeconds}`);
  const proxy = await plane.startFaultProxy({ name: "localhost" });
  const fixture = { home, kubeconfigPath: plane.kubeconfigThrough(proxy, "keelson") };
  const commands = originalPass(fixture, { directory }, kubectl.path);
  const pass = commands.map(({ program, args }) => [program, ...args].map(quoted).join(" ")).join("; ");
  const loop = spawn("bash", ["-c", LOOP, "loop", String(delaySeconds), pass], {
    env: commands[0]?.environment,
    stdio: "ignore",
    // Use a separate process group, so that a signal reaches kubectl too.
    detached: true,
  });
  const ended = new Promise((resolve) => loop.once("exit", resolve));
  const signal = (name: NodeJS.Signals): void => {
    if (loop.pid !== undefined && loop.exitCode === null) process.kill(-loop.pid, name);
  };
  return {
    name: `kube-addon-manager's loop, ${delaySeconds} s later`,
    directory,
    stateDirectory: join(home, "state"),
    isWatching: false,
    proxy,
    declared,
    signal,
    stop: async () => {
      signal("SIGKILL");
      await ended;
      rmSync(home, { recursive: true, force: true });
    },
  };
}

function quoted(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}
