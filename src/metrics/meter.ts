/** Counts the events of one controller's engine. Cheap, and never throws. */
export interface EngineMeter {
  /** Counts an executed step. `outcome` is the step's outcome in the change set. */
  changed(outcome: string): void;
  /** Counts reverted drift. `managers` are the field managers that caused the drift; empty if they are unknown. */
  repaired(kind: string, managers: Iterable<string>): void;
  /** Records the duration of a finished pass over all objects. */
  passed(ms: number): void;
  conflictBegan(): void;
  selfCheckMissed(): void;
}

/** Called by the API client after each attempt. */
export interface RequestMeter {
  /**
   * Counts one request. `resource` is the plural name with its group (`deployments.apps`), or "" for a non-resource path.
   * `code` is 0 if there was no response.
   */
  requested(verb: string, resource: string, answer: { readonly code: number; readonly ms: number }): void;
  /** Counts a watch that ended and will be restarted. `reason` is `ended`, or the code of the error that broke the watch. */
  watchEnded(resource: string, reason: string): void;
}
