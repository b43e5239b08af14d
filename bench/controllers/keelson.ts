import { join } from "node:path";
import { findFreePorts } from "../../test/control-plane/ports.ts";
import type { Server } from "../../test/peers/processes.ts";
import { keelsonProgram } from "../keelson.ts";
import { type PublicAddon, writePackages } from "../public-addons.ts";
import { artifactUrl, pushArtifact } from "./artifact.ts";
import { type Arena, type Contender, getJson } from "./contender.ts";

interface Status {
  readonly artifact?: { readonly digest: string };
  readonly asDeclared: boolean;
  readonly addons?: readonly { readonly name: string; readonly asDeclared: boolean; readonly message?: string }[];
}

/** Keelson's daemon with its defaults, following an OCI artifact. */
export class KeelsonContender implements Contender {
  readonly #arena: Arena;
  #digest = "";

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  async prepare(): Promise<Readonly<Record<string, Server>>> {
    const { home, kubeconfigPath } = this.#arena.fixture;
    const [port = 0] = await findFreePorts(1);
    const command = [
      ...[keelsonProgram, "run", `--addon-path=${artifactUrl(this.#arena)}:live`, "--leader-elect=false"],
      ...[`--state-dir=${join(home, "state")}`, `--admission-controls-path=${join(home, "none")}`],
      `--http-address=127.0.0.1:${port}`,
    ];
    return { keelson: { command, port, environment: { KUBECONFIG: kubeconfigPath } } };
  }

  async publish(addons: readonly PublicAddon[]): Promise<void> {
    const directory = this.#arena.processes.folder("source");
    writePackages(addons, directory);
    this.#digest = await pushArtifact(this.#arena, directory);
  }

  async announce(pids: readonly number[]): Promise<void> {
    for (const pid of pids) process.kill(pid, "SIGHUP");
  }

  check(pids: readonly number[]): Promise<void> {
    return this.announce(pids);
  }

  async pending(): Promise<readonly string[]> {
    const path = "/api/v1/namespaces/keelson-system/configmaps/keelson-status";
    const { data } = await getJson<{ data: Readonly<Record<string, string>> }>(this.#arena, path);
    const { artifact, asDeclared, addons = [] }: Status = JSON.parse(data["status.json"] ?? "{}");
    if (asDeclared && artifact?.digest === this.#digest) return [];
    return ["the artifact", ...addons.flatMap((addon) => (addon.asDeclared ? [] : `${addon.name}: ${addon.message}`))];
  }
}
