import type { ClusterObjects } from "../declaration.ts";
import type { Unit } from "../unit.ts";

/** Reads Flux's Kustomizations. */
export async function readKustomizations(_cluster: ClusterObjects): Promise<readonly Unit[]> {
  return [];
}
