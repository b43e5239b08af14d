import { afterAll, beforeAll, expect, it } from "vitest";
import { requestRollback } from "../../src/operations/index.ts";
import { eventually } from "../control-plane/index.ts";
import {
  Admin,
  clientOf,
  configMap,
  describeWithApiServer,
  file,
  type Live,
  pathOf,
  reconciled,
  startDaemon,
} from "./addon-fixture/index.ts";

describeWithApiServer("the state that an older release kept in kube-system", (plane) => {
  let admin: Admin;
  beforeAll(async () => {
    admin = await Admin.of(plane());
  });
  afterAll(() => admin.close());

  const rootOf = (namespace: string, resource: string) => `/api/v1/namespaces/${namespace}/${resource}`;

  /** Moves the stored state of an add-on set to kube-system, where older Keelson releases kept it. */
  async function moveBack(set: string): Promise<void> {
    const secrets = await admin.list(`${rootOf("keelson-system", "secrets")}?labelSelector=keelson.dev%2Fset%3D${set}`);
    const status = await admin.find(`${rootOf("keelson-system", "configmaps")}/keelson-status-${set}`);
    for (const [resource, object] of [["configmaps", status], ...secrets.map((each) => ["secrets", each])] as [
      string,
      Live,
    ][]) {
      const { name, labels, annotations = {} } = object.metadata;
      const { "keelson.dev/imported": _, "keelson.dev/instance": __, ...kept } = annotations;
      const metadata = { name, namespace: "kube-system", labels, annotations: kept };
      const kind = resource === "secrets" ? "Secret" : "ConfigMap";
      const { data, type } = object;
      const copy = { apiVersion: "v1", kind, metadata, data, ...(type === undefined ? {} : { type }) };
      await admin.create(rootOf("kube-system", resource), copy);
      await admin.delete(`${rootOf("keelson-system", resource)}/${name}`);
    }
  }

  it("is imported once: held prunes continue, and a rollback to its revisions needs --yes", async () => {
    const a = reconciled(configMap("former-a"));
    const revisions = { namespace: "keelson-system", limit: 20 };
    const first = await startDaemon(plane(), {
      set: "former",
      revisions,
      files: { "a.yaml": file(a), "b.yaml": file(reconciled(configMap("former-b"))) },
    });
    await first.statusWhere("it has a revision", ({ revision }) => revision === 1);
    first.remove("a.yaml");
    first.remove("b.yaml");
    await first.statusWhere("both are held", ({ summary }) => summary.held === 2);
    await first.stop();
    await moveBack("former");

    const second = await startDaemon(plane(), { set: "former", files: { "a.yaml": file(a) } });

    await second.statusWhere("one is still held", ({ summary }) => summary.held === 1 && summary.converged === 1);
    expect(await admin.get(pathOf(configMap("former-b")))).toBeDefined();
    const { metadata } = await admin.find(`${rootOf("keelson-system", "configmaps")}/keelson-status-former`);
    expect(metadata.annotations["keelson.dev/imported"]).toMatch(/^\d{4}-/);
    const client = await clientOf(plane());
    const ports = { client, set: "former", revisionNamespace: "keelson-system", signal: AbortSignal.timeout(10_000) };
    await expect(requestRollback(ports, { by: "me", now: 0, revision: 1 })).rejects.toMatchObject({ code: "Refused" });
    client.close();
  });

  it("is not imported while the old daemon responds", async () => {
    const path = `${rootOf("kube-system", "configmaps")}/keelson-status-older`;
    await admin.create(rootOf("kube-system", "configmaps"), {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "keelson-status-older", annotations: { "keelson.dev/instance": "old_1" } },
    });
    const daemon = await startDaemon(plane(), {
      set: "older",
      files: { "a.yaml": file(reconciled(configMap("older-a"))) },
    });

    await eventually("a challenge comes", async () => {
      const challenge = (await admin.find(path)).metadata.annotations["keelson.dev/challenge"];
      if (challenge === undefined) return false;
      await admin.patch(path, { metadata: { annotations: { "keelson.dev/answer": challenge } } });
      return true;
    });
    await eventually("the new daemon logs that it waits", () =>
      daemon.log.some((line) => line.includes("still manages this set")),
    );
    expect(await admin.get(pathOf(configMap("older-a")))).toBeUndefined();

    await admin.delete(path);
    await eventually("the new daemon applies its file", () => admin.get(pathOf(configMap("older-a"))), {
      timeoutMs: 20_000,
    });
  });
});
