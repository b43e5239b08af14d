import { SYSTEM_NAMESPACE, TRIAL_PERMISSIONS, workloadResource } from "../../../addons/index.ts";
import { failuresName, overridesName } from "../../../addons/state/secret-storage/index.ts";
import {
  AUTOSCALER_KINDS,
  conversionServiceOf,
  type DesiredObject,
  type DesiredSet,
  declaredCount,
  driverUserKinds,
  isDriver,
  isNamedByPods,
  PRODUCT_KINDS,
  ROLLOUT_KINDS,
} from "../../../engine/index.ts";
import { treeOf } from "../../../kubernetes/manifest/index.ts";
import {
  fieldOf,
  type GroupKind,
  groupKindKey,
  isCustomResource,
  isDefinedByCrd,
  isJsonObject,
  type JsonObject,
  mayOwnWorkloads,
  parseApiVersion,
  parseJson,
} from "../../../kubernetes/object/index.ts";
import { eventPermissions, ownPermissions } from "./own-permissions.ts";
import { type Permission, type PermissionsInput, permissionsTo } from "./permission.ts";
import { listedForWebhooks } from "./webhook-permissions.ts";

const PODS = { group: "", resource: "pods" };
const NODES = { group: "", resource: "nodes" };
/** Without `watch`, Keelson lists on a timer. */
const FOLLOW = ["list", "watch"];
const RBAC = "rbac.authorization.k8s.io";
/** Namespace of Events about cluster-scoped objects. */
const EVENTS_NAMESPACE = "default";

/**
 * The least-privilege permissions that a daemon needs to reconcile these objects: cluster-wide list and watch (one
 * label-selected watch per kind), and writes only in the objects' namespaces. If the daemon itself creates a Namespace, no
 * Role can be put there in advance, so the objects in that Namespace need cluster-wide permissions.
 *
 * The result covers the verbs that the engine uses, and two API server rules. Writing a role or binding needs `escalate`
 * or `bind` (limited by name if possible). Writing an admission policy needs read access to its parameter kind.
 */
export async function computePermissions(input: PermissionsInput): Promise<readonly Permission[]> {
  const { desired, admission } = input;
  const declared = new Set(input.hasNamespaces ? [] : declaredNamespaces(desired));
  const place = (namespace: string): string => (declared.has(namespace) ? "" : namespace);
  const permissions: Permission[] = [
    ...ownPermissions(input),
    ...overridePermissions(input),
    ...valuesPermissions(input),
  ];
  // Grant access to Secrets if any add-on is a package (has a `keelson.yaml`). Keelson stores a package's rendered objects
  // in Secrets, even if it keeps no revision history.
  if ([...desired.objects.values()].some(({ manifest }) => manifest.package !== undefined))
    permissions.push(
      ...permissionsTo({ group: "", resource: "secrets" }, SYSTEM_NAMESPACE, [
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
    // Grant `delete` even for kinds that are not pruned automatically, because a user can confirm their deletion.
    const verbs = ["get", "create", "patch", ...(object.mode === "Reconcile" ? ["delete"] : [])];
    permissions.push(...permissionsTo(resource, at, verbs), ...permissionsTo(resource, "", ["list", "watch"]));
    // Before it deletes an object that Pods can name, Keelson checks whether the Pods of a rollout still need it. Grant `list` on
    // the kinds that this check reads.
    if (isNamedByPods(object.ref) && object.mode === "Reconcile")
      permissions.push(...ROLLOUT_KINDS.flatMap((looked) => permissionsTo(looked, at, ["list"])));
    permissions.push(...(await consequentPermissions(object, at, input.discovery)));
    permissions.push(...eventPermissions(place(object.ref.namespace === "" ? EVENTS_NAMESPACE : object.ref.namespace)));
  }
  permissions.push(
    ...(await chartPermissions(input, place)),
    ...rollbackPermissions(input),
    ...trialPermissions(input, place),
    ...claimPermissions(input),
    ...dependentPermissions(input, place),
    ...driverPermissions(input),
    ...productPermissions(input, place),
    ...storageClassPermissions(input),
    ...autoscalerPermissions(input),
    ...podPermissions(input, place),
    ...listedForWebhooks(desired).flatMap(([resource, at]) => permissionsTo(resource, place(at), ["list"])),
  );
  for (const object of admission.objects.values()) {
    const { resource, ref } = object;
    if (resource === undefined) continue;
    permissions.push(...permissionsTo(resource, place(ref.namespace), ["get", "create", "patch"]));
    permissions.push(...(await consequentPermissions(object, place(ref.namespace), input.discovery)));
  }
  for (const resource of input.pruned) permissions.push(...permissionsTo(resource, "", ["list", "watch"]));
  return withoutImplied(permissions);
}

/**
 * The verdict on a version reads Pods, their nodes and the Jobs of CronJobs. Automatic rollback also reads Pod logs. Deleting a
 * StatefulSet's stuck Pods needs `delete` on Pods.
 */
function podPermissions(
  { rollsBack, desired, set, revisionNamespace }: PermissionsInput,
  place: (namespace: string) => string,
): readonly Permission[] {
  return [...desired.objects.values()].flatMap(({ ref, mode }) => {
    const at = place(ref.namespace);
    const listing = (group: string, resource: string): readonly Permission[] =>
      permissionsTo({ group, resource }, at, ["list"]);
    if (groupKindKey(ref) === "CronJob.batch") return [...listing("batch", "jobs"), ...listing("", "pods")];
    if (groupKindKey(ref) === "Service") return listing("", "pods");
    if (workloadResource(ref) === undefined) return [];
    return [
      ...permissionsTo(PODS, at, ref.kind === "StatefulSet" && mode === "Reconcile" ? [...FOLLOW, "delete"] : FOLLOW),
      ...permissionsTo(NODES, "", ref.kind === "DaemonSet" ? FOLLOW : ["list"]),
      ...(ref.kind === "DaemonSet" ? listing("apps", "controllerrevisions") : []),
      ...(rollsBack === true && revisionNamespace !== undefined ? logPermissions(set, at) : []),
    ];
  });
}

/**
 * A trial also lists Keelson's own Pods, to avoid their nodes and to find their image, which its test of traffic runs. It keeps the
 * log of a Pod that it rolls back.
 */
function trialPermissions(
  { tried = [], set }: PermissionsInput,
  place: (namespace: string) => string,
): readonly Permission[] {
  return tried.flatMap(({ ref }) => [
    ...TRIAL_PERMISSIONS.flatMap((each) =>
      permissionsTo(each, each.isClusterWide ? "" : place(ref.namespace), each.verbs),
    ),
    ...permissionsTo(PODS, SYSTEM_NAMESPACE, ["list", "create", "delete"]),
    ...permissionsTo({ group: "", resource: "services" }, SYSTEM_NAMESPACE, ["create", "delete"]),
    ...permissionsTo(PODS, "kube-system", ["list"]),
    ...logPermissions(set, place(ref.namespace)),
  ]);
}

/**
 * Before it deletes a custom resource, Keelson looks for its dependents in its API group and among the CRDs. Before it deletes
 * anything beside one, or beside a CronJob, it looks at what those own.
 */
function dependentPermissions(
  { desired, hooks = [] }: PermissionsInput,
  place: (namespace: string) => string,
): readonly Permission[] {
  return [...desired.objects.values(), ...hooks].flatMap(({ ref }) => {
    const jobs = { group: "batch", resource: "jobs" };
    if (!isDefinedByCrd(ref)) return permissionsTo(jobs, place(ref.namespace), ref.kind === "CronJob" ? ["list"] : []);
    const crds = ref.namespace === "" ? [{ group: "apiextensions.k8s.io", resource: "customresourcedefinitions" }] : [];
    const operands = [jobs, ...ROLLOUT_KINDS.filter(({ group }) => group === "apps")];
    const listed = [{ group: ref.group, resource: "*" }, ...crds, ...operands];
    return listed.flatMap((resource) => permissionsTo(resource, place(ref.namespace), ["list"]));
  });
}

/** Before it deletes a custom resource, or deletes or scales down a StatefulSet, Keelson looks for the claims that would go. */
function claimPermissions({ desired, hooks = [] }: PermissionsInput): readonly Permission[] {
  const refs = [...desired.objects.values()].flatMap(({ ref, mode }) => (mode === "Reconcile" ? ref : []));
  refs.push(...hooks.map(({ ref }) => ref));
  const custom = refs.filter(isCustomResource);
  const listed = [
    ...(custom.length > 0 || refs.some(({ kind }) => kind === "StatefulSet")
      ? [{ group: "", resource: "persistentvolumeclaims" }]
      : []),
    ...(custom.length > 0 ? [{ group: "apps", resource: "statefulsets" }] : []),
    ...(custom.some(({ namespace }) => namespace === "") ? [{ group: "", resource: "namespaces" }] : []),
  ];
  return listed.flatMap((resource) => permissionsTo(resource, "", ["list"]));
}

/** Before it deletes a CSIDriver or its package, Keelson looks for the volumes that use it. */
function driverPermissions({ desired }: PermissionsInput): readonly Permission[] {
  const drivers = [...desired.objects.values()].filter(({ ref, mode }) => isDriver(ref) && mode === "Reconcile");
  return drivers
    .flatMap(({ manifest }) => driverUserKinds(treeOf(manifest)))
    .flatMap((kind) => permissionsTo(kind, "", ["list"]));
}

/** Before it deletes a custom resource, Keelson looks for what that owns beside the declared objects. */
function productPermissions(
  { desired }: PermissionsInput,
  place: (namespace: string) => string,
): readonly Permission[] {
  const all = [...desired.objects.values()];
  const scopes = new Set(
    all.flatMap(({ ref, mode }) => (isDefinedByCrd(ref) && mode === "Reconcile" ? ref.namespace : [])),
  );
  const namespaces = new Set(
    all.map(({ ref }) => ref.namespace).filter((each) => each !== "" && (scopes.has(each) || scopes.has(""))),
  );
  return [...namespaces].flatMap((namespace) =>
    PRODUCT_KINDS.flatMap((kind) => permissionsTo(kind, place(namespace), ["list"])),
  );
}

/** The StorageClass of a pending claim tells whether that claim only waits for its first consumer. */
function storageClassPermissions({ desired }: PermissionsInput): readonly Permission[] {
  const hasClaim = [...desired.objects.values()].some(({ ref }) => ref.kind === "PersistentVolumeClaim");
  return permissionsTo({ group: "storage.k8s.io", resource: "storageclasses" }, "", hasClaim ? ["list", "watch"] : []);
}

/** Before it reverts a workload's replicas, Keelson looks for its autoscalers. KEDA may be installed later. */
function autoscalerPermissions({ desired }: PermissionsInput): readonly Permission[] {
  const isScalable = (object: DesiredObject): boolean =>
    object.mode === "Reconcile" && declaredCount(object) !== undefined;
  const kinds = [...desired.objects.values()].some(isScalable) ? AUTOSCALER_KINDS : [];
  return kinds.flatMap((resource) => permissionsTo(resource, "", ["list", "watch"]));
}

function logPermissions(set: string, namespace: string): readonly Permission[] {
  return [
    ...permissionsTo({ group: "", resource: "pods/log" }, namespace, ["get"]),
    ...permissionsTo(
      { group: "", resource: "secrets" },
      SYSTEM_NAMESPACE,
      ["get", "create", "patch"],
      [failuresName(set)],
    ),
  ];
}

/**
 * Before an automatic rollback, Keelson lists nodes to check that at least one is ready. It also watches the host-network
 * DaemonSets of operators, whose namespaces no manifest names.
 */
function rollbackPermissions({ rollsBack, desired }: PermissionsInput): readonly Permission[] {
  if (rollsBack !== true) return [];
  const hasOperator = [...desired.objects.values()].some(({ ref }) => mayOwnWorkloads(ref));
  const ofOperands = [
    PODS,
    { group: "apps", resource: "daemonsets" },
    { group: "apps", resource: "controllerrevisions" },
  ];
  const followed = hasOperator ? [NODES, PODS] : [];
  return [
    ...[NODES, ...(hasOperator ? ofOperands : [])].flatMap((resource) => permissionsTo(resource, "", ["list"])),
    ...followed.flatMap((resource) => permissionsTo(resource, "", FOLLOW)),
  ];
}

async function chartPermissions(
  { hooks = [], releaseNamespaces = [], discovery, set }: PermissionsInput,
  place: (namespace: string) => string,
): Promise<readonly Permission[]> {
  const permissions = releaseNamespaces.flatMap((namespace) =>
    permissionsTo({ group: "", resource: "secrets" }, place(namespace), ["get", "list", "delete"]),
  );
  for (const hook of hooks) {
    if (hook.resource === undefined) continue;
    const at = place(hook.ref.namespace);
    const awaiting = ["Job", "Pod"].includes(hook.ref.kind) ? ["list", "watch"] : [];
    permissions.push(
      ...permissionsTo(hook.resource, at, ["get", "create", "patch", "delete", ...awaiting]),
      ...(awaiting.length === 0 ? [] : [...permissionsTo(PODS, at, awaiting), ...logPermissions(set, at)]),
      ...(await consequentPermissions(hook, at, discovery)),
    );
  }
  return permissions;
}

/** The names of the Namespace objects among the desired objects. */
export function declaredNamespaces(desired: DesiredSet): readonly string[] {
  const objects = [...desired.objects.values()];
  return objects.filter(({ ref }) => ref.group === "" && ref.kind === "Namespace").map(({ ref }) => ref.name);
}

function overridePermissions({ set, hasOverrides }: PermissionsInput): readonly Permission[] {
  const verbs = hasOverrides === true ? ["get", "create", "patch"] : [];
  return permissionsTo({ group: "", resource: "secrets" }, SYSTEM_NAMESPACE, verbs, [overridesName(set)]);
}

function valuesPermissions({ valuesFrom = [] }: PermissionsInput): readonly Permission[] {
  return valuesFrom.flatMap(({ kind, name }) =>
    permissionsTo(
      { group: "", resource: `${kind.toLowerCase()}s` },
      SYSTEM_NAMESPACE,
      ["get", "list", "watch"],
      [name],
    ),
  );
}

/** Further permissions that the API server requires of any client that writes this object. */
async function consequentPermissions(
  object: DesiredObject,
  namespace: string,
  discovery: PermissionsInput["discovery"],
): Promise<readonly Permission[]> {
  const { ref, manifest } = object;
  const tree = parseJson(manifest.body);
  if (!isJsonObject(tree)) return [];
  if (ref.group === RBAC) return [...rbacPermissions(object, tree, namespace), ...bindingPermissions(namespace)];
  if (ref.kind === "CustomResourceDefinition") return storagePermissions(ref, tree);
  if (ref.group === "admissionregistration.k8s.io" && ref.kind.endsWith("AdmissionPolicy")) {
    const param = fieldOf(fieldOf(tree, "spec"), "paramKind");
    const apiVersion = fieldOf(param, "apiVersion");
    const kind = fieldOf(param, "kind");
    if (typeof apiVersion !== "string" || typeof kind !== "string") return [];
    const resource = await discovery.find({ ...parseApiVersion(apiVersion), kind });
    return resource === undefined ? [] : permissionsTo(resource, "", ["get"]);
  }
  return [];
}

/**
 * Permissions for storage migration: a CRD can drop a version only after all its objects were rewritten in another version.
 */
function storagePermissions({ group, name }: DesiredObject["ref"], tree: JsonObject): readonly Permission[] {
  const spec = fieldOf(tree, "spec");
  const of = fieldOf(spec, "group");
  const plural = fieldOf(fieldOf(spec, "names"), "plural");
  if (typeof of !== "string" || typeof plural !== "string") return [];
  const status = { group, resource: "customresourcedefinitions/status" };
  // The check looks for the Service that converts the resources.
  const service = conversionServiceOf(tree);
  return [
    ...(service ? permissionsTo({ group: "", resource: "services" }, "", ["get"], [service.name]) : []),
    ...permissionsTo({ group: of, resource: plural }, "", ["list", "patch"]),
    ...permissionsTo(status, "", ["patch"], [name]),
  ];
}

/** Before it narrows or deletes a role or binding, Keelson looks for the bindings of its own account. */
function bindingPermissions(namespace: string): readonly Permission[] {
  return [
    ...permissionsTo({ group: RBAC, resource: "clusterrolebindings" }, "", ["list"]),
    ...permissionsTo({ group: RBAC, resource: "rolebindings" }, namespace, ["list"]),
  ];
}

/**
 * The `escalate` or `bind` permission that is needed to write a role or a binding. See
 * https://kubernetes.io/docs/reference/access-authn-authz/rbac/#privilege-escalation-prevention-and-bootstrapping
 */
function rbacPermissions(
  { ref, mode, mayRecreate }: DesiredObject,
  tree: JsonObject,
  namespace: string,
): readonly Permission[] {
  if (ref.kind === "Role" || ref.kind === "ClusterRole") {
    const resource = ref.kind === "Role" ? "roles" : "clusterroles";
    // Limit `escalate` to this role's name if Keelson writes the role only with server-side apply. Otherwise Keelson may
    // create the role with a POST, and RBAC cannot restrict a POST by resource name.
    const names = mode === "Reconcile" && !mayRecreate ? [ref.name] : [];
    return permissionsTo({ group: RBAC, resource }, namespace, ["escalate"], names);
  }
  const roleRef = fieldOf(tree, "roleRef");
  const kind = fieldOf(roleRef, "kind");
  const name = fieldOf(roleRef, "name");
  if (typeof name !== "string" || (kind !== "Role" && kind !== "ClusterRole")) return [];
  return permissionsTo(
    { group: RBAC, resource: kind === "Role" ? "roles" : "clusterroles" },
    namespace,
    ["bind"],
    [name],
  );
}

/** Removes duplicates, and each permission that a broader one already grants (cluster-wide, or without resourceNames). */
function withoutImplied(permissions: readonly Permission[]): readonly Permission[] {
  const id = ({ namespace, group, resource, verb, names }: Permission): string =>
    [namespace, group, resource, verb, ...names].join(" ");
  const all = new Map(permissions.map((permission) => [id(permission), permission]));
  const isImplied = (permission: Permission): boolean => {
    const wider = [
      { ...permission, namespace: "" },
      { ...permission, names: [] },
      { ...permission, namespace: "", names: [] },
    ];
    return wider.some((each) => id(each) !== id(permission) && all.has(id(each)));
  };
  const left = [...all].filter(([, permission]) => !isImplied(permission));
  return left.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, permission]) => permission);
}

/**
 * Filters the prunable kinds (`pruned`) to those that occur in the add-on directory. Keelson watches every prunable kind,
 * so a daemon that is given this shorter list needs fewer watches.
 */
export function prunedKindsOf(desired: DesiredSet, pruned: readonly GroupKind[]): readonly string[] {
  const kinds = new Set(pruned.map(groupKindKey));
  const texts = new Set<string>();
  for (const { ref, mode, resource } of desired.objects.values()) {
    if (mode !== "Reconcile" || resource === undefined || !kinds.has(groupKindKey(ref))) continue;
    texts.add(`${ref.group === "" ? "core" : ref.group}/${resource.version}/${ref.kind}`);
  }
  return [...texts].sort();
}
