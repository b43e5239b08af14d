// The rollout of a host-network DaemonSet, whether Keelson applies it or an operator does. Makes no requests.
import { describeRef, type ObjectRef } from "../../../kubernetes/object/index.ts";
import type { PodCounts } from "../../../kubernetes/readiness/index.ts";
import type { HostNetworkState, NetworkUpgrade } from "../../state/config-maps/saved-health.ts";
import { describeNodes } from "../judge/readiness.ts";
import type { DesiredRow } from "./addon-rows.ts";
import type { Operand } from "./operands.ts";

const MAX_MESSAGE = 250;

/** A DaemonSet whose upgrade is watched. */
export interface Watched {
  /** The key of its {@link HostNetworkState}. */
  readonly key: string;
  /**
   * The add-on's object that stands for the DaemonSet: the DaemonSet itself, or its owner if an operator manages the
   * DaemonSet.
   */
  readonly row: DesiredRow;
  readonly ref: ObjectRef;
  readonly isOperand: boolean;
  readonly upgrade: NetworkUpgrade;
  /**
   * The DaemonSet has the Pod template from before the nodes went down: it has returned to that template, or its operator
   * has not changed the template yet.
   */
  readonly isUndone: boolean;
  readonly isReady: boolean;
  readonly isRolledOut: boolean;
  readonly pods: PodCounts | undefined;
}

/** What is known of a DaemonSet apart from its record. */
interface Seen {
  /** An operand as it was last read. */
  readonly last: Operand | undefined;
  /** Whether only Pods on lost or new nodes keep it from being ready. */
  readonly lacksOnlyNodes: boolean;
}

/** Undefined if no upgrade is watched. */
export function watchedOf(
  state: HostNetworkState,
  row: DesiredRow,
  { last, lacksOnlyNodes }: Seen,
): Watched | undefined {
  const { key, template, upgrade, operand } = state;
  if (upgrade === undefined) return undefined;
  const { live, desired } = row;
  const isOperand = operand !== undefined;
  const ref = isOperand
    ? { group: "apps", kind: "DaemonSet", namespace: operand.namespace, name: operand.name }
    : desired.ref;
  const pods = isOperand ? last?.workload.counts : live?.pods;
  const isReady = lacksOnlyNodes || (isOperand ? last?.isReady === true : live?.readiness === "Current");
  const isRolledOut = (isOperand || live?.applied === desired.digest) && isReady && pods?.outdated === 0;
  return { key, row, ref, isOperand, upgrade, isUndone: upgrade.from === template, isReady, isRolledOut, pods };
}

/** Says that these nodes have had no network since the upgrade. `message` is what the first of these nodes reports. */
export function describeFault({ isOperand, ref }: Watched, nodes: readonly string[], message = "no network"): string {
  const cause = isOperand ? `its operator upgraded ${describeRef(ref)}` : "its upgrade";
  const verb = nodes.length === 1 ? "is" : "are";
  return `${describeNodes(nodes)} ${verb} not ready since ${cause}: ${message.slice(0, MAX_MESSAGE)}`;
}

/** Changes whenever the rollout replaces a Pod. */
export function stepOf({ pods }: Watched): string {
  return [pods?.generation, pods?.outdated].join();
}

/** Changes whenever the rollout replaces a Pod, or a Pod's readiness changes. A node that joins a ready DaemonSet changes nothing. */
export function progressOf(each: Watched): string {
  // An operand that has not been read yet, or that its operator leaves alone, has no rollout.
  const isIdle = each.isOperand && (each.pods === undefined || (each.isUndone && each.upgrade.progress === ""));
  return isIdle ? each.upgrade.progress : [stepOf(each), each.isReady ? "ready" : each.pods?.ready].join();
}
