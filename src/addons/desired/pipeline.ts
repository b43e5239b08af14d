import * as v from "valibot";
import type { ManifestObject, ManifestSnapshot } from "../../manifest/index.ts";
import { haveSameItems } from "../../object/index.ts";
import { withPackages } from "../../source/index.ts";
import type { OwnConfigMap } from "../config-maps/own-config-map.ts";
import { STATUS_KEY } from "../config-maps/saved-state.ts";
import type { HeldOverrides, OverrideStage, OverrideStagePorts, StoredText } from "../overrides/index.ts";
import { EnvironmentGuard, type EnvironmentPorts } from "./environment-guard.ts";
import type { DesiredAddons } from "./labels.ts";
import { desiredAddons } from "./labels.ts";
import type { PackageView } from "./package-view.ts";
import type { UpgradeRules } from "./rules.ts";
import { upgradeRules, withRuleProblems } from "./rules.ts";

/** The packages of a source, with the objects of their renders. */
type Renders = Omit<OverrideStagePorts["packages"], "views"> & { readonly views: readonly PackageView[] };

/** The dependencies of a {@link Pipeline}. */
export interface PipelinePorts {
  readonly packages: Renders;
  readonly overrides: Omit<OverrideStagePorts, "packages">;
  readonly environment: EnvironmentPorts;
  /**
   * True for a one-shot command. Such a command first compares the environment's overrides with the digest in the status
   * ConfigMap. If they match, it does not read the copy of the overrides that is stored in the cluster.
   */
  readonly isSinglePass: boolean;
  /** Id of the ApplySet that members are marked with. */
  readonly applySet: string | undefined;
  readonly keepsRevisions: boolean;
  /** Takes the result. */
  readonly onResult: (result: AddonSnapshot) => Promise<void>;
}

/** The desired state of a directory at one moment. Immutable. */
export interface AddonSnapshot {
  /** The directory's files. A package's files are replaced by the objects of their render, or else of the active one. */
  readonly snapshot: ManifestSnapshot;
  /** Changes when the files change, but not when a render or hook finishes. */
  readonly filesSequence?: number;
  readonly addons: DesiredAddons;
  readonly packages: readonly PackageView[];
  readonly rules: UpgradeRules;
  /**
   * True if the overrides have an error and there is no last good version. The files must then not be accepted.
   */
  readonly isBlocked: boolean;
  /** The add-ons that use the last good version of an override, because the override's file has an error. */
  readonly staleOverrides: ReadonlySet<string>;
  readonly heldOverrides?: HeldOverrides | undefined;
  /** The directories of overrides that take effect, environments included. */
  readonly overrideRoots?: readonly string[] | undefined;
  /** The overrides of objects, as the state stores them. */
  readonly overrides?: StoredText | undefined;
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
  #turn: Promise<unknown> = Promise.resolve();

  constructor(ports: PipelinePorts) {
    this.#ports = ports;
    this.#environment = new EnvironmentGuard(ports.environment);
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

  /** Called with the directory's files. Resolves when the result has been taken. */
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

  /** Restores the environment and the overrides that are stored in the cluster. */
  restore(status: OwnConfigMap | undefined, environment: string | undefined, signal: AbortSignal): Promise<void> {
    return this.#run(async () => {
      this.#environment.restore(status);
      this.#environment.onStored(environment);
      this.#overrides?.reset();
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
    await this.update();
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

  /** Publishes the current state of the packages, if it has changed. */
  update(): Promise<void> {
    return this.#run(async () => {});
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
      this.#isStale = true;
    } else await packages.take(files, signal);
    [this.#offered, this.#files] = [offered, files];
  }

  /** Runs `step` after all earlier calls, then publishes the result. */
  #run(step: () => Promise<unknown>): Promise<void> {
    const turn = this.#turn.then(async () => {
      const before = this.#files;
      await step().finally(() => this.#publish(before));
    });
    this.#turn = turn.catch(() => {});
    return turn;
  }

  async #publish(before: ManifestSnapshot | undefined): Promise<void> {
    const [files, packages] = [this.#files, this.#ports.packages.views];
    if (files === undefined) return;
    if (!this.#isStale && files === before && haveSameItems(packages, this.#current?.packages ?? [])) return;
    const overridden = this.#overrides?.merge();
    const sequence = (this.#current?.snapshot.sequence ?? 0) + 1;
    const snapshot = { ...(overridden?.snapshot ?? withPackages(files, packages)), sequence };
    const labelled = desiredAddons(snapshot, this.#ports.applySet);
    const rules = upgradeRules(snapshot, packages, this.#ports);
    this.#current = {
      snapshot: withRuleProblems(snapshot, rules),
      filesSequence: files.sequence,
      rules,
      addons: { ...labelled, input: { ...labelled.input, isEmptyMeant: overridden?.hasDisabled === true } },
      packages,
      isBlocked: this.#overrides?.isBlocked === true,
      staleOverrides: overridden?.stale ?? new Set(),
      heldOverrides: overridden?.held,
      overrideRoots: overridden?.roots,
      overrides: overridden?.stored,
    };
    // Stay stale if the result is not taken, so that the next call tries again.
    this.#isStale = true;
    await this.#ports.onResult(this.#current);
    this.#isStale = false;
  }
}
