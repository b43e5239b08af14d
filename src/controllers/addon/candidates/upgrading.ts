// One change can both upgrade a package and edit its overrides, for example to drop an override that the new version makes
// unnecessary. The edited overrides must not reach the old version while the new one is being rendered. Pure.
import { type ManifestObject, namespaceOf } from "../../../manifest/index.ts";
import type { PackageView } from "./package-view.ts";

/** Objects with their overrides, and the packages at that time. */
export interface Merged {
  /** A function, because merging is costly and only needed during an upgrade. */
  readonly objects: () => readonly ManifestObject[];
  readonly packages: readonly PackageView[];
}

/**
 * Returns `objects`, except that a package that is being upgraded keeps its overrides from `before`. The package
 * gets the new overrides once its new version becomes active, fails, or has to wait for a pause or a dependency.
 */
export function withEarlierOverrides(
  objects: readonly ManifestObject[],
  packages: readonly PackageView[],
  before: Merged,
): readonly ManifestObject[] {
  const isUpgrading = ({ name, input, rendered, state, waitsFor }: PackageView): boolean =>
    rendered !== input &&
    (state === "rendering" || (state === "progressing" && waitsFor === undefined)) &&
    before.packages.some((each) => each.name === name && each.rendered === rendered);
  const names = new Set(packages.filter(isUpgrading).map(({ name }) => name));
  if (names.size === 0) return objects;
  const isOfUpgrade = (object: ManifestObject): boolean => names.has(object.package?.name ?? "");
  const earlier = new Map(
    before
      .objects()
      .filter(isOfUpgrade)
      .map((object) => [keyOf(object), object]),
  );
  return objects.map((object) => {
    const old = isOfUpgrade(object) ? earlier.get(keyOf(object)) : undefined;
    return old !== undefined && (old.overridden ?? object.overridden) !== undefined ? old : object;
  });
}

function keyOf(object: ManifestObject): string {
  return [object.package?.name, object.apiVersion, object.kind, namespaceOf(object), object.name].join(" ");
}
