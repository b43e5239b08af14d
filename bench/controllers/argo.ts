import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { ARGO_NAMESPACE, Argo, argoServers } from "../../test/peers/argo.ts";
import type { Surroundings } from "../../test/peers/flux.ts";
import type { Manifest } from "../../test/peers/manifests.ts";
import { findPrograms, type Server } from "../../test/peers/processes.ts";
import { copyManifests, type PublicAddon, writeDocuments } from "../public-addons.ts";
import { runProgram } from "./artifact.ts";
import { type Arena, type Contender, getJson, mergePatch } from "./contender.ts";

const APPLICATIONS = `/apis/argoproj.io/v1alpha1/namespaces/${ARGO_NAMESPACE}/applications`;
const REFRESH = "argocd.argoproj.io/refresh";
const SYNC_POLICY = {
  automated: { prune: true, selfHeal: true },
  syncOptions: ["CreateNamespace", "ServerSideApply", "SkipDryRunOnMissingResource", "ApplyOutOfSyncOnly"].map(
    (option) => `${option}=true`,
  ),
  // Flux retries at the same interval.
  retry: { limit: 60, backoff: { duration: "5s", factor: 1 } },
};
/** The API server drops this field if it is false, so the CRD would never be in sync. */
const IGNORED = [
  { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition", jsonPointers: ["/spec/preserveUnknownFields"] },
];

interface Application {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: { readonly source: object };
  readonly operation?: object;
  readonly status?: {
    readonly sync?: { readonly status: string; readonly revision?: string; readonly comparedTo?: { source: object } };
    readonly operationState?: { readonly phase: string; readonly message?: string; syncResult?: { source: object } };
  };
}

/** Argo CD's application controller, repository server and Redis. A root Application applies one for each add-on. */
export class ArgoContender implements Contender {
  readonly #arena: Arena;
  readonly #on: Surroundings;
  readonly #argo: Argo;
  /** Where each chart is in the chart repository. */
  readonly #charts: Map<string, object> = new Map();
  #names: readonly string[] = [];
  #commit = "";

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#on = { ...arena, programs: findPrograms("argo") };
    this.#argo = new Argo(this.#on);
  }

  async prepare(addons: readonly PublicAddon[]): Promise<Readonly<Record<string, Server>>> {
    const { site, fixture } = this.#arena;
    const { "applicationset-controller": _, ...servers } = await argoServers(this.#on, fixture.kubeconfigPath);
    await this.#argo.configure({});
    for (const { name, archive } of addons) {
      if (archive === undefined) continue;
      await site.publishArchive(archive);
      const about = await runProgram(this.#arena, "helm", ["show", "chart", archive]);
      const field = (key: string): string | undefined => new RegExp(`^${key}: "?([^\\s"]+)`, "m").exec(about)?.[1];
      this.#charts.set(name, { repoURL: site.chartsUrl, chart: field("name"), targetRevision: field("version") });
    }
    await this.#argo.apply(this.#application("root", ARGO_NAMESPACE, { path: "cluster" }));
    const wrapper = this.#helmWithoutHooks();
    const withWrapper = ({ environment, ...server }: Server): Server => ({
      ...server,
      environment: { ...environment, PATH: `${wrapper}${delimiter}${environment?.PATH ?? process.env.PATH}` },
    });
    return Object.fromEntries(Object.entries(servers).map(([name, server]) => [name, withWrapper(server)]));
  }

  async publish(addons: readonly PublicAddon[]): Promise<void> {
    const { site } = this.#arena;
    for (const addon of addons) {
      const application = this.#application(addon.name, addon.namespace, this.#sourceOf(addon));
      writeDocuments(join(site.checkout, "cluster", `${addon.name}.yaml`), application);
    }
    this.#names = addons.map(({ name }) => name);
    this.#commit = await site.commit({});
  }

  announce(pids: readonly number[]): Promise<void> {
    return this.check(pids, ["root"]);
  }

  async check(_: readonly number[], addons: readonly string[] = ["root", ...this.#names]): Promise<void> {
    const refresh = { metadata: { annotations: { [REFRESH]: "normal" } } };
    for (const name of addons) await mergePatch(this.#arena, `${APPLICATIONS}/${name}`, refresh);
  }

  async pending(): Promise<readonly string[]> {
    const applications = await this.#list();
    return ["root", ...this.#names].flatMap((name) => {
      const application = applications.find(({ metadata }) => metadata.name === name);
      const { sync, operationState } = application?.status ?? {};
      const hasCommit = name !== "root" || (sync?.status === "Synced" && sync.revision === this.#commit);
      if (application !== undefined && hasCommit && isDone(application)) return [];
      return `${name}: ${sync?.status}, ${operationState?.message}`;
    });
  }

  async remarks(): Promise<readonly string[]> {
    const open = (await this.#list()).filter(({ status }) => status?.sync?.status !== "Synced");
    const names = open.map(({ metadata }) => metadata.name).join(", ");
    return open.length === 0 ? [] : [`Argo CD still called these OutOfSync at the end: ${names}.`];
  }

  async #list(): Promise<readonly Application[]> {
    return (await getJson<{ items: readonly Application[] }>(this.#arena, APPLICATIONS)).items;
  }

  #sourceOf(addon: PublicAddon): { readonly path?: string; readonly [field: string]: unknown } {
    const { name, values } = addon;
    const chart = this.#charts.get(name);
    // Argo CD reports empty values as absent, and the sources would then never compare as equal.
    const valuesObject = Object.keys(values).length === 0 ? undefined : values;
    if (chart !== undefined) return { ...chart, helm: { releaseName: name, valuesObject } };
    const kustomization = copyManifests(addon, join(this.#arena.site.checkout, name));
    return kustomization === undefined
      ? { path: name, directory: { recurse: true } }
      : { path: `${name}/${kustomization}` };
  }

  #application(name: string, namespace: string, source: { readonly path?: string }): Manifest {
    const { spec, ...application } = this.#argo.application(name, namespace, source);
    const annotations = {
      "argocd.argoproj.io/compare-options": "ServerSideDiff=true",
      // A commit then renders only the Applications whose folder it changes.
      ...(source.path && { "argocd.argoproj.io/manifest-generate-paths": `/${source.path.split("/")[0]}` }),
    };
    return {
      ...application,
      metadata: { name, namespace: ARGO_NAMESPACE, annotations },
      spec: { ...spec, syncPolicy: SYNC_POLICY, ignoreDifferences: IGNORED },
    };
  }

  /** Returns a folder with a `helm` that renders no hooks. An automated sync has no option to skip them. */
  #helmWithoutHooks(): string {
    const folder = this.#arena.processes.folder("helm");
    const helm = join(this.#on.programs, "bin/helm").replaceAll("'", "'\\''");
    const script = `#!/bin/sh\n[ "$1" != template ] || set -- "$@" --no-hooks\nexec '${helm}' "$@"\n`;
    writeFileSync(join(folder, "helm"), script, { mode: 0o755 });
    return folder;
  }
}

/** An Application that stays OutOfSync after a successful sync of its source counts too. */
function isDone({ metadata, spec, operation, status }: Application): boolean {
  const { sync, operationState: last } = status ?? {};
  if (operation !== undefined || metadata.annotations?.[REFRESH] !== undefined) return false;
  if (last?.phase !== "Succeeded" || !isDeepStrictEqual(sync?.comparedTo?.source, spec.source)) return false;
  return (
    sync?.status === "Synced" ||
    (sync?.status === "OutOfSync" && isDeepStrictEqual(last.syncResult?.source, spec.source))
  );
}
