// Which values of Secrets a rollback would bring back after someone has replaced them, and whether it undoes anything else. Pure.

import { type Addon, activeOf, type Entry, renderOf, type Version } from "../../../addons/index.ts";
import { type Digest, digestOf, equalJson } from "../../../kubernetes/object/index.ts";

/** The values that a version has from one Secret of `valuesFrom` or `substituteFrom`, and that the active version lacks. */
export interface EarlierValues {
  readonly secret: string;
  /** Undefined if an earlier release has not recorded them. */
  readonly digests: readonly Digest[] | undefined;
}

/** The Secrets whose values a rollback to `target` may replace by earlier ones. */
export function earlierValuesOf(addon: Addon, target: Version): readonly EarlierValues[] {
  const before = renderOf(addon, target.render)?.details;
  const now = renderOf(addon, activeOf(addon).render)?.details;
  const running = now?.given?.secrets ?? {};
  if (before?.secrets === undefined || [now?.secrets, digestOf([])].includes(before.secrets)) return [];
  if (before.given === undefined) return Object.keys(running).map((secret) => ({ secret, digests: undefined }));
  const inUse = new Set(Object.values(running).flat());
  return Object.entries(before.given.secrets).flatMap(([secret, all]) => {
    const digests = all.filter((digest) => !inUse.has(digest));
    return digests.length === 0 ? [] : { secret, digests };
  });
}

/**
 * The entries after `target` that have brought more than other values of Secrets, oldest first.
 *
 * @param declared the keys of those Secrets, since an add-on may declare them
 */
export function editsAfter(addon: Addon, target: Entry, declared: ReadonlySet<string>): readonly Entry[] {
  const entries = addon.history.filter(({ revision }) => revision >= target.revision);
  return entries.slice(1).filter(({ version }, at) => {
    const previous = entries[at]?.version ?? version;
    const isSameFiles = previous.content === version.content;
    return !isSameFiles && !isRotation(addon, previous, version) && !differsOnlyIn(declared, previous, version);
  });
}

function isRotation(addon: Addon, before: Version, after: Version): boolean {
  const [earlier, later] = [before, after].map(({ render }) => renderOf(addon, render)?.details?.given);
  return !!earlier && !!later && earlier.rest === later.rest && !equalJson(earlier.secrets, later.secrets);
}

function differsOnlyIn(keys: ReadonlySet<string>, before: Version, after: Version): boolean {
  const digestIn = ({ manifests }: Version, key: string): Digest | undefined => manifests.members.get(key)?.digest;
  const all = [...before.manifests.members.keys(), ...after.manifests.members.keys()];
  return all.every((key) => keys.has(key) || digestIn(before, key) === digestIn(after, key));
}
