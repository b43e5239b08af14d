import { execFile } from "node:child_process";
import { delimiter, dirname, join } from "node:path";
import {
  type ControlPlane,
  FixtureError,
  findBinaries,
  findFreePorts,
  repositoryRoot,
} from "../control-plane/index.ts";
import { type Files, writeFiles } from "./manifests.ts";
import type { Processes } from "./processes.ts";

export interface Result {
  readonly exitCode: number;
  readonly stdout: string;
  /** Standard output and standard error. */
  readonly output: string;
}

/** A user's shell, with the built `keelson`, kubectl, the administrator's kubeconfig, and an empty add-on directory. */
export class Terminal {
  /** The add-on directory. Commands have it as `$ADDON_PATH`. */
  readonly addons: string;
  readonly #processes: Processes;
  readonly #environment: Readonly<Record<string, string>> & { readonly HOME: string };

  constructor(plane: ControlPlane, processes: Processes) {
    this.#processes = processes;
    this.addons = processes.folder("addons");
    const found = findBinaries();
    const kubectl = found.kind === "ready" ? found.binaries.kubectl : "";
    const folders = [join(repositoryRoot, "bin"), ...(kubectl.includes("/") ? [dirname(kubectl)] : [])];
    const home = processes.folder("user");
    this.#environment = {
      PATH: [...folders, process.env.PATH].join(delimiter),
      HOME: home,
      KUBECONFIG: plane.kubeconfigPath,
      ADDON_PATH: this.addons,
      KEELSON_STATE_DIR: join(home, "state"),
    };
  }

  /** Writes files into the add-on directory. */
  write(files: Files): void {
    writeFiles(this.addons, files);
  }

  /** Runs a command line in bash, whatever its exit code. */
  attempt(line: string, cwd: string = this.#environment.HOME): Promise<Result> {
    return new Promise((resolve) => {
      const options = { cwd, env: this.#environment };
      const child = execFile("bash", ["-o", "pipefail", "-c", line], options, (_error, stdout, stderr) =>
        resolve({ exitCode: child.exitCode ?? -1, stdout, output: stdout + stderr }),
      );
      child.stdin?.end();
    });
  }

  /** Runs a command line that must succeed, and returns its output. */
  async run(line: string, cwd?: string): Promise<string> {
    const { exitCode, output } = await this.attempt(line, cwd);
    if (exitCode !== 0) throw new FixtureError(`${line}: exit ${exitCode}: ${output}`);
    return output;
  }

  /** Starts `keelson run` on the add-on directory. Its log is keelson.log, beside those of the controllers. */
  async startDaemon(...flags: readonly string[]): Promise<{ stop(signal: NodeJS.Signals): Promise<void> }> {
    const [port = 0] = await findFreePorts(1);
    const own = [
      "--leader-elect=false",
      `--http-address=127.0.0.1:${port}`,
      `--admission-controls-path=${join(this.#environment.HOME, "none")}`,
    ];
    const command = ["keelson", "run", ...own, ...flags];
    return this.#processes.start("keelson", { command, port, environment: this.#environment });
  }
}
