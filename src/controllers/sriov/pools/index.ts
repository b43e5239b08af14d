/**
 * # controllers/sriov/pools: hardware offload of whole MachineConfigPools
 *
 * A SriovNetworkPoolConfig that names a MachineConfigPool has the Open vSwitch of its nodes offload to the cards, by one
 * MachineConfig (OpenShift). Which nodes are drained together is another part's matter, though written in the same kind.
 *
 * Invariants: a MachineConfig is written only where it differs, as each write reboots nodes, and a write that the
 * previous operator left undone waits for confirmation; it is read by name, never listed or watched.
 */
export { createOffloadController, type OffloadControllerOptions } from "./controller.ts";
export { previewOffload } from "./preview.ts";
