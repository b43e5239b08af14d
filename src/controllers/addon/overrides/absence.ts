// If an overrides directory is empty or its flag is omitted, its overrides stay active until a user confirms their removal.
// The files may be missing by accident, because of a new node, an unmounted volume or a forgotten flag. Does no I/O.

import type { ManifestSnapshot } from "../../../manifest/index.ts";
import { type Digest, digestOf } from "../../../object/index.ts";
import type { ActiveFiles } from "./last-good.ts";
import { isLocal, type Layer, placeOf } from "./layers.ts";

/** A held removal: all overrides of one directory would be removed, but a user must confirm that first. */
export interface HeldOverrides {
  readonly digest: Digest;
  readonly reason: string;
}

/** The override directories that take effect. `held` is set if the removal of one of them needs a user's confirmation. */
export interface Presence {
  readonly layers: readonly Layer[];
  readonly held?: HeldOverrides & {
    /** The directory that the held removal is reported for. */
    readonly root: string;
    /** The keys of the stored files that are dropped if the user confirms the removal. */
    readonly keys: readonly string[];
  };
}

/** The stored state of the overrides. */
interface Remembered {
  readonly files: ActiveFiles["files"];
  readonly generation: string;
  /** The `--overrides` directories that were used when the set was last applied. */
  readonly paths: readonly string[];
}

const NAMED_FILES = 10;

/**
 * Compares the current override directories with the stored override files. If a directory is missing or empty, removing
 * its overrides needs a user's confirmation.
 */
export function presenceOf(given: readonly Layer[], { files, generation, paths }: Remembered): Presence {
  const keysOf = (isMeant: (id: string) => boolean): readonly string[] =>
    [...files.keys()].filter((key) => isMeant(placeOf(key).id));
  const hold = (
    root: string,
    keys: readonly string[],
    [what, remedy]: readonly [string, string],
  ): NonNullable<Presence["held"]> => {
    const count = keys.flatMap((key) => files.get(key)?.overrides ?? []).length;
    const names = [
      ...keys.slice(0, NAMED_FILES).map((key) => placeOf(key).path),
      ...(keys.length > NAMED_FILES ? ["…"] : []),
    ];
    return {
      root,
      keys,
      digest: digestOf([generation, keys.map((key) => [key, files.get(key)?.bytes.toString("base64") ?? ""])]),
      reason: `${what}, which would remove ${count === 1 ? "1 override" : `all ${count} overrides`} (${names.join(", ")}): ${remedy}, or confirm the removal with keelson prune`,
    };
  };
  const local = given.filter(({ id }) => isLocal(id));
  const needed = Math.max(0, ...keysOf(isLocal).map((key) => Number(placeOf(key).id)));
  if (local.length < needed) {
    // Fewer `--overrides` directories were passed than before. We cannot tell which one is missing, because paths differ
    // between machines. So ignore all of them, and keep the stored files.
    const unread = unreadLayers(needed, paths);
    const words =
      local.length === 0
        ? (["--overrides is omitted", "pass it again"] as const)
        : ([`only ${local.length} of ${needed} --overrides directories are given`, "pass all of them again"] as const);
    const layers = [...given.filter(({ id }) => !isLocal(id)), ...unread];
    return { layers, held: hold(unread[0]?.root ?? "", keysOf(isLocal), words) };
  }
  for (const { id, root, directory } of given) {
    const keys = keysOf((each) => each === id);
    if (keys.length === 0 || directory === undefined) continue;
    if (isLocal(id) && isEmpty(directory))
      return { layers: given, held: hold(root, keys, ["the overrides directory is empty", "restore its files"]) };
    // Require a confirmation if an environment's folder is completely empty. Git cannot store an empty folder, so this may
    // be an accident. A README in the folder shows that the overrides were removed on purpose.
    if (!isLocal(id) && isEmpty(directory) && directory.ignored.length === 0)
      return { layers: given, held: hold(root, keys, [`${root} is empty`, "restore its files, put a README in it"]) };
  }
  return { layers: given };
}

/** Returns `count` placeholders for `--overrides` directories whose files are not read. */
export function unreadLayers(count: number, paths: readonly string[]): readonly Layer[] {
  return Array.from({ length: count }, (_, at) => ({
    id: String(at + 1),
    root: paths[at] ?? `/overrides-${at + 1}`,
    directory: undefined,
  }));
}

/** Whether a directory is readable and contains no override files. */
export function isEmpty({ state, nested, unsettled, problems }: ManifestSnapshot): boolean {
  return state.kind === "read" && (nested?.size ?? 0) + unsettled.size + problems.length === 0;
}
