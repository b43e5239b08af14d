import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { labelled, writeFiles } from "../operations/files.case.ts";
import { cluster } from "./addons.case.ts";

const workload = (volumes: string): string => `apiVersion: apps/v1
kind: Deployment
metadata: {name: db, namespace: default, labels: {addonmanager.kubernetes.io/mode: Reconcile}}
spec:
  selector: {matchLabels: {app: db}}
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: example.test/db}], volumes: [${volumes}]}}
`;

it.each(["db ", ""])("the preview of rollback %sREVISION names a held prune that it may release", async (addon) => {
  const { root, apply, run } = await cluster();
  const mounting = workload("{name: settings, configMap: {name: settings}}");
  await apply({ "db.yaml": workload("") });
  await apply({ "db.yaml": `${mounting}---\n${labelled("settings", "1")}` });
  writeFiles(root, { "db.yaml": mounting });
  await run("apply -R -f DIR");

  const [without, restoring] = [await run(`rollback ${addon}2 --dry-run`), await run(`rollback ${addon}3 --dry-run`)];

  expect(without.out).toContain("ConfigMap default/settings will be deleted when");
  for (const other of [restoring, await run("rollback dns 1 --dry-run")])
    expect(other).toMatchObject({ code: 0, out: expect.not.stringContaining("will be deleted") });
});

it("a rollback keeps what was removed with the edit that it undoes", async () => {
  const { root, apply, run } = await cluster();
  await apply({ "db.yaml": workload(""), "old.yaml": labelled("old", "1") });
  rmSync(join(root, "old.yaml"));
  writeFiles(root, { "db.yaml": workload("").replaceAll("app: db", "app: new") });
  await run("apply -R -f DIR");

  expect(await run("rollback db --yes")).toMatchObject({ code: 0 });
  await run("apply -R -f DIR");

  expect((await run("status")).out).toMatch(/ConfigMap default\/old/);
  expect((await run("plan -R -f DIR")).out).toMatch(/may be replaced by a change of db.yaml, which is rolled back/);
});
