// The timers of the health checks that survive a restart. Times are milliseconds since the epoch.
import * as v from "valibot";
import { SAVED_WATCHES, type SavedWatches } from "./saved-watches.ts";

/** The health checks' part of the saved state. */
export interface SavedHealth {
  /** When each wait for a dependency began, by object key or package name. */
  readonly dependencies?: { readonly since: readonly (readonly [string, number])[] } | undefined;
  readonly upgrades?: readonly UpgradeTimes[] | undefined;
  readonly verdicts?: SavedWatches | undefined;
  readonly statefulSets?: readonly StatefulSetState[] | undefined;
  readonly hostNetwork?: readonly HostNetworkState[] | undefined;
}

/** An upgrade that automatic rollback watches. */
export interface UpgradeTimes {
  readonly addon: string;
  /** The revision of the healthy version that the upgrade has replaced. */
  readonly from: number;
  /** When the upgrade began. */
  readonly since: number;
}

/** Which revisions of a StatefulSet were healthy, and which were rejected or never healthy. Oldest first. */
export interface StatefulSetState {
  readonly key: string;
  readonly uid: string;
  readonly healthy: readonly string[];
  readonly failed: readonly string[];
}

/**
 * A DaemonSet on the host network, with the digest of its desired Pod template, or of its live template if an operator
 * manages it.
 */
export interface HostNetworkState {
  readonly key: string;
  readonly template: string;
  readonly upgrade?: NetworkUpgrade | undefined;
  readonly operand?: OperandState | undefined;
}

/**
 * An operand: a DaemonSet that an operator manages. The record exists only while an upgrade of the operator's add-on is
 * watched.
 */
export interface OperandState {
  readonly namespace: string;
  readonly name: string;
  /** The key of the add-on's object that stands for the operand, and the revision of that add-on's upgrade. */
  readonly owner: string;
  readonly revision: number;
}

/** A change of a host-network DaemonSet's Pod template, while its effect on the nodes is watched. */
export interface NetworkUpgrade {
  /** The digest of the last Pod template with which the nodes had a network; "" if it is unknown. */
  readonly from: string;
  readonly nodes: UpgradedNodes;
  /** The rollout's Pod counts, and when they last changed, in milliseconds since the epoch. */
  readonly progress: string;
  readonly progressAt: number;
  /** The step of the rollout after which the nodes have had time to report a failure. */
  readonly reported?: string | undefined;
  /** The nodes that an earlier upgrade had left without a network. */
  readonly broken?: readonly string[] | undefined;
}

/** The nodes that are not ready during an upgrade. */
export interface UpgradedNodes {
  /** When the upgrade began, in milliseconds since the epoch. */
  readonly since: number;
  /** The nodes whose network the upgrade has taken down. */
  readonly down: readonly string[];
  /** The nodes that are not ready for another reason. Absent until the nodes have been read. */
  readonly excused?: readonly string[] | undefined;
}

const TEXTS = v.array(v.string());
const NETWORK_UPGRADE = v.object({
  from: v.string(),
  nodes: v.object({ since: v.number(), down: TEXTS, excused: v.optional(TEXTS) }),
  progress: v.string(),
  progressAt: v.number(),
  reported: v.optional(v.string()),
  broken: v.optional(TEXTS),
});
const OPERAND = v.object({ namespace: v.string(), name: v.string(), owner: v.string(), revision: v.number() });

/**
 * The schema of {@link SavedHealth}.
 *
 * @internal
 */
export const SAVED_HEALTH: v.GenericSchema<unknown, SavedHealth> = v.object({
  dependencies: v.optional(v.object({ since: v.array(v.tuple([v.string(), v.number()])) })),
  upgrades: v.optional(v.array(v.object({ addon: v.string(), from: v.number(), since: v.number() }))),
  verdicts: v.optional(SAVED_WATCHES),
  statefulSets: v.optional(v.array(v.object({ key: v.string(), uid: v.string(), healthy: TEXTS, failed: TEXTS }))),
  hostNetwork: v.optional(
    v.array(
      v.object({
        key: v.string(),
        template: v.string(),
        upgrade: v.optional(NETWORK_UPGRADE),
        operand: v.optional(OPERAND),
      }),
    ),
  ),
});
