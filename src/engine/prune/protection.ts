// Finds protections from pruning that are in the source, but have not reached the cluster.
import { addonOf, isProtecting } from "../../manifest/index.ts";
import type { DesiredObject, DesiredSet } from "../desired.ts";
import { isMarkedToStay, type LiveRecord } from "../live/record.ts";
import type { Objects } from "../objects.ts";

/**
 * The objects whose last manifest in the source protects them, but is not applied: because of a pause, an error or a dependency,
 * or because an earlier version of their add-on is still active.
 *
 * That version can keep an object desired after the source has dropped it. The object then remains in the result if its uid is
 * among those found `before`.
 */
export function awaitingProtection(objects: Objects, before: ReadonlySet<string>): readonly LiveRecord[] {
  const { delayed, policies } = objects.desired;
  const unprotected = ({ key }: DesiredObject): readonly LiveRecord[] => {
    const live = objects.get(key)?.live;
    return live?.isProven && !isMarkedToStay(live) ? [live] : [];
  };
  const stuck = [...objects.open].flatMap(({ desired, decision, failure }) =>
    desired !== undefined && (decision.kind === "paused" || failure !== undefined) ? desired : [],
  );
  return [
    ...[...stuck, ...(delayed?.values() ?? [])]
      .filter(({ mode, manifest }) => mode === "EnsureExists" || isProtecting(manifest))
      .flatMap(unprotected),
    ...ofEarlierVersions(objects.desired).flatMap((each) =>
      unprotected(each).filter(({ uid }) => policies?.isProtectedInSource?.(each) ?? before.has(uid)),
    ),
  ];
}

/** The desired objects of the add-ons whose version in the source is not active. */
function ofEarlierVersions({ objects, policies }: DesiredSet): readonly DesiredObject[] {
  const { pinned = [], pending = [], isSuspended = false } = policies ?? {};
  const addons = new Set([...pinned, ...pending.map(({ addon }) => addon)]);
  if (!isSuspended && addons.size === 0) return [];
  return [...objects.values()].filter(({ manifest }) => isSuspended || addons.has(addonOf(manifest)));
}
