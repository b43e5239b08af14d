import { type ManifestObject, manualPatch, treeOf } from "../manifest/index.ts";
import { type DriftedField, isMaskAnnotation, type KubeObject, stringifyJson } from "../object/index.ts";
import type { SetIdentity } from "./set.ts";

/** Maximum size of a patch. The patch is stored in the status ConfigMap, which has a size limit. */
const MAX_BYTES = 16_384;

/**
 * Builds a patch, as JSON, that a user can add as an override to keep the drifted values of an add-on's object. Call it
 * before the drift is reverted, while those values still exist. Returns undefined for a Secret, an object with masked
 * fields, or a large change.
 */
export function driftPatch(
  live: KubeObject,
  drift: readonly DriftedField[],
  { manifest, identity }: { readonly manifest: ManifestObject; readonly identity: SetIdentity },
): string | undefined {
  if (identity.modeLabel === undefined || manifest.kind === "Secret") return undefined;
  if (Object.keys(manifest.annotations).some(isMaskAnnotation)) return undefined;
  const editors = drift.flatMap(({ owner }) => owner?.manager ?? []);
  const text = stringifyJson(manualPatch(treeOf(manifest), live, { manager: identity.manager, editors }));
  return Buffer.byteLength(text) > MAX_BYTES ? undefined : text;
}
