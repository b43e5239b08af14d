// Keeps a pause in effect after its add-on or file is renamed, or a folder becomes a package. Pure.
import { addonOf, type ManifestObject } from "../../../manifest/index.ts";
import { addonNamed } from "../state/addon.ts";
import { type Pause, type PauseTarget, targetId } from "../state/control.ts";
import { successorsOf } from "../versions/successors.ts";

type Objects = Iterable<{ readonly key: string; readonly manifest: ManifestObject }>;

/** Maximum number of object keys, and of other names, in one pause. All entries must fit into the control ConfigMap's 1 MiB. */
const MAX_LISTED = 500;

/** Returns what identifies a paused add-on or file after a rename. Empty if `objects` has none of its objects. */
export function identityOfTarget(target: PauseTarget, objects: Objects): Pick<Pause, "objects" | "others"> {
  const [byName, name] = [keysByName(target, objects), targetId(target)];
  const others = [...byName.keys()].filter((each) => each !== name).slice(0, MAX_LISTED);
  return byName.has(name) ? { objects: byName.get(name)?.slice(0, MAX_LISTED), others } : {};
}

/**
 * Returns the current targets of a pause. If the paused add-on or file has none of its workloads and at most half of its
 * objects left, it may have been renamed or split. The pause then also covers its successors. If it declares nothing, the pause
 * moves to them, and to every add-on or file that consists mostly of the paused objects.
 *
 * A former name can stay in use after a rename: an object that has moved into a rolled-back add-on keeps it.
 */
export function currentTargets({ target, objects: paused, others }: Pause, objects: Objects): readonly PauseTarget[] {
  if (paused === undefined) return [target];
  const all = [...objects];
  const [byName, wasPaused, own] = [keysByName(target, all), new Set(paused), targetId(target)];
  const moved = all.flatMap(({ key, manifest }) => (wasPaused.has(key) ? manifest : []));
  const former = { size: paused.length, moved, others: new Set(others) };
  // Without `others`, an add-on that already ran could be taken for a successor.
  const successors = others === undefined ? [] : successorsOf(former, (each) => nameOf(target, each));
  if (successors.includes(own)) return [target];
  const isMostlyPaused = (keys: readonly string[]): boolean =>
    2 * keys.filter((key) => wasPaused.has(key)).length > Math.min(keys.length, MAX_LISTED);
  const names = new Set(
    byName.has(own)
      ? [own, ...successors]
      : [...successors, ...[...byName].flatMap(([name, keys]) => (isMostlyPaused(keys) ? name : []))],
  );
  if (names.size === 0) return [target];
  return [...names].map((name) =>
    target.kind === "file" ? { kind: "file", file: name } : { kind: "addon", addon: name },
  );
}

/**
 * Returns the target of a pause whose add-on was renamed and then removed: the new add-on that last had most of the paused
 * objects. Undefined if there is none.
 */
export function removedTarget(
  { target, objects = [], others }: Pause,
  lastAddonOf: (key: string) => string | undefined,
): PauseTarget | undefined {
  // A file inside a folder is only a part of an add-on.
  if (target.kind === "file" && target.file.includes("/")) return undefined;
  const names = objects.map(lastAddonOf);
  const name = [...new Set(names)].find((one) => 2 * names.filter((each) => each === one).length > names.length);
  return name === undefined || others?.includes(name) !== false ? undefined : addonTarget(name);
}

/**
 * The pause target for an add-on. An add-on that is a single file is paused by its file name, so that the pause also works
 * with daemons of older Keelson releases.
 */
export function addonTarget(addon: string): PauseTarget {
  return addonNamed(addon, []).kind === "file" ? { kind: "file", file: addon } : { kind: "addon", addon };
}

function keysByName(target: PauseTarget, objects: Objects): ReadonlyMap<string, readonly string[]> {
  const byName = new Map<string, string[]>();
  for (const { key, manifest } of target.kind === "object" ? [] : objects) {
    const name = nameOf(target, manifest);
    if (byName.get(name)?.push(key) === undefined) byName.set(name, [key]);
  }
  return byName;
}

function nameOf({ kind }: PauseTarget, manifest: ManifestObject): string {
  return kind === "file" ? manifest.origin.file : addonOf(manifest);
}
