// Tells whether a package has data. Volumes survive an uninstall, so the Secrets and ConfigMaps of its hooks stay too.

import { ownedClaims } from "../../../engine/index.ts";
import type { ManifestObject } from "../../../kubernetes/manifest/index.ts";
import { groupVersionKindOf, isCustomResource, isSecret, parseRefKey } from "../../../kubernetes/object/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import { type Addon, activeOf } from "../../decide/index.ts";
import type { HookRef, Render } from "../../state/secret-storage/index.ts";
import { isVolume, storesVolumes } from "../../state/store/rendered.ts";
import { claimsOfHooks } from "../hooks/owned-data.ts";
import { lastRender } from "../steps/stored-render.ts";

const CLAIM_TEMPLATE = /(?<!"ephemeral":\{)"volumeClaimTemplates?":\[?\{"/;
/** A chart with a value such as `existingClaim` keeps its data in a claim that it does not declare. */
const MOUNTED_CLAIM = /"persistentVolumeClaim":\{[^{}]*"claimName":"[^"]/;

/** Whether a render declares or mounts a claim, or has a claim template, also in a hook or a custom resource. Pure. */
function declaresData({ objects, hooks }: Pick<Render, "objects" | "hooks">): boolean {
  const hasTemplate = (object: ManifestObject): boolean =>
    isCustomResource(groupVersionKindOf(object)) && CLAIM_TEMPLATE.test(object.body);
  return [...objects, ...hooks].some(
    (object) => isVolume(object) || hasTemplate(object) || MOUNTED_CLAIM.test(object.body),
  );
}

/** Whether the version that ran last has a volume, or one of its objects or hooks owns a claim. True if that is not known. */
async function ownsData(addon: Addon, { client, signal }: Term): Promise<boolean> {
  const render = lastRender(addon);
  if (render === undefined || storesVolumes(render)) return render !== undefined;
  const owners = [...render.manifests.members].flatMap(([key, { role }]) =>
    role === "workload" || isCustomResource(parseRefKey(key)) ? parseRefKey(key) : [],
  );
  if ((await ownedClaims({ client }, owners, signal)).size > 0) return true;
  return (await claimsOfHooks(addon.hookObjects?.filter(canOwnClaims) ?? [], { client, signal })).size > 0;
}

function canOwnClaims(hook: Pick<HookRef, "apiVersion" | "kind">): boolean {
  return hook.kind === "StatefulSet" || isCustomResource(groupVersionKindOf(hook));
}

/**
 * See `Render.hasData`. A package that had data counts as one until it is installed again without leftovers.
 *
 * @param earlier the package's record, if the render continues an installation or finds what an uninstall has left of one
 */
export async function hasData(render: Render, earlier: Addon | undefined, term: Term): Promise<boolean> {
  if (declaresData(render) || earlier === undefined) return declaresData(render);
  const installed = earlier.renders.findLast(({ isUpgrade }) => !isUpgrade)?.id ?? 0;
  if (earlier.renders.some(({ id, details }) => id >= installed && details?.hasData)) return true;
  const hasSecret =
    [...render.objects, ...render.hooks].some(isSecret) ||
    [...activeOf(earlier).manifests.members.keys()].some(isSecretKey);
  return hasSecret && ownsData(earlier, term);
}

/** Whether a key is that of a Secret. */
export function isSecretKey(key: string): boolean {
  return key.startsWith("Secret/");
}
