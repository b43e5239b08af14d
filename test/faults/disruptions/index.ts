/**
 * # disruptions: faults to inject around a running controller
 *
 * One entry for each fault, by kind: clock, disk, network, API server, etcd, credentials, certificates, webhooks,
 * files, signals, memory. Each starts on a fixture and returns a function that ends it. The fault suite runs all of
 * them, the soak test picks at random, and the benchmark measures the time until everything is in sync again.
 *
 * The programs under test are {@link startAddons} and {@link startSriov}, both run as users run them. They experience
 * each fault together.
 *
 * Invariants: faults are injected from outside (signals, files, the network, the control plane), so they work for any
 * program. A fault ends only after the programs have hit it, and leaves nothing behind.
 *
 * Faults that must be set up at startup (a full disk under the log, a pipe without a reader) are in `machine.case.ts`.
 */
import { clusterDisruptions } from "./cluster.ts";
import type { Disruption } from "./disruption.ts";
import { machineDisruptions } from "./machine.ts";
import { networkDisruptions } from "./network.ts";

export { DeclaredFiles, declareTen, startAddons } from "./addons.ts";
export { type Declared, type Disruption, type DisruptionFixture, type Subject, untilInSync } from "./disruption.ts";
export type { Program } from "./program.ts";
export { startSriov } from "./sriov.ts";

/** All faults, by kind. */
export const DISRUPTIONS: readonly Disruption[] = [...machineDisruptions, ...networkDisruptions, ...clusterDisruptions];
