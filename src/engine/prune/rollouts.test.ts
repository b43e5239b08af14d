import { describe, expect, it } from "vitest";
import { mentionsIn } from "./rollouts.ts";

const env = (valueFrom: object): object => ({ containers: [{ name: "c", env: [{ name: "A", valueFrom }] }] });

describe("mentionsIn", () => {
  it.each([
    ["a volume of a ConfigMap", { volumes: [{ name: "v", configMap: { name: "a" } }] }, ["ConfigMap/a"]],
    ["a volume of a Secret", { volumes: [{ name: "v", secret: { secretName: "a" } }] }, ["Secret/a"]],
    [
      "a projected volume",
      { volumes: [{ name: "v", projected: { sources: [{ secret: { name: "a" } }, { configMap: { name: "b" } }] } }] },
      ["Secret/a", "ConfigMap/b"],
    ],
    ["a key of a ConfigMap", env({ configMapKeyRef: { name: "a", key: "k" } }), ["ConfigMap/a"]],
    ["a key of a Secret", env({ secretKeyRef: { name: "a", key: "k" } }), ["Secret/a"]],
    ["all keys", { initContainers: [{ name: "c", envFrom: [{ configMapRef: { name: "a" } }] }] }, ["ConfigMap/a"]],
    ["a pull secret", { imagePullSecrets: [{ name: "a" }] }, ["Secret/a"]],
    ["a driver's Secret", { volumes: [{ name: "v", csi: { nodePublishSecretRef: { name: "a" } } }] }, ["Secret/a"]],
    ["a file share", { volumes: [{ name: "v", azureFile: { secretName: "a", shareName: "s" } }] }, ["Secret/a"]],
    ["nothing", { serviceAccountName: "a", volumes: [{ name: "secret", emptyDir: {} }] }, []],
  ])("finds %s", (_, spec, mentions) => {
    expect([...mentionsIn(spec)]).toEqual(mentions);
  });
});
