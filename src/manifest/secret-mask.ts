import { isSecret, type KubeObject, parseJson, SecretMask } from "../object/index.ts";
import type { ManifestObject } from "./snapshot.ts";

/**
 * The mask for the Secrets among these manifests and live objects.
 *
 * @param more returns further Secrets when the mask is first used
 */
export function secretMaskOf(
  manifests: readonly ManifestObject[],
  live: readonly KubeObject[] = [],
  more: () => readonly ManifestObject[] = () => [],
): SecretMask {
  const secrets = manifests.filter(isSecret);
  return new SecretMask(() => {
    const bodies = new Set([...secrets, ...more()].map(({ initial, body }) => initial ?? body));
    return [...live.filter(isSecret), ...Array.from(bodies, (body) => parseJson(body) as KubeObject)];
  });
}
