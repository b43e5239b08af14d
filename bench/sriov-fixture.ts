// Runs Keelson as the SR-IOV operator on a control plane, and reads its requests from the audit log.
import { type ChildProcess, spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { AuditedRequest } from "../test/control-plane/audit-log.ts";
import { repositoryRoot } from "../test/control-plane/binaries.ts";
import type { ControlPlane } from "../test/control-plane/control-plane.ts";
import { eventually } from "../test/control-plane/eventually.ts";
import { definitionOf, NETWORK_ATTACHMENT } from "../test/integration/sriov-fixture/definitions.ts";
import { keelsonProgram } from "./keelson.ts";

/** The operator's namespace. */
export const NAMESPACE = "sriov-network-operator";

export class SriovBenchFixture {
  readonly #plane: ControlPlane;
  readonly #running: Set<ChildProcess> = new Set();

  constructor(plane: ControlPlane) {
    this.#plane = plane;
  }

  killAll(): void {
    for (const child of this.#running) child.kill("SIGKILL");
  }

  async prepare(): Promise<void> {
    const folder = join(repositoryRoot, "deploy/crds");
    const own = readdirSync(folder).map((file) => readFileSync(join(folder, file), "utf8"));
    // Add the NetworkAttachmentDefinition CRD, as in a cluster with secondary networks. Without it, the operator would keep
    // retrying.
    const input = [...own, JSON.stringify(definitionOf(NETWORK_ATTACHMENT))].join("\n---\n");
    await this.#plane.kubectl("apply", "-f", "-", { input });
    await this.#plane.kubectl("wait", "--for=condition=Established", "crd", "--all", "--timeout=30s");
    await this.#plane.kubectl("create", "namespace", NAMESPACE);
    await this.#plane.kubectl("create", "serviceaccount", "--namespace", NAMESPACE, "sriov-network-config-daemon");
  }

  async start(controllers: readonly string[]): Promise<ChildProcess> {
    const example = readFileSync(join(repositoryRoot, "examples/sriov/operator.env"), "utf8");
    const variables = example
      .split("\n")
      .filter((line) => /^[A-Z]/.test(line))
      .map((line) => line.split("=", 2));
    const from = new Date().toISOString();
    const child = spawn(keelsonProgram, ["run", "--controllers", controllers.join(",")], {
      env: {
        ...process.env,
        ...Object.fromEntries(variables),
        KUBECONFIG: this.#plane.kubeconfigFor("keelson"),
        ADDON_PATH: join(repositoryRoot, "examples/addons"),
        ADDON_MANAGER_LEADER_ELECTION: "false",
        KEELSON_SRIOV_LEADER_ELECT: "false",
        KEELSON_HTTP_ADDRESS: "off",
        KEELSON_STATE_DIR: this.#plane.directory,
      },
      stdio: "ignore",
    });
    this.#running.add(child);
    await eventually("it watches the config", async () =>
      (await this.requests()).some(
        ({ verb, resource, receivedAt }) =>
          verb === "watch" && resource === "sriovoperatorconfigs" && receivedAt > from,
      ),
    );
    return child;
  }

  async stop(child: ChildProcess): Promise<void> {
    const ended = new Promise((resolve) => child.once("exit", resolve));
    child.kill("SIGTERM");
    await ended;
    this.#running.delete(child);
  }

  /** Keelson's requests, without Events and Leases. */
  async requests(): Promise<readonly AuditedRequest[]> {
    const all = await this.#plane.requests({ user: "keelson" });
    return all.filter(({ resource }) => resource !== "events" && resource !== "leases");
  }

  /** The time of the admin user's last request that matches. */
  async lastOf(verb: string, uri: string): Promise<number> {
    const all = await this.#plane.requests({ user: "admin" });
    const found = all.filter((each) => each.verb === verb && each.uri.startsWith(uri)).at(-1);
    return found === undefined ? Number.NaN : at(found);
  }
}

/** The time at which the API server received the request, in fractional milliseconds since the epoch. */
export function at({ receivedAt }: AuditedRequest): number {
  return Date.parse(receivedAt) + Number(receivedAt.slice(23, 26) || 0) / 1000;
}
