/**
 * # explain: why an add-on is where it is, in words
 *
 * `explain` turns a reason into a title, a detail and the next commands, which the status stores. `causesOf` turns a status
 * into the list of causes, and `explainRemovals` says why objects are not deleted. The terminal, `wait`, `plan`, `apply`,
 * Events, the log and the dashboard only lay that out, and so do the waits of dependents and of prunes.
 *
 * Invariants: it is pure, and never compares the text of messages. No decision reads its result.
 */
export { type Cause, causesOf, describeHold, describeUpgrade, withoutClaim } from "./causes.ts";
export {
  checkFix,
  commandLine,
  type NextCommand,
  purposeOf,
  readerOf,
  resume,
  unpause,
  withCommands,
} from "./commands.ts";
export type { DependencyReport, UnreadyReport, UpgradeReport, VerdictReport, VersionFinding } from "./entries.ts";
export { explain } from "./explain.ts";
export type { Explanation, Observation, Stage } from "./explanation.ts";
export {
  describeManager,
  MANAGER_KINDS,
  nameOfManager,
  SUSPEND_FLAGS,
  stepsToStop,
  UNMANAGE_FLAGS,
} from "./managers.ts";
export { explainRefusal, listed } from "./refusals.ts";
export { explainFinding, isOnTrial } from "./verdicts.ts";
