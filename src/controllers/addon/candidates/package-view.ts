import type { Digest, ObjectRef } from "../../../object/index.ts";
import type { ChartVersion } from "../../../render/index.ts";
import type { PackageContent } from "../../../source/index.ts";

/**
 * One package of this node's source, and what the state says about it. `objects` are those of the render that fits its
 * files, or else of the active one, without overrides.
 */
export interface PackageView extends PackageContent {
  /** The package's name. If the name cannot be read, the package's folder with a trailing slash. */
  readonly name: string;
  /** A digest of the inputs for rendering the package's current files. */
  readonly input: Digest;
  /** A digest of the package's files alone, without values from the cluster. It is the same on every node. */
  readonly filesInput: Digest;
  /** The ConfigMaps and Secrets that the package reads values from. */
  readonly valuesFrom: readonly Pick<ObjectRef, "kind" | "name">[];
  /** The input of the active render. Undefined if no render is active. */
  readonly rendered: Digest | undefined;
  /**
   * - `current`: the active version was rendered from the package's current files.
   * - `rendering`: the files have changed, and will be rendered shortly unless the package is pinned.
   * - `progressing`: the package waits for something that can take long: a hook, or the reason in `waitsFor`.
   * - `failed`: the last good version stays active.
   * - `unmanaged`: the package's objects are orphaned.
   */
  readonly state: "current" | "rendering" | "progressing" | "failed" | "unmanaged";
  /** The error message, or a description of what the package is waiting for. */
  readonly message?: string | undefined;
  /**
   * Why the package's files are not active yet. `rejected` means that this version was rolled back before, and waits
   * until a user resumes the add-on.
   */
  readonly waitsFor?: "rejected" | "dependency" | "pause" | "orphaning" | undefined;
  /** The object, such as a Job, of the Helm hook that has started. */
  readonly hook?: ObjectRef | undefined;
  readonly chart?: ChartVersion | undefined;
  /** The chart version that is not active yet, because it waits for its `pre-*` hooks or has not been rendered. */
  readonly nextChart?: ChartVersion | undefined;
  /** The earliest expiry time of the package's certificates, in milliseconds since the epoch. */
  readonly expiresAt?: number | undefined;
}
