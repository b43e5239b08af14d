import type { Objects } from "../objects.ts";
import type { SetObject } from "./needs.ts";

/** The live objects that the set declares or has applied. */
export function setObjects({ all }: Objects): readonly SetObject[] {
  return [...all].flatMap(({ live, desired, decision, failure }) => {
    if (live === undefined || live.terminating !== undefined || (desired === undefined && !live.hasApplyEntry))
      return [];
    const isAsDeclared = desired?.mode === "Reconcile" && failure === undefined && decision.kind !== "paused";
    return [{ live, isDesired: desired !== undefined, body: isAsDeclared ? desired.manifest.body : undefined }];
  });
}
