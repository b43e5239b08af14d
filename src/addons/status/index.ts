/**
 * # status: reports the state of the add-ons
 *
 * Builds the status report and writes it to the status ConfigMap. It also produces the log lines, Events and metric
 * values, and explains why deletions are blocked.
 */

export type { AddonDetails } from "./addon-details.ts";
export { withGroupedAddons } from "./addon-groups.ts";
export { checkedSource, offeredObjects } from "./checked-source.ts";
export { automaticPinOf, pauseReport, pinReport } from "./control-reports.ts";
export { heldReport } from "./held.ts";
export {
  type Covered,
  confirmationOf,
  isListed,
  listIdOf,
  shownIn,
  withDigests,
} from "./held-confirmation.ts";
export { prunePolicyFrom } from "./prune-settings.ts";
export { readReverted } from "./reverted-store.ts";
export { lagOf } from "./source-state.ts";
export { blockedIn, stagesOf } from "./stages.ts";
export { describeAbsence, problemReports, withHeldChanges } from "./status.ts";
export { byUrgency } from "./status-files.ts";
export { type OverridesReport, overridesReport } from "./status-overrides.ts";
export type * from "./status-reports.ts";
export type { AddonObserver, AddonView } from "./view.ts";
export { pausedChangesOf } from "./waiting.ts";
