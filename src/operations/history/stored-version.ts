import { versionDigest } from "../../controllers/addon/index.ts";
import { isKeelsonError } from "../../errors/index.ts";
import { addonOfEntry, type IndexEntry } from "../../history/index.ts";
import { type Digest, parseRefKey } from "../../object/index.ts";

/** The digest of an add-on's version, from the index of a revision. */
export function storedVersionOf(addon: string, members: ReadonlyMap<string, IndexEntry>): Digest {
  const own = [...members].filter(([, entry]) => addonOfEntry(entry) === addon);
  return versionDigest(own.map(([key, { mode, digest }]) => ({ kind: parseRefKey(key).kind, mode, digest })));
}

/** A revision that is damaged, or has just expired, must not hide the others. */
export function ifUnreadable(error: unknown): undefined {
  if (!isKeelsonError(error, "NotFound", "Unreadable")) throw error;
}
