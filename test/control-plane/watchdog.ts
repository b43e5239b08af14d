import { type ChildProcess, spawn } from "node:child_process";

// The watchdog script reads "add PID" and "remove PID" lines from a pipe. When the test process closes the pipe or dies,
// the script kills the remaining process groups and removes the control plane's folder. It is a shell script to keep it
// light, because every control plane starts its own watchdog.
const script = `
groups=
while read -r action pid; do
  rest=
  for group in $groups; do [ "$group" = "$pid" ] || rest="$rest $group"; done
  groups=$rest
  [ "$action" = remove ] || groups="$groups $pid"
done
for group in $groups; do kill -s KILL -- "-$group"; done 2>/dev/null
rm -rf -- "$1"
`;

/** Kills a control plane's process groups and removes its folder when the test process ends, even if it ends by SIGKILL. */
export class Watchdog {
  readonly #process: ChildProcess;
  readonly #ended: Promise<void>;

  constructor(directory: string) {
    // Start the watchdog in a separate session, so that Ctrl-C in a terminal does not kill it before it has cleaned up.
    this.#process = spawn("/bin/sh", ["-c", script, "watchdog", directory], {
      detached: true,
      stdio: ["pipe", "ignore", "ignore"],
    });
    this.#ended = new Promise((resolve) => {
      this.#process.once("exit", () => resolve());
      this.#process.once("error", () => resolve());
    });
    // Ignore write errors. They occur if the watchdog was killed, and the control plane can run without it.
    this.#process.stdin?.on("error", () => undefined);
  }

  watch(pid: number): void {
    this.#process.stdin?.write(`add ${pid}\n`);
  }

  forget(pid: number): void {
    this.#process.stdin?.write(`remove ${pid}\n`);
  }

  /** Kills the remaining processes and removes the folder now. */
  async release(): Promise<void> {
    this.#process.stdin?.end();
    await this.#ended;
  }
}
