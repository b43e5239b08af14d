import { isKeelsonError } from "../../../errors/index.ts";
import { SECRETS } from "../../../history/index.ts";
import type { KubeClient } from "../../../kube/index.ts";
import { type KubeObject, leavesOf, SecretMask } from "../../../object/index.ts";

const MAX_SECRETS = 10;
/** Matches the paths in a Pod's spec that name a Secret which its containers can read. */
const REFERENCE = /\.(?:(?:secretKeyRef|secretRef|secret)\.name|secret\.secretName)$/;

/**
 * The mask for a Pod's output: the masked fields of its workload, and the Secrets that it uses. Leaves out the Secrets
 * that `client` cannot read.
 */
export async function readPodMask(
  client: KubeClient,
  { pod, workload }: { readonly pod: KubeObject | undefined; readonly workload: KubeObject },
  signal: AbortSignal,
): Promise<SecretMask> {
  const names = leavesOf(pod?.spec).flatMap(({ keys, value }) => (REFERENCE.test(keys.join(".")) ? String(value) : []));
  const namespace = pod?.metadata.namespace ?? "";
  const secrets = await Promise.all(
    [...new Set(names)].slice(0, MAX_SECRETS).map((name) =>
      client.get(SECRETS, { namespace, name }, { signal, once: true }).catch((error: unknown) => {
        if (!isKeelsonError(error)) throw error;
        return [];
      }),
    ),
  );
  return new SecretMask(() => [workload, ...secrets.flat()]);
}
