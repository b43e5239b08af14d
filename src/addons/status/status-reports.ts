import type { Artifact } from "../../kubernetes/manifest/index.ts";
import type { ObjectRef } from "../../kubernetes/object/index.ts";
import type {
  DependencyReport,
  HeldReport,
  PinReport,
  ProblemReport,
  ReasonReport,
  StatusObject,
  UnreadyReport,
  UpgradeReport,
  VerdictReport,
} from "../explain/entries.ts";
import type { ChartVersion } from "../render/index.ts";
import type { Addon } from "../state/config-maps/addon.ts";
import type { PodFailure } from "../state/secret-storage/index.ts";
import type { PruneSettingsReport } from "./prune-settings.ts";
import type { OverridesReport } from "./status-overrides.ts";
import type { SourceReport } from "./status-sources.ts";
import type { WebhooksReport } from "./webhook-report.ts";

export type * from "../explain/entries.ts";

// The types of `keelson status` output and of the status ConfigMap.

/** Object counts by state or outcome. */
export type SummaryReport = Readonly<Record<string, number>>;

/** An OCI artifact that the configured tag points to, but that will not be fully applied without a user's action. */
export interface RejectedArtifact {
  readonly digest: string;
  readonly reason: string;
  /** The add-on that was rolled back. Absent if the whole artifact is rejected. */
  readonly addon?: string;
}

/**
 * An active pause: Keelson does not write to the target before `until`. Exactly one of `object`, `file` and `addon` is set.
 */
export interface PauseReport {
  readonly addon?: string;
  readonly object?: ObjectRef;
  readonly file?: string;
  /** RFC 3339. */
  readonly until: string;
  readonly by: string;
  /** When the pause was requested; RFC 3339. Absent if no time was stored. */
  readonly since?: string;
  readonly reason?: string;
}

/** A write to an object. */
export interface ChangeNote {
  /** RFC 3339. */
  readonly at: string;
  readonly object: ObjectRef;
  /** Outcome and reason. */
  readonly text: string;
}

/** A manual change that Keelson reverted, for `keelson override`. */
export interface RevertedDrift {
  /** RFC 3339. */
  readonly at: string;
  readonly object: ObjectRef;
  readonly apiVersion: string;
  /** The digest of the manifest that the object was reverted to. */
  readonly digest: string;
  /** The manual change as a JSON-encoded patch of that manifest. Only the Secret `keelson-reverted` has it, not the status. */
  readonly patch?: string;
}

/**
 * The state of a manifest file:
 * - `broken`: one of its documents is invalid.
 * - `failed`: an object cannot be applied, has a field manager conflict, or has failed in the cluster.
 * - `progressing`: some objects are not in sync yet.
 * - `waiting`: all objects are in sync, but not all are ready.
 * - `ready`: all objects are in sync and ready.
 */
export type FileState = "broken" | "failed" | "progressing" | "waiting" | "ready";

/** The status of one file in the directory. */
export interface FileStatus {
  /** The file's add-on, if known. */
  readonly addon?: string;
  readonly file: string;
  readonly state: FileState;
  readonly objects: number;
  /** The number of objects in sync. */
  readonly converged: number;
  /** The number of ready objects. */
  readonly ready: number;
  /** The first objects that are not ready. */
  readonly unready?: readonly UnreadyReport[];
  /** The last write to one of the file's objects. */
  readonly lastChange?: ChangeNote;
  /** The last write that reverted drift in one of the file's objects. */
  readonly lastDrift?: ChangeNote;
}

/** The status of one add-on. */
export interface AddonStatus extends Addon, ReasonReport {
  /** The most urgent state among the add-on's files, or `failed` if a deletion is blocked. */
  readonly state: FileState;
  /** Every object is in sync, no file has an error, and no deletion is blocked or waiting. */
  readonly asDeclared: boolean;
  /** Every object is ready. */
  readonly healthy: boolean;
  readonly objects: number;
  readonly converged: number;
  readonly ready: number;
  /** The source has another version of the add-on, which is not applied because it is waiting or has failed. */
  readonly pending?: true;
  /** The whole `pending` version is waiting or has failed, not only some of its objects. */
  readonly blocked?: true;
  /** Its version waits for evidence that it works. The status's `verdicts` say for which. */
  readonly unproven?: true;
  /** A write or a deletion waits for the end of a user's pause. */
  readonly paused?: true;
  /** Identifies the errors in the plain files of a broken or failed add-on. */
  readonly errorDigest?: string;
  /** The certificate that expires first, if it does so within 30 days: its object's kind and name, and the date in UTC. */
  readonly expiring?: { readonly object: string; readonly day: string };
  /** The Helm hook that the add-on is waiting for. */
  readonly hook?: ObjectRef;
  /**
   * How the Pods of a failed hook or of a rolled-back version exited. This is not stored in the status: the CLI or
   * dashboard reads it from a Secret.
   */
  readonly failedPods?: readonly PodFailure[];
  /** The new names of a renamed add-on. The add-ons with these names wait for its objects while it is pinned or paused. */
  readonly renamedTo?: readonly string[];
  /** The revision that the active version comes from. Absent if the active version comes from the source. */
  readonly revision?: number;
  /** The version that runs: the chart's, or else the one in the labels or images of the manifests. */
  readonly version?: string;
  /** The version that Keelson is to apply, if the workloads still have `version`, for example because they were rejected. */
  readonly nextVersion?: string;
  /** A workload of `version` could not be applied. */
  readonly incomplete?: true;
  /** Set while the add-on is not ready or has failed, if `keelson rollback` has an earlier version to return to. */
  readonly canRollBack?: true;
  /** The number of the add-on's objects whose deletion is blocked. */
  readonly held?: number;
  /** The chart of the add-on's active version. */
  readonly chart?: ChartVersion;
  /**
   * The chart in the source. Set only if that chart is not active because its upgrade is waiting, has failed or was rolled
   * back.
   */
  readonly nextChart?: ChartVersion;
  /** The Helm release that the source names with `spec.releaseName`. Absent if the release has the package's name. */
  readonly release?: { readonly name: string; readonly namespace: string };
  /**
   * Warnings about a patch that matches nothing, a certificate that expires soon, a chart that needs `keelson refresh`, a
   * stuck Pod, or an upgrade without automatic rollback.
   */
  readonly warnings?: readonly string[];
}

/** A compact entry for add-ons that have the same state and version. It omits their messages. */
export interface AddonGroup
  extends Pick<AddonStatus, "state" | "stage" | "asDeclared" | "healthy" | "pending" | "blocked" | "renamedTo">,
    Pick<AddonStatus, "version" | "chart" | "revision"> {
  /** One string for each add-on: `OBJECTS CONVERGED READY NAME`. */
  readonly addons: readonly string[];
}

/** Groups that fit only if they are compressed. */
export interface PackedAddonGroups {
  /** Empty, for readers that know only {@link AddonGroup}. */
  readonly addons: readonly [];
  /** The JSON of the groups, in gzip and base64. */
  readonly packed: string;
}

/** How the writer of a status was elected. */
export interface LeaderReport {
  /**
   * `follow`: the instance on the node of the leading kube-controller-manager is the leader. `lease`: Keelson uses its own
   * Lease. `always`: there is no election.
   */
  readonly election: "follow" | "lease" | "always";
  /** `NAMESPACE/NAME` of the Lease, if there is one. */
  readonly lease?: string;
  /** URL of the dashboard on the leader's host. */
  readonly dashboard?: string;
}

/** How many entries did not fit into the status. */
export interface LeftOutReport {
  readonly addons?: number;
  readonly files?: number;
  readonly objects?: number;
  readonly held?: number;
  readonly problems?: number;
}

/** The daemon's status: the content of `status.json` in the status ConfigMap. */
export interface StatusReport {
  /** Format of this record; readers ignore fields they do not know. */
  readonly version: 1;
  /** The name of the add-on set (`--set`); empty for the default set. */
  readonly set: string;
  /** The instance that wrote this status: `HOST_PID_START`. */
  readonly instance: string;
  /** The time at which this status was written; RFC 3339. */
  readonly updated: string;
  /** The source directory. */
  readonly path: string;
  /**
   * The directories that the desired objects were read from: the add-on directory, then each `--overrides`. Earlier
   * releases omit it.
   */
  readonly sources?: readonly SourceReport[];
  /** The OCI artifact that the desired objects came from. */
  readonly artifact?: Artifact;
  /**
   * The OCI artifacts that were published under the configured tag but are not applied, or are applied only in part. Each
   * has a reason: an invalid signature, invalid content, or a rollback.
   */
  readonly rejectedArtifacts?: readonly RejectedArtifact[];
  /** True if `asDeclared` is false only because the OCI tag cannot be checked. */
  readonly onlyCheckFails?: boolean;
  /** How the writer of this status was elected. Absent if a one-off run wrote the status. */
  readonly leader?: LeaderReport;
  /** The prune settings of the daemon. Absent after `apply`. */
  readonly prune?: PruneSettingsReport;
  /** The `--rollback-after` of the daemon, if it has one. */
  readonly rollbackAfterMs?: number;
  /**
   * Summarises `asDeclared` and `healthy`:
   * - `starting`: the cluster has not been read yet.
   * - `progressing`, `degraded`: not in sync.
   * - `paused`: in sync, except for paused objects.
   * - `unhealthy`: in sync, but not healthy.
   * - `converged`: in sync and healthy.
   */
  readonly phase: string;
  /** Every object is in sync, no file is invalid, and no deletion is blocked. */
  readonly asDeclared: boolean;
  /** Every object is ready. */
  readonly healthy: boolean;
  readonly message?: string;
  /** Object counts by state: `desired`, `converged`, `ready`, `failed`, `held`, … */
  readonly summary: SummaryReport;
  /** The last change of any object, including removed ones. */
  readonly lastChange?: ChangeNote;
  readonly lastDrift?: ChangeNote;
  /** The objects whose drift was reverted most recently: one entry per object, at most 20, newest first. */
  readonly reverted?: readonly RevertedDrift[];
  /** The last 20 changes, oldest first. `keelson audit` shows them when it runs on a machine without the audit journal. */
  readonly recent?: readonly ChangeNote[];
  /** The path of the audit journal on the machine of `instance`. Absent until that instance has written to the journal. */
  readonly journal?: string;
  /**
   * The add-ons, sorted by name. An add-on that was removed from the source is listed while its deletion is blocked or
   * waiting.
   */
  readonly addons?: readonly AddonStatus[];
  /** The add-ons that did not fit into `addons`. This field exists only in the ConfigMap: commands merge it into `addons`. */
  readonly moreAddons?: readonly (AddonGroup | PackedAddonGroups)[];
  /** The files, sorted by path. */
  readonly files?: readonly FileStatus[];
  /** Every object that is not in sync. */
  readonly objects: readonly StatusObject[];
  readonly held: HeldReport;
  readonly problems: readonly ProblemReport[];
  /**
   * The folders in `_environments` whose overrides apply to this cluster; may be empty. Absent only if the status is from a
   * Keelson release without this feature.
   */
  readonly environment?: readonly string[];
  /** Absent if there is neither `--overrides` nor an environment. */
  readonly overrides?: OverridesReport;
  /** The first few upgrades that are being monitored, to be rolled back automatically if they are unhealthy. */
  readonly upgrades?: readonly UpgradeReport[];
  /** The first active versions that have failed or are unproven. */
  readonly verdicts?: readonly VerdictReport[];
  /** The first few installations and upgrades that wait for a dependency. */
  readonly dependencies?: readonly DependencyReport[];
  /** The number of entries omitted from each list for lack of space. `summary` still counts everything. */
  readonly leftOut?: LeftOutReport;
  /** The generation of the accepted source. Absent in the status of a release that has no stored state. */
  readonly generation?: number;
  /** The number of the newest stored revision; absent if there is none yet. */
  readonly revision?: number;
  /** The active rollback that applies to all add-ons. */
  readonly hold?: PinReport;
  /** The rollbacks of single add-ons. */
  readonly pins?: readonly PinReport[];
  /**
   * A rollback imported from an older Keelson release. Until `keelson resume`, Keelson does not write to objects that
   * differ from the rollback's revision.
   */
  readonly suspended?: PinReport;
  /** The active pauses. */
  readonly pauses?: readonly PauseReport[];
  /** Absent if the set has no webhook configuration and no host-network DaemonSet. */
  readonly webhooks?: WebhooksReport;
  /** How to lift the unreachable webhooks that refuse Pods. Not stored: `keelson status` adds it. */
  readonly advice?: readonly string[];
}

/** Whether the daemon that wrote a status still runs. */
export interface DaemonReport {
  readonly state: "running" | "stopped" | "unknown";
  /** The evidence for that state. */
  readonly message: string;
}

/** A status as `keelson status` shows it: the stored report, and whether its daemon is running. */
export interface StatusView extends StatusReport {
  /** Why the leader cannot deliver a commit status or a message. Such an error changes no phase. */
  readonly deliveryErrors?: readonly string[];
  readonly daemon: DaemonReport;
  /** The kubeconfig context of the command that read the status, and the API server's address. */
  readonly clusterName?: string;
}
