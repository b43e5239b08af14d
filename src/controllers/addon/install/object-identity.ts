// Identifies an object across the renders of one package. Pure.
import { type ManifestObject, namespaceOf } from "../../../manifest/index.ts";

/** The key that identifies an object within its package. */
export function identityOf(object: ManifestObject): string {
  return `${object.kind} ${namespaceOf(object)} ${object.name}`;
}

/** Objects by {@link identityOf}. */
export function byIdentity(objects: readonly ManifestObject[]): ReadonlyMap<string, ManifestObject> {
  return new Map(objects.map((each) => [identityOf(each), each]));
}

/** The objects that are in `others` but not in `objects`. */
export function missingFrom(
  objects: readonly ManifestObject[],
  others: readonly ManifestObject[] = [],
): readonly ManifestObject[] {
  const present = new Set(objects.map(identityOf));
  return others.filter((each) => !present.has(identityOf(each)));
}
