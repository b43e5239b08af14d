/**
 * # desired: the source's version of each add-on
 *
 * Builds one candidate version of each add-on from its files, overrides and rendered charts (`pipeline.ts`), and reads
 * the mode labels.
 *
 * Within `addons`, it may import only `config-maps` and `overrides`.
 */

export { adviceOn } from "./contested.ts";
export { environmentConflict, environmentError, isInUse } from "./environment-rules.ts";
export {
  type DesiredAddons,
  desiredAddons,
  treatmentOfObject,
} from "./labels.ts";
export type { AddonSnapshot } from "./pipeline.ts";
export { loadOverrides } from "./pipeline.ts";
export type { UpgradeRules } from "./rules.ts";
export { namesIn, upgradeRules, withRuleProblems } from "./rules.ts";
export { parseSourceName } from "./source-name.ts";
