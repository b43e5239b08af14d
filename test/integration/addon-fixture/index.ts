/**
 * # addon-fixture: the fixture of the integration tests of the engine and the add-on controller
 *
 * {@link Admin} acts as all other clients, {@link TestEngine} is one engine that the test feeds directly, and {@link
 * Daemon} is a whole add-on controller on its own directory. Each test uses its own set, so that a whole test file can
 * share one cluster.
 */
export { Admin, clientOf, type Live } from "./admin.ts";
export { type DaemonOptions, startDaemon } from "./daemon.ts";
export { describeWithApiServer, type Plane, skipWhereEmbedded } from "./embedded-plane.ts";
export { HandElector } from "./hand-elector.ts";
export * from "./manifests.ts";
export { gvk, PRUNE } from "./policy.ts";
export { restrictedUser } from "./restricted-user.ts";
export { account, ServedDaemon } from "./served-daemon.ts";
export { startEngine, TestEngine, type TestEngineOptions } from "./test-engine.ts";
