import { describe, expect, it } from "vitest";
import { secretTest } from "./credentials.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const PEM = "-----BEGIN EC PRIVATE KEY-----\nabc\n-----END EC PRIVATE KEY-----\n";
const MANIFEST = `
kind: ConfigMap
data: {greeting: good morning}
---
kind: Secret
metadata: {name: a, labels: {x: one, x: two}}
data:
  plain: ${base64("opensesame")}
  docker: ${base64(JSON.stringify({ auth: base64("robot:r2d2c3po") }))}
stringData:
  url: postgres://app:p%40ss+w0rd@db:5432/ab
  config: |
    outer:
      first line
        second line
      the text before the action web
`;
const isSecret = secretTest({
  manifests: [MANIFEST],
  values: { db: { password: "correct-horse" } },
  known: ["private.example"],
});

describe("the search for secret values", () => {
  it.each<[string, unknown]>([
    ["a", "opensesame"],
    ["a", base64("opensesame")],
    ["a", "r2d2c3po"],
    ["a", "p@ss w0rd"],
    ["a", "ab"],
    ["a", 5432],
    ["a", "first line\n  second line\n"],
    ["a", "the text before the action {{ .Release.Name }}"],
    ["a", "login correct-horse"],
    ["a", "www.private.example"],
    ["adminPassword", 1234567],
    ["auth.token", "x"],
    ["secretKey", "x"],
    ["credentials.aws.id", "x"],
    ["env.AWS_SECRET_ACCESS_KEY", "x"],
    ["env", [{ name: "API_TOKEN", value: "x" }]],
    ["args", ["--db-password=x"]],
    ["args", ["--token", "x"]],
    ["config", "[smtp]\npassword = x\n"],
    ["a", PEM],
    ["a", base64(PEM)],
    ["a", "redis://:x@cache"],
    ["a", "https://x@git.example/a.git"],
    ["a", "https://example.test/?api_key=x"],
    ["upstreams", { "https://user:x@example.test": true }],
  ])("finds %s: %j", (path, value) => {
    expect(isSecret(value, path.split("."))).toBe(true);
  });

  it.each<[string, unknown]>([
    ["a", "good morning"],
    ["replicas", 1],
    ["a", "d"],
    ["password", ""],
    ["password", null],
    ["automountServiceAccountToken", false],
    ["auth.existingSecret", "mine"],
    ["imagePullSecrets", [{ name: "mine" }]],
    ["volumes", [{ secret: { secretName: "mine" } }]],
    ["env", [{ name: "API_TOKEN", valueFrom: { secretKeyRef: { name: "mine", key: "token" } } }]],
    ["args", ["--token=$(TOKEN)", "--token-file=/etc/token"]],
    ["tolerations", [{ key: "dedicated", value: "gpu" }]],
    ["a", "ssh://git@git.example/a.git"],
  ])("leaves %s: %j", (path, value) => {
    expect(isSecret(value, path.split("."))).toBe(false);
  });
});
