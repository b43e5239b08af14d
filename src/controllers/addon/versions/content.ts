// Identifies an object's content, whichever kind of add-on declares it.
import { type ManifestObject, treeOf } from "../../../manifest/index.ts";
import { digestOf, MODE_LABEL, PACKAGE_LABEL } from "../../../object/index.ts";

const SHORT_DIGEST = 12;
const digests = new WeakMap<ManifestObject, { readonly namespace: string; readonly digest: string }>();

/**
 * A short digest of an object's content in `namespace`. It stays the same if the object moves into a package, where it needs
 * neither a mode label nor a namespace of its own.
 */
export function contentDigestOf(manifest: ManifestObject, namespace: string): string {
  const known = digests.get(manifest);
  if (known?.namespace === namespace) return known.digest;
  const { metadata, ...rest } = treeOf(manifest);
  const { [MODE_LABEL]: _, [PACKAGE_LABEL]: __, ...labels } = metadata.labels ?? {};
  const content = { ...rest, metadata: { ...metadata, labels, namespace } };
  const digest = digestOf(content).slice(-SHORT_DIGEST);
  digests.set(manifest, { namespace, digest });
  return digest;
}
