import { DRAIN_COMPLETE, IDLE } from "../api/index.ts";

/** What the annotations of a Node and of its node state say of its drain. */
export interface DrainMarks {
  /** What the config daemon asks for; it never withdraws but by `Idle`. */
  readonly request: string | undefined;
  /** The same, beside our answer; never judged by. */
  readonly desired: string | undefined;
  /** Our answer. */
  readonly current: string | undefined;
  /** We have cordoned the Node. Unlike the answer, this survives the deletion of the node state. */
  readonly isCordoned?: boolean;
  /** Another controller drains the node. */
  readonly isExternal?: boolean;
}

/** What else the next step depends on. */
export interface DrainSettings {
  /** `disableDrain` of the config: config daemons go ahead without a drain. */
  readonly isDisabled: boolean;
  /** The cluster has exactly one Node: nowhere could its Pods go while it reboots. */
  readonly isOnlyNode: boolean;
}

/** Which Pods have to go. */
export type DrainScope =
  /** Those that use virtual functions. */
  | "virtual-functions"
  /** All. */
  | "node"
  | "nothing";

/** What is done next for a node. */
export type DrainStep =
  | { readonly kind: "rest" }
  /** Annotations are missing: they become Idle. */
  | { readonly kind: "initialise" }
  /** Take a slot, then drain. */
  | { readonly kind: "claim" }
  | { readonly kind: "drain"; readonly scope: DrainScope }
  /** Say that the node is drained, as it is. */
  | { readonly kind: "complete" }
  /** Give the node back to the scheduler. */
  | { readonly kind: "undo" }
  | { readonly kind: "unknown"; readonly request: string };

const SCOPES: ReadonlyMap<string, DrainScope> = new Map([
  ["Drain_Required", "virtual-functions"],
  ["Reboot_Required", "node"],
]);

/** The state machine of a drain: a table of what the config daemon asks for and what was answered. Pure. */
export function nextStep(marks: DrainMarks, { isDisabled, isOnlyNode }: DrainSettings): DrainStep {
  const { request, desired, current, isCordoned = false, isExternal = false } = marks;
  if (request === undefined || desired === undefined || current === undefined) return { kind: "initialise" };
  // A drain that we began is ours to end.
  if (isExternal && !isCordoned) return { kind: "rest" };
  if (request === IDLE) return { kind: current === IDLE && !isCordoned ? "rest" : "undo" };
  const scope = SCOPES.get(request);
  if (scope === undefined) return { kind: "unknown", request };
  if (current === DRAIN_COMPLETE) return { kind: "rest" };
  if (current === IDLE) return { kind: isDisabled ? "rest" : "claim" };
  // Draining, or what nobody knows: the daemon waits for the end of it, whatever the settings are by now.
  if (isDisabled) return { kind: "complete" };
  return { kind: "drain", scope: isOnlyNode && scope === "node" ? "nothing" : scope };
}
