import type { StatusReport } from "../../addons/index.ts";
import { reportsRbacDenial } from "../../kube/index.ts";

/**
 * A table row that says how to grant permissions, if the status reports an RBAC denial. It is no command to paste: without
 * the daemon's flags, the new roles would lack permissions that the daemon has now.
 */
export function permissionRows({ problems, objects, addons = [] }: StatusReport): readonly string[][] {
  if (![...problems, ...objects, ...addons].some(({ message = "" }) => reportsRbacDenial(message))) return [];
  return [["Forbidden:", "run keelson kubeconfig (static Pod) or keelson rbac with the daemon's directory and flags"]];
}
