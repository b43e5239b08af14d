import type { Digest, ObjectRef } from "../../../object/index.ts";
import type { ChartVersion } from "../../../render/index.ts";
import type { PackageContent } from "../../../source/index.ts";

/** One package of the source, with the objects of its active render. */
export interface PackageView extends PackageContent {
  /** The package's name. If that cannot be read, its folder with a trailing slash. */
  readonly name: string;
  /** The input digest of its files. */
  readonly input: Digest;
  /**
   * A digest of the files alone, which every node can compute. Set if `input` also covers values from the cluster, or if
   * the render has failed (only the leader knows about that failure).
   */
  readonly filesInput?: Digest;
  /** The other digests under which a release of Keelson may have stored these files. */
  readonly aliases?: readonly Digest[];
  /** The input digest of the active render; undefined if there is none, so that its objects are unknown. */
  readonly rendered: Digest | undefined;
  /** The id of that render, if it is a chart's. */
  readonly renderId?: Digest | undefined;
  /** See `RenderDetails.succeededJobs`. */
  readonly succeededJobs?: readonly string[] | undefined;
  /** The keys that an automatic rollback stores to reject an input: one for the active render, one for the current files. */
  readonly keys?: { readonly rendered: Digest | undefined; readonly files: Digest };
  /**
   * - `current`: the active render matches its files.
   * - `rendering`: its files have changed, and a new render follows shortly.
   * - `progressing`: it waits for something that can take long: a hook, or the reason in `waitsFor`.
   * - `failed`: the last good render stays active.
   * - `unmanaged`: its objects are orphaned.
   */
  readonly state: "current" | "rendering" | "progressing" | "failed" | "unmanaged";
  /** The error, or what it waits for. */
  readonly message?: string | undefined;
  /** The pending version has new or unknown objects. They may have moved here from another add-on. */
  readonly isGrowing?: boolean;
  /**
   * The reason why its files are not rendered. `rejected`: they were rolled back before, and wait until a user resumes.
   */
  readonly waitsFor?: "rejected" | "dependency" | "pause" | "orphaning" | undefined;
  /** It is a chart, and a user has paused it. */
  readonly isPaused?: boolean;
  /** Its files match the render that a rollback runs, which is about to become its active render. */
  readonly isReturning?: boolean | undefined;
  /** It was uninstalled, so its remaining objects are leftovers. */
  readonly isUninstalled?: boolean | undefined;
  /** Its objects exist, and still belong to another manager. */
  readonly isTakingOver?: boolean | undefined;
  /** Identifies the hooks that start once these objects are applied. */
  readonly stage?: string | undefined;
  /** The object of the hook that has started. */
  readonly hook?: ObjectRef | undefined;
  /** Drift is not reverted until this time, because a pre hook is running. Milliseconds since the epoch. */
  readonly yieldsUntil?: number | undefined;
  readonly chart?: ChartVersion | undefined;
  /** The chart of the render that waits for its pre hooks, or of files that are not rendered yet. */
  readonly nextChart?: ChartVersion | undefined;
  /** When the first of its certificates expires, in milliseconds since the epoch. */
  readonly expiresAt?: number | undefined;
}
