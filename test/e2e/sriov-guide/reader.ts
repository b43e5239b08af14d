import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { onTestFinished } from "vitest";
import { type ControlPlane, findBinaries, repositoryRoot } from "../../control-plane/index.ts";
import type { Admin } from "../../integration/addon-fixture/index.ts";
import { guideSections } from "../guide-sections.ts";

export const NAMESPACE = "sriov-network-operator";
export const DEPLOYMENTS: string = `/apis/apps/v1/namespaces/${NAMESPACE}/deployments`;

/** The commands of the guide, by heading. */
export const SECTIONS: ReadonlyMap<string, string> = guideSections("sriov.md");

/** Runs the guide's commands as an administrator would, and stands in for the missing kubelet. */
export class Reader {
  readonly home: string;
  /** A local folder that replaces /bindata/manifests, the template folder in the upstream operator's image. */
  readonly upstreamTemplates: string;
  readonly #plane: ControlPlane;
  readonly #admin: Admin;
  readonly #path: string;

  constructor(plane: ControlPlane, admin: Admin) {
    this.#plane = plane;
    this.#admin = admin;
    this.home = join(plane.directory, "home");
    this.upstreamTemplates = join(this.home, "upstream-templates");
    const bin = join(this.home, "bin");
    mkdirSync(bin, { recursive: true });
    for (const name of ["deploy", "templates", "examples"])
      cpSync(join(repositoryRoot, name), join(this.home, name), { recursive: true });
    cpSync(join(repositoryRoot, "templates/sriov"), this.upstreamTemplates, { recursive: true });
    const found = findBinaries();
    if (found.kind === "ready") symlinkSync(found.binaries.kubectl, join(bin, "kubectl"));
    const helm = execFileSync(join(repositoryRoot, "tools/programs"), ["helm"], { encoding: "utf8" }).trim();
    this.#path = [bin, join(repositoryRoot, "bin"), dirname(helm), process.env.PATH].join(":");
  }

  /** Runs the commands under a heading of the guide. */
  follow(heading: string): Promise<string> {
    return this.sh(SECTIONS.get(heading) ?? `echo "the guide has no section ${heading}" >&2; false`);
  }

  /** Returns the standard output; rejects if a command fails. */
  async sh(script: string): Promise<string> {
    const env = { PATH: this.#path, HOME: this.home, KUBECONFIG: this.#plane.kubeconfigPath };
    return (await promisify(execFile)("bash", ["-ec", script], { cwd: this.home, env })).stdout;
  }

  /** The environment variables that a Pod of the Deployment would get. */
  async variablesOf(deployment: string): Promise<Record<string, string>> {
    const { env, envFrom = [] } = (await this.#admin.find(`${DEPLOYMENTS}/${deployment}`)).spec.template.spec
      .containers[0];
    const dataOf = async (path: string) => (await this.#admin.find(`/api/v1/namespaces/${NAMESPACE}/${path}`)).data;
    const variables: Record<string, string> = {};
    for (const { configMapRef } of envFrom) Object.assign(variables, await dataOf(`configmaps/${configMapRef.name}`));
    for (const {
      name,
      value = "",
      valueFrom: { secretKeyRef, fieldRef } = { secretKeyRef: undefined, fieldRef: undefined },
    } of env) {
      if (fieldRef !== undefined) variables[name] = NAMESPACE;
      else if (secretKeyRef !== undefined)
        variables[name] = atob((await dataOf(`secrets/${secretKeyRef.name}`))[secretKeyRef.key]);
      else variables[name] = value.replace(/\$\((\w+)\)/g, (whole: string, other: string) => variables[other] ?? whole);
    }
    return variables;
  }

  /**
   * Runs Keelson with the arguments, environment variables and ServiceAccount of its Deployment. Returns a function that
   * stops the process.
   */
  async runKeelson(): Promise<() => Promise<void>> {
    const pod = (await this.#admin.find(`${DEPLOYMENTS}/keelson-sriov`)).spec.template.spec;
    const token = (await this.#plane.kubectl("create", "token", "-n", NAMESPACE, pod.serviceAccountName)).stdout.trim();
    const args = pod.containers[0].args.map((arg: string) =>
      arg.replace("=:10270", "=127.0.0.1:0").replace("=/manifests", `=${this.upstreamTemplates}`),
    );
    const env = {
      ...(await this.variablesOf("keelson-sriov")),
      PATH: this.#path,
      HOME: this.home,
      KUBECONFIG: this.#plane.kubeconfigFor(token),
    };
    const child = spawn(join(repositoryRoot, "bin/keelson"), args, { env, stdio: "ignore" });
    const ended = once(child, "exit");
    onTestFinished(() => void child.kill("SIGKILL"));
    return async () => {
      child.kill("SIGTERM");
      await ended;
    };
  }
}
