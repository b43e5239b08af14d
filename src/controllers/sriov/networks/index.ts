/**
 * # controllers/sriov/networks: from networks to NetworkAttachmentDefinitions
 *
 * `render.ts` says what the definition of a SriovNetwork, SriovIBNetwork or OVSNetwork holds, `plan.ts` what becomes of all
 * networks and definitions of one name, `controller.ts` does it.
 *
 * Invariants: the user's JSON texts are handed on as they are written; a definition that is as it should be is not
 * written; what others add to one stays; only definitions that a network has left behind are deleted.
 */
export { createNetworkController, type NetworkControllerOptions } from "./controller.ts";
export { previewNetworks } from "./preview.ts";
