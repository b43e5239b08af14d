import { type Live, type Manifest, manifest } from "../faults/fixture/index.ts";

export type Mode = "Reconcile" | "EnsureExists";

/** An object that a manifest file declares. */
export interface Addon {
  /** Resource and name, as in API paths: `configmaps/dns`. */
  readonly key: string;
  readonly mode: Mode;
  /** The value of the object's only data field, `a`. */
  readonly value: string;
}

/** A resource's API path and type. */
interface Resource {
  /** The API path, with the placeholder `NAMESPACE` if the resource is namespaced. */
  readonly path: string;
  readonly apiVersion: string;
  readonly kind: string;
}

/**
 * The resources under test. Each random test sequence has its own CRD, because creating and deleting a shared CRD would
 * affect the sequences that run concurrently.
 */
const RESOURCES: Readonly<Record<string, Resource>> = {
  configmaps: { path: "/api/v1/namespaces/NAMESPACE", apiVersion: "v1", kind: "ConfigMap" },
  secrets: { path: "/api/v1/namespaces/NAMESPACE", apiVersion: "v1", kind: "Secret" },
  widgets: { path: "/apis/NAMESPACE.dev/v1/namespaces/NAMESPACE", apiVersion: "NAMESPACE.dev/v1", kind: "Widget" },
  customresourcedefinitions: {
    path: "/apis/apiextensions.k8s.io/v1",
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
  },
};

/** The key of the Widget CRD. Deleting the CRD also deletes all Widgets. */
export const DEFINITION = "customresourcedefinitions/widgets";

/**
 * The keys of all objects that a random test sequence can use. There are only a few, so that file edits, user actions and
 * restores often affect the same object.
 */
export const KEYS: readonly [string, ...string[]] = [
  "configmaps/a",
  "configmaps/b",
  "configmaps/c",
  "secrets/a",
  DEFINITION,
  "widgets/a",
  "widgets/b",
];

export const isWidget = (key: string): boolean => key.startsWith("widgets/");

/** Encodes a value as base64, so that it is valid in every kind under test, including Secrets. */
export function encoded(value: string): string {
  return Buffer.from(value).toString("base64");
}

/** The API path of an object, or of a resource's collection. */
export function pathOf(key: string, namespace: string): string {
  const [resource = "", name] = key.split("/");
  const collection = `${resourceOf(resource, namespace).path}/${resource}`;
  return name === undefined ? collection : `${collection}/${nameOf(key, namespace)}`;
}

/** Builds an object's key, such as `configmaps/dns`, from the kind and name that the API server and Keelson report. */
export function keyOf(kind: string, name: string): string {
  return `${kind.toLowerCase()}s/${kind === "CustomResourceDefinition" ? name.split(".")[0] : name}`;
}

/**
 * Builds a partial object that contains these fields. They go into `data`, except for the CRD, where they go into the
 * annotations.
 */
export function fieldsIn(key: string, fields: Readonly<Record<string, string>>): Readonly<Record<string, unknown>> {
  return key === DEFINITION ? { metadata: { annotations: fields } } : { data: fields };
}

/** Returns a live object's `data`, or its annotations if it is a CRD. */
export function fieldsOf(live: Live): Readonly<Record<string, string | undefined>> {
  return (live.kind === "CustomResourceDefinition" ? live.metadata.annotations : live.data) ?? {};
}

/** An object without labels, as a user creates it by hand. */
export function plain(key: string, namespace: string, value: string): Manifest {
  const { apiVersion, kind } = resourceOf(key.split("/")[0] ?? "", namespace);
  const metadata = { name: nameOf(key, namespace) };
  const fields = { a: encoded(value) };
  if (key !== DEFINITION) return manifest(apiVersion, kind, { ...metadata, namespace }, { data: fields });
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const spec = {
    group: `${namespace}.dev`,
    scope: "Namespaced",
    names: { plural: "widgets", singular: "widget", kind: "Widget", listKind: "WidgetList" },
    versions: [{ name: "v1", served: true, storage: true, schema }],
  };
  return manifest(apiVersion, kind, { ...metadata, annotations: fields }, { spec });
}

export function manifestOf({ key, mode, value }: Addon, namespace: string): Manifest {
  const made = plain(key, namespace, value);
  return { ...made, metadata: { ...made.metadata, labels: { "addonmanager.kubernetes.io/mode": mode } } };
}

function nameOf(key: string, namespace: string): string {
  const name = key.split("/")[1] ?? "";
  return key === DEFINITION ? `${name}.${namespace}.dev` : name;
}

function resourceOf(resource: string, namespace: string): Resource {
  const { path, apiVersion, kind } = RESOURCES[resource] ?? { path: "", apiVersion: "", kind: "" };
  const named = (text: string): string => text.replaceAll("NAMESPACE", namespace);
  return { path: named(path), apiVersion: named(apiVersion), kind };
}
