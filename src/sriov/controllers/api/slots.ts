import { isUnavailable } from "./drain-marks.ts";
import { isInPool, type NodePool, parseMaxUnavailable, poolOf } from "./pools.ts";

type Labels = Readonly<Record<string, string>>;

/** The pool whose `maxUnavailable` applies to a node, and the names of all nodes in that pool. */
export type SlotGroup =
  | { readonly kind: "member"; readonly pool: NodePool; readonly members: readonly string[] }
  | { readonly kind: "unclear"; readonly reason: string };

/** Whether a node may be drained now. */
export type Slot =
  | { readonly kind: "free" }
  /** Other nodes occupy all of the pool's drain slots (`maxUnavailable`). */
  | { readonly kind: "taken"; readonly reason: string }
  /** The pool allows no drain until its settings change. */
  | { readonly kind: "refused"; readonly reason: string };

/** Maps each node's name to its pool and the pool's members. Pure. */
export function groupNodes(
  nodes: ReadonlyMap<string, Labels>,
  pools: readonly NodePool[],
): ReadonlyMap<string, SlotGroup> {
  const members = new Map<NodePool, readonly string[]>();
  const membersOf = (pool: NodePool): readonly string[] => {
    const found = members.get(pool) ?? [...nodes].filter(([, labels]) => isInPool(labels, pool, pools)).map(nameOf);
    members.set(pool, found);
    return found;
  };
  const groupOf = (labels: Labels): SlotGroup => {
    const found = poolOf(labels, pools);
    return found.kind === "unclear" ? found : { ...found, members: membersOf(found.pool) };
  };
  return new Map([...nodes].map(([name, labels]) => [name, groupOf(labels)]));
}

function nameOf([name]: readonly [string, Labels]): string {
  return name;
}

/** Decides whether one more node of the pool may become unavailable. `currentOf` returns a node's drain state. Pure. */
export function judgeSlot(name: string, group: SlotGroup, currentOf: (name: string) => string | undefined): Slot {
  if (group.kind === "unclear") return { kind: "refused", reason: group.reason };
  const { pool, members } = group;
  const limit = limitOf(pool, members.length);
  if (typeof limit === "string") return { kind: "refused", reason: `${titleOf(pool)}: ${limit}` };
  // Count the other unavailable nodes, and stop counting at the limit. Speed matters here: whenever a node becomes
  // available again, this function runs once for every node that is waiting to be drained.
  let unavailable = 0;
  for (const member of members) {
    if (member !== name && isUnavailable(currentOf(member))) unavailable += 1;
    if (unavailable >= limit) break;
  }
  if (unavailable < limit) return { kind: "free" };
  return { kind: "taken", reason: `waiting for other nodes to finish draining (${titleOf(pool)}: ${limit} at a time)` };
}

/** How many nodes of a pool may be unavailable, or a message that explains why the pool allows no drain. */
function limitOf({ maxUnavailable }: NodePool, members: number): number | string {
  const limit = parseMaxUnavailable(maxUnavailable);
  switch (limit.kind) {
    case "unlimited":
      return Number.POSITIVE_INFINITY;
    case "malformed":
      return limit.reason;
    case "nodes":
      return limit.count > 0 ? limit.count : "maxUnavailable 0 lets no node be drained";
    case "percent": {
      const count = Math.floor((members * limit.percent) / 100);
      return count > 0 ? count : `maxUnavailable ${limit.percent}% of ${members} nodes is less than one: raise it`;
    }
  }
}

function titleOf({ name }: NodePool): string {
  return name === "" ? "nodes without a SriovNetworkPoolConfig" : `SriovNetworkPoolConfig ${name}`;
}
