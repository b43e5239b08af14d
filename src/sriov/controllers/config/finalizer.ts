import { isKeelsonError } from "../../../errors/index.ts";
import type { KubeClient } from "../../../kube/index.ts";
import { addFinalizer, type FinalizerOptions, removeFinalizer } from "../../../runtime/index.ts";
import { CONFIGS, type OperatorConfig, parseConfig } from "../api/index.ts";
import { FINALIZER, MANAGER } from "./identity.ts";

const OURS: FinalizerOptions = { resource: CONFIGS, finalizer: FINALIZER, fieldManager: MANAGER };

/** Adds the finalizer, so that the config is not removed before its operands are deleted. Returns the updated config. */
export async function holdConfig(
  client: KubeClient,
  config: OperatorConfig,
  signal: AbortSignal,
): Promise<OperatorConfig> {
  const object = await addFinalizer(client, config, { ...OURS, signal });
  return object === undefined ? config : parseConfig(object);
}

/** Removes the finalizer. Reads the config again first, because it may have changed during the teardown. */
export async function releaseConfig(client: KubeClient, config: OperatorConfig, signal: AbortSignal): Promise<void> {
  try {
    const target = { namespace: config.namespace, name: config.name };
    const live = parseConfig(await client.get(CONFIGS, target, { signal }));
    if (live.uid === config.uid) await removeFinalizer(client, live, { ...OURS, signal });
  } catch (error) {
    if (!isKeelsonError(error, "NotFound")) throw error;
  }
}
