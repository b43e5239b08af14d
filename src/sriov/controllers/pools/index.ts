/**
 * # sriov/controllers/pools: hardware offload for MachineConfigPools
 *
 * On OpenShift, a SriovNetworkPoolConfig that names a MachineConfigPool enables Open vSwitch hardware offload on its
 * nodes, through one MachineConfig. Pool configs also set drain limits, which the drain controller handles.
 *
 * Invariants:
 * - A MachineConfig is written only if it differs, because each write reboots nodes.
 * - If the previous operator left a MachineConfig missing or outdated, it is written only after the user confirms.
 * - MachineConfigs are read by name, never listed or watched.
 */
export { createOffloadController, type OffloadControllerOptions } from "./controller.ts";
export { previewOffload } from "./preview.ts";
