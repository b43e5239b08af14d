/** Counts the events of one controller's engine. Cheap, and never throws. */
export interface EngineMeter {
  /** A step ran; `outcome` is as in the change set. */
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
  /** A watch ended and will be started again: `ended`, or the code of the error that broke it. */
  watchEnded(resource: string, reason: string): void;
}
