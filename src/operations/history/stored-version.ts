import { type Rejections, versionDigest } from "../../controllers/addon/index.ts";
import { addonOfEntry, type IndexEntry, type Members, type RevisionSummary } from "../../history/index.ts";
import { type Digest, parseRefKey } from "../../object/index.ts";
import { isFromCrds } from "../../source/index.ts";

/** The digest that identifies an add-on's version. `members` is a revision's list of objects, with their digests. */
export function storedVersionOf(addon: string, members: ReadonlyMap<string, IndexEntry>): Digest {
  return versionOfEntries([...members].filter(([, entry]) => addonOfEntry(entry) === addon));
}

/** The digest of the version that consists of these objects. */
export function versionOfEntries(entries: readonly (readonly [key: string, IndexEntry])[]): Digest {
  const own = entries.filter(([, { isLeaving }]) => !isLeaving);
  return versionDigest(own.map(([key, { mode, digest }]) => ({ kind: parseRefKey(key).kind, mode, digest })));
}

/**
 * Whether an add-on's version in a revision was rolled back automatically, and has not become healthy since.
 *
 * A version is recognized by the digest of its objects or, for a chart, by the digest of its files and values. The second
 * check is needed because a chart's objects can change without an upgrade, for example when its values are encrypted.
 */
export function wasRejected(
  { name, members, summary }: { readonly name: string; readonly members: Members; readonly summary: RevisionSummary },
  { rejected, versions = [], recovered = [] }: Rejections,
): boolean {
  const version = storedVersionOf(name, members);
  return (
    !recovered.includes(version) && (versions.includes(version) || rejected.includes(summary.inputs?.[name] ?? ""))
  );
}

/**
 * Whether the add-on was fully installed in a revision. If not, rolling back to that revision would uninstall the add-on.
 * True if the revision has at least one of the add-on's objects, not counting:
 * - a chart's Namespace and `crds/`, which are applied before the install hooks run;
 * - objects that are waiting to be pruned.
 */
export function hasRun(members: Members): boolean {
  const precedesHooks = (key: string, { file, mode, package: of }: IndexEntry): boolean =>
    of !== undefined &&
    (key.startsWith("Namespace/") ? mode === "EnsureExists" : of.isChart === true && isFromCrds({ origin: { file } }));
  return [...members].some(([key, entry]) => !entry.isLeaving && !precedesHooks(key, entry));
}
