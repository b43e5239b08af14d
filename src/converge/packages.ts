import type { Digest } from "../object/index.ts";

/** What the engine needs to know about a package of the source. A package that was removed has no such entry. */
export interface PackageFacts {
  /** The input digest of its files. */
  readonly input: Digest;
  /** The digest of the overrides that are merged into rendered objects; absent if there are none. */
  readonly overrides?: Digest | undefined;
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
  /** The render that waits for its pre hooks has new objects. They may have moved here from another add-on. */
  readonly isGrowing?: boolean;
  /** Its new files wait for a dependency. */
  readonly isWaiting?: boolean;
  /** Names the hooks that start once these objects are applied. */
  readonly stage?: string | undefined;
}

/** Holds every deletion of a package's objects until a user confirms it. */
export interface PackageHold {
  readonly reason: string;
  /** What confirmed deletions still wait for. */
  readonly waitsFor?: string;
}

/** Keeps the objects that an upgrade has removed until that upgrade is healthy. */
export interface UpgradeHold {
  readonly reason: string;
  /** No rollback is coming, so a user has to decide. */
  readonly isConfirmable: boolean;
}

/** The packages of a source, by name. One whose name cannot be read is listed as its folder, with a trailing slash. */
export type PackagesFacts = ReadonlyMap<string, PackageFacts>;

/** A source without packages. */
export const NO_PACKAGES: PackagesFacts = new Map();
