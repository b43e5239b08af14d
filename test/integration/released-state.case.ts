// testdata/state-COMMIT.json is the cluster state that an older Keelson release, built at COMMIT, left after these steps:
// - Five ConfigMaps were applied (revision 1).
// - Two were removed from the source, but --prune-limit blocked their deletion (revision 2).
// - The ConfigMap "rolled" was changed (revision 3) and rolled back (revision 4).
// - The ConfigMap "paused" was edited while reconciliation of its manifest file was paused.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Admin, namespace, pathOf } from "./addon-fixture/index.ts";

/** Creates that state for the set that is named like the commit, as if its source had been `directory`. */
export async function restore(admin: Admin, release: string, directory: string): Promise<void> {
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
