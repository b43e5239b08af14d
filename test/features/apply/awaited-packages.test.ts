import { expect, it } from "vitest";
import { cluster } from "../../../src/commands/cli/environments.case.ts";

const configMap = (name: string, namespace: string) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace },
});
const template = { metadata: { labels: { a: "b" } }, spec: { containers: [{ name: "c", image: "c" }] } };
const NEVER_READY = {
  ...{ apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "w" } },
  spec: { selector: { matchLabels: { a: "b" } }, template },
};

function filesOf(name: string, objects: readonly object[], after?: string): Record<string, string> {
  const metadata = { name, namespace: "default", annotations: { "keelson.dev/after": after } };
  const descriptor = { apiVersion: "keelson.dev/v1alpha1", kind: "Addon", metadata, spec: { manifests: ["all.yaml"] } };
  return {
    [`${name}/keelson.yaml`]: JSON.stringify(descriptor),
    [`${name}/all.yaml`]: objects.map((each) => JSON.stringify(each)).join("\n---\n"),
  };
}

it.each([
  ["waits for a package that is not rendered yet", "slow", "waiting for package base"],
  ["is refused if that package waits for it", "user", "the API server rejects the upgrade"],
])("an upgrade that lacks its Namespace %s", { timeout: 60_000 }, async (_, after, expected) => {
  const { run, write, data } = await cluster(filesOf("user", [configMap("a", "default")]));
  expect(await run("apply DIR")).toMatchObject({ code: 0 });
  write({
    ...filesOf("slow", [NEVER_READY]),
    ...filesOf("base", [{ apiVersion: "v1", kind: "Namespace", metadata: { name: "new" } }], after),
    ...filesOf("user", [{ ...configMap("a", "default"), data: { v: "2" } }, configMap("b", "new")]),
  });

  await run("apply DIR --timeout=4s");

  expect((await run("status user")).out.replace(/\s+/g, " ")).toContain(expected);
  expect(await data("a")).toBeUndefined();
});
