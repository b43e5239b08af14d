import * as v from "valibot";
import type { ManifestObject, ManifestSnapshot } from "../../../manifest/index.ts";
import { type Digest, digestOf } from "../../../object/index.ts";
import { withPackages } from "../../../source/index.ts";
import type { HeldOverrides, OverrideStage, OverrideStagePorts } from "../overrides/index.ts";
import { addonAt } from "../state/addon.ts";
import type { OwnConfigMap } from "../state/own-config-map.ts";
import type { PackageFolders } from "../state/package-folders.ts";
import { packageFoldersOf } from "../state/package-folders.ts";
import { STATUS_KEY } from "../state/saved-state.ts";
import { unrecordedOf } from "../state/unrecorded.ts";
import type { DirectoryEvidence } from "./directory-evidence.ts";
import { EnvironmentGuard, type EnvironmentPorts } from "./environment-guard.ts";
import type { DesiredAddons } from "./labels.ts";
import { desiredAddons } from "./labels.ts";
import type { PackageView } from "./package-view.ts";
import type { UpgradeRules } from "./rules.ts";
import { upgradeRules, withRuleProblems } from "./rules.ts";
import { EarlierOverrides, type EarlierOverridesPorts } from "./upgrading.ts";

/** The packages of a source, with their stored rendered manifests. */
type Renders = Omit<OverrideStagePorts["packages"], "views"> & {
  readonly views: readonly PackageView[];
  readonly lost: ReadonlySet<string>;
  reset(folders: PackageFolders): void;
  load(signal: AbortSignal): Promise<void>;
};

/** The dependencies of a {@link Pipeline}. */
export interface PipelinePorts {
  /** See `ActiveVersions.isFollowing`. Default: true. */
  readonly isFollowing?: (addon: string) => boolean;
  /** Whether the add-on runs a revision that a user has rolled back to. Default: false. */
  readonly isPinned?: (addon: string) => boolean;
  readonly packages: Renders;
  readonly overrides: Omit<OverrideStagePorts, "packages">;
  readonly environment: EnvironmentPorts;
  /**
   * True for a one-shot command. Such a command first compares the environment's overrides with the digest in the status
   * ConfigMap. If they match, it does not read the copy of the overrides that is stored in the cluster.
   */
  readonly isSinglePass: boolean;
  readonly evidence: Pick<DirectoryEvidence, "seen">;
  /** Id of the ApplySet that members are marked with. */
  readonly applySet: string | undefined;
  readonly keepsRevisions: boolean;
  readonly revisions?: EarlierOverridesPorts["revisions"];
  /** Passes the result to the engine, and resolves when the engine has it. */
  readonly declare: (result: AddonSnapshot) => Promise<void>;
}

/** The desired state of a directory at one moment. Immutable. */
export interface AddonSnapshot {
  /** The directory's files. A package's files are replaced by the rendered manifests of its active version. */
  readonly snapshot: ManifestSnapshot;
  /** Changes when the files change, but not when a render or hook finishes. */
  readonly filesSequence?: number;
  readonly addons: DesiredAddons;
  readonly packages: readonly PackageView[];
  readonly rules: UpgradeRules;
  /**
   * True if the overrides have an error and there is no last good version. The snapshot must then not be passed to the
   * engine.
   */
  readonly isBlocked: boolean;
  /** The add-ons that use the last good version of an override, because the override's file has an error. */
  readonly staleOverrides: ReadonlySet<string>;
  readonly heldOverrides?: HeldOverrides | undefined;
  /** The directories of overrides that take effect, environments included. */
  readonly overrideRoots?: readonly string[] | undefined;
  /**
   * For each package, a digest of its input (files and values) and its overrides. Computing it needs no render. If a package
   * has invalid files or a failed hook, the input of its active version is used instead of its current input.
   */
  readonly packageInputs: Readonly<Record<string, Digest>>;
  /** The digest of the overrides of objects; undefined if there are none. */
  readonly overridesDigest?: Digest | undefined;
  /** Alternative digests for `packageInputs`, which other Keelson releases may have stored. */
  readonly packageAliases?: Readonly<Record<string, readonly Digest[]>> | undefined;
}

/** Whether an add-on has an error in its files, or cannot be read at all. */
export function hasInvalidFiles(addon: string, { snapshot, packages }: AddonSnapshot): boolean {
  // The last comparison handles a folder that cannot be listed. The error then has the path `dns`, while the add-on is
  // named `dns/`.
  return (
    snapshot.state.kind === "missing" ||
    packages.some(({ name, state }) => name === addon && state === "failed") ||
    snapshot.problems.some(
      ({ file, addon: target }) => target === addon || addonAt(file, packages) === addon || `${file}/` === addon,
    )
  );
}

const USED_OVERRIDES = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    overrides: v.object({ path: v.string(), paths: v.optional(v.array(v.string())), digest: v.optional(v.string()) }),
  }),
  v.transform(({ overrides: { path, paths = [path], digest } }) => ({ paths, digest })),
);

/** Loads the overrides module on demand, because a set without overrides never needs it. */
export function loadOverrides(): Promise<typeof import("../overrides/index.ts")> {
  return import("../overrides/index.ts");
}

/** Turns files into the candidate version of each add-on: renders packages, applies overrides, then reads the labels. */
export class Pipeline {
  readonly #ports: PipelinePorts;
  readonly #environment: EnvironmentGuard;
  /** `#offered` is what the source delivered. `#files` is what is used, after the environment check. */
  #offered: ManifestSnapshot | undefined;
  #files: ManifestSnapshot | undefined;
  #overrides: OverrideStage | undefined;
  /** True if the result must be recomputed even though the files and renders are unchanged. */
  #isStale = false;
  /** The override paths and digest from the stored status, that is, from the last time the add-ons were applied. */
  #usedOverrides: v.InferOutput<typeof USED_OVERRIDES> | undefined;
  #current: AddonSnapshot | undefined;
  readonly #earlier: EarlierOverrides;
  #declared: Promise<void> = Promise.resolve();
  #turn: Promise<unknown> = Promise.resolve();

  constructor(ports: PipelinePorts) {
    this.#ports = ports;
    this.#environment = new EnvironmentGuard(ports.environment);
    this.#earlier = new EarlierOverrides({
      revisions: ports.revisions,
      withStored: (objects) => this.#overrides?.mergeInto(objects, "stored") ?? objects,
      isFollowing: ports.isFollowing ?? (() => true),
      isPinned: ports.isPinned ?? (() => false),
    });
  }

  /** The active environment, the error from storing it (if any), and the digest of the stored overrides. */
  get stored(): {
    readonly environment: readonly string[];
    readonly hasConflict: boolean;
    readonly error: string | undefined;
    readonly digest: string | undefined;
  } {
    const { active: environment, storeError: error, conflict } = this.#environment;
    return { environment, hasConflict: conflict !== undefined, error, digest: this.#overrides?.storedDigest };
  }

  /** Undefined before the directory has been read. */
  get current(): AddonSnapshot | undefined {
    return this.#current;
  }

  /** Called with the directory's files. Resolves when the engine has their objects. */
  take(files: ManifestSnapshot, signal: AbortSignal): Promise<void> {
    return this.#run(async () => {
      // Ignore a snapshot that is not newer than the last one. Snapshots can arrive out of order, because they come both
      // from the file watch and from the rescan that precedes a deletion.
      if (this.#offered === undefined || files.sequence > this.#offered.sequence) await this.#take(files, signal);
    });
  }

  /** Called with the environment that the control ConfigMap names. */
  async onEnvironment(stored: string | undefined, signal: AbortSignal): Promise<void> {
    if (!this.#environment.onStored(stored)) return;
    this.#isStale = true;
    await this.retryOverrides(signal);
  }

  /** Stores the environment if the cluster has none yet. Never rejects. */
  storeEnvironment(signal: AbortSignal): Promise<void> {
    return this.#environment.store(signal);
  }

  /** Restores the environment, rendered manifests and overrides that are stored in the cluster. */
  restore(status: OwnConfigMap | undefined, environment: string | undefined, signal: AbortSignal): Promise<void> {
    return this.#run(async (packages) => {
      this.#environment.restore(status);
      this.#environment.onStored(environment);
      packages.reset(packageFoldersOf(status));
      this.#overrides?.reset();
      this.#earlier.restore(unrecordedOf(status));
      const used = v.safeParse(USED_OVERRIDES, status?.data[STATUS_KEY]);
      this.#usedOverrides = used.success ? used.output : undefined;
      if (this.#offered !== undefined) await this.#take(this.#offered, signal);
    });
  }

  /**
   * Stores the overrides in the cluster. With `isLost`, writes them even if they seem to be stored already. Never rejects:
   * a failure is reported in the snapshot's problems.
   */
  async storeOverrides(signal: AbortSignal, isLost = false): Promise<void> {
    const overrides = this.#overrides;
    if (overrides === undefined) return;
    const before = overrides.storeError;
    await overrides.save(signal, isLost);
    if ((overrides.storeError === undefined) === (before === undefined)) return;
    this.#isStale = true;
    // Do not await the update. The engine calls this method while it loads a desired set, and `update` waits for the engine
    // to load the next one, so awaiting it would deadlock.
    this.update().catch(() => {});
  }

  /** The active overrides that change a package's descriptor (`keelson.yaml`). */
  overridesOf(addon: string): ReturnType<OverrideStage["overridesOf"]> {
    return this.#overrides?.overridesOf(addon) ?? [];
  }

  /**
   * Finds an override file or directory that must be fixed before this package is upgraded. That is an invalid file that
   * newly targets the package or one of its objects, or a directory that has not got such a file back.
   */
  invalidOverrideOf(addon: string): string | undefined {
    return this.#overrides?.invalidFileFor(() => [
      { kind: "Addon", name: addon },
      ...(this.#current?.packages.find(({ name }) => name === addon)?.objects ?? []),
    ]);
  }

  /** Merges the active overrides into objects that have not been passed to the engine yet. */
  overridden(objects: readonly ManifestObject[]): readonly ManifestObject[] {
    return this.#overrides?.mergeInto(objects) ?? objects;
  }

  /**
   * Digests of the overrides that target objects. The first is of the active overrides. The others are of the overrides
   * stored in the cluster, including their earlier versions.
   */
  async overrideDigests(signal: AbortSignal): Promise<readonly (Digest | undefined)[]> {
    const stored = (await this.#ports.overrides.store.read(signal))?.overrides;
    const earlier = stored === undefined ? [] : (await loadOverrides()).storedDigestsOf(stored.files, stored.digests);
    return [this.#current?.overridesDigest, ...earlier];
  }

  /** Whether the stored overrides or the environment could not be read or written. */
  get hasStoreError(): boolean {
    return (this.#overrides?.storeError ?? this.#environment.storeError) !== undefined;
  }

  /** Retries reading and writing the stored overrides and the environment. */
  retryOverrides(signal: AbortSignal): Promise<void> {
    return this.#run(async () => this.#offered && this.#take(this.#offered, signal));
  }

  /** Removes the overrides whose removal was waiting for a user's confirmation. */
  removeOverrides(signal: AbortSignal): Promise<void> {
    this.#overrides?.confirmRemoval();
    return this.retryOverrides(signal);
  }

  /**
   * Passes the current state of the packages to the engine. If `signal` is set, first retries loading any stored rendered
   * manifests that could not be read.
   */
  update(signal?: AbortSignal): Promise<void> {
    return this.#run(async (packages) => signal && packages.load(signal));
  }

  async #take(offered: ManifestSnapshot, signal: AbortSignal): Promise<void> {
    const { packages, overrides, isSinglePass } = this.#ports;
    const [{ files, isRefused }, used] = [this.#environment.admit(offered), this.#usedOverrides];
    const hasOverrides =
      (this.#overrides ?? files.overrides ?? used) !== undefined || this.#environment.active.length > 0;
    if (hasOverrides) {
      this.#overrides ??= new (await loadOverrides()).OverrideStage({ ...overrides, packages });
      const storedDigest = isSinglePass && used?.paths.length === 0 ? used.digest : undefined;
      await this.#overrides.take(files, { paths: used?.paths ?? [], storedDigest, isRefused }, signal);
      await this.#earlier.load(packages.views, files.objects, signal);
      this.#isStale = true;
    } else await packages.take(files, signal);
    [this.#offered, this.#files] = [offered, files];
  }

  /**
   * Runs `step` after all earlier calls, then passes the result to the engine. The next call does not wait for the engine,
   * which may take long.
   */
  async #run<T>(step: (packages: Renders) => Promise<T>): Promise<T> {
    const turn = this.#turn.then(() => {
      const before = this.#files;
      return step(this.#ports.packages).finally(() => this.#publish(before));
    });
    this.#turn = turn.catch(() => {});
    const result = await turn;
    await this.#declared;
    return result;
  }

  #publish(before: ManifestSnapshot | undefined): void {
    const { evidence, applySet } = this.#ports;
    const [files, packages] = [this.#files, this.#ports.packages.views];
    if (files === undefined) return;
    if (!this.#isStale && files === before && isSame(packages, this.#current?.packages ?? [])) return;
    this.#isStale = false;
    const overridden = this.#overrides?.merge();
    const unpinned = packages.filter(({ name }) => this.#ports.isPinned?.(name) !== true);
    const kept = overridden && this.#earlier.keptIn(overridden.snapshot.objects, unpinned);
    const snapshot = {
      ...(overridden?.snapshot ?? withPackages(files, packages)),
      ...(kept && { objects: kept.objects }),
      sequence: (this.#current?.snapshot.sequence ?? 0) + 1,
    };
    // Remember the objects with their overrides, so that a package keeps these overrides during its next upgrade. A one-shot
    // command remembers nothing: it takes the earlier overrides from the cluster.
    if (!this.#ports.isSinglePass) this.#earlier.remember(snapshot.objects, packages);
    const labelled = desiredAddons(snapshot, applySet);
    const isEmptyMeant = overridden?.hasDisabled === true || packages.some(({ state }) => state !== "failed");
    const addons = { ...labelled, input: { ...labelled.input, isEmptyMeant } };
    evidence.seen(snapshot, { ...addons, packages, written: files.objects, lost: this.#ports.packages.lost });
    // Parse the `keelson.dev/after` and `keelson.dev/rollback-after` annotations only once `evidence.seen` has run, so that
    // their errors do not block prunes. Such an error cannot make an object look removed.
    const rules = upgradeRules(snapshot, packages, this.#ports);
    this.#current = {
      snapshot: withRuleProblems(snapshot, rules),
      filesSequence: files.sequence,
      rules,
      addons,
      packages,
      isBlocked: this.#overrides?.isBlocked === true,
      staleOverrides: overridden?.stale ?? new Set(),
      heldOverrides: overridden?.held,
      overrideRoots: overridden?.roots,
      overridesDigest: overridden?.digest,
      packageInputs: Object.fromEntries(packages.map((each) => [each.name, sourceDigest(each, overridden?.digest)])),
      packageAliases: Object.fromEntries(
        packages.map(({ name, aliases = [] }) => [
          name,
          aliases.map((each) => withOverrides(each, overridden?.digest)),
        ]),
      ),
    };
    this.#declare(this.#current, overridden?.snapshot.objects ?? snapshot.objects, kept?.awaitsValues);
  }

  /** Passes a result to the engine. `offered` are its objects as they are with the current overrides. */
  #declare(result: AddonSnapshot, offered: readonly ManifestObject[], awaitsValues = false): void {
    this.#declared = this.#ports.declare(result).then(() => {
      this.#earlier.onReceived(offered);
      if (!awaitsValues) return;
      // Publish again, so that a package gets its current overrides if its values turn out to be unchanged.
      this.#isStale = true;
      return this.update();
    });
    // Prevent an unhandled rejection. Callers that await `#declared` still get the error.
    this.#declared.catch(() => {});
  }
}

function sourceDigest({ state, input, rendered, filesInput }: PackageView, overrides: Digest | undefined): Digest {
  return withOverrides(filesInput ?? (state === "failed" ? (rendered ?? input) : input), overrides);
}

/** Combines the digests of a package's files and of the overrides. A revision stores the result in its `source` field. */
export function withOverrides(files: Digest, overrides: Digest | undefined): Digest {
  return overrides === undefined ? files : digestOf([files, overrides]);
}

function isSame(a: readonly PackageView[], b: readonly PackageView[]): boolean {
  const summary = (views: readonly PackageView[]): string =>
    JSON.stringify(views.map((view) => ({ ...view, objects: view.objects.length })));
  return (
    summary(a) === summary(b) &&
    a.every(({ objects }, at) => objects.every(({ digest }, index) => digest === b[at]?.objects[index]?.digest))
  );
}
