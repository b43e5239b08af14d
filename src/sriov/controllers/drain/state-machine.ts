import { DRAIN_COMPLETE, DRAIN_REQUIRED, type DrainScope, IDLE, REBOOT_REQUIRED } from "../api/index.ts";

/** The state of one node's drain, read from the Node and its node state. */
export interface DrainMarks {
  /** The config daemon's drain request. The daemon withdraws a request only by writing `Idle`. */
  readonly request: string | undefined;
  /** The node state's copy of the request. The daemon writes the copy after it has annotated the Node. */
  readonly desired: string | undefined;
  /** The drain state that the operator has set in response to the request. */
  readonly current: string | undefined;
  /** True if we have cordoned the Node. Unlike `current`, the cordon survives the deletion of the node state. */
  readonly isCordoned?: boolean;
  /** True if the config no longer selects the node, which therefore has no config daemon. */
  readonly hasLeft?: boolean;
  /** The Node is not ready. */
  readonly isDown?: boolean;
  /** Another controller drains the node. */
  readonly isExternal?: boolean;
  /**
   * Set if the requested drain may be unnecessary, because a newer spec requires no change on the node.
   * - `due`: the newer spec is about to be written.
   * - `done`: the newer spec has been written, together with the `spec-restored` annotation.
   * - `outdated`: that annotation is present but no longer justifies skipping a drain. Either the config daemon has
   *   finished its sync, or it has changes to make after all.
   */
  readonly restoration?: "due" | "done" | "outdated" | undefined;
}

/** The cluster-wide settings that {@link nextStep} takes into account. */
export interface DrainSettings {
  /** `disableDrain` of the config: config daemons configure their nodes without waiting for a drain. */
  readonly isDisabled: boolean;
  /** True in systemd mode, in which a config daemon reboots its node for every change. */
  readonly usesSystemd?: boolean;
  /** The cluster has exactly one Node, so its Pods have nowhere to go during a reboot. */
  readonly isOnlyNode: boolean;
}

/** The next action for a node. */
export type DrainStep =
  | { readonly kind: "rest" }
  /** Set the missing annotations to Idle. */
  | { readonly kind: "initialise" }
  /** Take one of the pool's drain slots (`maxUnavailable`), then drain. */
  | { readonly kind: "claim" }
  | { readonly kind: "drain"; readonly scope: DrainScope }
  /** Set DrainComplete without further evictions. */
  | { readonly kind: "complete" }
  /** Skip the drain: set DrainComplete without taking a drain slot, because the config daemon will find nothing to do. */
  | { readonly kind: "skip" }
  /** Revoke a skipped drain: change DrainComplete back to Idle, because the config daemon may change the node after all. */
  | { readonly kind: "withdraw" }
  /** Wait, because the spec is about to change. */
  | { readonly kind: "wait" }
  /** Remove an outdated `spec-restored` annotation. */
  | { readonly kind: "unmark" }
  /** Uncordon the node and set Idle. */
  | { readonly kind: "undo" }
  /** Undo the drain of a node that has lost its config daemon. Keep the drain request, in case the daemon returns. */
  | { readonly kind: "release" }
  | { readonly kind: "unknown"; readonly request: string };

const SCOPES: ReadonlyMap<string, DrainScope> = new Map([
  [DRAIN_REQUIRED, "virtual-functions"],
  [REBOOT_REQUIRED, "node"],
]);

/** The state machine of a drain: returns the next step for the config daemon's request and the current drain state. Pure. */
export function nextStep(marks: DrainMarks, settings: DrainSettings): DrainStep {
  const { request, desired, current, isCordoned = false, isExternal = false, restoration } = marks;
  if (request === undefined || desired === undefined || current === undefined) return { kind: "initialise" };
  // Leave the node to the external drainer, unless Keelson has already cordoned it and must finish its own drain.
  if (isExternal && !isCordoned) return { kind: "rest" };
  if (request === IDLE && (current !== IDLE || isCordoned)) return { kind: "undo" };
  if (request === IDLE) return { kind: restoration === "outdated" ? "unmark" : "rest" };
  if (marks.hasLeft === true) return { kind: mayBeRebooting(marks) ? "rest" : "release" };
  return answerTo(request, marks, settings);
}

/**
 * Whether the node may be rebooting. A rebooting node is unavailable, so it must keep counting toward its pool's
 * `maxUnavailable`, even after it has lost its config daemon.
 */
function mayBeRebooting({ current, restoration, isDown = false }: DrainMarks): boolean {
  return isDown || (current === DRAIN_COMPLETE && restoration === undefined);
}

function answerTo(request: string, marks: DrainMarks, settings: DrainSettings): DrainStep {
  const { current, desired, restoration } = marks;
  const { isDisabled, isOnlyNode, usesSystemd = false } = settings;
  // Honour a reboot request on either the Node or the node state. They can disagree, because they are read at slightly
  // different times.
  const requested = request === DRAIN_REQUIRED && desired === REBOOT_REQUIRED ? desired : request;
  // Never skip the drain before a reboot. A daemon that has requested a reboot may already have changed the host, and
  // reboots even if the spec has changed since.
  const isRestorable = requested === DRAIN_REQUIRED && !usesSystemd;
  const canSkip = isRestorable && restoration === "done";
  if (current === DRAIN_COMPLETE && restoration !== undefined && !canSkip) return { kind: "withdraw" };
  const scope = SCOPES.get(requested);
  if (scope === undefined) return { kind: "unknown", request };
  if (current === DRAIN_COMPLETE) return { kind: "rest" };
  if (canSkip) return { kind: "skip" };
  if (isRestorable && restoration === "due" && !isDisabled) return { kind: "wait" };
  if (current === IDLE) return { kind: isDisabled ? "rest" : "claim" };
  // At this point the drain state is Draining or an unknown value. If `disableDrain` was set during the drain, still write
  // DrainComplete. A config daemon that sees Draining keeps waiting, even with `disableDrain`.
  if (isDisabled) return { kind: "complete" };
  return { kind: "drain", scope: isOnlyNode && scope === "node" ? "nothing" : scope };
}
