import { KUBE_SYSTEM, namesOf, SYSTEM_NAMESPACE, workloadResource } from "../../controllers/addon/index.ts";
import { type DesiredObject, type DesiredSet, isMounted, ROLLOUT_KINDS } from "../../engine/index.ts";
import { failuresName, overridesName } from "../../history/index.ts";
import type { ApiResource, Discovery } from "../../kube/index.ts";
import {
  fieldOf,
  type GroupKind,
  groupKindKey,
  isJsonObject,
  type JsonObject,
  parseApiVersion,
  parseJson,
} from "../../object/index.ts";

/** One RBAC permission: a verb on a resource. */
export interface Right {
  /** "" for the whole cluster. */
  readonly namespace: string;
  readonly group: string;
  /** The plural: `configmaps`. */
  readonly resource: string;
  readonly verb: string;
  /** The resourceNames; empty for all objects. */
  readonly names: readonly string[];
}

/** The input of {@link computeRights}. */
export interface RightsInput {
  readonly desired: DesiredSet;
  /** Objects of the admission controls. */
  readonly admission: DesiredSet;
  /** The hooks of charts. */
  readonly hooks?: readonly DesiredObject[];
  /** The namespaces of charts: a Helm release there is looked for, and migrated. */
  readonly releaseNamespaces?: readonly string[];
  /** Served kinds of the prune list. */
  readonly pruned: readonly ApiResource[];
  /** The set's name; "" for the default set. */
  readonly set: string;
  /** Whether the set is kept as an ApplySet. */
  readonly isApplySet: boolean;
  /** Whether any add-on is rolled back automatically. */
  readonly rollsBack?: boolean;
  /** Whether any add-on waits for another. */
  readonly hasDependencies?: boolean;
  /** Whether a copy of the overrides is stored. */
  readonly hasOverrides?: boolean;
  /** Whether the cluster's environment is stored. */
  readonly hasEnvironment?: boolean;
  /** The ConfigMaps and Secrets that charts take values from. */
  readonly valuesFrom?: readonly { readonly kind: string; readonly name: string }[];
  readonly election: "follow" | "lease" | "always";
  /** Whether HTTP is served beyond loopback. Clients are then authenticated and authorized through the API server. */
  readonly isExposed: boolean;
  /** The namespace of the revisions; undefined if none are kept. */
  readonly revisionNamespace: string | undefined;
  /** The set's Namespaces exist before it starts, so they can contain Roles. */
  readonly hasNamespaces: boolean;
  readonly discovery: Pick<Discovery, "find">;
}

const PODS = { group: "", resource: "pods" };
const NODES = { group: "", resource: "nodes" };
const RBAC = "rbac.authorization.k8s.io";
/** Namespace of Events about cluster-scoped objects. */
const EVENTS_NAMESPACE = "default";

/**
 * The least-privilege permissions that a daemon needs to reconcile these objects: cluster-wide list and watch (one
 * label-selected watch per kind), and writes only in the objects' namespaces. A Namespace that the set itself declares
 * cannot contain a Role before it exists, so objects in it need cluster-wide permissions.
 *
 * Derived from the verbs that the engine uses, RBAC's `escalate` and `bind` (by name if the request has one), and the
 * rule that an admission policy's author must be able to read its parameter kind.
 */
export async function computeRights(input: RightsInput): Promise<readonly Right[]> {
  const { desired, admission } = input;
  const declared = new Set(input.hasNamespaces ? [] : declaredNamespaces(desired));
  const place = (namespace: string): string => (declared.has(namespace) ? "" : namespace);
  const rights: Right[] = [...ownRights(input), ...overrideRights(input), ...valuesRights(input)];
  // Renders of packages are stored as Secrets, also if no revisions are kept.
  if ([...desired.objects.values()].some(({ manifest }) => manifest.package !== undefined))
    rights.push(
      ...rightsTo({ group: "", resource: "secrets" }, SYSTEM_NAMESPACE, [
        "get",
        "list",
        "watch",
        "create",
        "patch",
        "delete",
      ]),
    );
  for (const object of desired.objects.values()) {
    const { resource } = object;
    if (resource === undefined) continue;
    const at = place(object.ref.namespace);
    // Even an object whose kind is not pruned automatically is deleted after a confirmation.
    const verbs = ["get", "create", "patch", ...(object.mode === "Reconcile" ? ["delete"] : [])];
    rights.push(...rightsTo(resource, at, verbs), ...rightsTo(resource, "", ["list", "watch"]));
    // Before it is deleted, Keelson checks whether the Pods of a rollout still need it.
    if (isMounted(object.ref) && object.mode === "Reconcile")
      rights.push(...ROLLOUT_KINDS.flatMap((looked) => rightsTo(looked, at, ["list"])));
    rights.push(...(await consequentRights(object, at, input.discovery)));
    rights.push(...eventRights(place(object.ref.namespace === "" ? EVENTS_NAMESPACE : object.ref.namespace)));
  }
  rights.push(...(await chartRights(input, place)), ...rollbackRights(input), ...podRights(input, place));
  for (const object of admission.objects.values()) {
    const { resource, ref } = object;
    if (resource === undefined) continue;
    rights.push(...rightsTo(resource, place(ref.namespace), ["get", "create", "patch"]));
    rights.push(...(await consequentRights(object, place(ref.namespace), input.discovery)));
  }
  for (const resource of input.pruned) rights.push(...rightsTo(resource, "", ["list", "watch"]));
  return withoutImplied(rights);
}

/** Dependencies and automatic rollback read nodes, a rollback reads logs, and a StatefulSet's stuck Pod is deleted. */
function podRights(
  { rollsBack, hasDependencies, desired, set, revisionNamespace }: RightsInput,
  place: (namespace: string) => string,
): readonly Right[] {
  const isJudged = rollsBack === true || hasDependencies === true;
  const workloads = [...desired.objects.values()].filter(({ ref }) => workloadResource(ref) !== undefined);
  return workloads.flatMap(({ ref: { kind, namespace }, mode }) => {
    const at = place(namespace);
    return [
      ...rightsTo(PODS, at, kind === "StatefulSet" && mode === "Reconcile" ? ["list", "delete"] : []),
      ...rightsTo(PODS, at, isJudged ? ["list"] : []),
      ...rightsTo(NODES, "", isJudged ? ["list"] : []),
      ...rightsTo(
        { group: "apps", resource: "controllerrevisions" },
        at,
        isJudged && kind === "DaemonSet" ? ["list"] : [],
      ),
      ...(rollsBack === true && revisionNamespace !== undefined ? logRights(set, at) : []),
    ];
  });
}

function logRights(set: string, namespace: string): readonly Right[] {
  return [
    ...rightsTo({ group: "", resource: "pods/log" }, namespace, ["get"]),
    ...rightsTo({ group: "", resource: "secrets" }, SYSTEM_NAMESPACE, ["get", "create", "patch"], [failuresName(set)]),
  ];
}

/** Automatic rollback checks that a node is ready, and writes the pin. */
function rollbackRights({ rollsBack, set }: RightsInput): readonly Right[] {
  if (rollsBack !== true) return [];
  return [
    ...rightsTo(NODES, "", ["list"]),
    ...rightsTo({ group: "", resource: "configmaps" }, SYSTEM_NAMESPACE, ["patch"], [namesOf(set).controlConfigMap]),
  ];
}

async function chartRights(
  { hooks = [], releaseNamespaces = [], discovery, set }: RightsInput,
  place: (namespace: string) => string,
): Promise<readonly Right[]> {
  const rights = releaseNamespaces.flatMap((namespace) =>
    rightsTo({ group: "", resource: "secrets" }, place(namespace), ["get", "list", "delete"]),
  );
  for (const hook of hooks) {
    if (hook.resource === undefined) continue;
    const at = place(hook.ref.namespace);
    const awaiting = ["Job", "Pod"].includes(hook.ref.kind) ? ["list", "watch"] : [];
    rights.push(
      ...rightsTo(hook.resource, at, ["get", "create", "patch", "delete", ...awaiting]),
      ...(awaiting.length === 0 ? [] : [...rightsTo(PODS, at, awaiting), ...logRights(set, at)]),
      ...(await consequentRights(hook, at, discovery)),
    );
  }
  return rights;
}

/** Names of the Namespaces that a set declares. */
export function declaredNamespaces(desired: DesiredSet): readonly string[] {
  const objects = [...desired.objects.values()];
  return objects.filter(({ ref }) => ref.group === "" && ref.kind === "Namespace").map(({ ref }) => ref.name);
}

function rightsTo(
  { group, resource }: Pick<ApiResource, "group" | "resource">,
  namespace: string,
  verbs: readonly string[],
  names: readonly string[] = [],
): readonly Right[] {
  return verbs.map((verb) => ({ namespace, group, resource, verb, names }));
}

function overrideRights({ set, hasOverrides, hasEnvironment }: RightsInput): readonly Right[] {
  const verbs = hasOverrides === true ? ["get", "create", "patch"] : [];
  const control = hasEnvironment === true ? ["patch"] : [];
  return [
    ...rightsTo({ group: "", resource: "secrets" }, SYSTEM_NAMESPACE, verbs, [overridesName(set)]),
    ...rightsTo({ group: "", resource: "configmaps" }, SYSTEM_NAMESPACE, control, [namesOf(set).controlConfigMap]),
  ];
}

function valuesRights({ valuesFrom = [] }: RightsInput): readonly Right[] {
  return valuesFrom.flatMap(({ kind, name }) =>
    rightsTo({ group: "", resource: `${kind.toLowerCase()}s` }, SYSTEM_NAMESPACE, ["get", "list", "watch"], [name]),
  );
}

function eventRights(namespace: string): readonly Right[] {
  return rightsTo({ group: "events.k8s.io", resource: "events" }, namespace, ["create", "patch"]);
}

/** The permissions that Keelson needs for itself, regardless of the directory. */
function ownRights({ set, isApplySet, election, isExposed, revisionNamespace }: RightsInput): readonly Right[] {
  const { statusConfigMap, controlConfigMap, nodesConfigMap, applySetConfigMap } = namesOf(set);
  const configMaps = { group: "", resource: "configmaps" };
  const leases = { group: "coordination.k8s.io", resource: "leases" };
  const at = SYSTEM_NAMESPACE;
  const ofElection = {
    follow: [
      ...rightsTo(leases, KUBE_SYSTEM, ["get", "list", "watch"], ["kube-controller-manager"]),
      // To find out which node has the newest set, whether that node still exists, and whether it is the only one.
      ...rightsTo(configMaps, at, ["get", "patch"], [nodesConfigMap]),
      ...rightsTo({ group: "", resource: "nodes" }, "", ["get", "list"]),
    ],
    // RBAC cannot restrict `create` by resource name.
    lease: [
      ...rightsTo(leases, KUBE_SYSTEM, ["get", "patch"], [`keelson-addon${set === "" ? "" : `-${set}`}`]),
      ...rightsTo(leases, KUBE_SYSTEM, ["create"]),
    ],
    always: [],
  }[election];
  const ofHistory = ["get", "list", "create", "delete"];
  return [
    ...(revisionNamespace === undefined
      ? []
      : rightsTo({ group: "", resource: "secrets" }, revisionNamespace, ofHistory)),
    ...rightsTo({ group: "", resource: "serviceaccounts" }, KUBE_SYSTEM, ["get"], ["default"]),
    ...rightsTo(configMaps, at, ["get", "patch"], [statusConfigMap]),
    ...rightsTo(configMaps, at, ["get"], [controlConfigMap]),
    ...(isApplySet ? rightsTo(configMaps, KUBE_SYSTEM, ["get", "patch"], [applySetConfigMap]) : []),
    ...(isApplySet ? rightsTo(configMaps, KUBE_SYSTEM, ["create"]) : []),
    ...rightsTo(configMaps, at, ["create"]),
    // To import an older release's state from kube-system once.
    ...rightsTo(configMaps, KUBE_SYSTEM, ["get", "patch"], [statusConfigMap]),
    ...rightsTo(configMaps, KUBE_SYSTEM, ["get"], [controlConfigMap]),
    ...rightsTo(configMaps, at, ["list", "watch"], [statusConfigMap, controlConfigMap]),
    ...ofElection,
    ...eventRights(at),
    ...rightsTo({ group: "apiextensions.k8s.io", resource: "customresourcedefinitions" }, "", ["list", "watch"]),
    ...rightsTo({ group: "apiregistration.k8s.io", resource: "apiservices" }, "", ["list", "watch"]),
    // The daemon itself writes the dashboard's actions to the control ConfigMap.
    ...(isExposed ? rightsTo(configMaps, at, ["patch"], [controlConfigMap]) : []),
    ...(isExposed ? rightsTo({ group: "authentication.k8s.io", resource: "tokenreviews" }, "", ["create"]) : []),
    ...(isExposed ? rightsTo({ group: "authorization.k8s.io", resource: "subjectaccessreviews" }, "", ["create"]) : []),
  ];
}

/** Further permissions that the API server requires of any client that writes this object. */
async function consequentRights(
  object: DesiredObject,
  namespace: string,
  discovery: RightsInput["discovery"],
): Promise<readonly Right[]> {
  const { ref, manifest } = object;
  const tree = parseJson(manifest.body);
  if (!isJsonObject(tree)) return [];
  if (ref.group === RBAC) return rbacRights(object, tree, namespace);
  if (ref.kind === "CustomResourceDefinition") return storageRights(ref, tree);
  if (ref.group === "admissionregistration.k8s.io" && ref.kind.endsWith("AdmissionPolicy")) {
    const param = fieldOf(fieldOf(tree, "spec"), "paramKind");
    const [apiVersion, kind] = [fieldOf(param, "apiVersion"), fieldOf(param, "kind")];
    if (typeof apiVersion !== "string" || typeof kind !== "string") return [];
    const resource = await discovery.find({ ...parseApiVersion(apiVersion), kind });
    return resource === undefined ? [] : rightsTo(resource, "", ["get"]);
  }
  return [];
}

/** A CRD can drop a version only after all its objects were rewritten in another one. */
function storageRights({ group, name }: DesiredObject["ref"], tree: JsonObject): readonly Right[] {
  const spec = fieldOf(tree, "spec");
  const [of, plural] = [fieldOf(spec, "group"), fieldOf(fieldOf(spec, "names"), "plural")];
  if (typeof of !== "string" || typeof plural !== "string") return [];
  const status = { group, resource: "customresourcedefinitions/status" };
  return [
    ...rightsTo({ group: of, resource: plural }, "", ["list", "patch"]),
    ...rightsTo(status, "", ["patch"], [name]),
  ];
}

/** https://kubernetes.io/docs/reference/access-authn-authz/rbac/#privilege-escalation-prevention-and-bootstrapping */
function rbacRights({ ref, mode, mayRecreate }: DesiredObject, tree: JsonObject, namespace: string): readonly Right[] {
  if (ref.kind === "Role" || ref.kind === "ClusterRole") {
    const resource = ref.kind === "Role" ? "roles" : "clusterroles";
    // A create by POST has no name in its path, so `escalate` cannot be restricted by name.
    const names = mode === "Reconcile" && !mayRecreate ? [ref.name] : [];
    return rightsTo({ group: RBAC, resource }, namespace, ["escalate"], names);
  }
  const roleRef = fieldOf(tree, "roleRef");
  const [kind, name] = [fieldOf(roleRef, "kind"), fieldOf(roleRef, "name")];
  if (typeof name !== "string" || (kind !== "Role" && kind !== "ClusterRole")) return [];
  return rightsTo({ group: RBAC, resource: kind === "Role" ? "roles" : "clusterroles" }, namespace, ["bind"], [name]);
}

/** Removes duplicates, and permissions that a cluster-wide or unnamed one already implies. */
function withoutImplied(rights: readonly Right[]): readonly Right[] {
  const id = ({ namespace, group, resource, verb, names }: Right): string =>
    [namespace, group, resource, verb, ...names].join(" ");
  const all = new Map(rights.map((right) => [id(right), right]));
  const isImplied = (right: Right): boolean => {
    const wider = [
      { ...right, namespace: "" },
      { ...right, names: [] },
      { ...right, namespace: "", names: [] },
    ];
    return wider.some((each) => id(each) !== id(right) && all.has(id(each)));
  };
  const left = [...all].filter(([, right]) => !isImplied(right));
  return left.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, right]) => right);
}

/** The kinds of the prune list that the directory uses. With only these, no extra watches are needed. */
export function prunedKindsOf(desired: DesiredSet, pruned: readonly GroupKind[]): readonly string[] {
  const kinds = new Set(pruned.map(groupKindKey));
  const texts = new Set<string>();
  for (const { ref, mode, resource } of desired.objects.values()) {
    if (mode !== "Reconcile" || resource === undefined || !kinds.has(groupKindKey(ref))) continue;
    texts.add(`${ref.group === "" ? "core" : ref.group}/${resource.version}/${ref.kind}`);
  }
  return [...texts].sort();
}
