import { isAbsolute } from "node:path";
import type { DesiredSet } from "../../../engine/index.ts";
import type { RevisionObject, RevisionSource } from "../../../history/index.ts";
import { setDigest } from "../../../history/index.ts";
import { type Digest, digestOf, equalJson } from "../../../object/index.ts";
import { isEnvironmentPath, isInFolder } from "../../../source/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";

/** The input digest of every invalid package in {@link SetDigests.ofFiles}. */
const INVALID = digestOf("invalid");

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
  // If a package and a plain manifest declare the same object, the plain manifest is unused (`shadowed`). Include it anyway.
  // Which manifests are unused depends on the renders stored in the cluster. Those can change while a node is down, but the
  // digest of the node's files must not.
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
    if (this.#last?.desired !== desired || !equalJson(this.#last.source.packages, inputs))
      this.#last = { desired, source: sourceOf(desired, objectsOf(desired), inputs) };
    return this.#last.source;
  }

  /**
   * The digest that a node records for its directory. It is the same on all nodes that have the same files.
   *
   * An invalid file or an unmounted folder can make objects go missing, so that the directory looks like an earlier version.
   * To keep that from counting as a revert, such a directory gets a digest that matches no revision.
   *
   * @param mounts the folders that have ever been mount points
   */
  ofFiles(directory: AddonSnapshot, desired: DesiredSet, mounts: Iterable<string>): Digest {
    const { snapshot, addons, packages, packageInputs } = directory;
    // Use a fixed digest for an invalid package, so that all nodes compute the same value. Revisions use the input of the
    // package's stored render instead. That would not work here, because a follower may know only an older render.
    const inputs = packages.map(({ name, folder, state, filesInput }) =>
      state === "failed" && filesInput === undefined ? [`${folder}/`, INVALID] : [name, packageInputs[name]],
    );
    const { digest } = this.of(desired, Object.fromEntries(inputs));
    const isPlain = (file: string): boolean =>
      !isAbsolute(file) && !isEnvironmentPath(file) && packages.every(({ folder }) => !isInFolder(file, folder));
    const files = [
      // Skip the problem that reports a rejected or unavailable source (it has no file, and `failure` is set). The snapshot
      // then contains the last good files, and their digest must stay the same.
      ...snapshot.problems.flatMap(({ file, holds }) => (holds && !(file === "" && snapshot.failure) ? file : [])),
      ...snapshot.blank,
      ...addons.omitted.map(({ manifest }) => manifest.origin.file),
    ];
    const unmounted = [...mounts].filter((folder) => folder !== "" && !snapshot.mounts.has(folder));
    const faulty = new Set([...files.filter(isPlain), ...unmounted]);
    return faulty.size === 0 || desired.isEmpty ? digest : digestOf([digest, [...faulty].sort()]);
  }
}
