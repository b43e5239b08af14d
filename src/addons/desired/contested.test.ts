import { describe, expect, it, vi } from "vitest";
import { snapshotOf } from "../samples.case.ts";
import { adviceOn, conflictingFields } from "./contested.ts";

const deployment = (spec: object): string =>
  JSON.stringify({ apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "dns", namespace: "a" }, spec });
const autoscaler = JSON.stringify({
  apiVersion: "autoscaling/v2",
  kind: "HorizontalPodAutoscaler",
  metadata: { name: "dns-scale", namespace: "a" },
  spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "dns" }, maxReplicas: 3 },
});
const webhook = (annotations: object, clientConfig: object): string =>
  JSON.stringify({
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingWebhookConfiguration",
    metadata: { name: "hook", annotations },
    webhooks: [{ name: "a.example.dev", clientConfig }],
  });
const INJECT = { "cert-manager.io/inject-ca-from": "a/cert" };

describe("conflictingFields", () => {
  it("reads the text of no other object, because a daemon has to decompress a long one", () => {
    const { objects } = snapshotOf({ "w.yaml": webhook({}, {}), "d.yaml": deployment({ replicas: 1 }) });
    const read = vi.fn(() => "{}");
    for (const object of objects) Object.defineProperty(object, "body", { get: read });

    expect(conflictingFields({ objects })).toEqual([]);
    expect([objects.length, read.mock.calls.length]).toEqual([2, 0]);
  });

  it.each([
    [
      "replicas of what is scaled",
      { "d.yaml": deployment({ replicas: 1 }), "h.yaml": autoscaler },
      /dns-scale scales it/,
    ],
  ])("finds %s", (_, files, message) => {
    const found = conflictingFields(snapshotOf(files));

    expect(found).toHaveLength(1);
    expect(found[0]?.message).toMatch(message);
  });

  it.each([
    ["what leaves the replicas out", { "d.yaml": deployment({}), "h.yaml": autoscaler }],
    ["what nobody scales", { "d.yaml": deployment({ replicas: 1 }) }],
    ["a bundle that is left to its injector", { "w.yaml": webhook(INJECT, { caBundle: "Cg==" }) }],
    ["a bundle that nobody injects", { "w.yaml": webhook({}, { caBundle: "Cg==" }) }],
    ["an injected object without a bundle", { "w.yaml": webhook(INJECT, { url: "https://x.example" }) }],
  ])("does not report %s", (_, files) => {
    expect(conflictingFields(snapshotOf(files))).toEqual([]);
  });
});

describe("adviceOn", () => {
  it.each([
    ["spec.replicas", "kube-controller-manager", "scale", /an autoscaler scales it/],
    ["spec.replicas", "kubectl", "scale", /or stop kubectl from/],
    ["webhooks[name=a].clientConfig.caBundle", "cert-manager-cainjector", "", /injects it: leave caBundle out/],
  ])("of %s by %s", (path, manager, subresource, text) => {
    expect(adviceOn({ kind: "field", path, manager, subresource })).toMatch(text);
  });
});
