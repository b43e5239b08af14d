import { MANAGER_KINDS } from "../../addons/index.ts";
import type { Discovery } from "../../kube/index.ts";
import type { Permission } from "./permission.ts";

/**
 * The permissions to read whether Flux, Argo CD or k3s manages an object or a release. With a `cluster`, they are for the kinds
 * that it serves. Without one, they are for all kinds if there is a package, because only a package waits for the answer.
 */
export async function managerPermissions(
  cluster: Pick<Discovery, "preferred"> | undefined,
  hasPackage: boolean,
): Promise<readonly Permission[]> {
  const permissions: Permission[] = [];
  for (const { verbs, ...kind } of Object.values(MANAGER_KINDS)) {
    const isNeeded = cluster === undefined ? hasPackage : (await cluster.preferred(kind)) !== undefined;
    const { group, resource } = kind;
    if (isNeeded) permissions.push(...verbs.map((verb) => ({ namespace: "", group, resource, verb, names: [] })));
  }
  return permissions;
}
