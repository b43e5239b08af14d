/**
 * Request and response types of the JSON routes under `/api/v1`. Has no imports, so that `ui/` can share it. Times are
 * RFC 3339 strings. Secret values are already masked.
 */

/** Identifies one object. `namespace` is "" for cluster-scoped objects, and `group` is "" for the core group. */
export interface ObjectName {
  readonly group: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** The state of the whole set. `unhealthy` means in sync but not healthy; `converged` means in sync and healthy. */
export type PhaseView = "starting" | "waiting" | "progressing" | "degraded" | "unhealthy" | "converged" | "paused";

/**
 * An object's sync state. The less obvious ones:
 * - `converged`: in sync.
 * - `blocked`: waits for something else.
 * - `fighting`: has a field manager conflict.
 * - `paused`: a user has paused its reconciliation.
 * - `held`: its prune needs confirmation.
 * - `kept`: a prune rule protects it.
 * - `leaving`: will be deleted soon.
 */
export type ObjectState = (typeof OBJECT_STATES)[number];

/** Ordered by urgency, most urgent first. */
export const OBJECT_STATES = [
  "failed",
  "fighting",
  "blocked",
  "held",
  "pending",
  "leaving",
  "paused",
  "kept",
  "converged",
] as const;

/** The object's readiness, as in kstatus. `Unknown` until it has been observed. */
export type ReadinessView = "Current" | "InProgress" | "Failed" | "Terminating" | "NotFound" | "Unknown";

/** One row of the objects page. */
export interface ObjectRowView extends ObjectName {
  /** Identifies the object in this API. */
  readonly key: string;
  /** `Reconcile` or `EnsureExists`; absent if the object is not in the source. */
  readonly mode?: string;
  readonly state: ObjectState;
  readonly readiness: ReadinessView;
  /** Explains the state or the readiness, if there is an explanation. */
  readonly message?: string;
  /** `calico`, `dns/` or `web.yaml`. */
  readonly addon?: string;
  /** Path relative to the directory. */
  readonly file?: string;
  /** 1-based. */
  readonly line?: number;
}

/** An object that needs attention. */
export interface AttentionRow extends ObjectRowView {
  /** Whether its kind runs Pods. If so, `pods?key=` shows why it is not ready. */
  readonly hasPods: boolean;
  /** Since when writes to it have failed; absent if they have not, or if the time is unknown. */
  readonly since?: string;
}

/** An error in the files or the settings. */
export interface ProblemView {
  readonly addon?: string;
  /** "" if the problem is not in a file. */
  readonly file: string;
  /** 1-based; 0 for the whole file. */
  readonly line: number;
  readonly message: string;
}

/** An object that was removed from the source but is not pruned. */
export interface HeldObjectView extends ObjectName {
  readonly key: string;
  readonly uid: string;
  readonly reason: string;
  /** Whether a confirmation would delete it. */
  readonly confirmable: boolean;
  /** Informational only: Keelson would never delete it without a confirmation. */
  readonly leftOver?: true;
  /** Keelson never applied it. */
  readonly foreign?: true;
}

/** The held prunes. `digest` identifies exactly the confirmable objects, and is absent if there are none. */
export interface HeldList {
  readonly digest?: string;
  /** Confirms the foreign objects; `digest` covers them only if there are no others. */
  readonly foreignDigest?: string;
  /** CRD changes that would drop stored values. */
  readonly changes?: readonly { readonly name: string; readonly reason: string; readonly digest: string }[];
  readonly objects: readonly HeldObjectView[];
  /** Why the set's own objects, and those that Keelson never applied, are not deleted. */
  readonly reasons?: readonly RemovalReasonView[];
  readonly foreignReasons?: readonly RemovalReasonView[];
  /** The total number of confirmable objects; `objects` may be truncated. */
  readonly confirmable: number;
}

/** One reason why removed objects are not deleted, with those objects by outcome. */
export interface RemovalReasonView {
  readonly cause: string;
  readonly remedy?: string;
  readonly isWarning: boolean;
  readonly outcomes: readonly {
    readonly outcome: "stays" | "confirm" | "delete";
    readonly label: string;
    /** An entry without a key counts several objects. */
    readonly objects: readonly { readonly name: string; readonly key?: string }[];
    readonly more: number;
  }[];
}

/** One field that differs. `before` is absent if the field was added, and `after` if it was removed. */
export interface FieldChangeView {
  readonly path: string;
  readonly before?: string;
  readonly after?: string;
  /** The field manager that set the other value, if known. */
  readonly manager?: string;
}

/** An event of an object, or a user's action. */
export interface TimelineEntry {
  /** Increasing, and unique within one run of the daemon. A repeated event keeps its id and replaces the old entry. */
  readonly id: number;
  readonly at: string;
  /** How often it has happened, and since when; absent if it happened once. */
  readonly repeated?: { readonly times: number; readonly since: string };
  /** The object; absent if the entry is about the whole set. */
  readonly key?: string;
  readonly object?: ObjectName;
  /**
   * - `drift`: another client changed the object, and Keelson reverted the change.
   * - `write`: it was written for another reason, such as a changed file or a missing object.
   * - `failed`: a write was rejected.
   * - `action`: a user requested an action.
   */
  readonly kind: "drift" | "write" | "failed" | "action";
  /** `created`, `configured`, `deleted`, `released`, `failed`; the action's name for an action. */
  readonly outcome: string;
  /** A human-readable reason. */
  readonly reason: string;
  /** The field managers that caused the drift, or the user who requested the action. */
  readonly authors: readonly string[];
  readonly changes: readonly FieldChangeView[];
  readonly file?: string;
  readonly line?: number;
  /** Milliseconds from the first request to the last response. */
  readonly ms?: number;
}

/** A pause: drift of the target is not reverted until the given time. */
export interface PauseView {
  readonly target: PauseTargetView;
  readonly until: string;
  readonly by?: string;
  readonly reason?: string;
}

/** One object by its key, or all objects of an add-on or a file. */
export type PauseTargetView =
  | { readonly kind: "addon"; readonly addon: string }
  | { readonly kind: "object"; readonly key: string }
  | { readonly kind: "file"; readonly file: string };

/** A pin: the set or add-on stays at a revision, and changes in the source are not applied. */
export interface HoldView {
  /** Absent if the whole set is pinned. */
  readonly addon?: string;
  readonly revision: number;
  readonly since?: string;
  readonly by?: string;
  readonly reason?: string;
  /** The number of objects that differ between the source and the revision; absent if unknown. */
  readonly waiting?: number;
  /** Keelson rolled an unhealthy upgrade back. */
  readonly automatic?: true;
}

/** The state of leader election. */
export interface LeaderView {
  /** This instance's role. */
  readonly kind: "leading" | "following" | "unknown";
  /** The Lease's `holderIdentity`; absent if there is no leader. */
  readonly holder?: string;
  readonly reason?: string;
}

/** Object counts by state. `ready` and `notReady` count by readiness. */
export interface Counts {
  readonly desired: number;
  readonly converged: number;
  readonly pending: number;
  readonly failed: number;
  readonly blocked: number;
  readonly fighting: number;
  readonly paused: number;
  /** Prunes that wait for a confirmation. */
  readonly held: number;
  /** Kept by a rule, not confirmable. */
  readonly kept: number;
  readonly ready: number;
  readonly notReady: number;
}

/** Identifies the cluster. */
export interface ClusterName {
  /** The display name; "" if it is not set. */
  readonly name: string;
  /** The context of the daemon's kubeconfig; "" if there is none. */
  readonly context: string;
  /** URL of the API server, as the daemon reaches it. */
  readonly server: string;
  /** As `--environment` names it; absent if there is none. */
  readonly environment?: string;
}

/** The OCI artifact that files came from. */
export interface ArtifactView {
  readonly digest: string;
  readonly revision?: string | undefined;
  readonly source?: string | undefined;
}

/** The overview page. */
export interface Overview {
  readonly cluster: ClusterName;
  /** The controllers that run in this process and have dashboard pages. */
  readonly controllers: readonly ("addon" | "sriov")[];
  readonly version: string;
  /** The set's name; "" for the default set. */
  readonly set: string;
  /** The source directory. */
  readonly path: string;
  readonly artifact?: ArtifactView;
  readonly instance: string;
  readonly now: string;
  readonly phase: PhaseView;
  /** Every object is in sync, no file is invalid, and no prune is held. */
  readonly asDeclared: boolean;
  /** Every declared object is ready. */
  readonly healthy: boolean;
  /** When this instance first observed the current phase. */
  readonly since: string;
  readonly isReachable: boolean;
  readonly leader: LeaderView;
  /** The newest revision; absent if none is stored. */
  readonly revision?: Pick<RevisionView, "revision"> & Partial<RevisionView>;
  readonly hold?: HoldView;
  readonly pins?: readonly HoldView[];
  readonly pauses: readonly PauseView[];
  readonly counts: Counts;
  /** Absent before the cluster has responded. */
  readonly addons?: AddonsSummary;
  readonly problems: readonly ProblemView[];
  readonly held: HeldList;
  /** Workloads that are not ready, objects that are out of sync, then other unready objects; the first 20. */
  readonly attention: readonly AttentionRow[];
  /** Newest first; the last 12. */
  readonly recent: readonly TimelineEntry[];
}

/** Fields of a chart's Chart.yaml. */
export interface ChartView {
  readonly name: string;
  readonly version: string;
  readonly appVersion?: string;
}

/** An entry of `addons` in `keelson status -o json`. */
export interface AddonStatusView {
  readonly name: string;
  readonly kind: "package" | "folder" | "file";
  readonly state: "broken" | "failed" | "progressing" | "waiting" | "ready";
  /** Why its version is active. */
  readonly stage?: string;
  readonly asDeclared: boolean;
  readonly healthy: boolean;
  readonly objects: number;
  readonly converged: number;
  readonly ready: number;
  /** The revision that its active version comes from, if that is not the source. */
  readonly revision?: number;
  /** The chart's version, or else the version found in its manifests. */
  readonly version?: string;
  /** How many of its prunes are held. */
  readonly held?: number;
  readonly chart?: ChartView;
  /** The source's chart, if it is not the active one. */
  readonly nextChart?: ChartView;
}

/** One reason why an add-on is not in sync and ready. */
export interface CauseText {
  readonly kind: "error" | "hook" | "dependency" | "rollback" | "held" | "object" | "stage";
  readonly title: string;
  /** The error or reason; may be empty. */
  readonly detail: string;
  readonly file?: string;
  /** 1-based; 0 for the whole file. */
  readonly line?: number;
  readonly since?: string;
}

/** The add-ons that are in one state. */
export interface AddonGroup {
  readonly look: Look;
  readonly count: number;
  /** The first few. */
  readonly names: readonly string[];
}

/** The add-ons on the overview. */
export interface AddonsSummary {
  readonly count: number;
  /** In sync and ready. */
  readonly ready: number;
  /** All but those that are ready in the source's version; failures first. */
  readonly groups: readonly AddonGroup[];
  /** The first 30 whose first cause is not a single object. */
  readonly troubled: readonly { readonly status: AddonStatusView; readonly cause: CauseText }[];
}

/** Green, blue, yellow, red, purple or grey. The dashboard also gives each a shape. */
export type Tone = "good" | "busy" | "warn" | "bad" | "hold" | "quiet";

/** How a state is shown. */
export interface Look {
  readonly tone: Tone;
  readonly label: string;
}

/** The status of one source file, or of a group of files. */
export interface AddonFile {
  /** Relative to the directory; `dns/` for a folder. */
  readonly path: string;
  readonly objects: number;
  /** Its state in the status, mapped to an object state: `failed`, `pending` or `converged`. */
  readonly state: ObjectState;
  readonly readiness: ReadinessView;
  /** The number of its objects in each state. */
  readonly states: Readonly<Partial<Record<ObjectState, number>>>;
  /** The number of ready objects. */
  readonly ready: number;
  /** The first reason why it is not in sync and ready. */
  readonly message?: string;
  readonly problems: readonly ProblemView[];
  /** A pause that covers the whole file. */
  readonly pause?: PauseView;
}

/** One field of a live object. */
export interface FieldView {
  /** `spec.template.spec.containers[name=dns].image` */
  readonly path: string;
  /** The live value as JSON or text, truncated if it is long. */
  readonly value: string;
  /** Its field managers, with Keelson first. Empty if the API server defaulted the field. */
  readonly owners: readonly FieldOwnerView[];
  readonly isOurs: boolean;
}

/** A field that an override changes. `file` and `line` name the override, and `before` is the add-on's own value. */
export interface OverriddenView extends FieldChangeView {
  readonly file: string;
  readonly line: number;
}

/** One owner of a field. */
export interface FieldOwnerView {
  readonly manager: string;
  readonly operation: string;
  readonly subresource?: string;
  readonly time?: string;
  readonly isUs: boolean;
}

/** An object's manifest and its location in the source. */
export interface ManifestView {
  readonly file: string;
  readonly line: number;
  /** The document as YAML, with Secret values masked, and truncated if it is very long. */
  readonly text: string;
}

/** One object, in full. */
export interface ObjectDetail {
  readonly row: ObjectRowView;
  readonly apiVersion?: string;
  readonly uid?: string;
  readonly created?: string;
  /** Whether the object is in the cluster. If it could not be read, this is `unknown` and `liveMessage` says why. */
  readonly live: "present" | "absent" | "unknown";
  readonly liveMessage?: string;
  /** The live object's leaf fields, sorted by path; at most 2,000. */
  readonly fields: readonly FieldView[];
  /** The number of omitted fields. */
  readonly moreFields: number;
  readonly manifest?: ManifestView;
  /** The fields of the manifest that overrides change; absent if there are none. */
  readonly overridden?: readonly OverriddenView[];
  /** Whether it is of a kind that runs Pods (`pods?key=`). */
  readonly hasPods: boolean;
  /** Newest first. */
  readonly timeline: readonly TimelineEntry[];
  readonly pause?: PauseView;
}

/** One revision of the set. */
export interface RevisionView {
  readonly revision: number;
  readonly at: string;
  readonly cause: string;
  readonly objects: number;
  readonly added: number;
  readonly changed: number;
  readonly removed: number;
  /** `applied`, `partial`, …; absent if no result was recorded. */
  readonly result?: string;
  readonly artifact?: ArtifactView;
  /** In the history of one add-on: the version of its chart. */
  readonly version?: string;
  /** The add-ons whose version in this revision was rolled back automatically. */
  readonly rejected?: readonly string[];
}

/** The history page. */
export interface Revisions {
  /** Newest first. */
  readonly revisions: readonly RevisionView[];
  readonly hold?: HoldView;
  readonly pins?: readonly HoldView[];
  /** The default target of a rollback. Never a version that was rolled back automatically. */
  readonly previous?: number;
  /** Why the history is unavailable; absent if it is available. */
  readonly unavailable?: string;
}

/** How one object differs between two revisions. */
export interface ObjectDiff {
  readonly object: ObjectName;
  readonly change: "added" | "changed" | "removed";
  readonly changes: readonly FieldChangeView[];
}

/** How two revisions differ. */
export interface RevisionDiff {
  readonly from: number;
  readonly to: number;
  readonly objects: readonly ObjectDiff[];
  /** CRDs that a rollback leaves at their newest version. */
  readonly keptCrds?: readonly string[];
  /** In the preview of a rollback: the hooks that Helm would run. */
  readonly skippedHooks?: readonly string[];
  /** The number of omitted objects. */
  readonly more: number;
}

/** The body of every error response. */
export interface ErrorView {
  readonly error: string;
}

/** One server-sent event. `event:` carries the kind, and `data:` the other fields as JSON. */
export type LiveEvent =
  | { readonly kind: "hello"; readonly instance: string }
  | { readonly kind: "overview"; readonly overview: Overview }
  | { readonly kind: "rows"; readonly changed: readonly ObjectRowView[]; readonly removed: readonly string[] }
  /** Too many rows have changed: the client must fetch the list again. */
  | { readonly kind: "reload" }
  | { readonly kind: "timeline"; readonly entry: TimelineEntry };
