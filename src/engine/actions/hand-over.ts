// Takes an object of a package from Flux or Argo CD, at its first apply. The package has waited until they stopped.

import {
  guardedPatch,
  isControllerOf,
  type JsonPatchOperation,
  type KubeObject,
  MARKING_KINDS,
  type ManagersMigration,
  managerMarksOf,
  markRemovals,
  takeOver,
} from "../../object/index.ts";
import type { Cluster } from "../cluster.ts";

/** A temporary name for their field managers. It is never written to the cluster. */
const FORMER = "keelson-former-controller";
const KUSTOMIZATION_LABELS = `/metadata/labels/${MARKING_KINDS.Kustomization.group}`;

/** The options of {@link handOverOf}. */
interface HandOver {
  readonly manager: string;
  readonly declared: KubeObject;
  /** See {@link wasCompared}. If false, a field that the manifest lacks stays theirs, so that it is not dropped unseen. */
  readonly takesFields: boolean;
}

/** Whether a package has compared its new objects with the cluster. It does so only if a kind of manager is served. */
export async function wasCompared({ client }: Pick<Cluster, "client">, signal: AbortSignal): Promise<boolean> {
  const served = await Promise.all(
    Object.values(MARKING_KINDS).map((kind) => client.discovery.preferred(kind, signal)),
  );
  return served.some(Boolean);
}

/**
 * Merges their managedFields entries into ours, and removes their marks, unless the manifest (`declared`) has them. Without
 * its labels, Flux can no longer prune the object, and if it is resumed, it applies and so owns every field again.
 */
export function handOverOf(
  live: KubeObject,
  { manager, declared, takesFields }: HandOver,
): ManagersMigration | undefined {
  const marks = managerMarksOf(live) ?? [];
  if (marks.length === 0) return undefined;
  const entries = live.metadata.managedFields ?? [];
  const renamed = entries.map((entry) =>
    takesFields && !entry.subresource && marks.some(({ kind }) => isControllerOf(kind, entry.manager))
      ? { ...entry, manager: FORMER }
      : entry,
  );
  const merged = takeOver(
    { ...live, metadata: { ...live.metadata, managedFields: renamed } },
    { manager, formerManager: FORMER, clientSideManagers: [] },
  );
  const { managedFields = entries, orphaned = {} } = merged ?? {};
  const operations: readonly JsonPatchOperation[] = [
    ...(merged === undefined
      ? []
      : [{ op: "replace", path: "/metadata/managedFields", value: managedFields } as const]),
    ...markRemovals(live, declared),
  ];
  return operations.length === 0 ? undefined : { patch: guardedPatch(live, operations), managedFields, orphaned };
}

/**
 * The patch operations that remove a Kustomization's labels from an object that a package leaves to others. It has them if
 * the manifest declares them, or Flux has applied it once more. Flux skips an object that it would not change, so it would
 * never own the fields again, and could remove none.
 */
export function returnToFlux(live: KubeObject): readonly JsonPatchOperation[] {
  return markRemovals(live).filter(({ path }) => path.startsWith(KUSTOMIZATION_LABELS));
}
