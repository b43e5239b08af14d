import type { Random } from "../random.ts";
import type { KindSpec } from "./kind-spec.ts";
import { map, maybe } from "./random-fields.ts";
import type { Json } from "./target.ts";

function peers(r: Random): Json {
  return r.some<Json>(
    [
      { podSelector: { matchLabels: map(r, 0.4) } },
      { namespaceSelector: {} },
      { ipBlock: { cidr: "10.0.0.0/8", except: ["10.1.0.0/16"] } },
    ],
    0.6,
  );
}

/** The built-in kinds that route or filter traffic. */
export const NETWORK_KINDS: readonly KindSpec[] = [
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    resource: "ingresses",
    namespaced: true,
    content: (r) => ({
      spec: {
        ...maybe(r, 0.3, () => ({ ingressClassName: "nginx" })),
        ...maybe(r, 0.3, () => ({ tls: [{ hosts: r.some(["a.test", "b.test"], 0.6), secretName: "t" }] })),
        rules: ["a.test", ...r.some(["b.test"], 0.5)].map((host) => ({
          host,
          http: {
            paths: r
              .some(["/", "/x", "/y"], 0.7)
              .concat("/z")
              .map((path) => ({
                path,
                pathType: r.pick<Json>(["Prefix", "Exact"]),
                backend: { service: { name: "s", port: { number: r.pick<Json>([80, 443]) } } },
              })),
          },
        })),
      },
    }),
    edits: (r) =>
      r.pick<Json>([
        { spec: { ingressClassName: r.pick<Json>(["nginx", "other"]) } },
        { metadata: { annotations: map(r) } },
      ]),
    status: () => ({ loadBalancer: { ingress: [{ ip: "192.0.2.1", ports: [{ port: 80, protocol: "TCP" }] }] } }),
  },
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    resource: "networkpolicies",
    namespaced: true,
    content: (r) => ({
      spec: {
        podSelector: r.pick<Json>([
          {},
          { matchLabels: { app: "x" } },
          { matchExpressions: [{ key: "a", operator: "In", values: ["x", "y"] }] },
        ]),
        ...maybe(r, 0.6, () => ({
          ingress: [
            {
              from: peers(r),
              ports: [{ port: r.pick<Json>([80, "http"]), ...maybe(r, 0.5, () => ({ protocol: "TCP" })) }],
            },
          ],
        })),
        ...maybe(r, 0.4, () => ({ egress: [{ to: peers(r) }] })),
        ...maybe(r, 0.3, () => ({ policyTypes: ["Ingress"] })),
      },
    }),
    edits: (r) =>
      r.pick<Json>([
        { spec: { policyTypes: ["Ingress", "Egress"] } },
        { spec: { podSelector: { matchLabels: map(r, 0.8) } } },
      ]),
  },
];
