import { isSecret, type KubeObject, parseJson, SecretMask } from "../object/index.ts";
import type { ManifestObject } from "./snapshot.ts";

/** The mask for the Secrets among these manifests and live objects. */
export function secretMaskOf(manifests: readonly ManifestObject[], live: readonly KubeObject[] = []): SecretMask {
  const bodies = new Set(manifests.filter(isSecret).map(({ initial, body }) => initial ?? body));
  return new SecretMask(() => [
    ...live.filter(isSecret),
    ...Array.from(bodies, (body) => parseJson(body) as KubeObject),
  ]);
}
