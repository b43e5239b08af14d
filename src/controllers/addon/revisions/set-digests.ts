import type { DesiredSet } from "../../../converge/index.ts";
import { NO_PACKAGES } from "../../../converge/index.ts";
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
 * What identifies a directory: its plain objects and the inputs and overrides of its packages, so that a follower need not
 * render. A package that fails stands for its active render. Without packages this is the digest of the set.
 */
export function sourceOf(
  { packages = NO_PACKAGES, delayed }: DesiredSet,
  applied: readonly RevisionObject[],
): RevisionSource {
  const objects =
    delayed === undefined
      ? applied
      : [...applied.filter(({ key }) => !delayed.has(key)), ...objectsOf({ objects: delayed })];
  if (packages.size === 0) return { digest: setDigest(objects), packages: {} };
  const inputs = Object.fromEntries(
    [...packages].map(([name, { state, input, rendered, overrides }]) => {
      const files = state === "failed" ? (rendered ?? input) : input;
      return [name, overrides === undefined ? files : digestOf([files, overrides])];
    }),
  );
  const plain = objects.filter(({ manifest }) => manifest.package === undefined);
  return { digest: digestOf([setDigest(plain), inputs]), packages: inputs };
}

/** {@link sourceOf} for the set that was asked for last: it walks over all objects, and several parts need it after each change. */
export class SetDigests {
  #last: { readonly desired: DesiredSet; readonly source: RevisionSource } | undefined;

  of(desired: DesiredSet): RevisionSource {
    if (this.#last?.desired !== desired) this.#last = { desired, source: sourceOf(desired, objectsOf(desired)) };
    return this.#last.source;
  }

  /** A set that lacks what its directory hides counts as the revision that has all of these objects. */
  standsFor(desired: DesiredSet, objects: readonly RevisionObject[]): void {
    this.#last = { desired, source: sourceOf(desired, objects) };
  }
}
