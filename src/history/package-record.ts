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
  /** The most recent upgrades that a newer version replaced before their objects were applied, oldest first. */
  readonly attempts?: readonly Attempt[] | undefined;
  /** The package is `Unmanaged`, so its objects are being orphaned. This continues even if the package's folder is removed. */
  readonly isOrphaning?: boolean | undefined;
  /** The package was uninstalled. `active` is kept because it has the passwords for the remaining volumes. */
  readonly isUninstalled?: boolean | undefined;
  /** The record's Secret was restored from a backup, and may be older than the objects. This flag is never stored. */
  readonly isRestored?: boolean | undefined;
  /** The time at which a restored record was verified against the live objects, in milliseconds since the epoch. */
  readonly verifiedAt?: number | undefined;
  /** The package's objects have been applied, so the next change is an upgrade. */
  readonly isInstalled: boolean;
  /** Some post-install or post-upgrade hooks of the active render have not run yet. */
  readonly owesHooks?: boolean | undefined;
  /** The active render was taken from a Helm release that Helm still lists. Keelson has not applied anything yet. */
  readonly isMigrating?: boolean | undefined;
  /** The time of the last `keelson refresh` that was carried out. */
  readonly refreshed?: number | undefined;
  /**
   * Maps an input digest to an alias that is used in its place. Different files can merge to the same input. The alias is
   * the digest under which pins, revisions and other nodes already know that merged input.
   */
  readonly aliases?: Readonly<Record<Digest, Digest>> | undefined;
  /** The uid of the package's Namespace when its hooks last ran. */
  readonly namespaceUid?: string | undefined;
  /** The objects that the package's hooks may have left in the cluster. */
  readonly hookObjects?: readonly HookRef[] | undefined;
}

/** A previously active render. Its objects are loaded from `pack` only when they are needed. */
export interface EarlierRender extends RenderDetails {
  readonly pack: PackRef;
}

/** An upgrade whose pre hooks did not succeed. */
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
  /** The digest of the input that was rendered, or the alias of that digest: see `PackageRecord.aliases`. */
  readonly input: Digest;
  /** The digest of the input after merging the values from all sources. Default: `input`. */
  readonly merged?: Digest | undefined;
  /**
   * Identifies the render in revisions. It is the digest of the objects as they were first rendered, and stays the same
   * after edits that do not trigger an upgrade.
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
   * The digest of the current files, computed as older Keelson releases do. It is stored in case an older release becomes
   * the leader. Absent if an older release stored the render.
   */
  readonly legacyInput?: Digest | undefined;
  /** The package's descriptor sets `hooks: Skip`. */
  readonly skipsHooks?: boolean | undefined;
  /** The package's descriptor sets `mode: EnsureExists`. */
  readonly isEnsureExists?: boolean | undefined;
  readonly namespace: string;
  readonly warnings?: readonly string[] | undefined;
  readonly chart?: ChartVersion | undefined;
  /** The paths of the chart's empty files, in the same form as the file paths in `ManifestObject.origin`. */
  readonly blank?: readonly string[] | undefined;
  /** The chart's rollback hooks, which never run: `pre-rollback Job undo`. */
  readonly rollbackHooks?: readonly string[] | undefined;
  /** The Jobs that were already deleted when Keelson took over the release, as `NAMESPACE/NAME`. They do not run again. */
  readonly succeededJobs?: readonly string[] | undefined;
  readonly expiry?: Expiry | undefined;
  readonly isUpgrade?: boolean | undefined;
  /** The cluster's version and APIs when the chart was last rendered. Absent if the chart does not read the cluster. */
  readonly capabilities?: Capabilities | undefined;
  /** The keys of the chart's Secrets with generated values. Absent if the chart has no volumes, or if the keys are unknown. */
  readonly generatedSecrets?: readonly string[] | undefined;
  /** Keelson re-rendered the chart without a user's edit, and the result omits some objects. Their prune is held. */
  readonly holdsRemovals?: boolean | undefined;
  /**
   * Keelson re-rendered the chart without a user's edit, but did not apply the result, because that would have replaced
   * generated values.
   */
  readonly needsRefresh?: boolean | undefined;
  /**
   * The parts of the input, so that a plan can show which parts changed. Absent if an earlier Keelson release made the
   * render.
   */
  readonly parts?: InputParts | undefined;
  /** The contents of the optional `valuesFrom` entries. They stay in use if the referenced objects disappear. */
  readonly optionalValues?: Readonly<Record<string, string>> | undefined;
}

/** The cluster properties that a chart can read through `.Capabilities`. */
export interface Capabilities {
  /** The Kubernetes version, such as `1.34`. */
  readonly version: string;
  /** A short hash of each served group, version and kind, separated by spaces. */
  readonly apis: string;
  /** The entries of `apis` that the chart's own CRDs add, and that were not served yet at the time of the render. */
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
