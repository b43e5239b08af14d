import type { DesiredSet } from "../../../engine/index.ts";
import type { RevisionObject, RevisionSource } from "../../../history/index.ts";
import { setDigest } from "../../../history/index.ts";
import { type Digest, digestOf } from "../../../object/index.ts";

/** The objects of a desired set, as a revision stores them. */
export function objectsOf({ objects }: Pick<DesiredSet, "objects">): readonly RevisionObject[] {
  const kept: RevisionObject[] = [];
  for (const { key, ref, mode, manifest } of objects.values())
    if (mode !== "Absent") kept.push({ key, ref, mode, manifest });
  return kept;
}

/**
 * Computes a directory's digest. It covers the objects in plain manifests, and each package's inputs and overrides, so a
 * follower can compute it without rendering. If there are no packages, it equals the digest of the desired objects.
 */
export function sourceOf(
  { delayed, shadowed = new Map() }: DesiredSet,
  applied: readonly RevisionObject[],
  inputs: RevisionSource["packages"],
): RevisionSource {
  const objects =
    delayed === undefined
      ? applied
      : [...applied.filter(({ key }) => !delayed.has(key)), ...objectsOf({ objects: delayed })];
  if (Object.keys(inputs).length === 0) return { digest: setDigest(objects), packages: {} };
  // Include the objects in plain manifests that are unused because a package declares them too. Without them, the digest
  // would depend on the stored renders, which can change while a node is down.
  const plain = [...objects, ...objectsOf({ objects: shadowed })].filter(
    ({ manifest }) => manifest.package === undefined,
  );
  return { digest: digestOf([setDigest(plain), inputs]), packages: inputs };
}

interface Entry {
  readonly desired: DesiredSet;
  readonly source: RevisionSource;
  readonly files: Digest;
}

/**
 * Caches {@link sourceOf} for the last desired set. That function iterates over all objects, and several components need
 * its result after each change.
 */
export class SetDigests {
  #last: Entry | undefined;

  of(desired: DesiredSet, inputs: RevisionSource["packages"]): RevisionSource {
    return this.#entryOf(desired, inputs).source;
  }

  /** The digest of `desired` alone, also after a call of {@link standsFor}. */
  ofFiles(desired: DesiredSet, inputs: RevisionSource["packages"]): Digest {
    return this.#entryOf(desired, inputs).files;
  }

  /**
   * Computes the digest from `objects`, and caches it as the digest of `desired`. Unlike `desired`, `objects` includes the
   * objects that are missing because of errors in the source.
   */
  standsFor(desired: DesiredSet, objects: readonly RevisionObject[], inputs: RevisionSource["packages"]): void {
    this.#last = { ...this.#entryOf(desired, inputs), source: sourceOf(desired, objects, inputs) };
  }

  #entryOf(desired: DesiredSet, inputs: RevisionSource["packages"]): Entry {
    if (this.#last?.desired === desired) return this.#last;
    const source = sourceOf(desired, objectsOf(desired), inputs);
    this.#last = { desired, source, files: source.digest };
    return this.#last;
  }
}
