// Computes the digests that identify an add-on's version. They are stored in the cluster, and used to detect an upgrade, or
// a retry after a rollback. Pure.
import type { Declared } from "../../../engine/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import { type Digest, digestOf, memoizeByText, parseRefKey } from "../../../object/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import type { HealthyVersion } from "../state/saved-state.ts";
import { contentDigestOf } from "./content.ts";
import { keysOf, type Move, type Moves, type Scopes } from "./coverage.ts";
import type { Candidate } from "./decide.ts";

/** The parts of an object that count towards its add-on's version. */
export interface VersionMember {
  readonly kind: string;
  readonly mode: string;
  readonly digest: Digest;
}

/**
 * A digest of an add-on's objects, without CRDs and EnsureExists objects. A rollback does not change CRDs, and EnsureExists
 * objects are never upgraded. Omitting them also keeps the digest stable if a shared Namespace moves to another package.
 */
export function versionDigest(members: readonly VersionMember[]): Digest {
  return digestOf(upgradedIn(members).sort());
}

function upgradedIn(members: readonly VersionMember[]): Digest[] {
  return members.filter(isVersioned).map(({ digest }) => digest);
}

/** Whether an object counts towards its add-on's {@link versionDigest}. */
export function isVersioned({ kind, mode }: Omit<VersionMember, "digest">): boolean {
  return mode === "Reconcile" && kind !== "CustomResourceDefinition";
}

function memberOf({ manifest: { kind, digest }, mode }: Declared): VersionMember {
  return { kind, mode, digest };
}

/** False for a Namespace that is only ensured to exist, because a package adds that to its objects. */
function isOwnContent({ manifest, mode }: Declared): boolean {
  return manifest.kind !== "Namespace" || mode !== "EnsureExists";
}

function bodiesOf(objects: readonly Declared[], scopes: Scopes): readonly string[] {
  const own = objects.filter(isOwnContent);
  return own.map((each) => contentDigestOf(each.manifest, parseRefKey(keysOf(each, scopes)[0]).namespace));
}

/** The {@link versionDigest} of each add-on. */
export function versionsOf(objects: Iterable<Declared>): ReadonlyMap<string, Digest> {
  return digestsByAddon(objects, (own) => versionDigest(own.map(memberOf)));
}

/** The add-ons of plain files that have one of these `input` digests (see {@link digestsOf}), which omit the add-on's name. */
export function plainAddonsWith(inputs: readonly Digest[], declared: readonly Declared[]): readonly string[] {
  if (inputs.length === 0) return [];
  const isPlain = ({ manifest }: Declared): boolean => manifest.package === undefined;
  const byAddon = plainInputs.get(declared) ?? digestsByAddon(declared.filter(isPlain), plainInputOf);
  plainInputs.set(declared, byAddon);
  return [...byAddon].flatMap(([addon, input]) => (inputs.includes(input) ? addon : []));
}

const plainInputs = new WeakMap<readonly Declared[], ReadonlyMap<string, Digest>>();

function plainInputOf(own: readonly Declared[]): Digest {
  return digestOf(own.map(({ manifest }) => manifest.digest).sort());
}

function digestsByAddon(
  objects: Iterable<Declared>,
  digest: (own: readonly Declared[]) => Digest,
): ReadonlyMap<string, Digest> {
  const byAddon = new Map<string, Declared[]>();
  for (const each of objects) {
    const addon = addonOf(each.manifest);
    if (byAddon.get(addon)?.push(each) === undefined) byAddon.set(addon, [each]);
  }
  return new Map([...byAddon].map(([addon, own]) => [addon, digest(own)]));
}

/**
 * The key that an automatic rollback stores, so that the same files and values of a package are not installed again.
 * `merged` is their digest, with the values from all sources merged. Unlike the digest of the package's objects, this key
 * is known before rendering.
 */
export const inputKey: (merged: Digest) => Digest = memoizeByText((merged) => digestOf(["input", merged]), 16_384);

/**
 * The digests that an automatic rollback stores, so that the failed version is not applied again.
 *
 * `key` is the digest of the package's files and values. It is omitted if the last healthy version has the same `key`. The
 * files and values are then not at fault: `keelson refresh` or an override caused the failure.
 */
export function rejectedBy(
  { input, key, render }: NonNullable<Candidate["digests"]>,
  healthy: Pick<HealthyVersion, "key"> | undefined,
): readonly Digest[] {
  return [input, render ?? [], key === undefined || key === healthy?.key ? [] : key].flat();
}

/**
 * The digests of the source's version of an add-on; undefined if the source has none. The digests of its single objects
 * (`objects`) are included only if `scopes` is given, because they depend on the namespace of each object.
 */
export function digestsOf(
  addon: string,
  { addons, packages }: AddonSnapshot,
  moves?: Moves,
  scopes?: Scopes,
): Candidate["digests"] {
  const view = packages.find(({ name }) => name === addon);
  // Returns the add-on whose version includes an object. If the object moved between plain manifest files during a rollback,
  // `moves` names that add-on. `moves` is ignored for packages: a package always consists of its rendered objects, and an
  // object gets a new digest when it moves into or out of a package.
  const ownerOf = (each: Declared): string | undefined => {
    const move = view === undefined && each.manifest.package === undefined ? moves?.get(each) : undefined;
    if (move === undefined) return addonOf(each.manifest);
    return move.isMerged === true ? undefined : move.addon;
  };
  const own = addons.input.declared.filter((each) => ownerOf(each) === addon);
  if (own.length === 0) return undefined;
  const version = versionDigest(own.map(memberOf));
  // For a package, use digests that leave out the CRDs. The CRDs of a newly rendered version are applied before that
  // version becomes active, so they can change while the active version stays the same.
  const input = view === undefined ? plainInputOf(own) : digestOf([view.rendered ?? "", version]);
  const overridden = own.filter(({ manifest }) => manifest.overridden).map(({ manifest }) => manifest.digest);
  const render =
    view?.chart === undefined || view.renderId === undefined
      ? view && plainInputOf(own.filter(isOwnContent))
      : digestOf([view.renderId, view.rendered ?? "", ...overridden.sort()]);
  const hasMoved = ([each, { isRenamed }]: readonly [Declared, Move]): boolean =>
    isRenamed !== true || ownerOf(each) !== addon;
  // Take an object that moved in as it was before. If it has also been edited, that edit may be the fix.
  const moved = [...(moves ?? [])]
    .filter(hasMoved)
    .flatMap(([each, move]) => (move.addon === undefined ? (move.before ?? []) : each));
  const objects =
    view?.chart === undefined && scopes !== undefined
      ? { members: bodiesOf(own, scopes), moved: bodiesOf(moved, scopes) }
      : undefined;
  return { input, version, key: view?.keys?.rendered, render, objects };
}
