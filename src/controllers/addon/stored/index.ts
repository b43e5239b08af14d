/**
 * # stored: the core's state in the cluster
 *
 * Reads and writes the state that `core` decides from, and keeps older Keelson releases from acting beside it. It needs
 * no permission for Secrets beyond `get`, `list`, `create` and `delete`, and patches no ConfigMap but the set's own.
 */
export { fence, withoutFence } from "./fence.ts";
export { StateStore } from "./state-store.ts";
export { Bodies } from "./bodies.ts";
export { keysFor } from "./manifest-keys.ts";
export { bodyKeyOf, keyOfManifest, memberFor } from "./members.ts";
