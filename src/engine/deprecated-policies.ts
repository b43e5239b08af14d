// The library's earlier way to describe add-ons to the engine. Keelson itself uses `DesiredInput.policies`.
import type { Digest } from "../object/index.ts";
import type { PendingVersion, RemovalPolicies } from "./removal-policy.ts";

/** @deprecated The state of a package that is in the source. A removed package has no entry. */
interface PackageFacts {
  /** The digest of the data that rendering reads from the package's files. */
  readonly input: Digest;
  /** The digest of the overrides that are merged into rendered objects; absent if there are none. */
  readonly overrides?: Digest | undefined;
  /**
   * The value of `input` when the active manifests were rendered. Undefined if the package has never been rendered, in which
   * case Keelson does not know which objects the package contains.
   */
  readonly rendered: Digest | undefined;
  /**
   * - `current`: the active render matches the package's files.
   * - `rendering`: the files have changed, and a new render follows shortly.
   * - `progressing`: the new render waits for something that can take long, such as a hook.
   * - `failed`: the last good render stays active.
   * - `unmanaged`: the package's objects are orphaned.
   */
  readonly state: "current" | "rendering" | "progressing" | "failed" | "unmanaged";
  /** The package's error, or what the package is waiting for. */
  readonly message?: string | undefined;
  /**
   * True if the package's next version adds objects and is still waiting for its pre-install or pre-upgrade hooks. The
   * added objects may have moved to this package from another add-on.
   */
  readonly isGrowing?: boolean;
  /** The package's new version is waiting for a dependency. */
  readonly isWaiting?: boolean;
  /** Names the hooks that start once the package's objects are applied. */
  readonly stage?: string | undefined;
}

/** Blocks the deletion of a package's objects until a user confirms it. */
interface PackageHold {
  readonly reason: string;
  /** What must still happen before the objects are deleted, even after a user has confirmed the deletion. */
  readonly waitsFor?: string;
}

/** Delays the deletion of objects that an upgrade removed from an add-on, until the new version is healthy. */
interface UpgradeHold {
  readonly reason: string;
  /** True if no automatic rollback will happen, so that a user has to decide whether to delete the objects. */
  readonly isConfirmable: boolean;
}

/** The deprecated fields of a desired set. They are ignored if the set has `policies`. */
export interface DeprecatedAddons {
  /**
   * @deprecated Use `policies`. The packages by name. If a package's name cannot be read, its key is its folder with a
   * trailing slash.
   */
  readonly packages?: ReadonlyMap<string, PackageFacts> | undefined;
  /** @deprecated Use `RemovalPolicy.isReviewed`. */
  readonly pinned?: ReadonlySet<string> | undefined;
  /** @deprecated Use `RemovalPolicy.keepsData`. */
  readonly rolledBack?: ReadonlySet<string> | undefined;
}

/** The deprecated fields of a prune policy. They are ignored if the desired set has `policies`. */
export interface DeprecatedHolds {
  /** @deprecated Use `RemovalPolicy.hold`. */
  readonly packageHold?: (name: string) => PackageHold | undefined;
  /** @deprecated Use `RemovalPolicy.wait`. */
  readonly upgradeHold?: (addon: string | undefined) => UpgradeHold | undefined;
}

/** @deprecated The engine neither reads nor writes it. */
export interface ChangesState {
  readonly removed: readonly (readonly [change: number, keys: readonly string[]])[];
  readonly unapplied: readonly (readonly [key: string, digest: Digest, change: number])[];
  readonly joined?: readonly (readonly [addon: string, changes: readonly number[], edits?: readonly number[]])[];
  readonly copies?: readonly string[];
  readonly withheld?: readonly string[];
  readonly errors?: readonly (readonly [key: string, changes: readonly number[]])[];
}

const PROGRESS = { rendering: "soon", progressing: "waiting", failed: "failed" } as const;

/** Converts the deprecated fields to removal policies. Pure. */
export function policiesFrom(
  { packages = new Map<string, PackageFacts>(), pinned, rolledBack }: DeprecatedAddons,
  { packageHold, upgradeHold }: DeprecatedHolds,
): RemovalPolicies {
  const nameless = [...packages].find(([name]) => name.endsWith("/"))?.[1];
  return {
    pending: [...packages].flatMap(([addon, facts]) => pendingOf(addon, facts) ?? []),
    of(addon) {
      const wait = upgradeHold?.(addon);
      if (addon === undefined) return { wait, keepsData: rolledBack !== undefined };
      const own = packages.get(addon) ?? nameless;
      const isUnknown = own !== undefined && own.rendered === undefined;
      return {
        wait,
        hold: /[./]/.test(addon) ? undefined : packageHold?.(addon),
        isPresent: packages.has(addon),
        isReviewed: pinned?.has(addon) === true && rolledBack?.has(addon) !== true,
        keepsData: rolledBack?.has(addon),
        orphan: packages.get(addon)?.state === "unmanaged" ? `package ${addon} is Unmanaged` : undefined,
        unknown: isUnknown
          ? `package ${addon} has no stored render: ${own.message ?? "it is being rendered"}`
          : undefined,
      };
    },
  };
}

function pendingOf(addon: string, facts: PackageFacts): PendingVersion | undefined {
  const {
    input: digest,
    rendered,
    state,
    message = "it is being rendered",
    isGrowing = false,
    isWaiting = false,
  } = facts;
  if (state === "current" || state === "unmanaged") return undefined;
  return {
    addon,
    digest,
    isNew: rendered === undefined || state === "rendering" || isGrowing,
    isDelayed: isWaiting,
    state: PROGRESS[state],
    reason: `package ${addon} ${state === "failed" ? "failed" : "is in progress"}: ${message}`,
  };
}
