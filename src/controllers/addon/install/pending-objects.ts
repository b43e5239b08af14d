// Tells the prune rules about the objects in a package's files, without running Helm or kustomize. Pure.
import type { PackageRecord } from "../../../history/index.ts";
import { isProtecting, type ManifestObject } from "../../../manifest/index.ts";
import { type FoundPackage, namesObject, protectsObject, renderManifests } from "../../../source/index.ts";
import type { PackageView } from "../candidates/package-view.ts";
import type { Situation } from "./next-step.ts";
import { byIdentity, identityOf, missingFrom } from "./object-identity.ts";

/** What is known about the objects of the package's current files, which may not be rendered yet. */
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
  // If the active render has a protection that the object lacks, an override removes it. It will do so again.
  const wasProtected = protectionsIn(active?.objects ?? []);
  if (rendered === undefined && tree !== undefined)
    return {
      isGrowing: true,
      mayDeclare: (ref) => namesObject(tree, ref),
      protects: (object) =>
        (isRenderDelayed(situation) && !wasProtected(object) && protectsObject(tree, object, active?.objects ?? [])) ||
        undefined,
    };
  const objects = rendered ?? renderManifests(found);
  const isProtected = protectionsIn(objects);
  return {
    isGrowing: mayGrow(objects),
    mayDeclare: (ref) => objects.some(({ kind, name }) => kind === ref.kind && name === ref.name),
    protects: (object) => (wasProtected(object) ? undefined : isProtected(object)),
  };
}

/** Returns a test for whether an object is protected in a render. Its result is undefined if the render lacks the object. */
function protectionsIn(objects: readonly ManifestObject[]): (object: ManifestObject) => boolean | undefined {
  let index: ReadonlyMap<string, ManifestObject> | undefined;
  return (object) => {
    index ??= byIdentity(objects);
    const manifest = index.get(identityOf(object));
    return manifest && isProtecting(manifest);
  };
}

/** Whether the files may change again before they are rendered. Otherwise the render will tell more than a search of their text. */
function isRenderDelayed({ isPaused, isFollowing, awaited, isWaitBrief }: Situation): boolean {
  return isPaused || !isFollowing || (awaited !== undefined && isWaitBrief !== true);
}
