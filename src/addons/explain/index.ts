/**
 * # explain: why an add-on is where it is, in words
 *
 * `explain` turns a reason into a title, a detail and the next commands. The status, `wait`, `plan`, `apply`, Events, the
 * log and the dashboard only lay that out, and so do the waits of dependents and of prunes.
 *
 * Invariants: it is pure, and reads nothing but the reason and what the package reports. No decision reads its result.
 */
export {
  checkFix,
  commandLine,
  type NextCommand,
  type Reader,
  resume,
  retry,
  rollBack,
  seeVersions,
  seeWhy,
  unpause,
  withCommands,
} from "./commands.ts";
export { explain } from "./explain.ts";
export type { Explanation, Observation, Subject } from "./explanation.ts";
export type { Stage } from "./stage.ts";
