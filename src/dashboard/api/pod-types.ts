/**
 * The Pods of a workload as data, for the page of one object. Imports nothing, as `types.ts`. Everything was read with the
 * rights of the person who asks.
 */

/** Why a workload does not run: its Pods, what was said of them, and the last words of a container. */
export interface WorkloadPods {
  /** What needs a look first; at most 12. */
  readonly pods: readonly PodView[];
  /** Pods that were left out. */
  readonly more: number;
  /** Why they do not run, in one line; absent where they do, or nobody knows. */
  readonly why?: string;
  /** Of the Pod that needs a look most and of the workload; newest first, at most 8. */
  readonly events: readonly EventView[];
  readonly log?: LogView;
  /** What this person may not read, or what did not answer, with the reason. */
  readonly unreadable: readonly string[];
}

/** One Pod. */
export interface PodView {
  readonly name: string;
  /** "" while it has none. */
  readonly node: string;
  readonly created?: string;
  readonly isReady: boolean;
  /** `Running`, `ImagePullBackOff`, `Unschedulable`: one word for how it stands. */
  readonly status: string;
  /** Why; absent where there is nothing to say. */
  readonly message?: string;
  /** Containers, and how many of them are ready. */
  readonly containers: number;
  readonly ready: number;
  readonly restarts: number;
}

/** One Event. */
export interface EventView {
  readonly at: string;
  readonly isWarning: boolean;
  readonly reason: string;
  readonly message: string;
  readonly times: number;
  /** `Pod dns-7d4b9-x2x8p` */
  readonly object: string;
}

/** The end of a container's log, credentials masked. */
export interface LogView {
  readonly pod: string;
  readonly container: string;
  /** Whether this is the run before: the container has been restarted since. */
  readonly isPrevious: boolean;
  readonly text: string;
}
