/**
 * # controllers/sriov/simulation: nodes with simulated SR-IOV NICs
 *
 * For the sandbox, the demo and tests, where no config daemon can run. `config-daemon.ts` follows the protocol of upstream's
 * daemon, `node.ts` is the hardware, and `device-plugin.case.ts` has the device plugin's matching rule. The simulation shares
 * no comparison logic with the controllers, so that tests can use it as their oracle.
 *
 * Deviations: there are no bridges; `supported-nic-ids` is not read; in systemd mode the daemon outlives its reboot; and the
 * 1.6 daemon's bugs are opt-in traits. Under `simulateNodes` a node is back from a reboot after half a second.
 */
export { type SimulationOptions, simulateNodes } from "./daemon.ts";
