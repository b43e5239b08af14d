import { expect, it, onTestFinished } from "vitest";
import { clientOfServer, startServer } from "../../../commands/setup/index.ts";
import type { KubeObject } from "../../../kubernetes/object/index.ts";
import { readPodMask } from "./pod-secrets.ts";

it.each([
  ["envFrom", { containers: [{ envFrom: [{ configMapRef: { name: "used" } }] }] }],
  ["a variable", { containers: [{ env: [{ valueFrom: { configMapKeyRef: { name: "used", key: "url" } } }] }] }],
  ["a volume", { volumes: [{ configMap: { name: "missing" } }, { configMap: { name: "used" } }] }],
  ["a projected volume", { volumes: [{ projected: { sources: [{ configMap: { name: "used" } }] } }] }],
])("masks the secret fields of a ConfigMap that the Pod reads through %s", async (_, spec) => {
  const server = await startServer({ controllers: false });
  const client = clientOfServer(server);
  onTestFinished(async () => {
    client.close();
    await server.close();
  });
  const metadata = { name: "used", annotations: { "keelson.dev/masked": "data.url" } };
  const data = { url: "db?key=Canary41x", level: "verbose" };
  const body = JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata, data });
  await client.raw("POST", "/api/v1/namespaces/default/configmaps", { body });
  const pod: KubeObject = { apiVersion: "v1", kind: "Pod", metadata: { name: "hook", namespace: "default" }, spec };

  const mask = await readPodMask(client, { pod, workload: pod }, new AbortController().signal);

  expect(mask.text("verbose: Canary41x was rejected")).toBe("verbose: *** was rejected");
});
