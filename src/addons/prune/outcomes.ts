// Reduces the engine's results to what an uninstall must know. Pure.
import { isData, isHeld, type ObjectStatus, type RuleName } from "../../engine/index.ts";
import type { Outcome } from "../decide/index.ts";

/** The core's own waits. If one of them is an object's first finding, no rule about the cluster keeps an uninstall from beginning. */
const OWN_WAITS: ReadonlySet<string> = new Set<RuleName>(["new-leader", "hooks-first"]);

/** The outcome of each object of one removed package. */
export function outcomesOf(
  statuses: readonly (readonly [key: string, status: ObjectStatus])[],
  awaitsHooks: boolean,
): readonly (readonly [key: string, outcome: Outcome])[] {
  const mayBegin = !awaitsHooks || !statuses.some(([, status]) => holdsHooks(status));
  return statuses.map(([key, status]) => {
    if (status.kind === "kept" || status.kind === "ignored") return [key, "stays"];
    const isDue = mayBegin && status.kind === "waiting" && OWN_WAITS.has(status.filter ?? "");
    return [key, isDue ? "due" : "pending"];
  });
}

/** Delete hooks can destroy what a held object needs. A Namespace or CRD may itself be waiting for them. */
function holdsHooks(status: ObjectStatus): boolean {
  return status.kind === "kept" && isHeld(status) && !(isData(status) && status.untilMs !== undefined);
}
