import { type ManifestObject, treeOf } from "../../manifest/index.ts";
import { equalJson, portableContentOf } from "../../object/index.ts";

/** Whether two manifests differ only by the marks of their add-ons. Charts often ship the same object, such as a CRD. */
export function areAlike(a: ManifestObject | undefined, b: ManifestObject | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  return a.body === b.body || equalJson(portableContentOf(treeOf(a), ""), portableContentOf(treeOf(b), ""));
}
