// Computes digests of the overrides that target objects. Keelson 0.3.0 and earlier stored one combined digest in a revision
// for a chart's files and these overrides. To recognize a revert to those files, Keelson needs the digest that the overrides
// had at the time, so earlier digests are kept. Pure.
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

/** The digests of `earlier` versions of the overrides, followed by the digest of these files. */
export function withDigestOf(files: Iterable<OverrideFile>, earlier: readonly Digest[] = []): readonly Digest[] {
  const current = digestOfPatches([...files].flatMap(({ overrides }) => overrides));
  return current === undefined ? earlier : [...earlier, current];
}

/** {@link withDigestOf} for stored overrides that are not parsed yet. */
export function storedDigestsOf({ files, earlier }: Pick<StoredOverrides, "files" | "earlier">): readonly Digest[] {
  return withDigestOf(
    [...files].map(([key, bytes]) => parseOverrides(bytes, key)),
    earlier,
  );
}

/**
 * The digests of earlier overrides, to store with the `current` ones. If there are too many, the oldest are kept, because
 * they are needed only for revisions that an earlier Keelson release stored.
 */
export function earlierDigests(known: readonly Digest[], current: Digest | undefined): readonly Digest[] {
  const kept = [...new Set(known)].slice(0, MAX_EARLIER);
  return kept.at(-1) === current ? kept.slice(0, -1) : kept;
}
