// Manifests, and a cluster that runs them as one package. The tests play the controllers and the kubelet.
import { expect } from "vitest";
import { type Cluster, cluster } from "../../../src/commands/cli/environments.case.ts";
import { descriptorOf } from "../../../src/commands/operations/files.case.ts";

const GROUP = "cloud.test";
const CLUSTER_SCOPED = [
  "Provider",
  "Revision",
  "ClusterRole",
  "ClusterRoleBinding",
  "CustomResourceDefinition",
  "CSIDriver",
  "IngressClass",
  "PersistentVolume",
  "StorageClass",
  "ValidatingAdmissionPolicyBinding",
];
const PLURALS: Readonly<Record<string, string>> = {
  Ingress: "ingresses",
  IngressClass: "ingressclasses",
  StorageClass: "storageclasses",
  SecretProviderClass: "secretproviderclasses",
};

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string } & Record<string, unknown>;
  readonly [field: string]: unknown;
}

export const object = (apiVersion: string, kind: string, name: string, more: object = {}): Manifest => ({
  apiVersion,
  kind,
  metadata: { name },
  ...more,
});
export const resource = (kind: string, name: string, spec: object = {}): Manifest =>
  object(`${GROUP}/v1`, kind, name, { spec });
export const secret = (name: string): Manifest => object("v1", "Secret", name);
export const config = (name: string): Manifest => object("v1", "ConfigMap", name);
export const service = (name: string): Manifest => object("v1", "Service", name, { spec: { ports: [{ port: 443 }] } });
export const withMetadata = (of: Manifest, more: object): Manifest => ({
  ...of,
  metadata: { ...of.metadata, ...more },
});
export const template = (name: string, pod: object): object => ({
  metadata: { labels: { app: name } },
  spec: { containers: [{ name: "c", image: "a:1" }], ...pod },
});
export const workload = (name: string, pod: object = {}, kind: string = "Deployment"): Manifest =>
  object("apps/v1", kind, name, { spec: { selector: { matchLabels: { app: name } }, template: template(name, pod) } });
export const mounting = (name: string): object => ({ volumes: [{ name: "v", configMap: { name } }] });

export function definition(
  kind: string,
  { group = GROUP, spec = {} }: { group?: string; spec?: object } = {},
): Manifest {
  const plural = PLURALS[kind] ?? `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const scope = CLUSTER_SCOPED.includes(kind) ? "Cluster" : "Namespaced";
  return object("apiextensions.k8s.io/v1", "CustomResourceDefinition", `${plural}.${group}`, {
    spec: {
      group,
      scope,
      names: { kind, plural },
      versions: [{ name: "v1", served: true, storage: true, schema }],
      ...spec,
    },
  });
}

function collectionOf({ apiVersion, kind }: Manifest): string {
  const within = CLUSTER_SCOPED.includes(kind) ? "" : "/namespaces/default";
  return `${apiVersion === "v1" ? "/api" : "/apis"}/${apiVersion}${within}/${PLURALS[kind] ?? `${kind.toLowerCase()}s`}`;
}

type Parsed = ReturnType<typeof JSON.parse>;

/** A cluster with the package `app`. */
export interface Running extends Pick<Cluster, "client" | "root" | "run" | "warnings" | "write"> {
  create(of: Manifest): Promise<unknown>;
  /** Makes these objects the package's, and applies it. */
  release(all: readonly Manifest[]): ReturnType<Cluster["run"]>;
  read(of: Manifest): Promise<Parsed>;
  /** Sends a merge patch as another field manager. */
  patch(of: Manifest, patch: object, as?: { manager?: string; subresource?: string }): Promise<unknown>;
  setFinalizers(of: Manifest, ...finalizers: string[]): Promise<unknown>;
  setReady(of: Manifest, count?: number): Promise<unknown>;
  createOwned(of: Manifest, owner: Manifest, metadata?: object): Promise<void>;
  /** The names of those objects that exist and are not terminating. */
  left(...all: Manifest[]): Promise<string>;
  status(): Promise<Parsed>;
  confirm(): ReturnType<Cluster["run"]>;
}

/** A cluster that has CRDs for these kinds, and runs the package `app` with these objects. */
export async function running(
  objects: readonly Manifest[],
  kinds: readonly (string | Manifest)[] = [],
): Promise<Running> {
  const { client, run, write, root, warnings } = await cluster({
    "app/keelson.yaml": descriptorOf("app").replace("app", "app, namespace: default"),
  });
  const pathOf = (of: Manifest): string => `${collectionOf(of)}/${of.metadata.name}`;
  const read = (of: Manifest) =>
    client.raw("GET", pathOf(of)).then(
      ({ body }) => JSON.parse(body),
      () => undefined,
    );
  const create = (of: Manifest) => client.raw("POST", collectionOf(of), { body: JSON.stringify(of) });
  const change = async (of: Manifest, edit: (live: Manifest) => object, subresource = "") =>
    client.raw("PUT", `${pathOf(of)}${subresource}`, { body: JSON.stringify(edit(await read(of))) });
  const release = (all: readonly Manifest[]) => {
    write({ "app/release.yaml": [config("always"), ...all].map((each) => JSON.stringify(each)).join("\n---\n") });
    return run("apply DIR");
  };
  for (const kind of kinds) await create(typeof kind === "string" ? definition(kind) : kind);
  expect(await release(objects)).toMatchObject({ code: 0 });
  return {
    client,
    root,
    warnings,
    run,
    patch: (of, patch, { manager = "controller", subresource = "" } = {}) =>
      client.raw("PATCH", `${pathOf(of)}${subresource}?fieldManager=${manager}`, {
        body: JSON.stringify(patch),
        headers: { "content-type": "application/merge-patch+json" },
      }),
    create,
    release,
    read,
    write,
    setFinalizers: (of: Manifest, ...finalizers: string[]) => change(of, (live) => withMetadata(live, { finalizers })),
    setReady: (of: Manifest, count = 1) => {
      const ofPods =
        of.kind === "DaemonSet"
          ? {
              desiredNumberScheduled: count,
              currentNumberScheduled: count,
              updatedNumberScheduled: count,
              numberReady: count,
              numberAvailable: count,
              numberMisscheduled: 0,
            }
          : {
              replicas: count,
              updatedReplicas: count,
              readyReplicas: count,
              availableReplicas: count,
              conditions: [
                { type: "Available", status: "True" },
                { type: "Progressing", status: "True", reason: "NewReplicaSetAvailable" },
              ],
            };
      return change(
        of,
        (live) => ({ ...live, status: { observedGeneration: live.metadata.generation, ...ofPods } }),
        "/status",
      );
    },
    async createOwned(of: Manifest, owner: Manifest, metadata: object = {}) {
      const {
        apiVersion,
        kind,
        metadata: { name, uid },
      } = await read(owner);
      await create(withMetadata(of, { ...metadata, ownerReferences: [{ apiVersion, kind, name, uid }] }));
    },
    async left(...all: Manifest[]): Promise<string> {
      const live = await Promise.all(all.map(read));
      return live.flatMap((each) => (each && !each.metadata.deletionTimestamp ? each.metadata.name : [])).join(" ");
    },
    status: async () => JSON.parse((await run("status -o json")).out),
    async confirm() {
      await run("prune app --yes");
      return run("apply DIR");
    },
  };
}
