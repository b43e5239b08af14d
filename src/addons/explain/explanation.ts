// What `explain` takes and returns.
import type { NextCommand } from "./commands.ts";
import type { Stage } from "./stage.ts";

/** A reason that no decision returns, because only this process has seen it. */
export type Observation =
  /** A render or a hook has failed, or an override has an error. */
  | { readonly kind: "step-failed"; readonly error: string; readonly isChart: boolean }
  /** The add-on cannot go on with what is left of the state. */
  | { readonly kind: "damaged-state"; readonly error: string }
  /** This node's files are not the accepted ones. */
  | { readonly kind: "outdated-files"; readonly lag: string }
  /** An unmanaged package still has objects. */
  | { readonly kind: "orphaning" };

/** The add-on that a reason is about. */
export interface Subject {
  readonly name: string;
  /** What its package reports about a render or hook that is under way. */
  readonly progress?: string | undefined;
}

/** Why an add-on is where it is, and what leads on. */
export interface Explanation {
  readonly stage: Stage;
  /** A heading, such as `It waits for another add-on`. */
  readonly title: string;
  /** The add-on's `message` in the status. Unless it has failed, this follows "NAME is". */
  readonly detail: string | undefined;
  /** Follows "NAME is" in a sentence about what waits for this add-on. Default: `detail`. */
  readonly clause?: string;
  /** `soon`: in a moment. `by-itself`: but that can take long. `by-user`: only if a user acts. */
  readonly ends: "soon" | "by-itself" | "by-user";
  /** A failure has at least one. */
  readonly next: readonly NextCommand[];
  /** The revision that the reason keeps active in place of the files. */
  readonly revision?: number | undefined;
  /** Why a user's pin has no effect. */
  readonly refusal?: string;
  /**
   * It is routine, or reports list it in another place: as a problem, pin, pause or dependency. Any other reason gets a
   * warning in `plan`, a problem in `apply`, a log line and an Event.
   */
  readonly isReportedElsewhere?: true;
}
