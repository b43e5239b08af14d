import * as v from "valibot";
import { decodeState, type SavedState, STATE_KEY, STATUS_KEY } from "../config-maps/saved-state.ts";
import { withPhases } from "./earlier-watches.ts";

/**
 * The saved state in the data of a status ConfigMap, for the engine to continue from.
 *
 * Releases whose status has held prunes without findings did not store `isRemoved`. It is set here for each object that no
 * error or empty source can hide. Otherwise a rollback of the set would keep the object, and its prune could not be confirmed.
 */
export function savedStateOf(data: Readonly<Record<string, string>> = {}): SavedState | undefined {
  const stored = decodeState(data[STATE_KEY]);
  const state = stored?.verdicts ? { ...stored, verdicts: withPhases(stored.verdicts, data[STATUS_KEY]) } : stored;
  if (!state?.missing.missing.length || !v.safeParse(STATUS_WITHOUT_FINDINGS, data[STATUS_KEY]).success) return state;
  const missing = state.missing.missing.map((each) => {
    const mayBeHidden = each.sinceEmpty || state.missing.broken.some((error) => !each.knownBroken.includes(error));
    return mayBeHidden ? each : { ...each, isRemoved: true };
  });
  return { ...state, missing: { ...state.missing, missing } };
}

const STATUS_WITHOUT_FINDINGS = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ held: v.object({ digest: v.string(), findings: v.optional(v.never()) }) }),
);

/** The name of the source in an encoded saved state. Earlier releases store it in another field. */
export function sourceNameIn(saved: string | undefined): string | undefined {
  const state: { sourceName?: string | undefined; source?: { source?: string } } | undefined = decodeState(saved);
  return state?.sourceName ?? state?.source?.source;
}
