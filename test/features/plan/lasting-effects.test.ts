// The plan, lint and the status say what a write leaves behind.
import { describe, expect, it, onTestFinished } from "vitest";
import { chartOf, configMap, inFolder, LACKS_PROGRAMS } from "../../../src/addons/render/packages.case.ts";
import { cluster } from "../../../src/commands/cli/environments.case.ts";
import { descriptorOf } from "../../../src/commands/operations/files.case.ts";
import {
  definition,
  type Manifest,
  object,
  resource,
  running,
  template,
  withMetadata,
  workload,
} from "../prune/package.case.ts";

const filesOf = (...all: Manifest[]) => ({
  "app/release.yaml": all.map((each) => JSON.stringify(each)).join("\n---\n"),
});
const claimSpec = (storage: string) => ({ accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } });

it("names the claims that keep their size if a claim template grows", async () => {
  const store = (size: string): Manifest => {
    const volumeClaimTemplates = [{ metadata: { name: "data" }, spec: claimSpec(size) }];
    const spec = { selector: { matchLabels: { app: "db" } }, template: template("db", {}), volumeClaimTemplates };
    return object("apps/v1", "StatefulSet", "db", { spec });
  };
  const { create, write, run, client } = await running([store("1Gi")]);
  for (const [name, size] of [
    ["data-db-0", "1Gi"],
    ["data-db-1", "5Gi"],
    ["data-other-0", "1Gi"],
  ] as const)
    await create(object("v1", "PersistentVolumeClaim", name, { spec: claimSpec(size) }));
  expect((await run("plan DIR")).out).not.toContain("data-db-0");

  write(filesOf(store("5Gi")));
  await client.raw("DELETE", "/apis/apps/v1/namespaces/default/statefulsets/db");

  expect((await run("plan DIR")).out).toMatch(/storage of data-db-0 \(1Gi of 5Gi\)$/m);
  await run("apply DIR");
  expect((await run("status app")).out).toContain("data-db-0 (1Gi of 5Gi)");
});

it.each([
  ["a Pod's nodeSelector", workload("w", { nodeSelector: { worker: null } }), true],
  ["a custom resource's selector", resource("Pool", "p", { nodeSelector: { worker: null } }), true],
  ["a key with an empty value", workload("w", { nodeSelector: { worker: "" } }), false],
  [
    "a selector that is null as a whole",
    resource("Pool", "p", { nodeSelector: null, selector: { matchLabels: null } }),
    false,
  ],
])("warns of a key without a value, and does not fail: %s", async (_, manifest, isWarned) => {
  const { write, run, warnings } = await running([], ["Pool"]);
  write(filesOf(manifest));

  expect(await run("lint DIR")).toMatchObject({ code: 0 });
  expect(warnings.join().includes("worker has no value")).toBe(isWarned);
  expect((await run("plan DIR")).out.includes("worker has no value")).toBe(isWarned);
});

it.each([
  ["v1alpha1", true],
  ["v1", false],
])("names a manager that writes %s only if the plan drops that version", async (written, isNamed) => {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const pools = (...names: string[]) =>
    definition("Pool", {
      spec: { versions: names.map((name) => ({ name, served: true, storage: name === "v1", schema })) },
    });
  const { create, patch, write, run } = await running([pools("v1alpha1", "v1")]);
  await create(resource("Pool", "p"));
  await patch(object(`cloud.test/${written}`, "Pool", "p"), { spec: { size: 1 } }, { manager: "mesh-controller" });

  write(filesOf(pools("v1")));

  expect((await run("plan DIR")).out.includes("mesh-controller")).toBe(isNamed);
});

it.each([
  [{}, true],
  [{ type: "LoadBalancer", sessionAffinity: "ClientIP" }, false],
])("says whether a Service with %j loses its load balancer", async (spec, isLost) => {
  const edge = (more: object) => object("v1", "Service", "edge", { spec: { ports: [{ port: 443 }], ...more } });
  const { write, run } = await running([edge({ type: "LoadBalancer" })]);

  write(filesOf(edge(spec)));

  expect((await run("plan DIR")).out.includes("loses its load balancer")).toBe(isLost);
});

describe.skipIf(LACKS_PROGRAMS)("the status after a rollback", { timeout: 60_000 }, () => {
  it.each([
    ["pre-upgrade", true],
    ["pre-install", false],
  ])("names a %s hook only if the undone version has run it", async (event, isNamed) => {
    const job = withMetadata(
      object("batch/v1", "Job", "migrate", { spec: { template: template("m", { restartPolicy: "Never" }) } }),
      { annotations: { "helm.sh/hook": event } },
    );
    const chart = (v: string) => ({
      ...inFolder("db", chartOf(`${configMap("a", v)}---\n${JSON.stringify(job, null, 1)}\n`)),
      "db/keelson.yaml": descriptorOf("db, namespace: default").replace(/manifests.*/, "{chart: chart}"),
    });
    const { write, run, client } = await cluster(chart("1"));
    const status = {
      succeeded: 1,
      conditions: ["SuccessCriteriaMet", "Complete"].map((type) => ({ type, status: "True" })),
    };
    const times = { startTime: "2030-01-01T00:00:00Z", completionTime: "2030-01-01T00:00:00Z" };
    const finish = {
      body: JSON.stringify({ status: { ...status, ...times } }),
      headers: { "content-type": "application/merge-patch+json" },
    };
    const controller = setInterval(
      () => client.raw("PATCH", "/apis/batch/v1/namespaces/default/jobs/migrate/status", finish).catch(() => {}),
      200,
    );
    onTestFinished(() => clearInterval(controller));
    await run("apply DIR");
    write(chart("2"));
    expect(await run("apply DIR")).toMatchObject({ code: 0 });

    await run("rollback db --yes");
    await run("apply DIR");

    expect(/already run: Job migrate; .* keelson resume db/.test((await run("status db")).out)).toBe(isNamed);
  });
});
