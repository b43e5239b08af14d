import type { ManifestObject } from "../../../manifest/index.ts";
import type { Digest, ObjectRef } from "../../../object/index.ts";
import type { ChartVersion } from "../../../render/index.ts";
import type { PackageContent } from "../../../source/index.ts";

/** One package of the source, with the rendered objects of its active version. */
export interface PackageView extends PackageContent {
  /** The package's name. If the name cannot be read, the package's folder with a trailing slash. */
  readonly name: string;
  /** A digest of the inputs for rendering the package's current files. */
  readonly input: Digest;
  /**
   * A digest of the package's files alone, which is the same on every node. If set, it replaces `input` in the directory's
   * digest. It is set in two cases:
   * - `input` includes values from the cluster.
   * - A render or a hook has failed. The failure must not change the directory's digest.
   */
  readonly filesInput?: Digest;
  /** The ConfigMaps and Secrets that the package reads values from. */
  readonly valuesFrom?: readonly Pick<ObjectRef, "kind" | "name">[];
  /** Alternative digests of the same files, which other Keelson releases may have stored. */
  readonly aliases?: readonly Digest[];
  /**
   * A digest of the inputs from which the active version was rendered. Undefined if no rendered version is active, in which
   * case the package's objects are unknown.
   */
  readonly rendered: Digest | undefined;
  /** Identifies the rendered manifests of the active version. Set only for a chart. */
  readonly renderId?: Digest | undefined;
  /** The Jobs that were already deleted when Keelson took over the Helm release. They do not run again. */
  readonly succeededJobs?: readonly string[] | undefined;
  /**
   * Input digests (see `inputKey`): `rendered` for the active version, and `files` for the current files and values, if
   * they are valid. An automatic rollback stores the failed version's digest, so that it is not installed again.
   */
  readonly keys?: { readonly rendered: Digest | undefined; readonly files: Digest | undefined };
  /**
   * - `current`: the active version was rendered from the package's current files.
   * - `rendering`: the files have changed, and will be rendered shortly.
   * - `progressing`: the package waits for something that can take long: a hook, or the reason in `waitsFor`.
   * - `failed`: the last good version stays active.
   * - `unmanaged`: the package's objects are orphaned.
   */
  readonly state: "current" | "rendering" | "progressing" | "failed" | "unmanaged";
  /** The error message, or a description of what the package is waiting for. */
  readonly message?: string | undefined;
  /**
   * True if the pending version adds objects, or if its objects are not known yet. An object that disappeared from another
   * add-on may then have moved to this package.
   */
  readonly isGrowing?: boolean;
  /** True if a plan previews an upgrade that waits for the end of a pause. Prunes must still wait for that upgrade. */
  readonly isDeferred?: boolean | undefined;
  /** See `PendingVersion.mayDeclare`. */
  readonly mayDeclare?: ((ref: ObjectRef) => boolean) | undefined;
  /** See `RemovalPolicies.isProtectedInSource`. */
  readonly protects?: (object: ManifestObject) => boolean | undefined;
  /** See `RemovalPolicy.isHook`. */
  readonly isHook?: (ref: ObjectRef) => boolean;
  /**
   * Why the package's files are not rendered yet. `rejected` means that this version was rolled back before, and waits
   * until a user resumes the add-on.
   */
  readonly waitsFor?: "rejected" | "dependency" | "pause" | "orphaning" | undefined;
  /** True if no dependency is known to be unready, so the wait should end as soon as the files have stopped changing. */
  readonly isWaitBrief?: boolean;
  /** Some post-install or post-upgrade hooks of the active render have not succeeded yet. */
  readonly owesHooks?: boolean | undefined;
  /** True if a user has paused the package, and it is a chart or kustomization, or has dependencies. */
  readonly isPaused?: boolean;
  /**
   * True if the active render is about to be replaced, even if it matches the files. That happens in these cases:
   * - A `keelson refresh` has not finished its `pre-*` hooks yet.
   * - A user has rolled back to an earlier render, and the files match that render.
   * - A rollback runs another render, and the files or values are still changing.
   */
  readonly isReplaced?: boolean | undefined;
  /** True if a rollback has displaced the active render, which may return only once its dependencies are ready. */
  readonly waitsAfterResume?: boolean;
  /** True if the package was uninstalled, so any remaining objects are leftovers. */
  readonly isUninstalled?: boolean | undefined;
  /** True if the package has just been added or has returned, and may still be incomplete. It has no objects meanwhile. */
  readonly isArriving?: boolean | undefined;
  /** True if the package's objects already exist in the cluster, and still belong to another manager. */
  readonly isTakingOver?: boolean | undefined;
  /** Identifies the sequence of Helm hooks that may start once this view's objects are applied. See `stageOf`. */
  readonly stage?: string | undefined;
  /** The Kubernetes object, such as a Job, of the Helm hook that has started. */
  readonly hook?: ObjectRef | undefined;
  /**
   * Keelson does not write the package's objects before this time, in milliseconds since the epoch. Set in these cases:
   * - A `pre-*` Helm hook is running.
   * - The files were reverted to those of an earlier render, and Keelson has yet to check which render runs.
   * - The chart is being rendered for a `keelson refresh`.
   */
  readonly yieldsUntil?: number | undefined;
  /**
   * Drift in the chart's Secrets is not reverted, because its next render may look them up or has done so. The active render
   * would restore the password that a user has replaced.
   */
  readonly keepsSecretEdits?: boolean;
  /** True for valid release manifests, which need neither Helm nor kustomize. */
  readonly rendersAtOnce?: boolean;
  readonly chart?: ChartVersion | undefined;
  /** The chart version that is not active yet, because it waits for its `pre-*` hooks or has not been rendered. */
  readonly nextChart?: ChartVersion | undefined;
  /** The earliest expiry time of the package's certificates, in milliseconds since the epoch. */
  readonly expiresAt?: number | undefined;
}

/** The digests of the package's `valuesFrom` manifests in `objects`. */
export function valuesIn(objects: readonly ManifestObject[], { valuesFrom = [] }: PackageView): readonly string[] {
  return valuesFrom.flatMap(({ kind, name }) =>
    objects.filter((each) => each.name === name && each.kind === kind).map(({ digest }) => digest),
  );
}
