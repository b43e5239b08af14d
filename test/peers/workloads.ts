// Small add-ons with everything that a careless hand-over would harm: a Pod template, a Secret, a volume claim and hooks.

import type { Files, Manifest } from "./manifests.ts";

const CLAIM = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], storageClassName: "", resources: {requests: {storage: 1Gi}}}
`;

/** `checksum` is in the Pod template. `labels` and `env` are the content of a YAML map and list. */
function deployment({ checksum = "none", labels = "", env = "" }): string {
  return `apiVersion: apps/v1
kind: Deployment
metadata: {name: web, labels: {${labels}}}
spec:
  replicas: 0
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}, annotations: {checksum: "${checksum}"}}
    spec:
      containers: [{name: web, image: "example.test/web:1", env: [${env}]}]
`;
}

/** The files of a plain directory. Without `extra`, the key `extra` of the ConfigMap and the variable EXTRA are missing. */
export function manifests({ extra = true }: { readonly extra?: boolean } = {}): Readonly<Record<string, string>> {
  return {
    "web.yaml": deployment({ env: `{name: A, value: a}${extra ? ", {name: EXTRA, value: x}" : ""}` }),
    "settings.yaml": `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {a: a${extra ? ", extra: x" : ""}}\n`,
    "secret.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: login}\nstringData: {password: not-generated}\n",
    "claim.yaml": CLAIM,
    // Flux encodes the colon in its inventory.
    "role.yaml": "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {name: 'web:reader'}\n",
  };
}

/** The same objects as a kustomization. */
export function kustomization(namespace: string, options: { readonly extra?: boolean } = {}): Files {
  const files = manifests(options);
  return { ...files, "kustomization.yaml": { namespace, resources: Object.keys(files) } };
}

/** A chart with a generated password and the value `extra`. Each hook creates a new ConfigMap or Job when it runs. */
export function chart(name: string): Files {
  const extra = (text: string): string => `{{ if .Values.extra }}${text}{{ end }}`;
  const web = deployment({
    checksum: "{{ $password | sha256sum }}",
    labels: " app.kubernetes.io/instance: {{ .Release.Name }} ",
    env: `{name: A, value: a} ${extra(", {name: EXTRA, value: x}")}`,
  });
  return {
    "Chart.yaml": `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n`,
    "values.yaml": "extra: true\n",
    "templates/web.yaml": `{{ $password := randAlphaNum 24 }}
${web}---
apiVersion: v1
kind: Secret
metadata: {name: login}
data: {password: "{{ $password | b64enc }}"}
`,
    "templates/settings.yaml": `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {a: a ${extra(", extra: x")} }\n`,
    "templates/claim.yaml": CLAIM,
    "templates/hooks.yaml": `apiVersion: v1
kind: ConfigMap
metadata: {name: migrate, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: clean-up, annotations: {helm.sh/hook: pre-delete}}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: clean-up, image: "example.test/clean-up:1"}]}}}
`,
  };
}

/** The files, moved into a folder. */
export function inFolder(folder: string, files: Files): Files {
  return Object.fromEntries(Object.entries(files).map(([path, content]) => [`${folder}/${path}`, content]));
}

export function namespaceNamed(name: string): Manifest {
  return { apiVersion: "v1", kind: "Namespace", metadata: { name } };
}

/** A volume for the claim in a Namespace. Without it, the claim would never be ready. */
export function volumeFor(namespace: string): Manifest {
  const spec = {
    accessModes: ["ReadWriteOnce"],
    capacity: { storage: "1Gi" },
    hostPath: { path: "/nonexistent" },
    claimRef: { namespace, name: "data" },
  };
  return { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: namespace }, spec };
}

/** The files of a package that has the name of its Namespace. */
export function packageOf(name: string, spec: object, files: Files): Files {
  const descriptor = { apiVersion: "keelson.dev/v1alpha1", kind: "Addon", metadata: { name, namespace: name }, spec };
  return inFolder(name, { ...files, "keelson.yaml": descriptor });
}
