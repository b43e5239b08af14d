// Tells the prune rules about the objects in a package's files, without running Helm or kustomize. Pure.
import type { PackageRecord } from "../../../history/index.ts";
import { type ManifestObject, protectionsOf } from "../../../manifest/index.ts";
import { type FoundPackage, namesObject, protectsObject, renderManifests } from "../../../source/index.ts";
import type { PackageView } from "../candidates/package-view.ts";
import type { Situation } from "./next-step.ts";
import { byIdentity, identityOf, missingFrom } from "./object-identity.ts";

/**
 * What is known about the objects of the package's current files, which may not be rendered yet.
 *
 * Only a new protection counts. If the active render has one that the object lacks, an override removes it, and will do so again.
 */
export function pendingObjectsOf(
  found: FoundPackage,
  { active, next }: PackageRecord,
  situation: Situation,
): Pick<PackageView, "isGrowing" | "mayDeclare" | "protects"> {
  const rendered = [active, next].findLast((each) => each?.input === found.input)?.objects;
  const mayGrow = (objects: readonly ManifestObject[] | undefined): boolean =>
    active?.input !== found.input && (objects === undefined || missingFrom(active?.objects ?? [], objects).length > 0);
  if (found.kind === "invalid") return { isGrowing: mayGrow(rendered), mayDeclare: () => false };
  const { tree } = found;
  if (rendered === undefined && tree !== undefined)
    return {
      isGrowing: true,
      mayDeclare: (ref) => namesObject(tree, ref),
      protects: (object) =>
        (isRenderDelayed(situation) && protectsObject(tree, object, active?.objects ?? [])) || undefined,
    };
  const objects = rendered ?? renderManifests(found);
  const [before, after] = [protectionsIn(active?.objects ?? []), protectionsIn(objects)];
  return {
    isGrowing: mayGrow(objects),
    mayDeclare: (ref) => objects.some(({ kind, name }) => kind === ref.kind && name === ref.name),
    protects(object) {
      const known = before(object) ?? [];
      const isAdded = after(object)?.some((key) => !known.includes(key));
      return isAdded || known.length === 0 ? isAdded : undefined;
    },
  };
}

/** Returns a lookup of the keys that protect an object in a render. Its result is undefined if the render lacks the object. */
function protectionsIn(objects: readonly ManifestObject[]): (object: ManifestObject) => readonly string[] | undefined {
  let index: ReadonlyMap<string, ManifestObject> | undefined;
  return (object) => {
    index ??= byIdentity(objects);
    const manifest = index.get(identityOf(object));
    return manifest && protectionsOf(manifest);
  };
}

/** Whether the files may change again before they are rendered. Otherwise the render will tell more than a search of their text. */
function isRenderDelayed({ isPaused, isFollowing, awaited, isWaitBrief }: Situation): boolean {
  return isPaused || !isFollowing || (awaited !== undefined && isWaitBrief !== true);
}
