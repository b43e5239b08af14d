import { afterAll, beforeAll, expect, it } from "vitest";
import { folderOf, writeFiles } from "../../src/render/packages.case.ts";
import { describeWithControlPlane, eventually } from "../control-plane/index.ts";
import {
  Admin,
  annotated,
  clusterObject,
  collectionOf,
  configMap,
  file,
  type Live,
  namespace,
  object,
  pathOf,
  restrictedUser,
  startDaemon,
} from "./addon-fixture/index.ts";
import { addonDescriptor, runKeelson } from "./addon-fixture/upgrades.ts";

const GROUP = "claims.test";
const STORAGE = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const CLAIMS = collectionOf("v1", "PersistentVolumeClaim", "default");

const definition = (kind: string, scope: string) =>
  clusterObject("apiextensions.k8s.io/v1", "CustomResourceDefinition", `${kind.toLowerCase()}s.${GROUP}`, {
    spec: {
      group: GROUP,
      scope,
      names: { kind, plural: `${kind.toLowerCase()}s` },
      versions: [
        {
          name: "v1",
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: "object", properties: { size: { type: "string" } } } },
        },
      ],
    },
  });
const database = (name: string) => object(`${GROUP}/v1`, "Database", name);
const ownedBy = (...owners: Live[]) =>
  owners.map(({ apiVersion, kind, metadata: { name, uid } }) => ({ apiVersion, kind, name, uid }));

describeWithControlPlane("an owner of claims", (plane) => {
  let admin: Admin;
  beforeAll(async () => {
    admin = await Admin.of(plane());
    await plane().kubectl("apply", "-f", "-", {
      input: file(definition("Database", "Namespaced"), definition("Tenant", "Cluster")),
    });
    await plane().kubectl("wait", "--for=condition=Established", "crd", "--all");
  });
  afterAll(() => admin.close());

  const claim = (name: string, owners: Live[], within = "default") =>
    admin.create(CLAIMS.replace("default", within), {
      ...object("v1", "PersistentVolumeClaim", name, { spec: STORAGE }),
      metadata: { name, ownerReferences: ownedBy(...owners) },
    });

  /** Installs a package. The result replaces its objects, and runs a command. */
  async function installed(set: string, ...objects: ReturnType<typeof object>[]) {
    const root = folderOf({ "p/keelson.yaml": addonDescriptor("p") });
    const run = (command: string, ...next: typeof objects) => {
      writeFiles(root, { "p/release.yaml": file(configMap(`${set}-stays`), ...next) });
      return runKeelson(plane(), set, command, root);
    };
    expect(await run("apply", ...objects)).toMatchObject({ code: 0 });
    return run;
  }

  it("is deleted only after a confirmation that names the claim, also through another owner", async () => {
    const run = await installed("through", database("through"));
    const between = {
      ...configMap("between"),
      metadata: { name: "between", ownerReferences: ownedBy(await admin.find(pathOf(database("through")))) },
    };
    await claim("through", [await admin.create(collectionOf("v1", "ConfigMap", "default"), between)]);

    expect((await run("plan")).out).toContain("it owns PersistentVolumeClaim default/through");
    await run("apply");

    expect(await admin.get(pathOf(database("through")))).toBeDefined();
    expect(await runKeelson(plane(), "through", "prune", "p", "--yes")).toMatchObject({ code: 0 });
    await run("apply");
    expect(await admin.get(pathOf(database("through")))).toBeUndefined();
  });

  it("stays if it owns the Namespace of a claim", async () => {
    const tenant = clusterObject(`${GROUP}/v1`, "Tenant", "team");
    const run = await installed("tenant", tenant);
    const path = `/apis/${GROUP}/v1/tenants/team`;
    await admin.create("/api/v1/namespaces", {
      ...namespace("team"),
      metadata: { name: "team", ownerReferences: ownedBy(await admin.find(path)) },
    });
    await claim("files", [], "team");

    expect((await run("apply")).out).toContain("it owns PersistentVolumeClaim team/files");
    expect(await admin.get(path)).toBeDefined();
  });

  it("goes without a confirmation if the claim has another owner, or is a Pod's ephemeral volume", async () => {
    const pod = object("v1", "Pod", "scratch", { spec: { containers: [{ name: "c", image: "example.test/a:1" }] } });
    const run = await installed("shared", database("shared"), pod);
    const other = await admin.create(collectionOf("v1", "ConfigMap", "default"), configMap("other"));
    await claim("shared", [await admin.find(pathOf(database("shared"))), other]);
    await claim("scratch-cache", [await admin.find(pathOf(pod))]);

    await run("apply");

    expect([await admin.get(pathOf(database("shared"))), await admin.get(pathOf(pod))]).toEqual([undefined, undefined]);
    expect(await admin.get(`${CLAIMS}/shared`)).toBeDefined();
  });

  it("is recreated only after a confirmation", async () => {
    const fixed = (a: string) =>
      annotated({ ...configMap("fixed", { a }), immutable: true }, { "keelson.dev/recreate": "allowed" });
    const run = await installed("recreated", fixed("1"));
    await claim("recreated", [await admin.find(pathOf(fixed("1")))]);

    const planned = await run("plan", fixed("2"));
    await run("apply", fixed("2"));

    expect(planned.out).toContain("it must be recreated, and it owns PersistentVolumeClaim default/recreated");
    expect((await admin.find(pathOf(fixed("1")))).data).toEqual({ a: "1" });
    const [, digest = ""] = /--confirm (\S+)/.exec(planned.out) ?? [];
    expect(await runKeelson(plane(), "recreated", "prune", "--confirm", digest)).toMatchObject({ code: 0 });
    await run("apply", fixed("2"));
    expect((await admin.find(pathOf(fixed("1")))).data).toEqual({ a: "2" });
  });

  it("is held if it is a custom resource and claims cannot be listed, while other objects go", async () => {
    const kubeconfig = await restrictedUser(plane(), "no-claims", [
      { apiGroups: [""], resources: ["configmaps", "secrets", "serviceaccounts", "namespaces"], verbs: ["*"] },
      { apiGroups: [GROUP, "events.k8s.io"], resources: ["*"], verbs: ["*"] },
    ]);
    const files = {
      "p/keelson.yaml": addonDescriptor("p"),
      "p/release.yaml": file(configMap("blind-stays"), configMap("blind"), database("blind")),
    };
    const daemon = await startDaemon(plane(), { set: "blind", kubeconfig, files, prune: { kinds: [] } });
    await daemon.converged();

    daemon.write("p/release.yaml", file(configMap("blind-stays")));

    await daemon.holding("blind", /lacks the permission to list persistentvolumeclaims/);
    await eventually("the ConfigMap is deleted", async () => !(await admin.get(pathOf(configMap("blind")))));
    expect(await admin.get(pathOf(database("blind")))).toBeDefined();
  });
});
