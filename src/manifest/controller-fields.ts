/**
 * Handles fields that a controller maintains, such as an injected `caBundle`. Manifests often contain these fields anyway,
 * either as a placeholder or because the YAML was exported from a cluster.
 */
import { fieldOf, isJsonObject, type JsonObject, parseApiVersion } from "../object/index.ts";

const LEADER = "control-plane.alpha.kubernetes.io/leader";
const ROLLOUT = ["revision", "revision-history", "desired-replicas", "max-replicas"].map(
  (name) => `deployment.kubernetes.io/${name}`,
);

const ANNOTATIONS: ReadonlyMap<string, readonly string[]> = new Map([
  ["apps/Deployment", ROLLOUT],
  ["apps/ReplicaSet", ROLLOUT],
  ["apps/DaemonSet", ["deprecated.daemonset.template.generation"]],
  [
    "autoscaling/HorizontalPodAutoscaler",
    ["autoscaling.alpha.kubernetes.io/conditions", "autoscaling.alpha.kubernetes.io/current-metrics"],
  ],
  ["/Endpoints", ["endpoints.kubernetes.io/last-change-trigger-time", LEADER]],
  ["/ConfigMap", [LEADER]],
  ["/Service", ["cloud.google.com/neg-status"]],
]);

/** For each kind, the path of the field that a controller fills in if the manifest leaves it empty. */
const FILLED_IN: ReadonlyMap<string, string> = new Map([
  ["admissionregistration.k8s.io/MutatingWebhookConfiguration", "webhooks[*].clientConfig.caBundle"],
  ["admissionregistration.k8s.io/ValidatingWebhookConfiguration", "webhooks[*].clientConfig.caBundle"],
  ["apiextensions.k8s.io/CustomResourceDefinition", "spec.conversion.webhook.clientConfig.caBundle"],
  ["apiregistration.k8s.io/APIService", "spec.caBundle"],
  ["/PersistentVolumeClaim", "spec.volumeName"],
  ["/Pod", "spec.nodeName"],
]);

/** Annotations that ask cert-manager or OpenShift to inject a CA bundle. */
const INJECTORS: readonly string[] = [
  "cert-manager.io/inject-ca-from",
  "cert-manager.io/inject-ca-from-secret",
  "cert-manager.io/inject-apiserver-ca",
  "service.beta.openshift.io/inject-cabundle",
  "service.alpha.openshift.io/inject-cabundle",
];

function kindOf({ apiVersion, kind }: JsonObject): string {
  return `${parseApiVersion(String(apiVersion)).group}/${String(kind)}`;
}

/** The annotations in which controllers keep their state on an object of this kind. */
export function controllerAnnotationsOf(object: JsonObject): readonly string[] {
  return ANNOTATIONS.get(kindOf(object)) ?? [];
}

/**
 * The paths of the fields that a CA injector overwrites. Empty unless the manifest both sets a CA bundle and requests CA
 * injection with an annotation.
 */
export function injectedFieldsOf(object: JsonObject): readonly string[] {
  const path = FILLED_IN.get(kindOf(object));
  if (path?.endsWith("caBundle") !== true || !hasInjector(object)) return [];
  return withoutText(object, stepsOf(path), () => true) === object ? [] : [path];
}

/**
 * Drops placeholders from the field that a controller fills in. A blank value is a placeholder, such as `caBundle: Cg==`
 * (an encoded line break). If the manifest requests CA injection, every CA bundle that is not PEM is a placeholder too.
 */
export function withoutPlaceholders(object: JsonObject): JsonObject {
  const path = FILLED_IN.get(kindOf(object));
  if (path === undefined) return object;
  const isPlaceholder = (text: string): boolean => {
    if (!path.endsWith("caBundle")) return text === "";
    const bundle = Buffer.from(text, "base64").toString();
    return hasInjector(object) ? !bundle.includes("-----BEGIN") : bundle.trim() === "";
  };
  const rest = withoutText(object, stepsOf(path), isPlaceholder);
  return isJsonObject(rest) ? rest : object;
}

function hasInjector({ metadata }: JsonObject): boolean {
  const annotations = fieldOf(metadata, "annotations");
  return INJECTORS.some((name) => (fieldOf(annotations, name) || "false") !== "false");
}

function stepsOf(path: string): readonly string[] {
  return path.replace("[*]", "").split(".");
}

/** Removes the strings at the path `steps` for which `isDropped` is true. Returns `value` itself if nothing is removed. */
function withoutText(value: unknown, steps: readonly string[], isDropped: (text: string) => boolean): unknown {
  const [name, ...below] = steps;
  if (name === undefined) return typeof value === "string" && isDropped(value) ? undefined : value;
  if (Array.isArray(value)) {
    const items = value.map((item) => withoutText(item, steps, isDropped));
    return items.every((item, index) => item === value[index]) ? value : items;
  }
  if (!isJsonObject(value)) return value;
  const { [name]: before, ...rest } = value;
  const after = withoutText(before, below, isDropped);
  if (after === before) return value;
  return after === undefined ? rest : { ...value, [name]: after };
}
