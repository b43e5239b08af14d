/**
 * # revisions: records the set's history
 *
 * Stores a revision when the active versions change, and deletes old ones. It also detects that this node's files are
 * older than another node's (`lag.ts`), so that a new leader does not downgrade the cluster.
 *
 * Within `controllers/addon`, it may import only `state`, `overrides`, `candidates`, `versions`, `health` and
 * `install`.
 */

export { LagCheck } from "./lag.ts";
export { NodeSets } from "./node-sets.ts";
export { Retention } from "./retention.ts";
export { RevisionRecorder } from "./revision-recorder.ts";
export { SetDigests } from "./set-digests.ts";
export { UnrecordedVersions } from "./unrecorded-versions.ts";
