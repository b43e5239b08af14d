/**
 * # sriov/controllers/networks: from networks to NetworkAttachmentDefinitions
 *
 * `render.ts` computes the NetworkAttachmentDefinition of a SriovNetwork, SriovIBNetwork or OVSNetwork, `plan.ts`
 * decides the writes for all objects of one name, and `controller.ts` runs them. In this folder, "definition" always
 * means a NetworkAttachmentDefinition.
 *
 * Invariants: the user's JSON is passed on as written; a definition that is in sync is not written; fields that others
 * add stay; a definition is deleted only if its network was deleted or has a new target namespace.
 */
export { createNetworkController, type NetworkControllerOptions } from "./controller.ts";
export { listNetworks, previewNetworks } from "./preview.ts";
