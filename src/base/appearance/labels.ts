// The label and colour of each state.
import type { Appearance, ObjectState, PhaseView, ReadinessView } from "./states.ts";

/** The fields of an add-on's status that its label and version are read from. */
interface AddonFacts {
  readonly state: "broken" | "failed" | "progressing" | "waiting" | "ready";
  readonly stage?: string;
  readonly versionPhase?: string;
  readonly unproven?: boolean;
  readonly paused?: boolean;
  readonly held?: number;
  readonly objects?: number;
  readonly converged?: number;
  readonly ready?: number;
  readonly revision?: number;
  readonly version?: string;
  readonly chart?: Chart;
}

interface Chart {
  readonly name: string;
  readonly version: string;
  readonly appVersion?: string | undefined;
}

/** Labels and colours of the sync states, which say whether an object matches its manifest. */
export const STATES: Readonly<Record<ObjectState, Appearance>> = {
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

/** Labels and colours of the readiness states. */
export const READINESS: Readonly<Record<ReadinessView, Appearance>> = {
  Current: { tone: "good", label: "Ready" },
  InProgress: { tone: "warn", label: "Not ready" },
  Failed: { tone: "bad", label: "Failed" },
  Terminating: { tone: "warn", label: "Terminating" },
  NotFound: { tone: "warn", label: "Missing" },
  Unknown: { tone: "quiet", label: "Unknown" },
};

/** Labels and colours for the overall state of all add-ons. */
export const PHASES: Readonly<Record<PhaseView, Appearance>> = {
  starting: { tone: "busy", label: "Starting" },
  waiting: { tone: "busy", label: "Waiting" },
  progressing: { tone: "busy", label: "Progressing" },
  degraded: { tone: "warn", label: "Degraded" },
  unhealthy: { tone: "warn", label: "Unhealthy" },
  converged: { tone: "good", label: "Converged" },
  paused: { tone: "hold", label: "Paused" },
};

const ADDON_STATES: Readonly<Record<string, Appearance>> = {
  broken: STATES.failed,
  failed: STATES.failed,
  progressing: STATES.pending,
  waiting: READINESS.InProgress,
  ready: READINESS.Current,
} satisfies Record<AddonFacts["state"], Appearance>;

/** Labels for an add-on's `stage`. A stage that is not listed is capitalised: `pinned` becomes `Pinned`. */
const STAGE_LABELS: Readonly<Record<string, string>> = {
  "control-error": "Failed",
  "rolled-back": "Rolled back",
  "taking-over": "Taking over",
  hooks: "Running hooks",
};

/**
 * The label and colour of an add-on. The colour comes from its `state`, such as `ready` or `failed`.
 *
 * The label comes from its `stage`, which says why the running version is active, such as `pinned`. For the default stage,
 * `current`, the label shows the state instead. Unknown values from a newer Keelson release are used as the label.
 */
export function appearanceOfAddon(addon: AddonFacts): Appearance {
  const { state, stage = "current", versionPhase } = addon;
  const look = ADDON_STATES[state] ?? { tone: "quiet", label: state };
  if (stage === "current") return refined(look, addon);
  // The stage of a trial is `waiting`, which the rollout to the other nodes is.
  if (stage === "waiting" && versionPhase === "failed") return look;
  if (stage === "waiting" && versionPhase === "on-trial" && look !== STATES.failed)
    return { ...look, label: "On trial" };
  const label = STAGE_LABELS[stage] ?? stage.charAt(0).toUpperCase() + stage.slice(1);
  const isFailureHidden = look === STATES.failed && label !== look.label && stage !== "rolled-back";
  return { ...look, label: isFailureHidden ? `${label}, failed` : label };
}

/** A more exact label for the state of an add-on that follows its files. */
function refined(look: Appearance, addon: AddonFacts): Appearance {
  const { state, versionPhase, unproven, paused, held = 0, objects, converged, ready } = addon;
  if (look === STATES.failed) {
    const isOnlyHeld = held > 0 && state === "failed" && converged === objects && ready === objects;
    return isOnlyHeld && versionPhase !== "failed" ? { ...look, label: "Prune held" } : look;
  }
  if (paused) return STATES.paused;
  if (versionPhase === "rolling-out") return { tone: "busy", label: "Rolling out" };
  if (state !== "ready") return look;
  if (unproven) return { tone: "warn", label: "Ready, unproven" };
  return versionPhase === "watched" ? { ...look, label: "Ready, watched" } : look;
}

/**
 * The running version, as shown in a table; "" if the add-on has none. Falls back to the chart's version, because older
 * Keelson releases do not report `version`.
 */
export function shortVersion({
  chart,
  version = chart?.version,
  revision,
  objects,
}: Pick<AddonFacts, "chart" | "version" | "revision" | "objects">): string {
  return objects === 0 ? "" : (version ?? (revision === undefined ? "" : `revision ${revision}`));
}

/** Formats a chart like `coredns 1.46.2 (app 1.13.1)`. */
export function describeChart({ name, version, appVersion }: Chart): string {
  return `${name} ${version}${appVersion === undefined ? "" : ` (app ${appVersion})`}`;
}

/** The label and colour for each state, keyed by the state's name in the status ConfigMap. */
const LOOKS = {
  phase: PHASES,
  readiness: READINESS,
  object: { ...STATES, waiting: STATES.blocked },
};

/** The label and colour of a state in a status. An unknown state from a newer release is shown verbatim. */
export function appearanceOfState(of: "phase" | "readiness" | "object", state: string): Appearance {
  return new Map<string, Appearance>(Object.entries(LOOKS[of])).get(state) ?? { label: state, tone: "quiet" };
}

/** Formats a position as `dns.yaml:12`. Gives only the file if the line is unknown, and `-` if there is no file. */
export function formatPlace(place: { readonly file?: string | undefined; readonly line?: number | undefined }): string {
  if (place.file === undefined || place.file === "") return "-";
  return place.line === undefined || place.line === 0 ? place.file : `${place.file}:${place.line}`;
}
