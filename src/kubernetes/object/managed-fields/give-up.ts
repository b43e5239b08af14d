import { type FieldPath, formatPath, type PathStep } from "../field-path.ts";
import { isJsonObject } from "../json.ts";
import { guardedPatch, type JsonPatch } from "../json-patch.ts";
import type { JsonObject, KubeObject } from "../types.ts";
import { entryOf, isEntryOf } from "./entry.ts";
import { childFields, type FieldSet } from "./fields.ts";
import { type OwnedExtra, ownedBeyond } from "./owned-beyond.ts";

/** The two forms of a manifest: `desired` is applied, and `initial` is used to create the object. */
export interface GivingUp {
  readonly desired: KubeObject;
  /** The manifest including the fields that `keelson.dev/ignore-fields` lists. Undefined if no fields are ignored. */
  readonly initial: KubeObject | undefined;
  /** The field that has the count. Default: `spec.replicas`. */
  readonly countPath?: string;
}

/**
 * The fields that we must stop owning before the next apply, so that they keep their live values. An apply removes every
 * field that we own but `desired` lacks. That must not happen to:
 * - the fields listed in `keelson.dev/ignore-fields`;
 * - the count. Users remove it from a manifest when an autoscaler takes over. If the apply removed the field, the API
 *   server's default would scale the workload to one replica.
 */
export function givenUpFields(
  live: KubeObject,
  manager: string,
  { desired, initial, countPath = "spec.replicas" }: GivingUp,
): readonly OwnedExtra[] {
  const ours = entryOf(live, manager, "Apply")?.fieldsV1;
  const dropped = new Set(initial === undefined ? [] : ownedBeyond(ours, initial, live).map(textOf));
  return ownedBeyond(ours, desired, live).filter(
    (extra) => textOf(extra) === countPath || (initial !== undefined && !dropped.has(textOf(extra))),
  );
}

const textOf = ({ path }: OwnedExtra): string => formatPath(path);

/** A patch that removes {@link givenUpFields} from our Apply entry and keeps their values. Undefined if there are none. */
export function giveUpPatch(live: KubeObject, manager: string, of: GivingUp): JsonPatch | undefined {
  const fields = givenUpFields(live, manager, of);
  if (fields.length === 0) return undefined;
  const entries = (live.metadata.managedFields ?? []).map((entry) => {
    if (!isEntryOf(entry, manager, "Apply")) return entry;
    return { ...entry, fieldsV1: fields.reduce((set, { path }) => withoutPath(set, path), entry.fieldsV1 ?? {}) };
  });
  return guardedPatch(live, [{ op: "replace", path: "/metadata/managedFields", value: entries }]);
}

/**
 * Returns `desired` plus the live values of {@link givenUpFields}. A real apply keeps those values, so a dry run must
 * include them to show the same changes.
 */
export function withGivenUp(live: KubeObject, manager: string, of: GivingUp): KubeObject {
  // Skip fields inside lists, because the list items would have to be matched again. The dry run may therefore wrongly show
  // those fields as removed.
  const fields = givenUpFields(live, manager, of).filter(({ path }) => path.every((step) => typeof step === "string"));
  return fields.reduce<KubeObject>(
    (tree, { path, live: value }) => withValue(tree, path, value) as KubeObject,
    of.desired,
  );
}

function withValue(tree: unknown, [step, ...rest]: FieldPath, value: unknown): unknown {
  if (typeof step !== "string") return value;
  const object: JsonObject = isJsonObject(tree) ? tree : {};
  return { ...object, [step]: withValue(object[step], rest, value) };
}

/** Removes a field from the field set, along with any parents that become empty. */
function withoutPath(fields: FieldSet, [step, ...rest]: FieldPath): FieldSet {
  const child = step === undefined ? undefined : childFields(fields, step);
  if (step === undefined || child === undefined) return fields;
  const below = rest.length === 0 ? {} : withoutPath(child, rest);
  const isLeft = Object.keys(below).some((each) => each !== ".");
  const raw = rawStep(fields, step);
  return Object.fromEntries(
    Object.entries(fields).flatMap(([each, set]) => (each !== raw ? [[each, set]] : isLeft ? [[each, below]] : [])),
  );
}

/** The `fieldsV1` key for a path step, exactly as the API server wrote it in this field set. */
function rawStep(fields: FieldSet, step: PathStep): string | undefined {
  if (typeof step === "string") return `f:${step}`;
  return Object.keys(fields).find((each) => childFields({ [each]: fields[each] }, step) !== undefined);
}
