import type { ManifestObject } from "../manifest/index.ts";
import type { Digest } from "../object/index.ts";
import type { ChartVersion, Expiry } from "../render/index.ts";
import type { InputParts } from "../source/index.ts";
import type { PackRef } from "./revision-index.ts";

/**
 * Everything that is stored about one package. Each update of the record is a single write, so a new leader can always
 * continue from the stored state.
 */
export interface PackageRecord<R = Render> {
  readonly name: string;
  /** The render (the package's rendered objects) that Keelson reconciles, unless the add-on is pinned to a stored revision. */
  readonly active?: R | undefined;
  /** The new render, which becomes active once its pre-install or pre-upgrade hooks have succeeded. */
  readonly next?: R | undefined;
  readonly run?: HookRun | undefined;
  /**
   * The chart's renders that were active before `active`, oldest first. An add-on that is pinned to a stored revision uses
   * one of these renders.
   */
  readonly earlier?: readonly EarlierRender[] | undefined;
  /** The most recent upgrades that were never applied, because a newer version superseded them. Oldest first. */
  readonly attempts?: readonly Attempt[] | undefined;
  /** The package is `Unmanaged`, so its objects are being orphaned. This continues even if the package's folder is removed. */
  readonly isOrphaning?: boolean | undefined;
  /** The package's `keelson.yaml` has `keelson.dev/prune: confirm`, or had it when the package was removed. */
  readonly confirmsRemoval?: boolean | undefined;
  /**
   * The package was uninstalled. An uninstall keeps volumes, and their data may need the chart's generated passwords. Those
   * passwords are in `active`, so `active` is kept too.
   */
  readonly isUninstalled?: boolean | undefined;
  /** The package is uninstalled, but some deletions are held. Its hook objects stay until those deletions are done. */
  readonly owesCleanup?: boolean | undefined;
  /**
   * The keys of the Secrets to keep although the chart no longer renders them. If an upgrade removes both a volume and a
   * Secret with a generated password, the password may still be needed to access the volume's data. See
   * `RenderDetails.generatedSecrets`.
   */
  readonly leftPasswords?: readonly string[] | undefined;
  /** The record's Secret was restored from a backup, and may be older than the objects. This flag is never stored. */
  readonly isRestored?: boolean | undefined;
  /**
   * For a record that was restored from a backup: when Keelson checked it against the live objects, in milliseconds since
   * the epoch.
   */
  readonly verifiedAt?: number | undefined;
  /** The package's objects have been applied, so the next change is an upgrade. */
  readonly isInstalled: boolean;
  /** Some post-install or post-upgrade hooks of the active render have not run yet. */
  readonly owesHooks?: boolean | undefined;
  /**
   * Keelson is taking over a Helm release: the active render was copied from that release. Helm still lists the release, and
   * Keelson has not applied anything yet.
   */
  readonly isMigrating?: boolean | undefined;
  /** The time of the last `keelson refresh` that was carried out. */
  readonly refreshed?: number | undefined;
  /**
   * Maps the digest of a package's files to an earlier digest (an alias) to use instead. For example, moving a value from a
   * values file to a ConfigMap changes the files, but not the merged chart values. Keelson treats this as the same version.
   * It keeps using the earlier digest, because pins, revisions and other nodes already refer to it.
   */
  readonly aliases?: Readonly<Record<Digest, Digest>> | undefined;
  /** The uid of the package's Namespace when its hooks last ran. */
  readonly namespaceUid?: string | undefined;
  /** The Namespace has this other uid now, and its objects were not restored. `doubt` is set if some of them were. */
  readonly lostNamespace?: { readonly uid: string; readonly doubt?: string | undefined } | undefined;
  /** The objects that the package's hooks may have left in the cluster. */
  readonly hookObjects?: readonly HookRef[] | undefined;
}

/**
 * A previously active render of the package, without its objects. They are loaded on demand from the Secrets that `pack`
 * refers to.
 */
export interface EarlierRender extends RenderDetails {
  readonly pack: PackRef;
  /**
   * The id that its objects had with the overrides applied, if any override changed them. It identifies the render in a
   * revision of an earlier Keelson release, which stores only the overridden objects.
   */
  readonly overriddenId?: Digest | undefined;
}

/** An upgrade whose pre-upgrade hooks did not succeed. */
export interface Attempt {
  /** The time at which a newer version replaced this upgrade, in milliseconds since the epoch. */
  readonly at: number;
  readonly chart?: ChartVersion | undefined;
  /** The error of the failed hook. Absent if the upgrade was abandoned without a hook failure. */
  readonly failure?: string | undefined;
}

/** A reference to an object that a hook creates. `namespace` is ignored for a cluster-scoped kind. */
export interface HookRef {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** The output of rendering a package. */
export interface Render extends RenderDetails {
  readonly objects: readonly ManifestObject[];
  readonly hooks: readonly ManifestObject[];
}

/** A render's metadata, without its objects. */
export interface RenderDetails {
  /** The package's folder, relative to the source directory. */
  readonly folder: string;
  /** The digest of the package's files and values that were rendered, or an alias of it: see `PackageRecord.aliases`. */
  readonly input: Digest;
  /** Like `input`, but computed after the chart values from all sources are merged. Default: `input`. */
  readonly merged?: Digest | undefined;
  /**
   * The id by which revisions refer to this render: the digest of the objects when they were first rendered, without their
   * `keelson.dev/masked` annotations. The id stays the same until the next upgrade, even if the objects change before then.
   */
  readonly id?: Digest | undefined;
  /** The digest of the secret values that were masked in the rendered objects. */
  readonly secrets?: Digest | undefined;
  /** The number of files in the package when it was rendered. */
  readonly files?: number | undefined;
  /**
   * How far this render's hooks had run when a newer version of the package interrupted them. The hooks resume if the
   * source returns to this version.
   */
  readonly progress?: HookRun | undefined;
  /**
   * The digest of the package's current files, computed the way older Keelson releases compute it. It is stored in case an
   * instance of an older release becomes the leader. Absent if an older release stored the render.
   */
  readonly legacyInput?: Digest | undefined;
  /** The package's `keelson.yaml` sets `hooks: Skip`. */
  readonly skipsHooks?: boolean | undefined;
  /** The package's `keelson.yaml` sets `mode: EnsureExists`. */
  readonly isEnsureExists?: boolean | undefined;
  /**
   * The render is an upgrade of an EnsureExists chart, so it has updated no object and run no hook. It keeps that mode until its
   * pre-upgrade hooks have run.
   */
  readonly owesUpgrade?: boolean | undefined;
  readonly namespace: string;
  readonly warnings?: readonly string[] | undefined;
  readonly chart?: ChartVersion | undefined;
  /**
   * The paths of the empty files in a chart, or among the inputs of a kustomization's generators. The paths have the same
   * form as in `ManifestObject.origin`.
   */
  readonly blank?: readonly string[] | undefined;
  /** The chart's rollback hooks, which Keelson never runs. Example entry: `pre-rollback Job undo`. */
  readonly rollbackHooks?: readonly string[] | undefined;
  /**
   * The Jobs that were already deleted when Keelson took over the Helm release, as `NAMESPACE/NAME`. They are assumed to
   * have succeeded, and do not run again.
   */
  readonly succeededJobs?: readonly string[] | undefined;
  readonly expiry?: Expiry | undefined;
  readonly isUpgrade?: boolean | undefined;
  /** The cluster's version and APIs when the chart was last rendered. Absent if the chart does not read the cluster. */
  readonly capabilities?: Capabilities | undefined;
  /**
   * The chart's Secrets that contain generated values, such as passwords, each as `Secret/NAMESPACE/NAME`. An uninstall
   * keeps these Secrets along with the volumes. Absent if the chart has no volumes, or if it is unknown which Secrets are
   * generated.
   */
  readonly generatedSecrets?: readonly string[] | undefined;
  /**
   * If true, objects that are missing from this render are not pruned until a user confirms their deletion. Set if they may
   * be missing for a reason other than a user's edit, for example because Keelson re-rendered the chart for changed cluster
   * APIs.
   */
  readonly holdsRemovals?: boolean | undefined;
  /**
   * Keelson re-rendered the chart without a user's edit, but left some of the differences unapplied. For example, applying
   * the new render would have replaced generated passwords. The user is told to run `keelson refresh`.
   */
  readonly needsRefresh?: boolean | undefined;
  /**
   * Set if this is not a real render, but a copy of the objects that were running before `keelson adopt` upgraded them. The
   * files and values that produced those objects are unknown. The value is the name of the Secret with the backup of the
   * Helm release, or `none` if there was no Helm release.
   */
  readonly adopted?: string | undefined;
  /**
   * One digest for each chart value, and one for the rest of the chart's input. A plan uses them to show which parts have
   * changed. Absent if an earlier Keelson release rendered the chart.
   */
  readonly parts?: InputParts | undefined;
  /**
   * The last known contents of the optional `valuesFrom` entries. Keelson keeps using these values if the Secret or
   * ConfigMap that provided them is deleted.
   */
  readonly optionalValues?: Readonly<Record<string, string>> | undefined;
}

/** The cluster properties that a chart can read through `.Capabilities`. */
export interface Capabilities {
  /** The Kubernetes version, such as `1.34`. */
  readonly version: string;
  /** A space-separated list of short hashes, one for each group/version/kind that the API server serves. */
  readonly apis: string;
  /**
   * The entries of `apis` that come from the chart's own CRDs, and were not served yet at the time of the render. Keelson
   * told Helm that they were served, because installing the chart adds them.
   */
  readonly promised?: string | undefined;
  /** Groups that discovery could not list. */
  readonly unavailable: readonly string[];
}

/** The hook events that Keelson runs. */
export type HookEvent = `${"pre" | "post"}-${"install" | "upgrade" | "delete"}`;

/** The progress of the hooks of one event. */
export interface HookRun {
  readonly id: string;
  readonly event: HookEvent;
  /** How many hooks have succeeded. */
  readonly done: number;
  /**
   * The start time of the current hook's attempt, in milliseconds since the epoch. Stored before the hook's object is
   * created.
   */
  readonly startedAt?: number | undefined;
  /** The last observed state of the current hook's Pod. */
  readonly pod?: "started" | "unschedulable" | undefined;
  /** The number of times that the current hook has failed. */
  readonly failures: number;
  /** The current hook's last failure. Kept until a retry has ended. */
  readonly failure?: HookFailure | undefined;
}

/** The failure of a hook. Times are milliseconds since the epoch. */
export interface HookFailure {
  readonly message: string;
  readonly retryAt: number;
  /** The time of the last `keelson retry` before the failure. A later `keelson retry` ends the back-off. */
  readonly retry?: number | undefined;
}
