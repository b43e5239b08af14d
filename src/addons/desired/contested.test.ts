import { describe, expect, it } from "vitest";
import { adviceOn } from "./contested.ts";

describe("adviceOn", () => {
  it.each([
    ["spec.replicas", "kube-controller-manager", "scale", /an autoscaler scales it/],
    ["spec.replicas", "kubectl", "scale", /^stop kubectl from setting it, or add \S+ignore-fields: spec.replicas$/],
    ["webhooks[name=a].clientConfig.caBundle", "cert-manager-cainjector", "", /injects it: leave caBundle out/],
    ["managedFields", "unknown", "", /audit log, and stop it$/],
  ])("of %s by %s", (path, manager, subresource, text) => {
    expect(adviceOn({ over: { kind: "field", path, manager, subresource }, count: 5, delayMs: 1 })).toMatch(text);
  });
});
