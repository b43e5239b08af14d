/**
 * # versions: which version of each add-on is active
 *
 * `decide.ts` compares an add-on's candidate with its record (`records.ts`) and chooses the active version.
 * `desired.ts` builds the engine's desired set from the chosen versions.
 *
 * Within `controllers/addon`, it may import only `state`, `overrides` and `candidates`.
 */

export { versionDigest } from "./digests.ts";
