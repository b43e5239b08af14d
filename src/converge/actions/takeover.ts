import {
  CLIENT_SIDE_MANAGERS,
  entryOf,
  type KubeObject,
  LAST_APPLIED_ANNOTATION,
  type ManagersMigration,
  takeApplyEntry,
  takeOver,
} from "../../object/index.ts";
import type { ObjectIdentity } from "../set.ts";

type Owning = Pick<ObjectIdentity, "manager" | "predecessors" | "sibling">;

/**
 * What has to be folded into our Apply entry before an apply of ours may be relied on to drop what left the manifest:
 * our own Update entry (an object that was only ensured), those of the set's predecessors and, on an object with kubectl's last-applied annotation, the
 * entries of client-side tools. Without that annotation `kubectl create` and the like are a user's own fields, which
 * stay as they would under `kubectl apply`. Undefined where there is nothing to do.
 */
export function takeoverOf(live: KubeObject, identity: Owning): ManagersMigration | undefined {
  const { manager, predecessors = [], sibling = manager } = identity;
  const moved = sibling === manager ? undefined : takeApplyEntry(live, { manager, from: sibling });
  const clientSide = hasLastApplied(live) ? CLIENT_SIDE_MANAGERS : [];
  return moved ?? takeOver(live, { manager, clientSideManagers: [sibling, ...predecessors, ...clientSide] });
}

/** Whether {@link takeoverOf} finds something; cheap where it does not, as this is asked for every event. */
export function needsTakeover(live: KubeObject, identity: Owning): boolean {
  const { manager, predecessors = [] } = identity;
  const hasEntry = [manager, ...predecessors].some((name) => entryOf(live, name, "Update") !== undefined);
  const hasMoved = live.metadata.managedFields?.some((entry) => entry.manager === identity.sibling) === true;
  if (!hasEntry && !hasMoved && !hasLastApplied(live)) return false;
  return takeoverOf(live, identity) !== undefined;
}

function hasLastApplied(live: KubeObject): boolean {
  return live.metadata.annotations?.[LAST_APPLIED_ANNOTATION] !== undefined;
}
