// Identifies an object's content, whichever kind of add-on declares it.
import { type ManifestObject, treeOf } from "../../../manifest/index.ts";
import { digestOf, portableContentOf } from "../../../object/index.ts";

const SHORT_DIGEST = 12;
const digests = new WeakMap<ManifestObject, { readonly namespace: string; readonly digest: string }>();

/** A short digest of {@link portableContentOf}. */
export function contentDigestOf(manifest: ManifestObject, namespace: string): string {
  const known = digests.get(manifest);
  if (known?.namespace === namespace) return known.digest;
  const digest = digestOf(portableContentOf(treeOf(manifest), namespace)).slice(-SHORT_DIGEST);
  digests.set(manifest, { namespace, digest });
  return digest;
}
