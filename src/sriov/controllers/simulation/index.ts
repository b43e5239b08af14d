/**
 * # sriov/controllers/simulation: nodes with simulated SR-IOV NICs
 *
 * The sandbox, the demo and the tests use this simulation, because they cannot run a real config daemon.
 * - `config-daemon.ts` follows the protocol of upstream's config daemon.
 * - `node.ts` simulates the hardware.
 * - `device-plugin.case.ts` assigns VFs to resources as the device plugin does.
 *
 * The simulation shares no comparison logic with the controllers, so that tests can use it as an independent reference.
 *
 * Differences from a real node:
 * - There are no bridges, and the ConfigMap `supported-nic-ids` is not read.
 * - The reboot that systemd mode requires does not restart the simulated daemon.
 * - The bugs of the 1.6 daemon occur only if they are enabled through `DaemonTraits`.
 * - With `simulateNodes`, a reboot takes half a second.
 */
export { type SimulationOptions, simulateNodes } from "./daemon.ts";
