// testdata/state-COMMIT.json is the cluster state that an older Keelson release, built at COMMIT, left after these steps:
// - Five ConfigMaps were applied (revision 1).
// - Two were removed from the source, but --prune-limit blocked their deletion (revision 2).
// - The ConfigMap "rolled" was changed (revision 3) and rolled back (revision 4).
// - The ConfigMap "paused" was edited while reconciliation of its manifest file was paused.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { RevisionStore } from "../../src/history/index.ts";
import { requestRollback } from "../../src/operations/history/rollback.ts";
import { describeWithControlPlane, eventually } from "../control-plane/index.ts";
import { Admin, clientOf, configMap, file, namespace, pathOf, reconciled, startDaemon } from "./addon-fixture/index.ts";

async function restore(admin: Admin, release: string, directory: string) {
  await admin.apply(pathOf(namespace("keelson-system")), namespace("keelson-system"), "test");
  for (const object of JSON.parse(readFileSync(join(import.meta.dirname, `testdata/state-${release}.json`), "utf8"))) {
    for (const [key, text] of Object.entries<string>(object.data)) {
      if (key.startsWith("pause."))
        object.data[key] = JSON.stringify({ ...JSON.parse(text), until: new Date(Date.now() + 3_600_000) });
      if (key === "status.json") object.data[key] = JSON.stringify({ ...JSON.parse(text), path: directory });
    }
    await admin.create(pathOf(object).replace(/\/[^/]+$/, ""), object);
    await admin.patch(pathOf(object), { metadata: { managedFields: object.metadata.managedFields } });
  }
}

describeWithControlPlane("state that a released version stored", (plane) => {
  it.each(["a8975de", "df04a6d"])("of %s keeps its rollback, pause, held prunes and revisions", async (set) => {
    const [admin, client] = [await Admin.of(plane()), await clientOf(plane())];
    const directory = mkdtempSync(join(tmpdir(), "keelson-released-"));
    onTestFinished(() => {
      admin.close();
      client.close();
      rmSync(directory, { recursive: true });
    });
    await restore(admin, set, directory);
    const named = (name: string, a = "good") => reconciled(configMap(`${set}-${name}`, { a }));
    const value = async (name: string) => (await admin.get(pathOf(named(name))))?.data.a;
    const files = {
      "rolled.yaml": file(named("rolled", "bad")),
      "paused.yaml": file(named("paused")),
      "plain.yaml": file(named("plain")),
    };
    const revisions = { namespace: "keelson-system", limit: 20 };
    const signal = AbortSignal.timeout(100_000);

    const daemon = await startDaemon(plane(), {
      set,
      directory,
      files,
      revisions,
      sourceName: "addons",
      prune: { limit: { kind: "count", count: 1 } },
    });

    await admin.patch(pathOf(named("plain")), { data: { a: "drift" } });
    await eventually("drift is reverted", async () => (await value("plain")) === "good");
    const status = await daemon.statusWhere(
      "it has taken over",
      ({ instance, summary, revision }) => instance === `test-${set}` && summary.held === 2 && revision !== undefined,
    );
    expect((status.hold ?? status.suspended)?.revision).toBe(2);
    expect(status.held.objects).toMatchObject([{ confirmable: true }, { confirmable: true }]);
    expect(await Promise.all(["rolled", "paused", "held1", "held2"].map(value))).toEqual([
      "good",
      "edited",
      "good",
      "good",
    ]);
    const third = await new RevisionStore({ client, set, ...revisions }).load(3, signal);
    expect(third.contents.map(({ manifest }) => JSON.parse(manifest.body).data.a)).toEqual(["good", "good", "bad"]);
    await requestRollback(
      { client, set, revisionNamespace: revisions.namespace, signal },
      { revision: 2, by: "test", now: Date.now() },
    );

    await daemon.resume();
    await eventually("the directory is applied", async () => (await value("rolled")) === "bad");
    daemon.remove("plain.yaml");
    await daemon.statusWhere(
      "the prune is done or held",
      ({ summary }) => summary.desired === 2 && (summary.held ?? 0) >= 2,
    );
    await eventually(
      "all three are pruned",
      async () => {
        await daemon.confirm((await daemon.status())?.held.digest);
        return (await Promise.all(["plain", "held1", "held2"].map(value))).every((a) => a === undefined);
      },
      { intervalMs: 1_000 },
    );
  });
});
