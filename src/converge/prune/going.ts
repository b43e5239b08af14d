import type { LiveRecord } from "../live/record.ts";
import type { Removal } from "../step.ts";

/** What is to be deleted: now, or after a wait. */
export interface Going {
  readonly live: LiveRecord;
  readonly isDelete: boolean;
}

/** The deletion of an object that was removed from the source. */
export function deletionOf(live: LiveRecord): Removal {
  return { kind: "step", step: { kind: "delete", key: live.key, live, reason: { kind: "left" } } };
}

/** The object of a removal, if it is to be deleted sooner or later. */
export function asGoing(removal: Removal | undefined): Going | undefined {
  if (removal?.kind === "waiting") return { live: removal.live, isDelete: false };
  return removal?.kind === "step" && removal.step.kind === "delete"
    ? { live: removal.step.live, isDelete: true }
    : undefined;
}

/** Those of a batch that are to be deleted sooner or later. */
export function goingOf(removals: ReadonlyMap<string, Removal>): readonly Going[] {
  return [...removals.values()].flatMap((removal) => asGoing(removal) ?? []);
}
