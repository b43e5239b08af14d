// The third group of prune rules: has the rest of the source change that removed the object been applied?

import { holdsData, isWorkload, parseRefKey } from "../../object/index.ts";
import type { LiveRecord } from "../live/record.ts";
import { isWholePackage } from "./changes.ts";
import type { ObjectRule, PruneFacts, Removed } from "./facts.ts";
import type { Found } from "./finding.ts";
import { leftOver } from "./rules-ownership.ts";
import type { Unapplied } from "./unapplied.ts";

/**
 * The delay before a waiting removal is checked again: `SOON_MS` if it waits for an apply in progress, `LATER_MS` if the
 * wait can take long.
 */
const SOON_MS = 100;
const LATER_MS = 1_000;
/**
 * After this time, a user can confirm a prune that waits for a dependency. This breaks the deadlock if the dependency can
 * become ready only after the prune.
 */
const DEADLOCK_MS = 5 * 60_000;

export const CHANGE_RULES: readonly ObjectRule[] = [
  {
    name: "change-incomplete",
    doc: [
      "An object that may replace it is not applied yet.",
      "deleted when that object is applied (held if it fails)",
    ],
    find: (object, facts) => {
      const awaited = unappliedFor(object, facts).find((each) => mayReplace(each, object));
      return awaited && awaiting(awaited, object, facts);
    },
  },
  {
    name: "rollback-data",
    doc: [
      "It is a CRD, Namespace or volume, and its add-on was rolled back automatically.",
      "needs confirmation (leftover)",
    ],
    find: ({ live: { ref }, policy }) =>
      holdsData(ref) && policy.keepsData ? leftOver(`an automatic rollback deletes no ${ref.kind}`) : undefined,
  },
  {
    name: "upgrade-not-healthy",
    doc: [
      "Automatic rollback is on, and the upgrade that removed it is not healthy yet.",
      "deleted when the upgrade is healthy (held if no rollback is coming)",
    ],
    find: (object, facts) => {
      const { wait } = object.policy;
      if (wait === undefined || unappliedFor(object, facts).some((each) => needsAddress(each, object.live)))
        return undefined;
      const { reason: message, isConfirmable: isStuck } = wait;
      return { effect: "wait", message, isStuck, until: "the upgrade is healthy", untilMs: facts.now + LATER_MS };
    },
  },
];

/**
 * The unapplied manifests that may have to be applied before `object` is deleted.
 *
 * If a rollback removed the object, only the manifests of its own add-on count. If a user requested that rollback, so do
 * those of other add-ons that a user has rolled back. After a rollback, the deletion never waits for:
 * - objects that wait for a dependency, because that dependency may be the upgrade that is being rolled back;
 * - the files of an add-on that a user has pinned, readable or not, because they are applied only after it is resumed.
 */
export function unappliedFor(object: Removed, { unappliedWith, policies }: PruneFacts): readonly Unapplied[] {
  const all = unappliedWith?.(object) ?? [];
  const { addon, policy } = object;
  if (policy.isUndone?.(object.live.key) === false) return all;
  if (policy.isReviewed !== true && (policy.keepsData !== true || addon === undefined)) return all;
  const isRolledBackToo = (other: string | undefined): boolean =>
    other === addon || (policy.isReviewed === true && policies?.of(other).isReviewed === true);
  const isPinned = (each: Unapplied): boolean =>
    policy.isReviewed === true && (isWholePackage(each) || each.isHidden === true);
  return all.filter((each) => each.isDelayed !== true && !isPinned(each) && isRolledBackToo(each.addon));
}

/** Builds the rule result that delays a deletion until another object or a package is applied. */
export function awaiting(
  { state, reason, isDelayed, addon, mayDeclare }: Unapplied,
  { entry, live }: Removed,
  { now }: PruneFacts,
): Found {
  if (state === "soon") return { effect: "wait", message: "", untilMs: now + SOON_MS };
  const message = `it may be replaced by a change that is not complete: ${reason}`;
  // If the files of the pending package version mention the object, the object has probably moved into that package. Do not
  // let a user confirm its deletion.
  if (state === "waiting" && mayDeclare?.(live.ref) === true) {
    const until = `package ${addon} is applied and does not declare the object`;
    return { effect: "wait", isFirm: true, message, until, untilMs: now + LATER_MS, after: addon };
  }
  const until = `${addon === undefined ? "that change" : `the change of ${addon}`} is applied`;
  const isStuck = state === "failed" || (isDelayed === true && now - entry.sinceMs > DEADLOCK_MS);
  return { effect: "wait", message, until, ...(isStuck ? { isStuck } : { untilMs: now + LATER_MS, after: addon }) };
}

/**
 * Whether an unapplied object may be the replacement of a removed object.
 * - A new object may replace an object of any add-on, unless {@link isUnrelated} rules that out.
 * - An updated object may only replace an object of the same add-on. If the add-on of a removed plain manifest is unknown,
 *   any add-on of plain manifests matches.
 */
function mayReplace(unapplied: Unapplied, object: Removed): boolean {
  const { live, addon } = object;
  if (needsAddress(unapplied, live)) return false;
  if (unapplied.isNew) return !isUnrelated(unapplied, object);
  if (live.package !== undefined || unapplied.package !== undefined) return live.package === unapplied.package;
  return addon === undefined || addon === unapplied.addon;
}

/**
 * For an object that a package upgrade removes: whether a new object can be ruled out as its replacement. True if the two
 * objects are in different add-ons and have different kinds. All workload kinds count as the same kind here, because a
 * DaemonSet can replace a Deployment, for example.
 */
function isUnrelated({ key, file, package: of }: Unapplied, { live, policy }: Removed): boolean {
  if (file === undefined || live.package === undefined || live.package === of || policy.isPresent !== true)
    return false;
  const ref = parseRefKey(key);
  return ref.kind !== live.ref.kind && !(isWorkload(ref) && isWorkload(live.ref));
}

/** Whether the unapplied Service needs this Service's cluster IP or node port, and so must wait for the prune. */
function needsAddress({ takenAddress }: Unapplied, { addresses = [] }: LiveRecord): boolean {
  return takenAddress !== undefined && addresses.includes(takenAddress);
}
