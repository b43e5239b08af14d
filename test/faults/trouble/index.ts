/**
 * # trouble: faults to inject around a running controller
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
import { clusterTroubles } from "./cluster.ts";
import { machineTroubles } from "./machine.ts";
import { networkTroubles } from "./network.ts";
import type { Trouble } from "./trouble.ts";

export { DeclaredFiles, declareTen, startAddons } from "./addons.ts";
export type { Program } from "./program.ts";
export { startSriov } from "./sriov.ts";
export { type Declared, type Subject, type Trouble, type TroubleFixture, untilRight } from "./trouble.ts";

/** All faults, by kind. */
export const TROUBLES: readonly Trouble[] = [...machineTroubles, ...networkTroubles, ...clusterTroubles];
