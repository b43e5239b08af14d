import { systemClock } from "../async/index.ts";
import type { Settings } from "../config/index.ts";
import { namesOf, readOwn, SYSTEM_NAMESPACE, stateOf } from "../controllers/addon/index.ts";
import { type ClusterConfig, createClient, IN_CLUSTER } from "../kube/index.ts";

/**
 * Chooses the namespace for manifests that name none, if Keelson runs in a Pod in keelson-system without `--namespace`.
 *
 * kubectl would use the Pod's namespace, but uninstalling Keelson deletes that. So a new set uses `default`, and an existing
 * set keeps the namespace that its saved state records: an upgrade moves no object. Rejects if the state cannot be read.
 */
export async function withDefaultNamespace(
  config: ClusterConfig,
  settings: Pick<Settings, "kubectl" | "set" | "controllers">,
  signal: AbortSignal,
): Promise<ClusterConfig> {
  if (config.origin !== IN_CLUSTER || config.namespace !== SYSTEM_NAMESPACE || settings.kubectl.namespace)
    return config;
  if (!settings.controllers.includes("addon")) return config;
  const client = createClient({ config: { ...config, requestTimeoutMs: 10_000 }, clock: systemClock });
  try {
    const names = namesOf(settings.set);
    const state = await stateOf({ client, names }, await readOwn(client, names.statusConfigMap, signal), signal);
    const source = state === undefined ? "" : state.source?.source;
    if (source === "") return { ...config, namespace: "default" };
    // The earliest format records no source. That release used the Pod's namespace.
    return { ...config, namespace: /\(([a-z0-9-]+)\)$/.exec(source ?? "")?.[1] ?? config.namespace };
  } finally {
    client.close();
  }
}
