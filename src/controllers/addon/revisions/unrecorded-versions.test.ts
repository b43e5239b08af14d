import { expect, it } from "vitest";
import { UnrecordedVersions } from "./unrecorded-versions.ts";

const object = (name: string, digest: string, mode = "Reconcile") => ({
  digest,
  mode,
  manifest: { origin: { file: `${name}/objects.yaml` }, package: { name } },
});
const setOf = (objects: object) => ({ objects: new Map(Object.entries(objects)) }) as never;

it("counts no change for a package that becomes the first to declare a shared Namespace", async () => {
  const versions = new UnrecordedVersions({ store: { list: async () => [] } } as never);
  const web = { "ConfigMap/apps/web": object("web", "1") };
  const before = { "Namespace/apps": object("db", "db", "EnsureExists"), "ConfigMap/apps/db": object("db", "1") };
  await versions.begin({ signal: new AbortController().signal } as never, setOf({ ...before, ...web }), false);

  const changed = versions.changedBy(setOf({ "Namespace/apps": object("web", "web", "EnsureExists"), ...web }));

  expect([...changed]).toEqual(["db"]);
});
