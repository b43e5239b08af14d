// Finds the changes that decide when a revision is stored, apart from edits of objects. Pure.
import type { DesiredSet } from "../../../engine/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import { equalJson } from "../../../object/index.ts";
import { activeRender, type Decided } from "../versions/desired.ts";

/** Whether an object belongs to another add-on than before, as after a rename. */
export function hasMovedObjects(before: DesiredSet | undefined, { objects }: DesiredSet): boolean {
  return [...objects].some(
    ([key, { manifest }]) => addonOf(before?.objects.get(key)?.manifest ?? manifest) !== addonOf(manifest),
  );
}

/** The packages whose active render in `before` is not the active one in `next`. */
export function replacedRenders(before: Decided, next: Decided): readonly string[] {
  return [...before.decisions.all.keys()].filter((addon) => {
    const [first, second] = [before, next].map((decided) => activeRender(addon, decided));
    return first?.input !== undefined && !equalJson(first, second);
  });
}

/**
 * Whether a package is taking over objects from another manager, and so briefly has no objects. A rollback to a revision
 * stored now would uninstall the package.
 */
export function isTakingOver({ directory }: Decided): boolean {
  return directory.packages.some((each) => each.state === "rendering" && each.isTakingOver === true);
}
