import type { Random } from "../../random.ts";
import { type Loose, maybe, meta, NS, type Scenario } from "./scenario.ts";
import { deployment, statefulSet } from "./workload-scenarios.ts";

const service: Scenario = {
  name: "Service",
  collection: `/api/v1/namespaces/${NS}/services`,
  lists: { "spec.ports": ["port", "protocol"], "metadata.finalizers": [] },
  hasStatus: true,
  special: (random, object) => {
    for (const port of object.spec.ports ?? []) if (random.chance(0.5)) port.port += 1;
    if (random.chance(0.5))
      object.spec.ports?.push({ name: "foreign", port: 6000 + random.below(90), protocol: "TCP" });
  },
  desired: (random, name) => {
    const spec: Loose = {
      selector: { app: name },
      ports: random.pick<Loose>([
        [
          { name: "dns", port: 53, protocol: "UDP" },
          { name: "dns-tcp", port: 53 },
        ],
        [
          { name: "dns", port: 53, protocol: "UDP" },
          { name: "dns-tcp", port: 53, protocol: "TCP" },
          { name: "m", port: 9153, targetPort: "metrics" },
        ],
        [{ port: 80 }],
        [
          { name: "http", port: 80, targetPort: 8080 },
          { name: "https", port: 443, targetPort: "tls" },
        ],
      ]),
    };
    maybe(random, spec, {
      type: () => random.pick(["ClusterIP", "NodePort"]),
      sessionAffinity: () => "None",
      publishNotReadyAddresses: () => false,
      externalIPs: () => ["192.0.2.1", "192.0.2.2"],
    });
    return { apiVersion: "v1", kind: "Service", metadata: meta(random, name), spec };
  },
};

function mapOf(random: Random, value: (key: string) => string): Loose {
  return Object.fromEntries(random.some(["a", "b.conf", "c_d", "__x"], 0.7).map((key) => [key, value(key)]));
}

const configMap: Scenario = {
  name: "ConfigMap",
  collection: `/api/v1/namespaces/${NS}/configmaps`,
  lists: { "metadata.finalizers": [] },
  desired: (random, name) => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: meta(random, name),
    data: mapOf(random, (key) => random.pick(["", `${key}=1\n`, "text"])),
  }),
};

const secret: Scenario = {
  name: "Secret",
  collection: `/api/v1/namespaces/${NS}/secrets`,
  lists: { "metadata.finalizers": [] },
  desired: (random, name) => ({
    apiVersion: "v1",
    kind: "Secret",
    metadata: meta(random, name),
    type: "Opaque",
    data: mapOf(random, (key) => Buffer.from(`${key}${random.below(9)}`).toString("base64")),
  }),
};

const clusterRole: Scenario = {
  name: "ClusterRole",
  collection: "/apis/rbac.authorization.k8s.io/v1/clusterroles",
  lists: { "metadata.finalizers": [] },
  desired: (random, name) => {
    const { namespace: _, ...metadata } = meta(random, name);
    return {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "ClusterRole",
      metadata,
      rules: [
        { apiGroups: [""], resources: ["pods", "services"], verbs: ["get", "list"] },
        ...(random.chance(0.5) ? [{ nonResourceURLs: ["/metrics"], verbs: ["get"] }] : []),
      ],
    };
  },
};

const ingress: Scenario = {
  name: "Ingress",
  collection: `/apis/networking.k8s.io/v1/namespaces/${NS}/ingresses`,
  lists: { "metadata.finalizers": [] },
  hasStatus: true,
  desired: (random, name) => {
    const backend = { service: { name: "svc", port: random.pick<Loose>([{ number: 80 }, { name: "http" }]) } };
    const spec: Loose = {
      rules: [{ host: "a.example", http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }],
    };
    maybe(random, spec, {
      defaultBackend: () => backend,
      tls: () => [{ hosts: ["a.example"], secretName: "s" }],
      ingressClassName: () => "nginx",
    });
    return { apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata: meta(random, name), spec };
  },
};

const networkPolicy: Scenario = {
  name: "NetworkPolicy",
  collection: `/apis/networking.k8s.io/v1/namespaces/${NS}/networkpolicies`,
  lists: { "metadata.finalizers": [] },
  desired: (random, name) => {
    const spec: Loose = { podSelector: random.pick<Loose>([{}, { matchLabels: { app: name } }]) };
    maybe(random, spec, {
      ingress: () => random.pick<Loose>([[{}], [{ ports: [{ port: 53 }] }], [{ from: [{ podSelector: {} }] }], []]),
      egress: () => random.pick<Loose>([[{}], []]),
      policyTypes: () => ["Ingress", "Egress"],
    });
    return { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: meta(random, name), spec };
  },
};

const custom: Scenario = {
  name: "Widget",
  collection: `/apis/fuzz.keelson.test/v1/namespaces/${NS}/widgets`,
  isCustom: true,
  hasStatus: true,
  lists: {
    "metadata.finalizers": [],
    "spec.set": [],
    "spec.items": ["name", "protocol"],
    "spec.items.inner": ["id"],
  },
  special: (random, object) => {
    random.pick([
      () => (object.spec.granular = { ...object.spec.granular, foreign: "f" }),
      () => (object.spec.obj = { ...object.spec.obj, z: random.pick(["1", "2"]) }),
      () => (object.spec.set = ["foreign", ...(object.spec.set ?? [])]),
      () => (object.spec.items = [{ name: "foreign", protocol: "TCP", v: "f" }, ...(object.spec.items ?? [])]),
      () => (object.spec.free = { ...object.spec.free, foreign: { deep: [1] } }),
      () => delete object.spec.obj,
      () => delete object.spec.items,
      () => (object.spec.obj = {}),
      () => (object.spec.atomicMap = { ...object.spec.atomicMap, q: "x" }),
    ])();
  },
  desired: (random, name) => {
    const spec: Loose = { a: `a${random.below(5)}` };
    maybe(random, spec, {
      n: () => random.pick([0, 1, 9007199254740991]),
      flag: () => random.chance(0.5),
      empty: () => "",
      intOrString: () => random.pick<string | number>([80, "80", "http"]),
      granular: () => ({ x: "1", y: "", "k.dev/z": "3" }),
      atomicMap: () => random.pick<Loose>([{ p: "1", q: "2" }, {}]),
      atomicList: () => random.pick<Loose>([["b", "a"], []]),
      set: () => random.shuffled(["s1", "s2", "s3"]),
      items: () =>
        random.shuffled([
          { name: "i1", v: "1" },
          { name: "i2", protocol: "UDP", v: "2", inner: [{ id: 1 }, { id: 2, w: "x" }] },
          { name: "i2", protocol: "TCP" },
          { name: "i3", extra: {} },
        ]),
      obj: () => random.pick<Loose>([{}, { z: "own" }, { y: "1" }]),
      free: () => random.pick<Loose>([{}, { deep: { list: [1, { a: 2 }], "a.b": null } }, { k: "v" }]),
    });
    return { apiVersion: "fuzz.keelson.test/v1", kind: "Widget", metadata: meta(random, name), spec };
  },
};

const text = { type: "string" };

/** A CRD whose schema has every list and map type, and nested defaults. */
export const WIDGET_CRD: Loose = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "widgets.fuzz.keelson.test" },
  spec: {
    group: "fuzz.keelson.test",
    scope: "Namespaced",
    names: { plural: "widgets", singular: "widget", kind: "Widget" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: {
          openAPIV3Schema: {
            type: "object",
            properties: {
              status: { type: "object", properties: { phase: text } },
              spec: {
                type: "object",
                properties: {
                  a: text,
                  b: { ...text, default: "d" },
                  n: { type: "integer", format: "int64" },
                  flag: { type: "boolean" },
                  empty: text,
                  intOrString: { "x-kubernetes-int-or-string": true },
                  granular: { type: "object", additionalProperties: text },
                  atomicMap: { type: "object", additionalProperties: text, "x-kubernetes-map-type": "atomic" },
                  atomicList: { type: "array", items: text },
                  set: { type: "array", items: text, "x-kubernetes-list-type": "set" },
                  items: {
                    type: "array",
                    "x-kubernetes-list-type": "map",
                    "x-kubernetes-list-map-keys": ["name", "protocol"],
                    items: {
                      type: "object",
                      required: ["name"],
                      properties: {
                        name: text,
                        protocol: { ...text, default: "TCP" },
                        v: text,
                        d: { ...text, default: "d" },
                        extra: { type: "object", additionalProperties: text },
                        inner: {
                          type: "array",
                          "x-kubernetes-list-type": "map",
                          "x-kubernetes-list-map-keys": ["id"],
                          items: { type: "object", required: ["id"], properties: { id: { type: "integer" }, w: text } },
                        },
                      },
                    },
                  },
                  obj: { type: "object", properties: { y: text, z: { ...text, default: "zz" } } },
                  free: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
                },
              },
            },
          },
        },
      },
    ],
  },
};

export const SCENARIOS: readonly Scenario[] = [
  deployment,
  statefulSet,
  service,
  configMap,
  secret,
  clusterRole,
  ingress,
  networkPolicy,
  custom,
];
