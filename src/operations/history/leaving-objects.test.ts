// How `keelson rollback` treats the copies that revisions keep of objects whose prune waits.
import { expect, it, onTestFinished, vi } from "vitest";
import { startApiServer } from "../../apiserver/index.ts";
import { systemClock } from "../../async/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import { RevisionStore, setDigest } from "../../history/index.ts";
import { createPlainClient } from "../../kube/index.ts";
import { digestOf, refKey, refOf } from "../../object/index.ts";
import { requestResume } from "../control/resume.ts";
import { readRollbackScope } from "./addon-lineage.ts";
import { findPreviousRevision } from "./previous-revision.ts";
import { requestRollback } from "./rollback.ts";

/** `db/a=2` is version 2 of the ConfigMap a in the folder db. A trailing `!` means that it waits for its prune. */
function objectsIn(text: string) {
  return [...text.matchAll(/(\w+)\/(\w+)=(\d+)(!?)/g)].map(([, folder, name = "", version, mark]) => {
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace: "default" }, data: { version } };
    const origin = { file: `${folder}/${name}.yaml`, line: 1 };
    const [ref, body, digest] = [refOf(object), JSON.stringify(object), digestOf(object)];
    const manifest = { ...ref, apiVersion: "v1", labels: {}, annotations: {}, warnings: [], body, digest, origin };
    return { key: refKey(ref), ref, mode: "Reconcile" as const, manifest, isUnpruned: mark === "!" };
  });
}

/** Starts an API server that has these revisions. */
async function portsWith(history: readonly string[]) {
  const [server, { signal }] = [await startApiServer(), new AbortController()];
  const client = createPlainClient({ server: server.url, namespace: "default", origin: "test", clock: systemClock });
  onTestFinished(async () => {
    client.close();
    await server.close();
  });
  const store = new RevisionStore({ client, set: "", namespace: "kube-system" });
  for (const objects of history.map(objectsIn)) {
    const unpruned = new Set(objects.flatMap(({ key, isUnpruned }) => (isUnpruned ? key : [])));
    const digest = setDigest(objects);
    await store.record({ objects, unpruned, digest, cause: () => "edit", now: 0, instance: "cp-1", failed: 0 }, signal);
  }
  return { client, set: "", revisionNamespace: "kube-system", signal };
}

it.each([
  {
    name: "undoes only the return of a removed object, although an error had hidden it in between",
    history: ["db/a=1 db/x=1 web/b=1", "db/a=2 web/b=1", "db/a=2 db/x=1! web/b=2", "db/a=2 db/x=1 web/b=2"],
    target: 2,
  },
  {
    name: "prefers the revision in which a version's prunes are complete",
    history: ["db/a=1 db/x=1", "db/a=2 db/x=1!", "db/a=2", "db/a=3"],
    target: 3,
  },
])("$name", async ({ history, target }) => {
  expect(await findPreviousRevision(await portsWith(history), "db/")).toBe(target);
});

it("covers a leaving object only after an earlier rollback has restored it", async () => {
  const ports = await portsWith(["db/a=1", "db/a=1 db/x=1", "db/a=2 db/x=1!"]);
  const covered = async () => (await readRollbackScope(ports, "db/", 1)).objects;
  expect(await covered()).toEqual(["ConfigMap/default/a"]);

  await requestRollback(ports, { addon: "db/", revision: 3, by: "admin", now: 0 });

  expect(await covered()).toEqual(["ConfigMap/default/a", "ConfigMap/default/x"]);
});

it("finds the objects for a preview without permission to read ConfigMaps", async () => {
  const ports = await portsWith(["db/a=1", "db/a=2 db/x=1"]);
  const get = ports.client.get.bind(ports.client);
  vi.spyOn(ports.client, "get").mockImplementation((resource, ...rest) =>
    resource.kind === "ConfigMap" ? Promise.reject(new KeelsonError("Forbidden", "no")) : get(resource, ...rest),
  );

  expect((await readRollbackScope(ports, "db/", 1)).objects).toEqual(["ConfigMap/default/a", "ConfigMap/default/x"]);
});

it("does not cover an object that a damaged revision may have had in another add-on", async () => {
  const ports = await portsWith(["db/a=1 web/b=1", "db/a=1 web/b=1 web/x=1", "db/a=2 db/x=1 web/b=1"]);
  const { members } = RevisionStore.prototype;
  const spy = vi.spyOn(RevisionStore.prototype, "members").mockImplementation(function (this: RevisionStore, ...args) {
    return args[0] === 2 ? Promise.reject(new KeelsonError("Unreadable", "damaged")) : members.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());

  expect((await readRollbackScope(ports, "db/", 1)).objects).toEqual(["ConfigMap/default/a"]);
});

it("resumes a renamed add-on by the name that its rollback was given, although no status lists that name", async () => {
  const ports = await portsWith(["db/a=1", "store/a=2"]);
  await requestRollback(ports, { addon: "store", revision: 1, by: "admin", now: 0 });

  expect(await requestResume(ports, { by: "admin", now: 0 }, "store")).toMatchObject({ pins: [{ addon: "db/" }] });
});
