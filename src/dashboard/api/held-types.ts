import type { ObjectName } from "./object-types.ts";

// Held prunes and changes, as the API reports them.

/** An object that was removed from the source but is not pruned. */
export interface HeldObjectView extends ObjectName {
  readonly key: string;
  readonly uid: string;
  readonly reason: string;
  /** Whether a confirmation would delete it. */
  readonly confirmable: boolean;
  /** Informational only: Keelson would never delete it without a confirmation. */
  readonly leftOver?: true;
  /** Keelson never applied it. */
  readonly foreign?: true;
}

/** The held prunes. `digest` identifies exactly the confirmable objects, and is absent if there are none. */
export interface HeldList {
  readonly digest?: string;
  /** Confirms the foreign objects; `digest` covers them only if there are no others. */
  readonly foreignDigest?: string;
  /** CRD changes that would drop stored values. */
  readonly changes?: readonly { readonly name: string; readonly reason: string; readonly digest: string }[];
  readonly objects: readonly HeldObjectView[];
  /** Why the set's own objects, and those that Keelson never applied, are not deleted. */
  readonly reasons?: readonly RemovalReasonView[];
  readonly foreignReasons?: readonly RemovalReasonView[];
  /** The total number of confirmable objects; `objects` may be truncated. */
  readonly confirmable: number;
}

/** One reason why removed objects are not deleted, with those objects by outcome. */
export interface RemovalReasonView {
  readonly cause: string;
  readonly remedy?: string;
  readonly isWarning: boolean;
  readonly outcomes: readonly {
    readonly outcome: "stays" | "confirm" | "delete";
    readonly label: string;
    /** An entry without a key counts several objects. */
    readonly objects: readonly { readonly name: string; readonly key?: string }[];
    readonly more: number;
  }[];
}
