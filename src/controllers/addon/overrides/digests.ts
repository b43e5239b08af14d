// Computes digests of the overrides that target objects. Pure.
//
// The digests of earlier overrides are kept too. In a revision, Keelson 0.3.0 and earlier stored only one combined digest
// for a chart's files and the overrides. To check whether the current files match such a revision, Keelson must combine
// their digest with the digest that the overrides had at the time.
import type { StoredOverrides } from "../../../history/index.ts";
import { type Digest, digestOf } from "../../../object/index.ts";
import { isForAddon, type Override, targetKey } from "./override.ts";
import { type OverrideFile, parseOverrides } from "./parse.ts";

const MAX_EARLIER = 20;

/** The digest of the overrides that target objects. It ignores which file each is in. Undefined if there are none. */
export function digestOfPatches(overrides: readonly Override[]): Digest | undefined {
  const patches = overrides.flatMap((each) =>
    isForAddon(each) ? [] : [[targetKey(each), each.namespace ?? "", each.patch]],
  );
  return patches.length === 0 ? undefined : digestOf(patches);
}

/**
 * The `known` digests, followed by the digest of these files if it is new. If there are too many, the newest are dropped:
 * the digests are needed only for revisions from earlier Keelson releases, and those revisions are the oldest.
 */
export function withDigestOf(files: Iterable<OverrideFile>, known: readonly Digest[]): readonly Digest[] {
  const current = digestOfPatches([...files].flatMap(({ overrides }) => overrides));
  return [...new Set([...known.slice(0, MAX_EARLIER), ...(current === undefined ? [] : [current])])];
}

/** {@link withDigestOf} for stored overrides that are not parsed yet. */
export function storedDigestsOf(files: StoredOverrides["files"], known: readonly Digest[]): readonly Digest[] {
  return withDigestOf(
    [...files].map(([key, bytes]) => parseOverrides(bytes, key)),
    known,
  );
}
