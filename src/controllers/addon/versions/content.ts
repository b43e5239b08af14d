// Identifies an object's content, whichever kind of add-on declares it.
import { type ManifestObject, treeOf } from "../../../manifest/index.ts";
import { digestOf, type KubeObject, MODE_LABEL, PACKAGE_LABEL } from "../../../object/index.ts";

const SHORT_DIGEST = 12;
const digests = new WeakMap<ManifestObject, { readonly namespace: string; readonly digest: string }>();

/**
 * An object's content in `namespace`. It stays the same if the object moves into a package, where it needs neither a mode label
 * nor a namespace of its own.
 */
export function portableContentOf({ metadata, ...rest }: KubeObject, namespace: string): KubeObject {
  const { [MODE_LABEL]: _, [PACKAGE_LABEL]: __, ...labels } = metadata.labels ?? {};
  return { ...rest, metadata: { ...metadata, labels, namespace } };
}

/** A short digest of {@link portableContentOf}. */
export function contentDigestOf(manifest: ManifestObject, namespace: string): string {
  const known = digests.get(manifest);
  if (known?.namespace === namespace) return known.digest;
  const digest = digestOf(portableContentOf(treeOf(manifest), namespace)).slice(-SHORT_DIGEST);
  digests.set(manifest, { namespace, digest });
  return digest;
}
