/**
 * # controllers/sriov/simulation: nodes with simulated SR-IOV NICs
 *
 * For the sandbox, the demo and tests, where no config daemon can run. `config-daemon.ts` follows the protocol of upstream's
 * daemon, `node.ts` is the hardware, and `device-plugin.case.ts` has the device plugin's matching rule. The simulation shares
 * no comparison logic with the controllers, so that tests can use it as their oracle.
 *
 * Differences from a real node: there are no bridges; `supported-nic-ids` is not read; the reboot that systemd mode
 * requires does not restart the simulated daemon; and the 1.6 daemon's bugs must be enabled through `DaemonTraits`. With
 * `simulateNodes`, a reboot takes half a second.
 */
export { type SimulationOptions, simulateNodes } from "./daemon.ts";
