import type { Term } from "../../../controller/index.ts";
import type { ApiResource } from "../../../kube/index.ts";
import { apiVersionOf, fieldOf, type KubeObject, managersOf, stringifyJson } from "../../../object/index.ts";
import { MACHINE_CONFIG_POOLS, NODES, UPSTREAM_MANAGER } from "../api/index.ts";
import { DRAIN_MANAGER } from "./annotate.ts";

/**
 * A field of `spec` that holds something back while it is true, and that others set, too. The API server keeps who wants
 * it (managedFields): it stays true until the last one has given it up.
 */
export interface SharedFlag {
  readonly resource: ApiResource;
  readonly field: string;
}

/** No new Pods come to a Node. */
export const CORDON: SharedFlag = { resource: NODES, field: "unschedulable" };
/** The machine-config operator leaves the pool's nodes alone. */
export const PAUSE: SharedFlag = { resource: MACHINE_CONFIG_POOLS, field: "paused" };

/** Whether we are among those who hold a flag up. */
export function isRaised(object: KubeObject, { field }: SharedFlag): boolean {
  return fieldOf(object.spec, field) === true && managersOf(object, ["spec", field]).includes(DRAIN_MANAGER);
}

/** Sets a flag, or joins those who have set it. Returns the object as it is then. */
export async function raiseFlag(object: KubeObject, flag: SharedFlag, term: Term): Promise<KubeObject> {
  return isRaised(object, flag) ? object : applyFlag(object, flag, { spec: { [flag.field]: true }, ...term });
}

/**
 * Gives a flag up. `raisedBy`: who set it for this drain; where that was another operator before us, it is taken back
 * for it, as nobody else will.
 */
export async function lowerFlag(
  object: KubeObject,
  flag: SharedFlag,
  { raisedBy, ...term }: Term & { readonly raisedBy: string },
): Promise<void> {
  const owners = managersOf(object, ["spec", flag.field]);
  if (fieldOf(object.spec, flag.field) !== true) return;
  const isInherited = owners.includes(UPSTREAM_MANAGER) || (raisedBy !== DRAIN_MANAGER && owners.includes(raisedBy));
  if (isInherited) await clearFlag(object, flag, term);
  else if (owners.includes(DRAIN_MANAGER)) await applyFlag(object, flag, term);
}

/** The uid keeps an apply from making an object anew that was deleted meanwhile. */
async function applyFlag(
  { metadata }: KubeObject,
  { resource }: SharedFlag,
  { spec, client, signal }: Term & { readonly spec?: object },
): Promise<KubeObject> {
  const { name = "", uid } = metadata;
  const body = stringifyJson({
    apiVersion: apiVersionOf(resource),
    kind: resource.kind,
    metadata: { name, uid },
    spec,
  });
  const options = { fieldManager: DRAIN_MANAGER, signal };
  return (await client.apply(resource, { namespace: "", name }, body, options)).object;
}

async function clearFlag({ metadata }: KubeObject, flag: SharedFlag, { client, signal }: Term): Promise<void> {
  const { name = "", uid } = metadata;
  const body = stringifyJson({ metadata: { uid }, spec: { [flag.field]: null } });
  const options = { fieldManager: DRAIN_MANAGER, signal };
  await client.patch(flag.resource, { namespace: "", name }, { type: "merge", body }, options);
}
