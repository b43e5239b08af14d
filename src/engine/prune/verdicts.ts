// The engine's one port for removals. A set's controller says whether an object is removed and may go. The engine adds what
// only the cluster knows, and deletes.
import type { DesiredSet } from "../desired.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Finding } from "./finding.ts";

/** What a controller says about an object that is not desired. */
export interface RemovalVerdict {
  /** Its reasons not to delete the object. The engine's rules can add to them, and end none. */
  readonly findings: readonly Finding[];
  readonly reported: Reported;
  /** Since when the object has been missing, in monotonic milliseconds. */
  readonly sinceMs: number;
  /** When this process first saw that it was removed, and not only hidden. Default: `sinceMs`. */
  readonly removedAt?: number | undefined;
  /** The add-on and the file that last declared it, if known. */
  readonly addon?: string | undefined;
  readonly file?: string | undefined;
  /** It is equal for objects that one change of the source has removed. */
  readonly change?: number | undefined;
  /** Its last manifest has values that a chart has generated. */
  readonly isGenerated?: boolean | undefined;
  /** Its add-on is still in the source. */
  readonly isAddonPresent?: boolean | undefined;
  /** The workloads of its package were deleted, so that package's return is an installation. */
  readonly isUninstalled?: boolean | undefined;
}

/** What users have been shown about a removed object. It holds until the object is desired again, or gone. */
export interface Reported {
  /** It was missing while the source was stable and had no errors. So it counts as removed, even if an error appears later. */
  readonly isRemoved?: boolean;
  /** It was removed before the first scan of the cluster, or while its kind was not pruned. Absent if that is not known. */
  readonly isLeftOver?: boolean;
  /** The status has asked for a confirmation, or the confirmation of other objects would have ended its hold. */
  readonly needsConfirmation?: boolean;
}

/** The dependencies between add-ons, including add-ons that were removed from the source. */
export interface RemovalOrder {
  readonly isEmpty: boolean;
  /** The add-on of an object. May be undefined if the add-on has no dependencies and no dependents. */
  addonOf(live: LiveRecord): string | undefined;
  /** For a removed add-on: an add-on in the source that still depends on it. */
  neededBy(addon: string): string | undefined;
  /** Whether `addon` was removed and `dependent` depended on it, directly or indirectly. */
  goesBefore(dependent: string, addon: string): boolean;
}

/** The removed objects in the engine's saved state, as JSON. */
export interface MissingState {
  /** See the same fields of `DeclaredSets`. Other controllers leave them empty. */
  readonly broken: readonly string[];
  readonly wasEmpty: boolean;
  readonly missing: readonly (Reported & {
    readonly key: string;
    readonly knownBroken: readonly string[];
    readonly sinceEmpty: boolean;
  })[];
}

/** The removed objects that the engine finds in the cluster. */
export interface Remaining {
  readonly keys: readonly string[];
  /** False while some kinds are not listed yet. */
  readonly isComplete: boolean;
  /** Whether the kind of this object cannot be listed. */
  readonly isUnavailable: (key: string) => boolean;
}

/** A controller's verdicts. Only `scanNow` may do I/O. */
export interface RemovalVerdicts {
  /** Called each time the prune rules run, for every object. */
  of(object: Pick<LiveRecord, "key" | "package">): RemovalVerdict;
  /** The files are still changing, so an object may be missing only for a moment. */
  readonly isSettling?: boolean | undefined;
  /** Default: no dependencies. */
  readonly order?: RemovalOrder | undefined;
  /** More kinds, such as `Deployment.apps`, in which to look for removed objects. */
  readonly kinds?: readonly string[] | undefined;
  /** Reads the source again, right before a deletion. Resolves when the verdicts have followed. Rejects only with `Aborted`. */
  scanNow?(signal: AbortSignal): Promise<void>;
  /** Called before a new desired set takes effect. */
  take(desired: DesiredSet): void;
  /** Called with what the engine has reported. Later verdicts must have it. */
  note(key: string, reported: Reported): void;
  /** Forgets the objects that are gone, and returns the others for the saved state. */
  save(remaining: Remaining): MissingState;
  /** Adds what another process has saved. */
  remember(saved: MissingState): void;
}

/** The stored form of a report: only what is true. */
export function setIn({ isRemoved, isLeftOver, needsConfirmation }: Reported): Reported {
  return {
    ...(isRemoved && { isRemoved }),
    ...(isLeftOver && { isLeftOver }),
    ...(needsConfirmation && { needsConfirmation }),
  };
}
