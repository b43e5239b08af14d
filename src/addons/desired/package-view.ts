import type { Problem } from "../../kubernetes/manifest/index.ts";
import type { ObjectRef } from "../../kubernetes/object/index.ts";
import type { ChartVersion } from "../render/index.ts";
import type { ReleaseRef } from "../source/index.ts";

/** What the state says about one package of this node's source. Only reports read it. */
export interface PackageView {
  /** The package's name. If the name cannot be read, the package's folder with a trailing slash. */
  readonly name: string;
  readonly folder: string;
  /** Whether its release manifests, the render of its files or else its active render have an object. */
  readonly hasObjects: boolean;
  readonly problems: readonly Problem[];
  readonly warnings?: readonly string[] | undefined;
  /**
   * - `current`: the active version was rendered from the package's current files.
   * - `rendering`: the files have changed, and will be rendered shortly unless the package is pinned.
   * - `progressing`: the package waits for something that can take long: a hook, a dependency or a user.
   * - `failed`: the last good version stays active.
   * - `unmanaged`: the package's objects are orphaned.
   */
  readonly state: "current" | "rendering" | "progressing" | "failed" | "unmanaged";
  /** The error message, or a description of what the package is waiting for. */
  readonly message?: string | undefined;
  /** The object, such as a Job, of the Helm hook that has started. */
  readonly hook?: ObjectRef | undefined;
  /** The hook whose failure `message` reports, such as `the pre-upgrade hook Job migrate`. */
  readonly failedHook?: string | undefined;
  readonly chart?: ChartVersion | undefined;
  /** The chart version that is not active yet, because it waits for its `pre-*` hooks or has not been rendered. */
  readonly nextChart?: ChartVersion | undefined;
  /** The Helm release that the files name, if its name differs from the package's. */
  readonly release?: ReleaseRef | undefined;
  /** The earliest expiry time of the package's certificates, in milliseconds since the epoch. */
  readonly expiresAt?: number | undefined;
  /** Set if that is soon. `day` is a date in UTC. */
  readonly expiring?: { readonly object: string; readonly day: string } | undefined;
}
