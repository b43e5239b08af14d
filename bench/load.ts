import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The five kinds of object that the benchmark generates, in equal numbers. */
export type LoadKind = "ConfigMap" | "ServiceAccount" | "Service" | "ClusterRole" | "Deployment";

/** An object that the benchmark generates, with its API path and its manifest file. */
export interface LoadObject {
  readonly index: number;
  readonly kind: LoadKind;
  readonly name: string;
  /** The API path of the object's collection. */
  readonly collection: string;
  readonly mode: "Reconcile" | "EnsureExists";
  /** The name of the object's file. Each file contains `objectsPerFile` objects. */
  readonly file: string;
}

export interface Load {
  readonly directory: string;
  readonly objects: readonly LoadObject[];
}

export const MODE_LABEL = "addonmanager.kubernetes.io/mode";
export const NAMESPACE = "kube-system";
export const collections: Readonly<Record<LoadKind, string>> = {
  ConfigMap: `/api/v1/namespaces/${NAMESPACE}/configmaps`,
  ServiceAccount: `/api/v1/namespaces/${NAMESPACE}/serviceaccounts`,
  Service: `/api/v1/namespaces/${NAMESPACE}/services`,
  ClusterRole: "/apis/rbac.authorization.k8s.io/v1/clusterroles",
  Deployment: `/apis/apps/v1/namespaces/${NAMESPACE}/deployments`,
};

const KINDS: readonly LoadKind[] = ["ConfigMap", "ServiceAccount", "Service", "ClusterRole", "Deployment"];
const OBJECTS_PER_FILE = 5;

/**
 * Empties `directory`, and writes manifests for `count` objects into it. Each file has one object of each kind. One object
 * in ten has the mode EnsureExists.
 */
export function writeLoad(
  directory: string,
  count: number,
  { isAllReconciled = false }: { readonly isAllReconciled?: boolean } = {},
): Load {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const objects = Array.from({ length: count }, (_, index) => describeObject(index, isAllReconciled));
  for (let first = 0; first < count; first += OBJECTS_PER_FILE) {
    const inFile = objects.slice(first, first + OBJECTS_PER_FILE);
    writeFileSync(join(directory, inFile[0]?.file ?? ""), renderFile(inFile));
  }
  return { directory, objects };
}

/** Writes the files of {@link writeLoad} as a Helm chart, and returns the chart's folder. */
export function writeChart(directory: string, count: number): string {
  writeLoad(join(directory, "templates"), count);
  writeFileSync(join(directory, "Chart.yaml"), "apiVersion: v2\nname: bench\nversion: 1.0.0\n");
  return directory;
}

/** Renders `objects` as one manifest file. If `value` is set, it replaces the value in the file's ConfigMap. */
export function renderFile(objects: readonly LoadObject[], value?: string): string {
  return objects.map((object) => manifestOf(object, value)).join("---\n");
}

/** The value of the key `setting` in a generated ConfigMap. */
export function settingOf({ index }: LoadObject): string {
  return `value of ${index}`;
}

function describeObject(index: number, isAllReconciled: boolean): LoadObject {
  const kind = KINDS[index % KINDS.length] ?? "ConfigMap";
  return {
    index,
    kind,
    name: `bench-${index}`,
    collection: collections[kind],
    mode: index % 10 === 0 && !isAllReconciled ? "EnsureExists" : "Reconcile",
    file: `addon-${String(Math.floor(index / OBJECTS_PER_FILE)).padStart(5, "0")}.yaml`,
  };
}

function manifestOf(object: LoadObject, value = settingOf(object)): string {
  const { kind, name, mode, index } = object;
  const apiVersion = { ClusterRole: "rbac.authorization.k8s.io/v1", Deployment: "apps/v1" }[kind as string] ?? "v1";
  const placement = kind === "ClusterRole" ? "" : `  namespace: ${NAMESPACE}\n`;
  return `apiVersion: ${apiVersion}
kind: ${kind}
metadata:
  name: ${name}
${placement}  labels:
    ${MODE_LABEL}: ${mode}
    app.kubernetes.io/name: ${name}
${contentOf[kind](name, index, value)}`;
}

const contentOf: Readonly<Record<LoadKind, (name: string, index: number, value: string) => string>> = {
  ConfigMap: (_name, index, value) => `data:
  setting: ${value}
  server.conf: |
    workers = ${index % 16}
    listen = 127.0.0.1
`,
  ServiceAccount: () => "",
  Service: (name) => `spec:
  selector:
    app.kubernetes.io/name: ${name}
  ports:
    - name: web
      port: 80
      targetPort: 8080
    - name: metrics
      port: 9090
`,
  ClusterRole: () => `rules:
  - apiGroups: [""]
    resources: ["pods"]
    verbs: ["get", "list", "watch"]
`,
  Deployment: (name, index) => `spec:
  replicas: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: ${name}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ${name}
    spec:
      containers:
        - name: server
          image: registry.example/server:${index}
          resources:
            limits:
              cpu: 100m
`,
};
