import type { ClusterObjects } from "../declaration.ts";
import type { Unit } from "../unit.ts";

/** Reads Argo CD's Applications. */
export async function readApplications(_cluster: ClusterObjects): Promise<readonly Unit[]> {
  return [];
}
