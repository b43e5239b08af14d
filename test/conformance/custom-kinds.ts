import type { Random } from "../random.ts";
import type { KindSpec } from "./kind-spec.ts";
import { KEYS, map, maybe, text } from "./random-fields.ts";
import type { Json } from "./target.ts";

/** The API group of the CRDs in {@link CUSTOM_DEFINITIONS}. */
const GROUP = "conformance.test";

const item = {
  type: "object",
  required: ["name"],
  properties: {
    name: { type: "string" },
    port: { type: "integer", default: 80 },
    value: { type: "string" },
    extra: { type: "object", additionalProperties: { type: "string" } },
  },
};

const specSchema = {
  type: "object",
  properties: {
    size: { type: "integer", minimum: 0, maximum: 100 },
    color: { type: "string", enum: ["red", "green"], default: "red" },
    flag: { type: "boolean" },
    text: { type: "string" },
    replicas: { type: "integer" },
    either: { "x-kubernetes-int-or-string": true },
    byName: { type: "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"], items: item },
    byNameAndPort: {
      type: "array",
      "x-kubernetes-list-type": "map",
      "x-kubernetes-list-map-keys": ["name", "port"],
      items: item,
    },
    tags: { type: "array", "x-kubernetes-list-type": "set", items: { type: "string" } },
    numbers: { type: "array", "x-kubernetes-list-type": "set", items: { type: "integer" } },
    atomicList: { type: "array", "x-kubernetes-list-type": "atomic", items: { type: "string" } },
    plainList: { type: "array", items: item },
    granular: { type: "object", additionalProperties: { type: "string" } },
    atomicMap: { type: "object", "x-kubernetes-map-type": "atomic", additionalProperties: { type: "string" } },
    atomicStruct: {
      type: "object",
      "x-kubernetes-map-type": "atomic",
      properties: { a: { type: "string" }, b: { type: "string" } },
    },
    nested: {
      type: "object",
      properties: {
        a: { type: "string" },
        deep: { type: "object", properties: { x: { type: "integer", default: 7 }, y: { type: "integer" } } },
      },
    },
    free: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
  },
};

const statusSchema = {
  type: "object",
  properties: {
    phase: { type: "string" },
    replicas: { type: "integer" },
    conditions: {
      type: "array",
      "x-kubernetes-list-type": "map",
      "x-kubernetes-list-map-keys": ["type"],
      items: {
        type: "object",
        required: ["type"],
        properties: { type: { type: "string" }, status: { type: "string" } },
      },
    },
  },
};
const schema = (withStatus: boolean): Json => ({
  openAPIV3Schema: {
    type: "object",
    properties: { spec: specSchema, ...(withStatus ? { status: statusSchema } : {}) },
  },
});

/** The CRDs of the custom kinds. */
export const CUSTOM_DEFINITIONS: readonly Json[] = [
  {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `widgets.${GROUP}` },
    spec: {
      group: GROUP,
      scope: "Namespaced",
      names: { plural: "widgets", kind: "Widget", shortNames: ["wd"] },
      versions: [
        {
          name: "v1",
          served: true,
          storage: true,
          schema: schema(true),
          subresources: {
            status: {},
            scale: { specReplicasPath: ".spec.replicas", statusReplicasPath: ".status.replicas" },
          },
        },
        { name: "v1beta1", served: true, storage: false, schema: schema(true), subresources: { status: {} } },
      ],
    },
  },
  {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `gadgets.${GROUP}` },
    spec: {
      group: GROUP,
      scope: "Cluster",
      names: { plural: "gadgets", kind: "Gadget" },
      versions: [{ name: "v1", served: true, storage: true, schema: schema(true) }],
    },
  },
];

function items(r: Random): Json {
  return r.shuffled(r.some(["x", "y", "z"], 0.6)).map((name) => ({
    name,
    ...maybe(r, 0.4, () => ({ port: r.pick<Json>([80, 81]) })),
    ...maybe(r, 0.5, () => ({ value: text(r) })),
    ...maybe(r, 0.3, () => ({ extra: map(r, 0.4) })),
  }));
}

function customSpec(r: Random): Json {
  return {
    ...maybe(r, 0.4, () => ({ size: r.below(20) })),
    ...maybe(r, 0.3, () => ({ color: r.pick<Json>(["red", "green"]) })),
    ...maybe(r, 0.3, () => ({ flag: r.chance(0.5) })),
    ...maybe(r, 0.3, () => ({ either: r.pick<Json>([1, "1", "50%"]) })),
    ...maybe(r, 0.3, () => ({ replicas: r.below(4) })),
    ...maybe(r, 0.5, () => ({ byName: items(r) })),
    ...maybe(r, 0.5, () => ({ byNameAndPort: items(r) })),
    ...maybe(r, 0.5, () => ({ tags: r.shuffled(r.some(KEYS, 0.6)) })),
    ...maybe(r, 0.3, () => ({ numbers: r.shuffled(r.some([1, 2, 30], 0.6)) })),
    ...maybe(r, 0.4, () => ({ atomicList: r.some(KEYS, 0.5) })),
    ...maybe(r, 0.3, () => ({ plainList: items(r) })),
    ...maybe(r, 0.5, () => ({ granular: map(r, 0.6) })),
    ...maybe(r, 0.4, () => ({ atomicMap: map(r) })),
    ...maybe(r, 0.4, () => ({ atomicStruct: { a: text(r), ...maybe(r, 0.5, () => ({ b: text(r) })) } })),
    ...maybe(r, 0.5, () => ({
      nested: {
        ...maybe(r, 0.5, () => ({ a: text(r) })),
        ...maybe(r, 0.6, () => ({ deep: maybe(r, 0.5, () => ({ y: r.below(3) })) })),
      },
    })),
    ...maybe(r, 0.4, () => ({
      free: {
        m: map(r),
        l: r.some<Json>([1, "a", { k: 1 }], 0.5),
        ...maybe(r, 0.5, () => ({ s: r.pick<Json>([1, "a", true, 1.5]) })),
      },
    })),
  };
}

function customKind(
  apiVersion: string,
  kind: string,
  resource: string,
  namespaced: boolean,
  status: boolean,
): KindSpec {
  return {
    apiVersion,
    kind,
    resource,
    namespaced,
    custom: true,
    content: (r) => maybe(r, 0.95, () => ({ spec: customSpec(r) })),
    edits: (r) => ({
      spec: r.pick<Json>([
        customSpec(r),
        { granular: { [r.pick<Json>(["a", "b"])]: r.pick<Json>([null, "new"]) } },
        { tags: r.some(KEYS, 0.5) },
        { byName: items(r) },
        { color: r.pick<Json>(["green", "blue"]) },
        { size: r.pick<Json>([5, 1000]) },
      ]),
    }),
    ...(status
      ? {
          status: (r: Random) => ({
            phase: text(r),
            conditions: r.some(["A", "B"], 0.7).map((type) => ({ type, status: text(r) })),
          }),
          scale: true,
        }
      : {}),
  };
}

/** Custom kinds that cover every list type, granular and atomic maps and structs, and two versions. */
export const CUSTOM_KINDS: readonly KindSpec[] = [
  customKind(`${GROUP}/v1`, "Widget", "widgets", true, true),
  customKind(`${GROUP}/v1beta1`, "Widget", "widgets", true, false),
  customKind(`${GROUP}/v1`, "Gadget", "gadgets", false, false),
];
