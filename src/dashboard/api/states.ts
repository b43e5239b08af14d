import type { ObjectState, PhaseView, ReadinessView } from "./types.ts";

// The one name and colour of each state, for the dashboard and the command line.

/** Green, blue, yellow, red, purple or grey. The dashboard also gives each a shape. */
export type Tone = "good" | "busy" | "warn" | "bad" | "hold" | "quiet";

/** How a state is shown. */
export interface Look {
  readonly tone: Tone;
  readonly label: string;
}

/** Whether an object matches its manifest. */
export const STATES: Readonly<Record<ObjectState, Look>> = {
  converged: { tone: "good", label: "In sync" },
  pending: { tone: "busy", label: "Pending" },
  failed: { tone: "bad", label: "Failed" },
  blocked: { tone: "warn", label: "Waiting" },
  fighting: { tone: "bad", label: "Conflict" },
  paused: { tone: "hold", label: "Paused" },
  held: { tone: "hold", label: "Held" },
  kept: { tone: "quiet", label: "Kept" },
  leaving: { tone: "busy", label: "Pruning" },
};

/** Whether an object works. */
export const READINESS: Readonly<Record<ReadinessView, Look>> = {
  Current: { tone: "good", label: "Ready" },
  InProgress: { tone: "warn", label: "Not ready" },
  Failed: { tone: "bad", label: "Failed" },
  Terminating: { tone: "warn", label: "Terminating" },
  NotFound: { tone: "warn", label: "Missing" },
  Unknown: { tone: "quiet", label: "Unknown" },
};

/** The state of the whole set. */
export const PHASES: Readonly<Record<PhaseView, Look>> = {
  starting: { tone: "busy", label: "Starting" },
  waiting: { tone: "busy", label: "Waiting" },
  progressing: { tone: "busy", label: "Progressing" },
  degraded: { tone: "warn", label: "Degraded" },
  unhealthy: { tone: "warn", label: "Unhealthy" },
  converged: { tone: "good", label: "Converged" },
  paused: { tone: "hold", label: "Paused" },
};
