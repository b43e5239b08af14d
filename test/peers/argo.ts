import { randomUUID } from "node:crypto";
import { readlinkSync, symlinkSync } from "node:fs";
import { delimiter, join } from "node:path";
import { type ApiObject, eventually, FixtureError, findFreePorts } from "../control-plane/index.ts";
import type { Surroundings } from "./flux.ts";
import { applyAll, find, installCrds, type Manifest } from "./manifests.ts";
import { PATIENCE, type Server } from "./processes.ts";

export const ARGO_NAMESPACE = "argocd";

const API_VERSION = "argoproj.io/v1alpha1";
const REFRESH = "argocd.argoproj.io/refresh";

export interface ArgoOptions {
  /** How Argo CD marks its objects. `annotation` is its default since 3.0, and `label` was before. */
  readonly tracking?: "annotation" | "label";
  /** Further keys of argocd-cm. */
  readonly settings?: Readonly<Record<string, string>>;
}

interface Application extends ApiObject {
  readonly spec: Readonly<Record<string, unknown>>;
  readonly status?: {
    readonly sync?: { readonly status: string; readonly revision?: string };
    readonly operationState?: { readonly phase: string; readonly message?: string };
    readonly conditions?: readonly unknown[];
    readonly resources?: readonly { group?: string; kind: string; namespace?: string; name: string }[];
  };
}

/** Argo CD without its API server: Redis, the repository server, and the controllers of Applications and ApplicationSets. */
export class Argo {
  readonly #on: Surroundings;

  constructor(surroundings: Surroundings) {
    this.#on = surroundings;
  }

  async install(options: ArgoOptions): Promise<void> {
    const servers = await argoServers(this.#on, this.#on.plane.kubeconfigPath);
    await this.configure(options);
    for (const [name, server] of Object.entries(servers)) await this.#on.processes.start(name, server);
  }

  /** Creates the CRDs, the settings and the default project. */
  async configure({ tracking = "annotation", settings }: ArgoOptions): Promise<void> {
    const { plane, programs } = this.#on;
    await installCrds(plane, ARGO_NAMESPACE, join(programs, "crds.yaml"));
    await plane.kubectl("apply", "--server-side", "-n", ARGO_NAMESPACE, "-f", join(programs, "argocd-cm.yaml"));
    const named = (name: string): Manifest["metadata"] => ({
      name,
      namespace: ARGO_NAMESPACE,
      labels: { "app.kubernetes.io/part-of": "argocd" },
    });
    const data = { "application.resourceTrackingMethod": tracking, ...settings };
    const stringData = { "server.secretkey": randomUUID() };
    const spec = {
      sourceRepos: ["*"],
      destinations: [{ server: "*", namespace: "*" }],
      clusterResourceWhitelist: [{ group: "*", kind: "*" }],
    };
    await this.apply(
      { apiVersion: "v1", kind: "ConfigMap", metadata: named("argocd-cm"), data },
      { apiVersion: "v1", kind: "Secret", metadata: named("argocd-secret"), stringData },
      { apiVersion: API_VERSION, kind: "AppProject", metadata: named("default"), spec },
    );
  }

  /**
   * An Application that syncs, prunes and heals by itself, and whose deletion cascades. `source` is added to the site's
   * Git address: `{ path }`, or `{ repoURL: site.chartsUrl, chart, targetRevision }`.
   */
  application(name: string, namespace: string, source: object): Manifest & { readonly spec: object } {
    return {
      apiVersion: API_VERSION,
      kind: "Application",
      metadata: { name, namespace: ARGO_NAMESPACE, finalizers: ["resources-finalizer.argocd.argoproj.io"] },
      spec: {
        project: "default",
        source: { repoURL: this.#on.site.url, targetRevision: "main", ...source },
        // Only a name: ARGOCD_FAKE_IN_CLUSTER maps it to the kubeconfig.
        destination: { server: "https://kubernetes.default.svc", namespace },
        syncPolicy: { automated: { prune: true, selfHeal: true } },
      },
    };
  }

  /** An ApplicationSet. `template` is an Application with the generators' parameters, such as `{{name}}`. */
  applicationSet(name: string, generators: readonly object[], template: Manifest): Manifest {
    return {
      apiVersion: API_VERSION,
      kind: "ApplicationSet",
      metadata: { name, namespace: ARGO_NAMESPACE },
      spec: { generators, template: { metadata: { name: template.metadata.name }, spec: template.spec } },
    };
  }

  apply(...objects: readonly Manifest[]): Promise<void> {
    return applyAll(this.#on.plane, objects);
  }

  get(name: string): Promise<Application | undefined> {
    return find<Application>(this.#on.plane, "applications.argoproj.io", { name, namespace: ARGO_NAMESPACE });
  }

  /** Makes Argo CD compare these Applications with the newest commit, and waits until it has. It syncs afterwards. */
  async refresh(...names: readonly string[]): Promise<void> {
    const target = ["applications.argoproj.io", ...names, "-n", ARGO_NAMESPACE];
    await this.#on.plane.kubectl("annotate", "--overwrite", ...target, `${REFRESH}=normal`);
    await this.#until("refreshed", names, ({ metadata }) => metadata.annotations?.[REFRESH] === undefined);
  }

  /** Waits until these Applications exist, are in sync and run no operation. After a commit, {@link refresh} them first. */
  synced(...names: readonly string[]): Promise<void> {
    return this.#until(
      "synced",
      names,
      ({ status, operation }) => status?.sync?.status === "Synced" && operation === undefined,
    );
  }

  async #until(state: string, names: readonly string[], holds: (application: Application) => boolean): Promise<void> {
    for (const name of names) {
      const probe = async (): Promise<true> => {
        const application = await this.get(name);
        if (application && holds(application)) return true;
        const { sync, operationState, conditions } = application?.status ?? {};
        throw new FixtureError(application ? JSON.stringify([sync, operationState?.message, conditions]) : "not found");
      };
      await eventually(`the Application ${name} is ${state}`, probe, PATIENCE);
    }
  }
}

/**
 * Argo CD's servers by name, in the order in which to start them.
 *
 * @throws FixtureError outside `tools/peers/isolated`
 */
export async function argoServers(on: Surroundings, kubeconfigPath: string): Promise<Readonly<Record<string, Server>>> {
  if (process.env.KEELSON_ISOLATED_NETWORK !== readlinkSync("/proc/self/ns/net")) {
    throw new FixtureError("Argo CD listens on every address: run the tests with tools/peers/isolated");
  }
  const [redis = 0, repo = 0, controller = 0, sets = 0, metrics, commits, webhook] = await findFreePorts(7);
  const cluster = [`--kubeconfig=${kubeconfigPath}`, `--namespace=${ARGO_NAMESPACE}`];
  const server = (name: string, port: number, flags: readonly string[]): Record<string, Server> => ({
    [name]: { command: [linkFor(name, on), ...flags], port, environment: environmentFor(kubeconfigPath, on) },
  });
  return {
    redis: {
      command: [join(on.programs, "bin/redis-server"), "--bind", "127.0.0.1", "--port", `${redis}`, "--save", ""],
      port: redis,
    },
    ...server("repo-server", repo, [
      "--address=127.0.0.1",
      `--port=${repo}`,
      "--metrics-address=127.0.0.1",
      `--metrics-port=${metrics}`,
      `--redis=127.0.0.1:${redis}`,
    ]),
    ...server("application-controller", controller, [
      ...cluster,
      `--redis=127.0.0.1:${redis}`,
      `--repo-server=127.0.0.1:${repo}`,
      `--commit-server=127.0.0.1:${commits}`,
      `--metrics-port=${controller}`,
    ]),
    ...server("applicationset-controller", sets, [
      ...cluster,
      `--argocd-repo-server=127.0.0.1:${repo}`,
      `--probe-addr=127.0.0.1:${sets}`,
      "--metrics-addr=0",
      `--webhook-addr=127.0.0.1:${webhook}`,
    ]),
  };
}

/** One program contains all of Argo CD's servers. Its name selects one, and is also that one's default field manager. */
function linkFor(server: string, { processes, programs }: Surroundings): string {
  const link = join(processes.folder("bin"), `argocd-${server}`);
  symlinkSync(join(programs, "bin/argocd"), link);
  return link;
}

function environmentFor(kubeconfigPath: string, { processes, programs }: Surroundings): Record<string, string> {
  const folder = processes.folder("argo");
  return {
    // Argo CD renders with the Helm 3 in that folder.
    PATH: `${join(programs, "bin")}${delimiter}${process.env.PATH}`,
    KUBECONFIG: kubeconfigPath,
    ARGOCD_FAKE_IN_CLUSTER: "true",
    ARGOCD_GPG_ENABLED: "false",
    ARGOCD_TLS_DATA_PATH: folder,
    ARGOCD_SSH_DATA_PATH: folder,
    ARGOCD_PLUGINSOCKFILEPATH: processes.folder("plugins"),
    ARGOCD_ASK_PASS_SOCK: join(folder, "ask.sock"),
  };
}
