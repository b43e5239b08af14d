/**
 * # stored: the core's state in the cluster
 *
 * Reads and writes the state that `core` decides from, and keeps older Keelson releases from acting beside it. It needs
 * no permission for Secrets beyond `get`, `list`, `create` and `delete`, and patches no ConfigMap but the set's own.
 */

export { Bodies } from "./bodies.ts";
export { describeFencedLeader, FenceKeeper, fence, isConverting, isFenced } from "./fence.ts";
export { keysFor } from "./manifest-keys.ts";
export { bodyKeyOf, keyOfManifest, memberFor } from "./members.ts";
export { NodeEntries } from "./nodes.ts";
export { keysIn, keysOfMembers } from "./references.ts";
export { HEAD_KEY, StateStore } from "./state-store.ts";
