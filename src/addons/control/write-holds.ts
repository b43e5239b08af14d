// Suspends the writes that the life cycle does not allow at the moment.
import { type PausedUntil, UNTIL_PACKAGE_PROCEEDS } from "../../engine/index.ts";
import { refKey } from "../../object/index.ts";
import { isFromCrds } from "../../source/index.ts";
import type { SetView } from "../cycle/view.ts";
import { isAheadOfState } from "../decide/index.ts";
import type { Packages } from "../packages/packages.ts";
import { type Guarded, isGuarded } from "../packages/rotations.ts";

/** Which writes wait. Equal values suspend the same writes. */
export interface WriteHolds {
  /** No source is accepted: the set is new, or its state is lost or comes from a backup. */
  readonly isUnchecked: boolean;
  /** See `SetView.trusted`. */
  readonly trusted: readonly string[] | undefined;
  readonly packages: readonly (readonly [string, NonNullable<ReturnType<Packages["suspensions"]["get"]>>])[];
  readonly guarded: readonly (readonly [key: string, Guarded])[];
}

/** The holds at this moment. */
export function writeHoldsOf({ state, trusted }: SetView, packages: Packages, isPartial: boolean): WriteHolds {
  return {
    isUnchecked: state.digest === undefined && !isPartial,
    trusted,
    packages: [...packages.suspensions],
    guarded: [...packages.rotations.guarded],
  };
}

/**
 * A package's objects are not written while its pre hooks run, so that their changes are not reverted as drift. Its
 * Namespace and `crds/` are, because the hooks need them. Edits of its Secrets may stay for a render that looks them up,
 * and a Secret with looked-up passwords is read first.
 * An object that an earlier leader wrote while it could not store the state is newer than that state, and stays.
 */
export function suspendedBy(
  { isUnchecked, trusted, packages, guarded }: WriteHolds,
  view: SetView,
  isWritingUnsaved: boolean,
): PausedUntil {
  const byName = new Map(packages);
  const guards = new Map(guarded);
  return (ref, file = "", of) => {
    if (of?.digest === undefined) return undefined;
    if (trusted?.includes(of.addon ?? "") === false) return UNTIL_PACKAGE_PROCEEDS;
    const live = view.rowOf(refKey(ref))?.live;
    const isAhead =
      live?.unsaved !== undefined && live.applied !== of.digest && isAheadOfState(view.situation, live.key);
    if (((isUnchecked || isAhead) && !isWritingUnsaved) || isGuarded(guards.get(refKey(ref)), live, of.digest))
      return UNTIL_PACKAGE_PROCEEDS;
    const hold = byName.get(of.addon ?? "");
    if (hold === undefined || isFromCrds({ origin: { file } }) || ref.kind === "Namespace") return undefined;
    // A Secret that a user has replaced has no digest.
    const isEdited = ref.kind === "Secret" && live !== undefined && (live.applied ?? of.digest) === of.digest;
    return isEdited && hold.keepsSecretEdits === true ? UNTIL_PACKAGE_PROCEEDS : hold.until;
  };
}
