import type { ManifestObject } from "../manifest/index.ts";
import type { Digest } from "../object/index.ts";
import type { ChartVersion, Expiry } from "../render/index.ts";
import type { InputParts } from "../source/index.ts";
import type { PackRef } from "./revision-index.ts";

/**
 * Everything that is stored about one package. Each change is a single write, so a new leader can continue from any stored
 * state.
 */
export interface PackageRecord<R = Render> {
  readonly name: string;
  /** The render that is reconciled, unless the add-on runs from a stored revision. */
  readonly active?: R | undefined;
  /** The render that waits for its pre hooks. */
  readonly next?: R | undefined;
  readonly run?: HookRun | undefined;
  /**
   * The chart's renders that were active before `active`, oldest first. An add-on that runs from a stored revision uses one
   * of these renders.
   */
  readonly earlier?: readonly EarlierRender[] | undefined;
  /** The last upgrades that were replaced before their objects were applied, oldest first. */
  readonly attempts?: readonly Attempt[] | undefined;
  /** The package is `Unmanaged`. Its objects are orphaned, even if its folder is removed before that has finished. */
  readonly isOrphaning?: boolean | undefined;
  /** The package was uninstalled. `active` is kept because it has the passwords for the remaining volumes. */
  readonly isUninstalled?: boolean | undefined;
  /** The record's Secret was restored from a backup, and may be older than the objects. This flag is never stored. */
  readonly isRestored?: boolean | undefined;
  /** When a restored record was found to match the objects, in milliseconds since the epoch. */
  readonly verifiedAt?: number | undefined;
  /** The package's objects have been applied, so the next change is an upgrade. */
  readonly isInstalled: boolean;
  /** The post hooks of the active render have not all run. */
  readonly owesHooks?: boolean | undefined;
  /** The active render was taken from a Helm release that Helm still lists. Keelson has not applied anything yet. */
  readonly isMigrating?: boolean | undefined;
  /** The time of the last `keelson refresh` that was carried out. */
  readonly refreshed?: number | undefined;
  /**
   * Maps an input digest to its alias. The alias is the digest that pins, revisions and other nodes already use for the
   * same merged input.
   */
  readonly aliases?: Readonly<Record<Digest, Digest>> | undefined;
  /** The uid of the package's Namespace when its hooks last ran. */
  readonly namespaceUid?: string | undefined;
  /** The objects that the package's hooks may have left in the cluster. */
  readonly hookObjects?: readonly HookRef[] | undefined;
}

/** A render whose objects stay in its pack until they are needed. */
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

/** Names the object of a hook. `namespace` is ignored for a cluster-scoped kind. */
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
  /** The package's folder, relative to the directory. */
  readonly folder: string;
  /** The digest of the input that was rendered, or the alias of that digest: see `PackageRecord.aliases`. */
  readonly input: Digest;
  /** The digest of the input after merging the values from all sources. Default: `input`. */
  readonly merged?: Digest | undefined;
  /**
   * Identifies the render in revisions. It is the digest of the objects as they were first rendered, and does not change
   * with edits that need no upgrade.
   */
  readonly id?: Digest | undefined;
  /** The digest of the secret values that were masked in the rendered objects. */
  readonly secrets?: Digest | undefined;
  /** The number of files in the package when it was rendered. */
  readonly files?: number | undefined;
  /** The progress of hooks that a newer input interrupted. They resume if the source returns to this render's input. */
  readonly progress?: HookRun | undefined;
  /**
   * The digest of the current files, computed as older Keelson releases do. It is stored in case an older release becomes
   * the leader. Absent if an older release stored the render.
   */
  readonly legacyInput?: Digest | undefined;
  /** `hooks: Skip` */
  readonly skipsHooks?: boolean | undefined;
  /** `mode: EnsureExists` */
  readonly isEnsureExists?: boolean | undefined;
  readonly namespace: string;
  readonly warnings?: readonly string[] | undefined;
  readonly chart?: ChartVersion | undefined;
  /** The chart's zero-length files, with the paths used in object origins. */
  readonly blank?: readonly string[] | undefined;
  /** The chart's rollback hooks, which never run: `pre-rollback Job undo`. */
  readonly rollbackHooks?: readonly string[] | undefined;
  /** The Jobs that were already deleted when Keelson took over the release, as `NAMESPACE/NAME`. They do not run again. */
  readonly succeededJobs?: readonly string[] | undefined;
  readonly expiry?: Expiry | undefined;
  readonly isUpgrade?: boolean | undefined;
  /** The cluster that the chart was last rendered for. Absent if the chart does not read the cluster. */
  readonly capabilities?: Capabilities | undefined;
  /** The keys of the chart's Secrets with generated values. Absent if the chart has no volumes, or if the keys are unknown. */
  readonly generatedSecrets?: readonly string[] | undefined;
  /** An automatic render dropped some objects, so their prune is held. */
  readonly holdsRemovals?: boolean | undefined;
  /** An automatic render was not applied, because it would have replaced generated values. */
  readonly needsRefresh?: boolean | undefined;
  /** Lets a plan show which inputs changed. Absent if an earlier release made the render. */
  readonly parts?: InputParts | undefined;
  /** The contents of the optional `valuesFrom` entries. They stay in use if the referenced objects disappear. */
  readonly optionalValues?: Readonly<Record<string, string>> | undefined;
}

/** The cluster properties that a chart can read through `.Capabilities`. */
export interface Capabilities {
  /** `1.34` */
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
  /** How often the current hook has failed. */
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
