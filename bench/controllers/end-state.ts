// Checks that two tools have left the same objects in their clusters.
import { eventually } from "../../test/control-plane/eventually.ts";
import type { ApiClient } from "../api-client.ts";
import { ORIGINS } from "../public-origins.ts";

/** A cluster's objects by `Kind namespace/name`. Each has its fields by path, such as `.spec.ports[0].name`. */
export type EndState = ReadonlyMap<string, ReadonlyMap<string, unknown>>;

/** What the benchmark needs to know of a listed object. */
export interface Listed {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly ownerReferences?: unknown;
  };
  readonly [field: string]: unknown;
}

/** Matches the namespaces and API groups in which the tools keep their own objects. */
export const OF_A_TOOL: RegExp = /keelson-system|flux-system|toolkit\.fluxcd\.io|argocd|argoproj\.io/;

/** Resources that only the control plane writes. */
const NOT_DECLARED: ReadonlySet<string> = new Set([
  ...["events", "pods", "replicasets", "controllerrevisions", "endpoints", "endpointslices", "leases"],
  ...["componentstatuses", "ipaddresses", "servicecidrs", "clustertrustbundles"],
  ...["flowschemas", "prioritylevelconfigurations"],
]);

/** Fields that the control plane fills in, and the marks by which the tools recognize their objects. */
const NOT_COMPARED: readonly RegExp[] = [
  /^\.status\b/,
  /^\.metadata\.(?:uid|resourceVersion|creationTimestamp|generation|managedFields)\b/,
  /^\.metadata\.annotations\.(?:deployment\.kubernetes\.io|deprecated\.daemonset)/,
  /^\.spec\.clusterIP|[nN]odePort$|controller-uid$/,
  /^\.metadata\.\w+\.(?:keelson\.dev|addonmanager\.kubernetes\.io|meta\.helm\.sh|\w+\.toolkit\.fluxcd\.io)\//,
  /^\.metadata\.\w+\.(?:argocd\.argoproj\.io\/tracking-id|app\.kubernetes\.io\/managed-by)$/,
];

/** In a chart that generates values: those values, and their checksums. */
const RANDOM = /^Secret \S+ \.data\.|caBundle$|annotations\.checksum\//;
/** The API server fills it in only if Traefik's default IngressClass happens to exist already. */
const BY_ORDER = "Ingress harbor/harbor-ingress .spec.ingressClassName";

/** Reads every object that an add-on may have declared. */
export async function readEndState(client: ApiClient): Promise<EndState> {
  const get = async <T>(path: string): Promise<T> => {
    // The first list of a custom resource gets HTTP 429 until the API server has filled its cache.
    const { body } = await eventually(`${path} can be read`, () => client.send({ method: "GET", path }));
    return JSON.parse(body);
  };
  const { groups } = await get<{ groups: readonly { preferredVersion: { groupVersion: string } }[] }>("/apis");
  const objects: (readonly [string, Listed])[] = [];
  for (const base of ["/api/v1", ...groups.map((group) => `/apis/${group.preferredVersion.groupVersion}`)]) {
    const { resources } = await get<{ resources: readonly { name: string; kind: string; verbs: string[] }[] }>(base);
    for (const { name, kind, verbs } of resources) {
      if (!verbs.includes("list") || NOT_DECLARED.has(name)) continue;
      const { items } = await get<{ items: readonly Listed[] }>(`${base}/${name}`);
      objects.push(...items.map((item) => [kind, item] as const));
    }
  }
  return endStateOf(objects);
}

/** The end state of these objects, each with its kind. */
export function endStateOf(objects: readonly (readonly [string, Listed])[]): EndState {
  const entries = objects.flatMap(([kind, object]) => {
    const key = `${kind} ${object.metadata.namespace ?? ""}/${object.metadata.name}`;
    return isDeclared(kind, object) && !OF_A_TOOL.test(key) ? [[key, fieldsOf(kind, object)] as const] : [];
  });
  return new Map(entries);
}

function isDeclared(kind: string, { metadata, type }: Listed): boolean {
  if (metadata.ownerReferences !== undefined || type === "helm.sh/release.v1") return false;
  if (metadata.labels?.["kube-aggregator.kubernetes.io/automanaged"] !== undefined) return false;
  // These have each control plane's own certificates and addresses.
  const ofPlane = ["kube-root-ca.crt", "extension-apiserver-authentication", "kubernetes"];
  const isTracking = metadata.name === "kube-apiserver-legacy-service-account-token-tracking";
  return !ofPlane.includes(metadata.name) && !isTracking && !(kind === "ServiceAccount" && metadata.name === "default");
}

function fieldsOf(kind: string, object: Listed): ReadonlyMap<string, unknown> {
  const fields = new Map<string, unknown>();
  // Each tool creates a chart's Namespace with labels of its own.
  if (kind === "Namespace") return fields;
  const visit = (value: unknown, path: string): void => {
    if (NOT_COMPARED.some((pattern) => pattern.test(path))) return;
    // A schema has thousands of fields, so it counts as one.
    if (kind === "CustomResourceDefinition" && path === ".spec") fields.set(path, JSON.stringify(value, trimmed));
    else if (Array.isArray(value)) for (const [at, item] of value.entries()) visit(item, `${path}[${at}]`);
    else if (typeof value !== "object" || value === null) fields.set(path, trimmed(path, value));
    else for (const [key, part] of Object.entries(value)) visit(part, `${path}.${key}`);
  };
  // kube-controller-manager writes the rules of an aggregated ClusterRole.
  visit(object.aggregationRule === undefined ? object : { ...object, rules: [] }, "");
  return fields;
}

/** A block scalar at the very end of a template gets a final newline from Helm 4, unless a post-renderer runs, as in Flux. */
function trimmed(_: string, value: unknown): unknown {
  return typeof value === "string" ? value.replace(/\n+$/, "") : value;
}

/** One line for each object that only one state has, and for each field that differs. */
export function differencesBetween(own: EndState, other: EndState): readonly string[] {
  return [...new Set([...own.keys(), ...other.keys()])].sort().flatMap((key) => {
    const ownFields = own.get(key);
    const otherFields = other.get(key);
    if (ownFields === undefined || otherFields === undefined) return `${key} is ${ownFields ? "missing" : "extra"}`;
    const isRandom = ORIGINS.some(
      ({ name, namespace, isRandom }) => isRandom && (key.includes(` ${namespace}/`) || key.includes(name)),
    );
    return [...new Set([...ownFields.keys(), ...otherFields.keys()])]
      .filter((path) => ownFields.get(path) !== otherFields.get(path))
      .map((path) => `${key} ${path}`)
      .filter((line) => line !== BY_ORDER && !(isRandom && RANDOM.test(line)));
  });
}
