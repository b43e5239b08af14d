import { type OwnConfigMap, parseOwn } from "../../addons/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import { fencedClient, type KubeClient, type WriteResult } from "../../kube/index.ts";

/**
 * Makes a user's request as a server-side dry run. Returns the control ConfigMap as the request would leave it; undefined if
 * the request writes nothing.
 */
export async function controlAfter(
  client: KubeClient,
  request: (dry: KubeClient) => Promise<unknown>,
): Promise<OwnConfigMap | undefined> {
  let control: OwnConfigMap | undefined;
  const noted = (result: WriteResult): WriteResult => {
    if (result.object.kind === "ConfigMap") control = parseOwn(result.object);
    return result;
  };
  const reader = fencedClient(client, () => {
    throw new KeelsonError("Refused", "a preview writes nothing");
  });
  await request({
    ...reader,
    create: (resource, target, body, options) =>
      client.create(resource, target, body, { ...options, dryRun: true }).then(noted),
    patch: (resource, target, patch, options) =>
      client.patch(resource, target, patch, { ...options, dryRun: true }).then(noted),
  });
  return control;
}
