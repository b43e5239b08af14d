// Keeps a pause in effect after its add-on or file is renamed, or a folder becomes a package. Pure.
import { isLongRunning } from "../../../engine/index.ts";
import { addonOf, type ManifestObject } from "../../../manifest/index.ts";
import { parseRefKey } from "../../../object/index.ts";
import { type Pause, type PauseTarget, targetId } from "../state/control.ts";

type Objects = Iterable<{ readonly key: string; readonly manifest: ManifestObject }>;

/** Maximum number of object keys in one pause. All entries must fit into the control ConfigMap's 1 MiB. */
const MAX_OBJECTS = 500;

/** Returns the keys of the objects that a paused add-on or file declares. They identify it after a rename. */
export function objectsOfTarget(target: PauseTarget, objects: Objects): readonly string[] | undefined {
  return keysByName(target, objects).get(targetId(target))?.slice(0, MAX_OBJECTS);
}

/**
 * Returns the current target of a pause. If the paused add-on or file no longer declares anything, it may have been renamed.
 * The pause then moves to the first add-on or file that consists mostly of the paused objects, or has only paused workloads.
 * Workloads count because other objects may have the version in their names.
 */
export function currentTarget({ target, objects: paused }: Pause, objects: Objects): PauseTarget {
  if (paused === undefined) return target;
  const [byName, wasPaused] = [keysByName(target, objects), new Set(paused)];
  if (byName.has(targetId(target))) return target;
  const hasMost = (keys: readonly string[]): boolean =>
    2 * keys.filter((key) => wasPaused.has(key)).length > Math.min(keys.length, MAX_OBJECTS);
  const hasWorkloads = (keys: readonly string[]): boolean => {
    const workloads = keys.filter((key) => isLongRunning(parseRefKey(key)));
    return workloads.length > 0 && workloads.every((key) => wasPaused.has(key));
  };
  const [name] =
    [...byName].find(([, keys]) => hasMost(keys)) ?? [...byName].find(([, keys]) => hasWorkloads(keys)) ?? [];
  if (name === undefined) return target;
  return target.kind === "file" ? { kind: "file", file: name } : { kind: "addon", addon: name };
}

function keysByName({ kind }: PauseTarget, objects: Objects): ReadonlyMap<string, readonly string[]> {
  const byName = new Map<string, string[]>();
  for (const { key, manifest } of kind === "object" ? [] : objects) {
    const name = kind === "file" ? manifest.origin.file : addonOf(manifest);
    if (byName.get(name)?.push(key) === undefined) byName.set(name, [key]);
  }
  return byName;
}
