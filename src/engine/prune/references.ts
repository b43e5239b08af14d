// Finds the objects that another object names. Pure.
import {
  fieldOf,
  type GroupKind,
  isDefinedByCrd,
  isJsonObject,
  type JsonObject,
  leavesOf,
  type ObjectRef,
} from "../../kubernetes/object/index.ts";
import { isContainer } from "./contents.ts";

/** A string that may be the name of an object. `kind` is set if it stands beside one. */
interface Reference {
  readonly name: string;
  /** The field that has the string, or that has an object with this `name`. */
  readonly field: string;
  readonly kind: string | undefined;
  readonly namespace: string | undefined;
}

/** Objects that may be named, by their name. */
export type Targets = ReadonlyMap<string, readonly ObjectRef[]>;

/** The fields of a custom resource that are known to name only one kind. */
const KIND_OF_FIELD: ReadonlyMap<string, string> = new Map(
  Object.entries({
    Secret: ["secretName", "secretRef", "secretKeyRef", "imagePullSecrets"],
    ConfigMap: ["configMap", "configMapName", "configMapRef", "configMapKeyRef"],
    ServiceAccount: ["serviceAccountName", "serviceAccountRef"],
    PersistentVolumeClaim: ["claimName"],
    PriorityClass: ["priorityClassName"],
    RuntimeClass: ["runtimeClassName"],
    StorageClass: ["storageClassName"],
    IngressClass: ["ingressClassName"],
  }).flatMap(([kind, fields]) => fields.map((field) => [field, kind] as const)),
);
/** Kubernetes names a reference after its kind, apart from these. */
const SHORT_FIELDS: ReadonlyMap<string, string> = new Map([
  ["claimName", "PersistentVolumeClaim"],
  ["volumeName", "PersistentVolume"],
  ["driver", "CSIDriver"],
]);
/** Fields that describe or select, and name no object. */
const NO_REFERENCES: ReadonlySet<string> = new Set([
  ...["apiVersion", "apiGroup", "kind", "namespace", "metadata", "status"],
  ...["labels", "annotations", "selector", "nodeSelector", "matchLabels", "matchExpressions"],
]);
/** Lists whose items have a name of their own. */
const OWN_NAMES: ReadonlySet<string> = new Set([
  "containers",
  "initContainers",
  "env",
  "ports",
  "volumes",
  "volumeMounts",
]);

/**
 * Whether a removed object stays while another names it. Removing a role, a binding, a policy or a webhook may be what ends an
 * attack or an outage. Other rules keep a Namespace or CRD.
 */
export function staysIfNamed(kind: GroupKind): boolean {
  return !isContainer(kind) && !/(?:Role|Binding|Policy|WebhookConfiguration)$|^APIService$/.test(kind.kind);
}

/** Indexes objects, so that the cost of a search depends only on the object that is searched. */
export function targetsOf(refs: readonly ObjectRef[]): Targets {
  return Map.groupBy(refs, ({ name }) => name);
}

/**
 * Those `targets` that `object` names. In a built-in kind, a field counts if it is called after the target's kind. No convention
 * says which fields of a custom resource are references, so each string counts, unless its field names another kind. An object of
 * another namespace is named only together with that namespace.
 */
export function namedIn(object: unknown, ref: ObjectRef, targets: Targets): readonly ObjectRef[] {
  const isCustom = isDefinedByCrd(ref);
  const references = [...referencesIn(object, "")];
  const texts = new Set(isCustom ? references.map(({ name }) => name) : []);
  const fits = ({ kind, field }: Reference, target: ObjectRef): boolean =>
    isCustom
      ? (kind ?? KIND_OF_FIELD.get(field) ?? target.kind) === target.kind
      : isBuiltInReference({ kind, field }, target);
  const isReachable = (each: Reference, { namespace }: ObjectRef): boolean => {
    if (namespace === "") return true;
    if (each.namespace !== undefined) return each.namespace === namespace;
    return [namespace, ""].includes(ref.namespace) || texts.has(namespace);
  };
  return references.flatMap((each) =>
    candidatesFor(each.name, targets, (target) => isReachable(each, target)).filter((target) => fits(each, target)),
  );
}

/** As in `nodeStageSecretRef` or `provisioner-secret-name`. The kind of a `paramRef` is in its policy. */
function isBuiltInReference({ kind, field }: Pick<Reference, "kind" | "field">, target: ObjectRef): boolean {
  // A `claimRef` only reserves a volume for a claim.
  if (field === "claimRef") return false;
  const known = kind ?? SHORT_FIELDS.get(field);
  if (known !== undefined) return known === target.kind;
  if (field === "paramRef") return target.kind === "ConfigMap" || target.kind === "Secret" || isDefinedByCrd(target);
  const stem = field.toLowerCase().replace(/-?name$|(?:key)?ref$/, "");
  return [target.kind, `${target.kind}s`].some((each) => stem.endsWith(each.toLowerCase()));
}

/**
 * Like {@link namedIn}, but every string outside `metadata` and `status` counts. Use it for the credentials of a removed custom
 * resource: they stay only as long as that resource, so a word that is equal by chance costs little.
 */
export function mentionedIn(resource: unknown, ref: ObjectRef, targets: Targets): readonly ObjectRef[] {
  const { apiVersion: _version, kind: _kind, metadata: _metadata, status: _status, ...content } = Object(resource);
  const texts = new Set(leavesOf(content).flatMap(({ value }) => (typeof value === "string" ? value : [])));
  const isReachable = ({ namespace }: ObjectRef): boolean =>
    [namespace, ""].includes(ref.namespace) || texts.has(namespace);
  return [...texts].flatMap((text) => candidatesFor(text, targets, isReachable));
}

/** The targets for a text, which is a name or `NAMESPACE/NAME`. */
function candidatesFor(
  text: string,
  targets: Targets,
  isReachable: (target: ObjectRef) => boolean,
): readonly ObjectRef[] {
  const at = text.indexOf("/");
  const named = targets.get(text.slice(at + 1)) ?? [];
  return named.filter((target) => (at < 0 ? isReachable(target) : target.namespace === text.slice(0, at)));
}

function* referencesIn(value: unknown, field: string, namespace?: string): Iterable<Reference> {
  if (typeof value === "string") yield { name: value, field, kind: undefined, namespace };
  else if (Array.isArray(value)) for (const item of value) yield* referencesIn(item, field);
  else if (isJsonObject(value) && value.optional !== true) yield* referencesInFields(value, field);
}

function* referencesInFields(object: JsonObject, field: string): Iterable<Reference> {
  const namespace = textOf(object, "namespace");
  for (const [key, value] of Object.entries(object)) {
    if (key === "name" && typeof value === "string") {
      if (!OWN_NAMES.has(field)) yield { name: value, field, kind: textOf(object, "kind"), namespace };
    } else if (key === "namespace" && typeof value === "string" && !("name" in object))
      yield { name: value, field: key, kind: "Namespace", namespace: undefined };
    else if (!NO_REFERENCES.has(key)) yield* referencesIn(value, key, namespaceBeside(object, key));
  }
}

/** The parameters of a StorageClass have pairs such as `…-secret-name` and `…-secret-namespace`. A template fits any namespace. */
function namespaceBeside(object: JsonObject, key: string): string | undefined {
  const namespace = key.endsWith("-name") ? textOf(object, `${key}space`) : undefined;
  return namespace?.includes("$") ? undefined : namespace;
}

function textOf(object: JsonObject, field: string): string | undefined {
  const value = fieldOf(object, field);
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** The Service that converts the resources of a CRD, if there is one. */
export function conversionServiceOf(crd: unknown): ObjectRef | undefined {
  const service = ["spec", "conversion", "webhook", "clientConfig", "service"].reduce(fieldOf, crd);
  const name = fieldOf(service, "name");
  return typeof name === "string"
    ? { group: "", kind: "Service", namespace: String(fieldOf(service, "namespace")), name }
    : undefined;
}
