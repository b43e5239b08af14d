import type { Digest } from "../object/index.ts";

/** What the engine needs to know about a package of the source. A package that was removed has no such entry. */
export interface PackageFacts {
  /** The input digest of its files. */
  readonly input: Digest;
  /** The input digest of the active render; undefined if there is none, so that its objects are unknown. */
  readonly rendered: Digest | undefined;
  /**
   * - `current`: the active render is that of its files.
   * - `rendering`: its files have changed, and a new render follows shortly.
   * - `progressing`: the new render waits for something that can take long, such as a hook.
   * - `failed`: the last good render stays active.
   * - `unmanaged`: its objects are orphaned.
   */
  readonly state: "current" | "rendering" | "progressing" | "failed" | "unmanaged";
  /** The error, or what it waits for. */
  readonly message?: string | undefined;
}

/** The packages of a source, by name. One whose name cannot be read is listed as its folder, with a trailing slash. */
export type PackagesFacts = ReadonlyMap<string, PackageFacts>;

/** A source without packages. */
export const NO_PACKAGES: PackagesFacts = new Map();
