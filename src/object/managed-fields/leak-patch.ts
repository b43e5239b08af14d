import type { FieldPath } from "../field-path.ts";
import { guardedPatch, type JsonPatch, jsonPointer } from "../json-patch.ts";
import type { KubeObject } from "../types.ts";
import { type FieldSet, ownershipOf, shapeOf, unionFields } from "./fields.ts";
import { type OwnedExtra, ownedBeyond } from "./owned-beyond.ts";

/** The placeholder manager that the server assigns to fields that existed before the first apply. */
const BEFORE_FIRST_APPLY = "before-first-apply";

/**
 * A patch that removes leaked fields, which an apply should have removed: we owned them (`ownedBefore`), `desired`
 * lacks them, `live` (the apply's response) still has them, and no manager owns them now. Fields leak if our entry was
 * lost or named a removed API version. Undefined if nothing leaked.
 *
 * Call this only in those two cases. Otherwise it would also remove fields that the API server defaulted after they were
 * removed from the manifest, because those fields have no owner either.
 */
export function leakPatch(live: KubeObject, ownedBefore: FieldSet, desired: KubeObject): JsonPatch | undefined {
  const operations = leaks(live, ownedBefore, desired).map(
    ({ pointer }) => ({ op: "remove", path: jsonPointer(pointer) }) as const,
  );
  return operations.length === 0 ? undefined : guardedPatch(live, operations);
}

/** `live` without the fields that {@link leakPatch} removes. */
export function withoutLeaks(live: KubeObject, ownedBefore: FieldSet, desired: KubeObject): KubeObject {
  const copy = structuredClone(live);
  for (const { pointer } of leaks(live, ownedBefore, desired)) {
    const parent = pointer.slice(0, -1).reduce<object>((node, step) => Reflect.get(node, step), copy);
    if (Array.isArray(parent)) parent.splice(Number(pointer.at(-1)), 1);
    else Reflect.deleteProperty(parent, String(pointer.at(-1)));
  }
  return copy;
}

function leaks(live: KubeObject, ownedBefore: FieldSet, desired: KubeObject): readonly OwnedExtra[] {
  const entries = (live.metadata.managedFields ?? []).filter((entry) => entry.manager !== BEFORE_FIRST_APPLY);
  // Add the fields that we used to own to `shape`, which is used to recognise atomic values. Otherwise a list would look
  // atomic if we used to own its items and now apply it empty.
  const shape = unionFields(shapeOf(live), ownedBefore);
  const isOwned = (path: FieldPath): boolean =>
    entries.some((entry) => ownershipOf(entry.fieldsV1, path, shape) !== "none");
  const leaked = ownedBeyond(ownedBefore, desired, live).filter((extra) => !isOwned(extra.path));
  // Remove later list items first, so that the earlier indices stay valid.
  return leaked.toSorted(compareBackwards);
}

/** Orders fields by their JSON pointer, with list indices in descending order. */
function compareBackwards(a: OwnedExtra, b: OwnedExtra): number {
  for (const [at, step] of a.pointer.entries()) {
    const other = b.pointer[at];
    if (other === undefined) return 1;
    if (step === other) continue;
    if (typeof step === "number" && typeof other === "number") return other - step;
    return String(step) < String(other) ? -1 : 1;
  }
  return -1;
}
