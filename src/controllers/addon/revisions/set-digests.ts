import type { DesiredSet } from "../../../engine/index.ts";
import type { RevisionObject, RevisionSource } from "../../../history/index.ts";
import { setDigest } from "../../../history/index.ts";
import { digestOf } from "../../../object/index.ts";

/** The objects of a desired set, as a revision stores them. */
export function objectsOf({ objects }: Pick<DesiredSet, "objects">): readonly RevisionObject[] {
  const kept: RevisionObject[] = [];
  for (const { key, ref, mode, manifest } of objects.values())
    if (mode !== "Absent") kept.push({ key, ref, mode, manifest });
  return kept;
}

/**
 * Computes a directory's digest from its objects outside packages, and from each package's inputs and overrides. A follower
 * can therefore compute it without rendering. If there are no packages, the result equals the digest of the desired set.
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
  // Include the shadowed objects. The digest must not depend on the stored renders, which change while a node is down.
  const plain = [...objects, ...objectsOf({ objects: shadowed })].filter(
    ({ manifest }) => manifest.package === undefined,
  );
  return { digest: digestOf([setDigest(plain), inputs]), packages: inputs };
}

/**
 * Caches {@link sourceOf} for the last desired set. That function iterates over all objects, and several components need
 * its result after each change.
 */
export class SetDigests {
  #last: { readonly desired: DesiredSet; readonly source: RevisionSource } | undefined;

  of(desired: DesiredSet, inputs: RevisionSource["packages"]): RevisionSource {
    if (this.#last?.desired !== desired)
      this.#last = { desired, source: sourceOf(desired, objectsOf(desired), inputs) };
    return this.#last.source;
  }

  /** Caches a digest for this desired set that is computed from `objects`, and so also covers objects that errors hide. */
  standsFor(desired: DesiredSet, objects: readonly RevisionObject[], inputs: RevisionSource["packages"]): void {
    this.#last = { desired, source: sourceOf(desired, objects, inputs) };
  }
}
