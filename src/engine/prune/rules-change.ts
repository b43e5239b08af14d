// The third group of prune rules: has the rest of the source change that removed the object been applied?

import { holdsData } from "../../object/index.ts";
import type { ObjectRule, PruneFacts, Removed } from "./facts.ts";
import type { Found } from "./finding.ts";
import { leftOver } from "./rules-ownership.ts";

/** The delay before a waiting removal is checked again. */
const LATER_MS = 1_000;

export const CHANGE_RULES: readonly ObjectRule[] = [
  {
    name: "change-incomplete",
    doc: [
      "An [add-on that it waits for](#which-add-ons-a-deletion-waits-for) does not run its files yet.",
      "deleted when that add-on does (held if it fails)",
    ],
    find: ofPending,
  },
  {
    name: "rollback-data",
    doc: ["It is a CRD, Namespace or volume, and a rollback removed it.", "needs confirmation (leftover)"],
    find: ({ live: { ref }, policy }) =>
      holdsData(ref) && policy.keepsData ? leftOver(`an automatic rollback deletes no ${ref.kind}`) : undefined,
  },
  {
    name: "upgrade-not-healthy",
    doc: [
      "Automatic rollback is on, and the upgrade that removed it is not healthy yet.",
      "deleted when the upgrade is healthy (held if no rollback is coming)",
    ],
    find: ({ policy: { wait } }, { now }) =>
      wait && {
        effect: "wait",
        message: wait.reason,
        isStuck: wait.isConfirmable,
        until: "the upgrade is healthy",
        untilMs: now + LATER_MS,
      },
  },
];

/** Without `RemovalPolicies.findingsOf`, the change that removed an object is unknown, so any pending version may replace it. */
function ofPending({ addon, policy }: Removed, { pending = [], now }: PruneFacts): Found | undefined {
  const awaited = pending.find((each) => (each.isNew && policy.isReviewed !== true) || each.addon === addon);
  if (awaited === undefined) return undefined;
  const { state, reason } = awaited;
  const message = state === "soon" ? "" : `it may be replaced by a change that is not complete: ${reason}`;
  const until = `the change of ${awaited.addon} is applied`;
  return { effect: "wait", message, until, isStuck: state === "failed", untilMs: now + LATER_MS };
}
