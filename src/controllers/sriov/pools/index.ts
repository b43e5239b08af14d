/**
 * # controllers/sriov/pools: hardware offload for MachineConfigPools
 *
 * On OpenShift, a SriovNetworkPoolConfig that names a MachineConfigPool enables Open vSwitch hardware offload on its
 * nodes, through one MachineConfig. Pool configs also set drain limits, which the drain controller handles.
 *
 * Invariants: a MachineConfig is written only if it differs, because each write reboots nodes; a MachineConfig
 * that the previous operator left missing or outdated is written only after confirmation; MachineConfigs are read by
 * name, never listed or watched.
 */
export { createOffloadController, type OffloadControllerOptions } from "./controller.ts";
export { previewOffload } from "./preview.ts";
