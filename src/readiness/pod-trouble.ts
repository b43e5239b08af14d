import { isJsonObject, type JsonObject, type KubeObject } from "../object/index.ts";
import { conditionOf, numberOf, pathOf, textOf } from "./fields.ts";

/** A container that has run: its log may say more. */
export interface TroubledContainer {
  readonly name: string;
  /** Otherwise it runs, and is not ready. */
  readonly hasEnded: boolean;
  /** Whether what it said stands in the log of the run before. */
  readonly isPrevious: boolean;
  /** Its termination message; "" where it left none. */
  readonly lastWords: string;
}

/** Why a Pod does not run as it should. */
export interface PodTrouble {
  /** One word, as `kubectl get pods` has it: `ImagePullBackOff`, `Unschedulable`, `CrashLoopBackOff`. */
  readonly reason: string;
  /** In the words of kubelet and scheduler; "" where the status says no more, and only Events may. */
  readonly message: string;
  readonly container?: TroubledContainer;
}

/** Waiting for these is part of every start: what holds it up stands in the Pod's Events alone. */
const STARTING: ReadonlySet<string> = new Set(["ContainerCreating", "PodInitializing"]);

/**
 * The first thing that stands in a Pod's way, in the order in which it starts: its node, then container by container.
 * Undefined where it is ready, done, or (unless `isAfterwards`) being deleted. Pure.
 */
export function podTrouble(
  pod: KubeObject,
  { isAfterwards = false }: { readonly isAfterwards?: boolean } = {},
): PodTrouble | undefined {
  const phase = textOf(pod, "status", "phase");
  const isWell = phase === "Succeeded" || conditionOf(pod, "Ready").status === "True";
  if (isWell || (pod.metadata.deletionTimestamp !== undefined && !isAfterwards)) return undefined;
  const scheduled = conditionOf(pod, "PodScheduled");
  if (scheduled.status === "False") return { reason: scheduled.reason, message: scheduled.message };
  // Evicted, or refused by its node: what its containers came to is no cause.
  const reason = textOf(pod, "status", "reason");
  if (reason !== "") return { reason, message: textOf(pod, "status", "message") };
  const [init, own] = ["initContainerStatuses", "containerStatuses"].map((name) => {
    const list = pathOf(pod, "status", name);
    return Array.isArray(list) ? list : [];
  });
  const failures = [
    ...(init ?? []).map((each) => waitingTrouble(each) ?? endTrouble(each, hasFailed)),
    ...(own ?? []).map((each) => waitingTrouble(each) ?? endTrouble(each, isJsonObject)),
    ...(own ?? []).map(unreadyTrouble),
  ];
  const trouble = failures.find((each) => each !== undefined);
  if (trouble !== undefined) return trouble;
  // A readiness gate, say. Before its containers run there is nothing that a condition adds.
  const { reason: why, message } = conditionOf(pod, "Ready");
  return phase === "Running" ? { reason: why || phase, message } : { reason: phase || "Pending", message: "" };
}

function waitingTrouble(container: unknown): PodTrouble | undefined {
  const reason = textOf(container, "state", "waiting", "reason");
  if (reason === "" || STARTING.has(reason)) return undefined;
  const before = pathOf(container, "lastState", "terminated");
  // "back-off 5m0s restarting failed container" says nothing of why it failed.
  if (reason === "CrashLoopBackOff" && isJsonObject(before)) return endedAs(container, before, reason);
  const message = textOf(container, "state", "waiting", "message");
  return { reason, message: `container ${textOf(container, "name")}${message === "" ? "" : `: ${message}`}` };
}

/** It has just ended, or it failed before it was started again and is not ready yet. */
function endTrouble(container: unknown, isWrong: (end: unknown) => end is JsonObject): PodTrouble | undefined {
  const now = pathOf(container, "state", "terminated");
  if (isWrong(now)) return endedAs(container, now);
  const before = pathOf(container, "lastState", "terminated");
  return isUnready(container) && hasFailed(before) ? endedAs(container, before) : undefined;
}

/** Where an init container ends without a fault it has done its part. */
function hasFailed(end: unknown): end is JsonObject {
  return isJsonObject(end) && numberOf(end, "exitCode") !== 0;
}

function endedAs(container: unknown, end: JsonObject, reason = textOf(end, "reason") || "Error"): PodTrouble {
  const name = textOf(container, "name");
  const why = textOf(end, "reason");
  const more = ["", "Error", reason].includes(why) ? "" : ` (${why})`;
  const message = `container ${name} ended with exit code ${numberOf(end, "exitCode")}${more}`;
  const isPrevious = pathOf(container, "lastState", "terminated") === end;
  return { reason, message, container: { name, hasEnded: true, isPrevious, lastWords: textOf(end, "message").trim() } };
}

function unreadyTrouble(container: unknown): PodTrouble | undefined {
  if (!isUnready(container)) return undefined;
  const name = textOf(container, "name");
  const message = `container ${name} runs and is not ready`;
  return { reason: "NotReady", message, container: { name, hasEnded: false, isPrevious: false, lastWords: "" } };
}

function isUnready(container: unknown): boolean {
  return pathOf(container, "state", "running") !== undefined && pathOf(container, "ready") !== true;
}
