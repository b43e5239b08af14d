import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { Component } from "../control-plane/component.ts";
import { type ApiObject, type ControlPlane, eventually, FixtureError, findFreePorts } from "../control-plane/index.ts";
import { applyAll, type Files, find, installCrds, type Manifest } from "./manifests.ts";
import { PATIENCE, type Processes, type Server } from "./processes.ts";
import type { Site } from "./site.ts";

export const FLUX_NAMESPACE = "flux-system";

const UNITS = "kustomizations,helmreleases";

/** A source, Kustomization or HelmRelease. */
interface FluxObject extends ApiObject {
  readonly spec: { readonly suspend?: boolean; readonly [field: string]: unknown };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly lastHandledReconcileAt?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string; readonly message: string }[];
    readonly inventory?: { readonly entries: readonly { readonly id: string }[] };
  };
}

/** What a peer runs on. */
export interface Surroundings {
  readonly plane: ControlPlane;
  readonly site: Site;
  readonly processes: Processes;
  /** The folder that `tools/peers/programs` prints. */
  readonly programs: string;
}

/**
 * Flux's three controllers. The GitRepository `site` and the HelmRepository `charts` in flux-system point to the site.
 * Intervals are an hour, so Flux acts only on a change of its objects, or when a test asks.
 */
export class Flux {
  readonly #on: Surroundings;
  readonly #controllers: Component[] = [];

  constructor(surroundings: Surroundings) {
    this.#on = surroundings;
  }

  async install(): Promise<void> {
    const { plane, site, programs } = this.#on;
    await installCrds(plane, FLUX_NAMESPACE, join(programs, "crds.yaml"));
    const apiVersion = "source.toolkit.fluxcd.io/v1";
    await this.apply(
      declare({ apiVersion, kind: "GitRepository", name: "site" }, { url: site.url, ref: { branch: "main" } }),
      declare({ apiVersion, kind: "HelmRepository", name: "charts" }, { url: site.chartsUrl }),
    );
    for (const [name, server] of Object.entries(await fluxServers(this.#on, plane.kubeconfigPath)))
      this.#controllers.push(await this.#on.processes.start(name, server));
  }

  /** Kills the controllers, as `flux uninstall` does first. */
  async stop(): Promise<void> {
    for (const controller of this.#controllers) await controller.stop();
  }

  /** A Kustomization in flux-system that prunes, for a folder of the site. */
  kustomization(name: string, path: string, spec: object = {}): Manifest {
    return declare(
      { apiVersion: "kustomize.toolkit.fluxcd.io/v1", kind: "Kustomization", name },
      { path, prune: true, sourceRef: { kind: "GitRepository", name: "site" }, ...spec },
    );
  }

  /** A HelmRelease for a chart of the site's chart repository. */
  helmRelease(release: { name: string; namespace: string; chart: string; version?: string }, spec = {}): Manifest {
    const { chart, version = "1.0.0", ...metadata } = release;
    const sourceRef = { kind: "HelmRepository", name: "charts", namespace: FLUX_NAMESPACE };
    return declare(
      { apiVersion: "helm.toolkit.fluxcd.io/v2", kind: "HelmRelease", ...metadata },
      { chart: { spec: { chart, version, sourceRef } }, ...spec },
    );
  }

  apply(...objects: readonly Manifest[]): Promise<void> {
    return applyAll(this.#on.plane, objects);
  }

  get(kind: string, name: string, namespace: string = FLUX_NAMESPACE): Promise<FluxObject | undefined> {
    return find<FluxObject>(this.#on.plane, kind, { name, namespace });
  }

  /** Commits the files, and reconciles everything. */
  async push(files: Files): Promise<void> {
    await this.#on.site.commit(files);
    await this.reconcile();
  }

  /** Does what the intervals would: the sources, and then all that is not suspended. Waits until Flux has tried each. */
  async reconcile(): Promise<void> {
    await this.#request("gitrepositories,helmrepositories,ocirepositories");
    await this.#request(UNITS);
  }

  /** Waits until every Kustomization and HelmRelease that is not suspended is ready. */
  async ready(): Promise<void> {
    await this.#untilNone("Flux is ready", UNITS, ({ metadata, status }) => {
      const isReady = status?.conditions?.some((each) => each.type === "Ready" && each.status === "True");
      return !isReady || status?.observedGeneration !== metadata.generation;
    });
  }

  async #request(kinds: string): Promise<void> {
    const key = "reconcile.fluxcd.io/requestedAt";
    const token = randomUUID();
    // Flux keeps the fields of its command's field manager. An object that is deleted meanwhile is no error.
    const flags = ["--all", "--all-namespaces", "--overwrite", "--field-manager=flux-client-side-apply"];
    const { stderr } = await this.#on.plane.kubectl("annotate", kinds, ...flags, `${key}=${token}`, { check: false });
    if (stderr.split("\n").some((line) => /^error/i.test(line) && !line.includes("NotFound"))) {
      throw new FixtureError(stderr);
    }
    await this.#untilNone(
      `Flux has reconciled its ${kinds}`,
      kinds,
      ({ metadata, status }) => metadata.annotations?.[key] === token && status?.lastHandledReconcileAt !== token,
    );
  }

  async #untilNone(claim: string, kinds: string, isPending: (object: FluxObject) => boolean): Promise<void> {
    const probe = async (): Promise<true> => {
      const { items } = await this.#on.plane.kubectlJson<{ items: FluxObject[] }>("get", kinds, "--all-namespaces");
      const pending = items.filter((each) => !each.spec.suspend && isPending(each));
      if (pending.length === 0) return true;
      throw new FixtureError(
        JSON.stringify(pending.map(({ metadata, status }) => [metadata.name, status?.conditions])),
      );
    };
    await eventually(claim, probe, PATIENCE);
  }
}

/** Flux's controllers by name, in the order in which to start them. */
export async function fluxServers(
  { processes, programs }: Surroundings,
  kubeconfigPath: string,
): Promise<Readonly<Record<string, Server>>> {
  const [storage, source = 0, kustomize = 0, helm = 0] = await findFreePorts(4);
  const controller = (name: string, port: number, flags: readonly string[]): Record<string, Server> => ({
    [name]: {
      command: [join(programs, name), "--metrics-addr=0", `--health-addr=127.0.0.1:${port}`, ...flags],
      port,
      environment: { KUBECONFIG: kubeconfigPath, RUNTIME_NAMESPACE: FLUX_NAMESPACE },
    },
  });
  return {
    ...controller("source-controller", source, [
      `--storage-path=${processes.folder("artifacts")}`,
      `--storage-addr=127.0.0.1:${storage}`,
      `--storage-adv-addr=127.0.0.1:${storage}`,
    ]),
    ...controller("kustomize-controller", kustomize, ["--requeue-dependency=1s"]),
    ...controller("helm-controller", helm, ["--requeue-dependency=1s"]),
  };
}

function declare(head: { apiVersion: string; kind: string; name: string; namespace?: string }, spec: object): Manifest {
  const { apiVersion, kind, name, namespace = FLUX_NAMESPACE } = head;
  return { apiVersion, kind, metadata: { name, namespace }, spec: { interval: "1h", ...spec } };
}
