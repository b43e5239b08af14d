// Identifies a node's files by their bytes alone. The directory digest cannot do that, because it also changes with the
// environment, the default namespace and the decryption keys. Pure.
import type { ManifestSnapshot } from "../../../manifest/index.ts";
import { overrideDirectories } from "../../../source/index.ts";

const SHORT_DIGEST = 12;

/**
 * Lists a digest for each part of the files: the add-ons, each selected environment, and each `--overrides` directory.
 * Undefined if the source could not be read.
 */
export function filesOf(snapshot: ManifestSnapshot): string | undefined {
  const { contentDigest, partDigests = { ".": contentDigest } } = snapshot;
  if (contentDigest === undefined) return undefined;
  const overrides = overrideDirectories(snapshot).map((each, at) => [`overrides-${at + 1}`, each.contentDigest]);
  return [...Object.entries(partDigests), ...overrides]
    .flatMap(([part, digest]) => (digest === undefined ? [] : `${part}=${digest.slice(0, SHORT_DIGEST)}`))
    .join(" ");
}

/**
 * Whether two results of {@link filesOf} have the same digests. Ignores a part, such as an environment, that only one of
 * them lists. False if either is undefined.
 */
export function isSameFiles(before: string | undefined, now: string | undefined): boolean {
  if (before === undefined || now === undefined) return false;
  const [earlier, later] = [partsOf(before), partsOf(now)];
  return [...later].every(([part, digest]) => (earlier.get(part) ?? digest) === digest);
}

function partsOf(files: string): ReadonlyMap<string, string> {
  return new Map([...files.matchAll(/(\S+)=(\S+)/g)].map(([, part = "", digest = ""]) => [part, digest]));
}
