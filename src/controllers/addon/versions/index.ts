/**
 * # versions: which version of each add-on is active
 *
 * `decide.ts` chooses an add-on's active version, by comparing its version in the source with the state stored in the
 * cluster (`records.ts`). `desired.ts` builds the engine's desired objects from the chosen versions.
 *
 * Within `controllers/addon`, it may import only `state`, `overrides` and `candidates`.
 */

export { versionDigest } from "./digests.ts";
