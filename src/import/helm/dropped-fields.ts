// After a client-side apply, as by Helm 3, the API server drops an unknown field with a warning. It would reject that field
// when Keelson applies it.

import { formatPath, jsonPointer, type KubeObject, refOf } from "../../object/index.ts";
import type { PackagePatch } from "../../source/index.ts";
import { readEach } from "../argo-cd/reading.ts";
import { targetOfRef } from "../flux/counterparts.ts";
import type { DraftTools } from "../unit.ts";
import { UnknownFields } from "../unknown-fields.ts";
import { formatValues } from "../values-text.ts";

/** A patch for each field of a release's objects that the API server has dropped, with the reason for the user. */
export async function droppedFields(
  objects: readonly KubeObject[],
  tools: DraftTools,
): Promise<readonly { readonly patch: PackagePatch; readonly note: string }[]> {
  const unknown = new UnknownFields(() => true);
  const running = await readEach(objects.map(refOf), tools.cluster);
  const dropped = [];
  for (const [at, object] of objects.entries()) {
    const live = running[at];
    if (typeof live !== "object") continue;
    const ref = refOf(live);
    for (const path of await unknown.of(object, live, tools))
      dropped.push({
        patch: { target: targetOfRef(ref), patch: formatValues([{ op: "remove", path: jsonPointer(path) }]) },
        note: `the API server has dropped the unknown field ${formatPath(path)} of ${ref.kind} ${ref.name}, so a patch removes it: remove that patch when you correct the field`,
      });
  }
  return dropped;
}
