import { Limiter } from "../../async/index.ts";
import { isKeelsonError, KeelsonError, messageOf } from "../../errors/index.ts";
import type { ApiResource } from "../../kube/index.ts";
import {
  describeRef,
  fieldOf,
  isJsonObject,
  type JsonObject,
  type KubeObject,
  type ObjectRef,
} from "../../object/index.ts";
import { type Cluster, targetOf } from "../cluster.ts";

/** A definition that drops versions in which objects may still be stored. */
export interface StorageMigration {
  /** The versions that go. */
  readonly dropped: readonly string[];
  /** The version in which all objects are stored before they do. */
  readonly storage: string;
  /** The definition that is wanted, with the versions that go still in it. */
  readonly between: KubeObject;
  /** Its custom resources. */
  readonly resource: ApiResource;
}

/** As long as an API server may take to notice that another one was told of a new storage version. */
const NOTICED_MS = 5_000;
/** Objects rewritten at once. */
const PARALLEL = 8;
/** Objects that are named where they cannot be rewritten. */
const NAMED = 10;

/** Whether the API server refuses a definition for the versions in which its objects may still be stored. */
export function dropsStoredVersion(error: unknown): boolean {
  return (
    isKeelsonError(error, "Invalid") && error.causes.some(({ field = "" }) => field.startsWith("status.storedVersions"))
  );
}

/** What has to happen before the definition `wanted` can take the place of `live`. Pure. */
export function storageMigration(live: KubeObject, wanted: KubeObject): StorageMigration | undefined {
  const kept = versionsOf(wanted);
  const stored = fieldOf(live.status, "storedVersions");
  const isDropped = ({ name }: JsonObject): boolean =>
    Array.isArray(stored) && stored.includes(name) && !kept.some((version) => version.name === name);
  const dropped = versionsOf(live).filter(isDropped);
  const storage = kept.find((version) => version.storage === true)?.name;
  const spec = isJsonObject(wanted.spec) ? wanted.spec : {};
  const { group, scope } = spec;
  const [kind, plural] = [fieldOf(spec.names, "kind"), fieldOf(spec.names, "plural")];
  if (dropped.length === 0 || typeof storage !== "string") return undefined;
  if (typeof group !== "string" || typeof kind !== "string" || typeof plural !== "string") return undefined;
  // Whoever drops the last old version mostly drops the webhook, too, that can read what is stored in it.
  const conversion =
    fieldOf(spec.conversion, "strategy") === "Webhook" ? spec.conversion : fieldOf(live.spec, "conversion");
  const versions = [...kept, ...dropped.map((version) => ({ ...version, storage: false }))];
  const between = { ...wanted, spec: { ...spec, versions, ...(isJsonObject(conversion) ? { conversion } : {}) } };
  const verbs = ["list", "patch"];
  const resource = { group, version: storage, kind, resource: plural, namespaced: scope === "Namespaced", verbs };
  const names = dropped.map(({ name }) => String(name));
  return { dropped: names, storage, between, resource: { ...resource, subresources: [] } };
}

/**
 * Rewrites all objects of a definition at the storage version, and then says in its status that no other one is in use:
 * only then does the API server let versions go. Each write is guarded by resourceVersion, and what is rewritten stays so:
 * whoever is interrupted begins again, and writes only the rest. Returns how many objects there are.
 *
 * @throws KeelsonError that names the objects which cannot be rewritten; then no version has gone
 */
export async function migrateStorage(
  cluster: Cluster,
  definition: { readonly ref: ObjectRef; readonly resource: ApiResource; readonly migration: StorageMigration },
  signal: AbortSignal,
): Promise<number> {
  const { client, clock, identity } = cluster;
  const { ref, resource, migration } = definition;
  await clock.sleep(NOTICED_MS, signal);
  const before = await client.get(resource, targetOf(ref), { signal });
  const { count, refused } = await rewriteAll(cluster, migration.resource, signal);
  if (refused.length > 0) throw notRewritten(ref, migration, refused);
  const { metadata } = await client.get(resource, targetOf(ref), { signal, metadataOnly: true });
  if (metadata.generation !== before.metadata.generation)
    throw new KeelsonError("Conflict", `${describeRef(ref)}: it changed while its objects were rewritten`);
  const { uid, resourceVersion } = metadata;
  const body = JSON.stringify({ metadata: { uid, resourceVersion }, status: { storedVersions: [migration.storage] } });
  const options = { fieldManager: identity.manager, subresource: "status", signal } as const;
  await client.patch(resource, targetOf(ref), { type: "merge", body }, options);
  return count;
}

interface Refusal {
  readonly name: string;
  readonly error: KeelsonError;
}

async function rewriteAll(
  { client, identity }: Cluster,
  resource: ApiResource,
  signal: AbortSignal,
): Promise<{ readonly count: number; readonly refused: readonly Refusal[] }> {
  const limiter = new Limiter(PARALLEL);
  const refused: Refusal[] = [];
  let count = 0;
  const rewrite = async ({ metadata }: KubeObject): Promise<void> => {
    const { namespace = "", name = "", uid, resourceVersion } = metadata;
    const ref = { ...resource, namespace, name };
    const body = JSON.stringify({ metadata: { uid, resourceVersion } });
    try {
      // It changes nothing, and the server writes it all the same where it is stored in another version.
      await client.patch(resource, targetOf(ref), { type: "merge", body }, { fieldManager: identity.manager, signal });
    } catch (error) {
      // Whoever was faster has written it at the storage version, or deleted it.
      if (isKeelsonError(error, "Conflict", "NotFound")) return;
      if (!isKeelsonError(error) || error.disposition !== "user") throw error;
      refused.push({ name: describeRef(ref), error });
    }
  };
  for await (const { objects } of client.list(resource, { metadataOnly: true, signal })) {
    count += objects.length;
    await Promise.all(objects.map((object) => limiter.run(() => rewrite(object), signal)));
    if (refused.length >= NAMED) break;
  }
  return { count, refused };
}

function notRewritten(ref: ObjectRef, migration: StorageMigration, refused: readonly Refusal[]): KeelsonError {
  const [first, ...others] = refused;
  const names = others.slice(0, NAMED).map(({ name }) => name);
  const rest = names.length === 0 ? "" : `; nor can ${names.join(", ")}${others.length > NAMED ? " and others" : ""}`;
  const dropped = migration.dropped.join(", ");
  const message = `${describeRef(ref)}: ${dropped} cannot be dropped while objects are stored in it, and ${first?.name} cannot be rewritten in ${migration.storage}${rest}: ${messageOf(first?.error)}`;
  return new KeelsonError(first?.error.code ?? "Invalid", message, { cause: first?.error });
}

/** The entries of a CRD's `spec.versions`. */
export function versionsOf({ spec }: KubeObject): readonly JsonObject[] {
  const versions = fieldOf(spec, "versions");
  return Array.isArray(versions) ? versions.filter(isJsonObject) : [];
}
