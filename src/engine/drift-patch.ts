import { type ManifestObject, manualPatch, treeOf } from "../manifest/index.ts";
import { type DriftedField, isMaskAnnotation, type KubeObject, stringifyJson } from "../object/index.ts";
import type { SetIdentity } from "./set.ts";

/** The status ConfigMap stores the patch, and its size is limited. */
const MAX_BYTES = 16_384;

/**
 * The override that would keep an add-on object's drift, as JSON. It must be computed before the repair destroys the
 * values. Undefined for a Secret, an object with masked fields, and a large change.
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
