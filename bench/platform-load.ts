// Generates charts that resemble a platform built from public add-ons: CRDs make up most of their size.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { dump } from "js-yaml";
import { definitionOf, schemaOf } from "./crd-load.ts";
import { seededRandom } from "./statistics.ts";

/** The number of CRDs of each chart. The first chart is like kube-prometheus-stack: ten large CRDs and many objects. */
const DEFINITIONS = [10, 50, 0, 22, 20, 0, 19, 15, 0, 14, 12, 0, 10, 8, 0, 6, 40, 30, 0, 6, 4, 0, 3, 3];
const LARGEST = { fields: 1200, components: 15 };
/**
 * The maximum number of CRDs in a chart's own files. A chart with more CRDs puts them in a subchart. Helm stores a chart's
 * own files in a Secret, which has a size limit, but does not store the files of subcharts.
 */
const MAX_OWN_DEFINITIONS = 25;

/** Which charts to write. */
export interface PlatformOptions {
  /** The number of charts, at most 24. */
  readonly charts: number;
  /** A factor for the size of the schemas. A value below 1 shrinks them. */
  readonly scale: number;
  /**
   * The version of the charts. Each increment changes the labels of all objects, the images, and every fifth CRD. Default:
   * 0.
   */
  readonly version?: number;
}

export interface Platform {
  /** Pairs of a chart's name and its folder. */
  readonly charts: readonly (readonly [string, string])[];
  readonly definitions: number;
  readonly megabytes: number;
}

/** Generates the charts under `root`. Every run writes the same files. */
export function writePlatform(root: string, options: PlatformOptions): Platform {
  const counts = DEFINITIONS.slice(0, options.charts);
  let bytes = 0;
  const charts = counts.map((_, at) => {
    const name = `addon-${String(at).padStart(2, "0")}`;
    for (const [path, text] of Object.entries(filesOf(name, at, options))) {
      mkdirSync(dirname(join(root, name, path)), { recursive: true });
      writeFileSync(join(root, name, path), text);
      bytes += Buffer.byteLength(text);
    }
    return [name, join(root, name)] as const;
  });
  return { charts, definitions: counts.reduce((sum, count) => sum + count, 0), megabytes: bytes / 1e6 };
}

function filesOf(name: string, at: number, { scale, version = 0 }: PlatformOptions): Record<string, string> {
  const count = DEFINITIONS[at] ?? 0;
  const isInSubchart = at === 0 || count > MAX_OWN_DEFINITIONS;
  const folder = isInSubchart ? "charts/crds/crds" : at % 2 === 0 ? "crds" : "templates/crds";
  const files: Record<string, string> = {
    "Chart.yaml": `apiVersion: v2\nname: ${name}\nversion: 1.${version}.0\nappVersion: v2.${version}.0\n`,
    "values.yaml": "replicas: 0\nresources: {requests: {cpu: 10m, memory: 64Mi}, limits: {memory: 256Mi}}\n",
    "templates/_helpers.tpl": HELPERS,
    ...(isInSubchart && { "charts/crds/Chart.yaml": "apiVersion: v2\nname: crds\nversion: 0.0.0\n" }),
    ...(at % 3 === 0 && { "templates/monitor.yaml": MONITOR }),
  };
  for (let component = 0; component < (at === 0 ? LARGEST.components : 1 + (at % 3)); component += 1)
    files[`templates/component-${component}.yaml`] = componentOf(`${name}-${component}`);
  for (let kind = 0; kind < count; kind += 1) {
    const random = seededRandom(100 * at + kind);
    const fields = at === 0 ? LARGEST.fields : 20 + 600 * random() ** 3;
    const changes = Math.floor((version + (kind % 5)) / 5);
    // Put a character outside Latin-1 into some schemas, as in real ones. Such a character doubles the memory that a
    // JavaScript string needs.
    const description = `Revision ${changes} of the operator${kind % 4 === 0 ? "\u2019" : "'"}s schema.`;
    const spec = { ...schemaOf(Math.ceil(fields * scale), random, true), description };
    const definition = definitionOf(`Kind${kind}`, `${name}.example.com`, spec);
    const metadata = { name: `kind${kind}s.${name}.example.com` };
    files[`${folder}/kind-${kind}.yaml`] = dump({ ...definition, metadata }, { sortKeys: true, lineWidth: -1 });
  }
  return files;
}

const HELPERS = `{{- define "labels" -}}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}
`;

/** A template that is rendered only if the cluster serves the first chart's API. Real charts do this for ServiceMonitors. */
const MONITOR = `{{- if .Capabilities.APIVersions.Has "addon-00.example.com/v1" }}
apiVersion: addon-00.example.com/v1
kind: Kind0
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "labels" . | nindent 4 }}
{{- end }}
`;

function componentOf(name: string): string {
  const head = (apiVersion: string, kind: string): string =>
    `---\napiVersion: ${apiVersion}\nkind: ${kind}\nmetadata:\n  name: ${name}\n  labels: {{- include "labels" . | nindent 4 }}`;
  return `${head("v1", "ServiceAccount")}
${head("v1", "ConfigMap")}
data:
  server.conf: |
    {{- range until 40 }}
    option-{{ . }} = {{ printf "${name}-%d" . | sha1sum | trunc 8 }}
    {{- end }}
${head("rbac.authorization.k8s.io/v1", "ClusterRole")}
rules:
  - apiGroups: [""]
    resources: [pods, services, endpoints, configmaps]
    verbs: [get, list, watch]
${head("rbac.authorization.k8s.io/v1", "ClusterRoleBinding")}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ${name}}
subjects:
  - {kind: ServiceAccount, name: ${name}, namespace: {{ .Release.Namespace }}}
${head("v1", "Service")}
spec:
  selector: {app: ${name}}
  ports:
    - {name: metrics, port: 9090}
${head("apps/v1", "Deployment")}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {app: ${name}}
  template:
    metadata:
      labels:
        app: ${name}
        {{- include "labels" . | nindent 8 }}
    spec:
      serviceAccountName: ${name}
      containers:
        - name: server
          image: registry.example/${name}:{{ .Chart.AppVersion }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/server}
      volumes:
        - name: config
          configMap: {name: ${name}}
`;
}
