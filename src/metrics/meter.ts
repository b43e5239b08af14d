/** Counts the events of one controller's engine. Cheap, and never throws. */
export interface EngineMeter {
  /** Counts an executed step. `outcome` is the step's outcome in the change set. */
  changed(outcome: string): void;
  /** Drift was reverted. `managers` are the field managers that caused it; empty if unknown. */
  repaired(kind: string, managers: Iterable<string>): void;
  /** A pass over all objects finished. */
  passed(ms: number): void;
  conflictBegan(): void;
  selfCheckMissed(): void;
}

/** Called by the API client after each attempt. */
export interface RequestMeter {
  /** `resource` is the plural with its group (`deployments.apps`), or "" for other paths. `code` 0: no response. */
  requested(verb: string, resource: string, answer: { readonly code: number; readonly ms: number }): void;
  /** Counts a watch that ended and will be restarted. `reason` is `ended`, or the code of the error that broke the watch. */
  watchEnded(resource: string, reason: string): void;
}
