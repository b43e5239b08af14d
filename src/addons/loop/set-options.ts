// The options that a command passes to the reconcile loop, and that the loop passes to its components.
import type { Clock, Watchdog } from "../../base/async/index.ts";
import type { ChangeLog, Logger } from "../../base/log/index.ts";
import type { EngineListener, EngineOptions, EngineStatus, PrunePolicy, SetRemark } from "../../engine/index.ts";
import type { Journal } from "../../engine/journal/index.ts";
import type { KubeClient } from "../../kubernetes/client/index.ts";
import type { Term } from "../../kubernetes/runtime/index.ts";
import type { AddonSnapshot } from "../desired/source-reader.ts";
import type { PackageRenderSettings } from "../render/index.ts";
import type { Source } from "../source/index.ts";
import type { OwnConfigMap } from "../state/config-maps/own-config-map.ts";
import type { SavedState } from "../state/config-maps/saved-state.ts";
import type { FormerState } from "../state/migration/former-home.ts";
import type { Stages } from "../status/stages.ts";
import type { LeaderReport, StatusReport } from "../status/status-reports.ts";
import type { Entry } from "./journal-entries.ts";

/** The settings for managing one set of add-ons. */
export interface SetOptions {
  /** The source directory's path, as shown in messages. */
  readonly path: string;
  /** A name for the source, if its path is not stable; default: the path. */
  readonly source?: string | undefined;
  /** The name of the set; "" for the default one. */
  readonly set: string;
  /** `--environment`. Default: the environment that is stored in the cluster. */
  readonly environment?: readonly string[] | undefined;
  /** The host or Pod in which this process runs. */
  readonly host?: string | undefined;
  /** The host or Pod whose directory is the source. Omitted without leader election. */
  readonly node?: string | undefined;
  readonly isPod?: boolean | undefined;
  /** See `NodeEntriesPorts.access`. Default: `join`, or `read` for a plan. */
  readonly nodeAccess?: "join" | "update" | "read";
  /**
   * True if all nodes pull the same remote source. Keelson then does not check whether another node has newer files. A
   * node's copy can still be outdated until its next poll.
   */
  readonly isRemote?: boolean;
  /** Unique to this process. */
  readonly instance: string;
  readonly prune: PrunePolicy;
  /**
   * Set by a plan that predicts what a daemon will do. If `--overrides` is omitted, the plan then uses the overrides stored
   * in the cluster instead of treating them as missing.
   */
  readonly usesStoredOverrides?: boolean | undefined;
  /** How Helm and kustomize are run. */
  readonly render?: PackageRenderSettings;
  /** See `SetIdentity.assumesReady`. */
  readonly assumesReady?: boolean;
  /**
   * The check interval: the longest delay between retries of an API request (default: a minute), and how long a daemon waits
   * before it deletes plain data (default: not at all).
   */
  readonly intervalMs?: number;
  /** True if leader election is off. Other running daemons are then detected by a liveness check: see `state/config-maps/guard.ts`. */
  readonly isUnelected: boolean;
  /** Whether the add-ons wait until every admission-control manifest has been applied successfully. */
  readonly admissionWait: boolean;
  /** The namespace for revisions, and how many are kept. No revisions are stored if this is omitted or `limit` is 0. */
  readonly revisions?: { readonly namespace: string; readonly limit: number };
  /** `--rollback-after`. Default 0: only add-ons annotated with `keelson.dev/rollback-after` are rolled back automatically. */
  readonly rollbackAfterMs?: number;
  /** `--commit-status-stable`. Undefined if this process sets no commit statuses. */
  readonly stableMs?: number | undefined;
  /** The name and version of this program, for the ApplySet's tooling annotation. Omitted if no ApplySet is used. */
  readonly tooling?: string | undefined;
}

/** The external dependencies for managing one set of add-ons. */
export interface SetPorts {
  /** The daemon's client is fenced: it writes only during a leadership term. */
  readonly client: KubeClient;
  /** The client for recording a node's directory digest, which is the only write that followers make. Default: `client`. */
  readonly noteClient?: KubeClient;
  readonly clock: Clock;
  readonly log: Logger;
  readonly changeLog: ChangeLog;
  readonly source: Pick<Source, "scanNow" | "select" | "history">;
  readonly journal?: Pick<Journal, "append" | "flush" | "state"> | undefined;
  readonly watchdog?: Watchdog | undefined;
  /** Whether the API server responded to the last request. */
  readonly health?: { readonly isAnswering: boolean; readonly unansweredAt?: number | undefined };
}

/**
 * The command that runs the reconcile loop. The daemon runs it indefinitely, `apply` runs it until no work is left, and
 * `plan` runs it once without writing.
 */
export type LoopMode = "daemon" | "apply" | "apply --wait" | "plan";

/** The callbacks and state that the reconcile loop passes to its components. */
export interface PartsContext {
  readonly mode: LoopMode;
  /** True if the loop executes a saved plan. Only the renders in that plan are allowed then. */
  readonly isBound: boolean;
  readonly state: SavedState | undefined;
  readonly former: FormerState | undefined;
  readonly engine: Pick<EngineOptions, "admit" | "selfCheckMs"> & { readonly listener: EngineListener };
  /** Appends an entry to the audit journal during a leadership term. */
  readonly note: (entry: Entry) => void;
  /** The current leadership term; undefined unless this process is the leader. */
  readonly term: () => Term | undefined;
  /** Called when the view has a new reading of the source. */
  readonly onSource: () => void;
  readonly onRollback: (addon: string, cause: string) => void;
  /** Called when a change of the state waits to be stored. */
  readonly onEdit: () => void;
  /** Called when the time of a pause is over. */
  readonly onExpiry: () => void;
  /** Called when an input of the decisions has changed. `isUrgent` asks for the status to be written soon. */
  readonly onChange: (isUrgent?: boolean) => void;
  readonly signal: AbortSignal;
}

/** Observes a loop, for logs, metrics or the dashboard. Called synchronously; must not throw. */
export interface LoopListener {
  readonly engine: EngineListener;
  /** Called with new files, and whenever a report is computed from them. */
  onDirectory?(directory: AddonSnapshot): void;
  onDeclared?(remarks: readonly SetRemark[]): void;
  onRollback?(addon: string, cause: string): void;
  /** Called with the engine's status whenever a report is computed from it. */
  onEngineStatus?(status: EngineStatus): void;
  /** Called with the stages of the add-ons whenever a report is computed from them. */
  onStages?(stages: Stages): void;
  /** Called just before a report is written. */
  onReport?(report: StatusReport): void;
}

/** How a loop is run. */
export interface LoopOptions extends SetOptions, Pick<EngineOptions, "admit"> {
  readonly mode: LoopMode;
  readonly listener: LoopListener;
  /** True if the loop executes a saved plan. Only the renders in that plan are allowed then. */
  readonly isBound?: boolean;
  /** How a daemon was elected, for the status. */
  readonly leader?: LeaderReport | undefined;
  /** The status ConfigMap at the start. */
  readonly stored: OwnConfigMap | undefined;
  /** The state that an earlier release has in kube-system, if it is not imported yet. */
  readonly former?: FormerState | undefined;
}
