import type { Digest, ObjectRef } from "../../../object/index.ts";
import type { ChartVersion } from "../../../render/index.ts";
import type { PackageContent } from "../../../source/index.ts";

/** One package of the source, with the objects of its active render. */
export interface PackageView extends PackageContent {
  /** The package's name. If the name cannot be read, the package's folder with a trailing slash. */
  readonly name: string;
  /** The input digest of the package's files. */
  readonly input: Digest;
  /**
   * A digest of the files alone, which is the same on every node. Set in two cases: if `input` also covers values from the
   * cluster, or if a render or hook has failed, because such a failure must not change the directory's digest.
   */
  readonly filesInput?: Digest;
  /** Alternative digests of the same files, which other Keelson releases may have stored. */
  readonly aliases?: readonly Digest[];
  /** The input digest of the active render. Undefined if there is no active render, so the package's objects are unknown. */
  readonly rendered: Digest | undefined;
  /** The id of the active render. Set only for a chart. */
  readonly renderId?: Digest | undefined;
  /** See `RenderDetails.succeededJobs`. */
  readonly succeededJobs?: readonly string[] | undefined;
  /** The `inputKey` of the active render and of the current files. Automatic rollback stores them to reject an input. */
  readonly keys?: { readonly rendered: Digest | undefined; readonly files: Digest };
  /**
   * - `current`: the active render matches the package's files.
   * - `rendering`: the files have changed, and a new render follows shortly.
   * - `progressing`: the package waits for something that can take long: a hook, or the reason in `waitsFor`.
   * - `failed`: the last good render stays active.
   * - `unmanaged`: the package's objects are orphaned.
   */
  readonly state: "current" | "rendering" | "progressing" | "failed" | "unmanaged";
  /** The error message, or a description of what the package is waiting for. */
  readonly message?: string | undefined;
  /** The pending version adds objects, or its objects are not known yet. Objects may have moved in from another add-on. */
  readonly isGrowing?: boolean;
  /**
   * Why the package's files are not rendered yet. `rejected` means that this version was rolled back before, and waits
   * until a user resumes the add-on.
   */
  readonly waitsFor?: "rejected" | "dependency" | "pause" | "orphaning" | undefined;
  /** True if the package is a chart that a user has paused. */
  readonly isPaused?: boolean;
  /** True if the files match the render that a rollback restored. That render is about to become the active render. */
  readonly isReturning?: boolean | undefined;
  /** True if the package was uninstalled, so any remaining objects are leftovers. */
  readonly isUninstalled?: boolean | undefined;
  /** True if the package's objects already exist in the cluster, and still belong to another manager. */
  readonly isTakingOver?: boolean | undefined;
  /** Identifies the hook run that starts once this view's objects are applied. */
  readonly stage?: string | undefined;
  /** The object of the hook that has started. */
  readonly hook?: ObjectRef | undefined;
  /** Drift is not reverted until this time, because a pre hook is running. Milliseconds since the epoch. */
  readonly yieldsUntil?: number | undefined;
  readonly chart?: ChartVersion | undefined;
  /** The chart of the render that waits for its pre hooks, or of files that are not rendered yet. */
  readonly nextChart?: ChartVersion | undefined;
  /** The earliest expiry time of the package's certificates, in milliseconds since the epoch. */
  readonly expiresAt?: number | undefined;
}
