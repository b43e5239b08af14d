import { isKeelsonError } from "../../errors/index.ts";
import type { ApiResource } from "../../kube/index.ts";
import { describeRef, fieldOf, groupKindKey, type JsonObject, type KubeObject, refOf } from "../../object/index.ts";
import { type Cluster, targetOf } from "../cluster.ts";
import { desiredTree } from "../desired.ts";
import type { ApplyStep } from "../step.ts";
import { versionsOf } from "./migrate-storage.ts";
import { ANY_VALUE, lostPaths, mayLose, rootSchema, type SchemaChange } from "./schema-loss.ts";

/** How many objects are named, and how many fields of each. */
const NAMED = 5;
/** Custom resources can be large. */
const PAGE = 100;

/**
 * For the apply of a CRD: a sentence that names the custom resources and fields whose stored values the change would drop,
 * or says that they cannot be checked. The same state gives the same sentence. Undefined if nothing is lost, and for all
 * other kinds. Custom resources are listed only if the schemas allow a loss.
 */
export async function droppedValues(
  cluster: Pick<Cluster, "client" | "identity">,
  { desired }: ApplyStep,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { client, identity } = cluster;
  const { resource, ref } = desired;
  if (resource === undefined || groupKindKey(ref) !== "CustomResourceDefinition.apiextensions.k8s.io") return undefined;
  const live = await client.get(resource, targetOf(ref), { signal }).catch((error: unknown) => {
    if (!isKeelsonError(error, "NotFound")) throw error;
  });
  if (live === undefined) return undefined;
  const lost = new Map<string, readonly string[]>();
  for (const [version, changes] of lossyChanges(live, desiredTree(desired, identity))) {
    try {
      for await (const { objects } of client.list(customResourceOf(live, version), { limit: PAGE, signal })) {
        for (const object of objects) noteLoss(lost, object, changes);
      }
    } catch (error) {
      // The change may be the fix for a broken conversion webhook, so a user must be able to confirm it.
      if (!isKeelsonError(error, "Forbidden", "NoMatch", "ServerError", "TooManyRequests", "Timeout")) throw error;
      const why = error.code === "Forbidden" ? "Keelson has no permission to list them" : "listing them fails";
      return `the change may drop stored values of ${ref.name}, which cannot be checked: ${why}`;
    }
  }
  if (lost.size === 0) return undefined;
  const objects = [...lost].map(([name, paths]) => `${name} (${firstOf(paths)})`);
  return `the change would drop stored values of ${firstOf(objects)}`;
}

function noteLoss(lost: Map<string, readonly string[]>, object: KubeObject, changes: readonly SchemaChange[]): void {
  const paths = changes.flatMap((change) => lostPaths(object, change));
  const name = describeRef(refOf(object));
  if (paths.length > 0) lost.set(name, [...new Set([...(lost.get(name) ?? []), ...paths])]);
}

function firstOf(names: readonly string[]): string {
  const shown = names.toSorted().slice(0, NAMED).join(", ");
  return names.length > NAMED ? `${shown} and ${names.length - NAMED} more` : shown;
}

/** The schema changes that stored objects go through and that may lose values, by the live version to read the objects in. */
function lossyChanges(live: KubeObject, wanted: KubeObject): ReadonlyMap<string, readonly SchemaChange[]> {
  const [before, after] = [schemasOf(live), schemasOf(wanted)];
  const [oldStorage, newStorage] = [storageOf(live), storageOf(wanted)];
  const found = new Map<string, SchemaChange[]>();
  if (oldStorage === undefined || newStorage === undefined) return found;
  const listed = fieldOf(live.status, "storedVersions");
  const stored = Array.isArray(listed) ? listed.map(String) : [];
  for (const version of new Set([oldStorage, newStorage, ...stored])) {
    const isKept = after.has(version);
    // A webhook moves values between versions, and a storage migration keeps the old webhook until it is done. But values
    // that only the current storage version can express have nowhere to go if that version is removed.
    const isConverted = isKept ? hasWebhook(wanted) : version !== oldStorage && [live, wanted].some(hasWebhook);
    const isMoved = (!isKept || oldStorage !== newStorage) && !isConverted;
    const targets = new Set([...(isKept ? [version] : []), ...(isMoved ? [newStorage] : [])]);
    const changes = [...targets].map((to) => ({ from: before.get(version), to: after.get(to) })).filter(mayLose);
    const readable = servedVersion(live, version);
    if (changes.length > 0) found.set(readable, [...(found.get(readable) ?? []), ...changes]);
  }
  return found;
}

function schemasOf(crd: KubeObject): ReadonlyMap<string, JsonObject> {
  const keepsAll = fieldOf(crd.spec, "preserveUnknownFields") === true;
  return new Map(
    versionsOf(crd).map(({ name, schema }) => [
      String(name),
      rootSchema(keepsAll ? { ...ANY_VALUE, type: "object" } : fieldOf(schema, "openAPIV3Schema")),
    ]),
  );
}

function storageOf(crd: KubeObject): string | undefined {
  const name = versionsOf(crd).find(({ storage }) => storage === true)?.name;
  return typeof name === "string" ? name : undefined;
}

function hasWebhook({ spec }: KubeObject): boolean {
  return fieldOf(fieldOf(spec, "conversion"), "strategy") === "Webhook";
}

function servedVersion(crd: KubeObject, preferred: string): string {
  const served = versionsOf(crd).flatMap(({ name, served }) => (served === true ? [String(name)] : []));
  return served.includes(preferred)
    ? preferred
    : (served.find((name) => name === storageOf(crd)) ?? served[0] ?? preferred);
}

function customResourceOf({ spec }: KubeObject, version: string): ApiResource {
  const names = fieldOf(spec, "names");
  return {
    group: String(fieldOf(spec, "group")),
    version,
    kind: String(fieldOf(names, "kind")),
    resource: String(fieldOf(names, "plural")),
    namespaced: fieldOf(spec, "scope") === "Namespaced",
    verbs: ["list"],
    subresources: [],
  };
}
