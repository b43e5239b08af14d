import { setMaxListeners } from "node:events";
import type { Clock } from "../../../async/index.ts";
import { isAborted, messageOf } from "../../../errors/index.ts";
import type { PackageRecord, RenderDetails, RenderStore } from "../../../history/index.ts";
import type { Logger } from "../../../log/index.ts";
import type { ManifestObject, ManifestSnapshot } from "../../../manifest/index.ts";
import { equalJson } from "../../../object/index.ts";
import type { RenderSettings } from "../../../render/index.ts";
import type { Term } from "../../../runtime/index.ts";
import type { ValidPackage } from "../../../source/index.ts";
import { type FoundPackage, findPackages, referencesOf, renderManifests } from "../../../source/index.ts";
import type { PackageView } from "../candidates/package-view.ts";
import type { Control } from "../state/control.ts";
import { addonIdentity, type SetNames } from "../state/identity.ts";
import { FolderList, type PackageFolders } from "../state/package-folders.ts";
import { withinInterval } from "../state/retry.ts";
import type { RemovalGuards } from "../versions/desired.ts";
import { CapabilityReader } from "./capabilities.ts";
import { ChangingPackages } from "./changing-packages.ts";
import { ClusterValues, type ClusterValuesPorts } from "./cluster-values.ts";
import type { HookPorts } from "./hook-steps.ts";
import { Installer, type InstallerPorts } from "./installer.ts";
import { withRenderId } from "./kept-versions.ts";
import type { LiveObjects } from "./live-objects.ts";
import { NewWebhooks } from "./new-webhooks.ts";
import { isOrphaned, type PackageStep, type Situation } from "./next-step.ts";
import { droppedAfterPause, type PackagePlan, planOf, stateAfterHooks } from "./package-plan.ts";
import { activeKinds, holdOf, installedBy, keptPasswords, type PackageState, viewOf } from "./package-view.ts";
import type { ProgramRenders } from "./program-renders.ts";
import { confirmsRemoval } from "./prune-mark.ts";
import { hasLegacyRender, withAlias } from "./record-sync.ts";
import { hookKey, hookRefs, isFromProgram, latestOf } from "./records.ts";

const RETRY = { baseMs: 1_000, maxMs: 60_000 } as const;

/** The dependencies of {@link Packages}. */
export interface PackagesPorts extends Pick<ClusterValuesPorts, "client" | "signal" | "evidence"> {
  readonly store: RenderStore;
  readonly revisions: InstallerPorts["revisions"];
  readonly names: SetNames;
  readonly clock: Clock;
  readonly log: Logger;
  readonly live: LiveObjects;
  readonly note: HookPorts["note"];
  readonly failures: HookPorts["failures"];
  readonly render: RenderSettings;
  readonly overridden: InstallerPorts["overridden"];
  readonly overrideDigests: InstallerPorts["overrideDigests"];
  readonly intervalMs: number | undefined;
  /** True if Keelson reconciles once and exits. A failed step is then not retried. */
  readonly isSinglePass: boolean;
  /** How long a package's files must stay unchanged before they count as completely written (`--prune-settle`). */
  readonly settleMs: number;
  /** Which version the package may run, given any pin and whether this node's files are out of date. */
  readonly versionOf: (
    name: string,
  ) => Pick<Situation, "isFollowing" | "lacksDeclaredValues" | "running" | "applied" | "isReviewed" | "barred">;
  /** See `Situation.isRemoved`. */
  readonly isRemoved: (name: string) => boolean;
  /** What the package must wait for before it is rendered: its dependencies, or the fix of an override. */
  readonly awaitedBy: (found: ValidPackage) => Pick<Situation, "awaited" | "isWaitBrief">;
  /** Called when a package's step has ended or was requested. */
  readonly onChange: () => void;
}

/**
 * The packages of an add-on set, each with an {@link Installer}. Steps run in the background, so that no package waits for
 * another.
 */
export class Packages {
  readonly capabilities: CapabilityReader;
  readonly #ports: PackagesPorts;
  readonly #folders: FolderList;
  #found: readonly FoundPackage[] = [];
  #requests: Control["packages"];
  readonly #installers: Map<string, Installer> = new Map();
  #programs: Promise<ProgramRenders> | undefined;
  #isLoaded = false;
  /** Why the stored renders could not be read. */
  #loadError: string | undefined;
  #isPreview = false;
  #hasGarbage = false;
  #endedSteps = 0;
  readonly #webhooks: NewWebhooks;
  readonly #values: ClusterValues;
  readonly #changing: ChangingPackages;
  /** The abort signal of the last leadership term in which steps were started. */
  #term: AbortSignal | undefined;

  constructor(ports: PackagesPorts) {
    this.#ports = ports;
    this.#folders = new FolderList(ports.names);
    this.#webhooks = new NewWebhooks(ports.clock);
    this.#values = new ClusterValues(ports);
    // Do not wait for the files to stop changing in a single pass, which reads the directory only once.
    this.#changing = new ChangingPackages(ports.clock, ports.isSinglePass ? 0 : ports.settleMs);
    this.capabilities = new CapabilityReader(ports.clock);
  }

  /** Forces a reload of the stored renders. Called at startup and on becoming leader: another leader may have changed them. */
  reset(folders: PackageFolders): void {
    this.#folders.restore(folders);
    this.#isLoaded = false;
  }

  /** The names of the packages that have a stored render, by folder. */
  get known(): ReadonlyMap<string, string> {
    return new Map([...this.#folders.all].map(([name, folder]) => [folder, name]));
  }

  /** Updates the packages from the directory's files. If there are overrides, pass the overridden packages as `found`. */
  async take(snapshot: ManifestSnapshot, signal: AbortSignal, found?: readonly FoundPackage[]): Promise<void> {
    const packages = found ?? findPackages(snapshot, this.known);
    await this.#values.add(packages, signal);
    this.#found = packages;
    this.#changing.take(packages, snapshot);
    this.#values.keepOnly(packages);
    // On a follower, reload the package records if a render is missing or was stored by an earlier Keelson release. The
    // leader may since have stored aliases for input digests (see `withAlias`). The follower needs these aliases to record
    // the digest of its own source directory.
    const isFollower = !this.#ports.isSinglePass && this.#term?.aborted !== false;
    if (isFollower && this.#active.some(({ record }) => latestOf(record) === undefined || hasLegacyRender(record)))
      this.#isLoaded = false;
    await this.load(signal);
  }

  /** Called with the requests of `keelson refresh` and `keelson adopt`. */
  onControl({ packages }: Control): void {
    const isNew = !equalJson([...(packages ?? [])], [...(this.#requests ?? [])]);
    this.#requests = packages;
    if (isNew && this.#isLoaded) this.#ports.onChange();
  }

  /** Reads the stored renders if they are not known yet. Calls must not overlap. Rejects only with `Aborted`. */
  async load(signal: AbortSignal): Promise<void> {
    if (!this.#isLoaded) await this.#read(signal);
    if (!this.#isLoaded) return;
    const names = new Set([...this.#folders.all.keys(), ...this.#found.flatMap(({ name }) => name ?? [])]);
    for (const name of names) if (!this.#installers.has(name)) this.#add({ name, isInstalled: false });
  }

  /** The packages of the directory, by folder. If two packages have the same name, only the first has objects. */
  get views(): readonly PackageView[] {
    return this.#found.map((found, at, all) => {
      const state = this.#stateOf(found.name ?? `${found.folder}/`);
      const view = viewOf(this.#aliased(found), state);
      if (all.findIndex(({ name }) => name === found.name) !== at) return { ...view, objects: [] };
      const hasFailed = found.kind === "valid" && view.state === "failed";
      const valuesFrom = referencesOf(found);
      const filesInput = valuesFrom.length > 0 ? found.input : hasFailed ? view.input : undefined;
      return this.#webhooks.filter({ ...view, valuesFrom, ...(filesInput && { filesInput }) }, () => this.#active);
    });
  }

  /** All packages with a name, removed ones included. */
  get states(): readonly PackageState[] {
    return [...this.#installers.values()].map(({ state }) => state);
  }

  /** The names of the packages that have a record and no files. */
  get removed(): readonly string[] {
    const present = new Set(this.#found.map(({ name }) => name));
    return [...new Set([...this.#installers.keys(), ...this.#folders.all.keys()])].filter((name) => !present.has(name));
  }

  /** See `SourceParts.lost`. */
  get lost(): ReadonlySet<string> {
    return new Set(this.removed.flatMap((name) => installedBy(this.#installers.get(name)?.record)));
  }

  /** The package steps that are running or can start now. */
  get steps(): readonly PackageStep[] {
    return this.#active.flatMap(({ step }) => step ?? []);
  }

  /** Milliseconds until the next changing package counts as completely written; undefined if none is changing. */
  get settlesInMs(): number | undefined {
    return this.#changing.settlesInMs;
  }

  /** How many steps have ended so far. */
  get endedSteps(): number {
    return this.#endedSteps;
  }

  /** The changes that {@link preview} has found. */
  get plans(): readonly PackagePlan[] {
    return this.#active.flatMap(({ state, previewed }) => planOf(state, previewed) ?? []);
  }

  /** For a plan: the objects that a paused kustomization's upgrade would remove. For a chart, {@link plans} lists them. */
  droppedBy(name: string): readonly ManifestObject[] {
    const { state, previewed } = this.#installers.get(name) ?? {};
    return state && previewed && latestOf(previewed)?.chart === undefined ? droppedAfterPause(state, previewed) : [];
  }

  /** No package is in the directory, and none is stored. */
  get isEmpty(): boolean {
    return this.#found.length + this.#folders.all.size + this.#installers.size === 0;
  }

  /** Whether the stored renders are known. */
  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  /** The installed packages, and whether each is a paused chart or kustomization. */
  get installed(): ReadonlyMap<string, { readonly isPaused: boolean }> {
    const { live } = this.#ports;
    const all = [...this.#installers.values()].flatMap(({ record }) => (record.isInstalled ? record : []));
    return new Map(all.map(({ name, active }) => [name, { isPaused: isFromProgram(active) && live.isPaused(name) }]));
  }

  /** What the prune rules need to know about packages. */
  get removalGuards(): Omit<RemovalGuards, "waitOf"> {
    return {
      holdOf: (name) =>
        this.#loadError === undefined
          ? holdOf(this.#stateOf(name))
          : { reason: `package ${name} may have delete hooks, but ${this.#loadError}`, until: "they can be read" },
      passwordsOf: (name) => keptPasswords(this.#stateOf(name)),
      isOrphaned: (name) => isOrphaned(this.#installers.get(name)?.record ?? {}, this.#situationOf(name)),
      confirmsRemoval: (name) => confirmsRemoval(this.#installers.get(name)?.record ?? {}, this.#situationOf(name)),
      isUninstalled: (name) => this.#installers.get(name)?.record.isUninstalled === true,
      removedKinds: () => this.removed.flatMap((name) => activeKinds(this.#installers.get(name)?.record)),
    };
  }

  /**
   * Renders the changed packages without storing them. Until {@link endPreview}, `views` assumes that all hooks have run.
   *
   * `declare` passes the views to the engine, and is called before rendering. As in the daemon, the engine thus sees a
   * render that was restored from a backup before it sees the render that replaces it.
   */
  async preview(term: Term, declare: () => Promise<void>): Promise<void> {
    await Promise.all(this.#active.map((installer) => installer.previewVerification(term)));
    await declare();
    await Promise.all(this.#active.map((installer) => installer.preview(term)));
    this.#isPreview = true;
  }

  /** Adds the confirmed uninstalls to the preview, and returns whether there are any. Call it once the engine is synced. */
  previewUninstalls(): boolean {
    return this.#active.filter((installer) => installer.previewUninstall()).length > 0;
  }

  /** See `Installer.mayAskFor`. */
  async mayAskFor(name: string, groups: readonly string[], signal: AbortSignal): Promise<boolean> {
    return (await this.#installers.get(name)?.mayAskFor(groups, signal)) === true;
  }

  /** Starts each package's next step, optionally only steps of these kinds. Returns a promise for each; none rejects. */
  advance(term: Term, kinds?: readonly PackageStep["kind"][]): readonly Promise<void>[] {
    this.#term = term.signal;
    // Remove the listener limit, because each running step listens to this signal.
    setMaxListeners(0, term.signal);
    const chosen = this.#active.filter(({ step }) => step !== undefined && (kinds?.includes(step.kind) ?? true));
    return chosen.map((installer) => installer.advance(term));
  }

  /** Leaves the preview: views show the stored renders again. */
  endPreview(): void {
    this.#isPreview = false;
    for (const installer of this.#active) installer.endPreview();
  }

  /** Stores again any records and renders that were deleted from the cluster. */
  async storeAgain(term: Term, isStatusLost: boolean): Promise<void> {
    const { store } = this.#ports;
    if (this.#folders.all.size === 0) return;
    if (isStatusLost) await this.#folders.storeAgain(term);
    const stored = this.states.map(({ record }) => record).filter((record) => latestOf(record) !== undefined);
    for (const { name } of await store.lost(stored, term.signal)) await this.#installers.get(name)?.storeAgain(term);
  }

  /** Deletes the stored renders that were replaced. */
  async collect({ signal }: Term): Promise<void> {
    if (!this.#hasGarbage) return;
    this.#hasGarbage = false;
    await this.#ports.store.collect(signal).catch((error: unknown) => {
      // Only log the error: the next upgrade retries the deletion.
      if (!isAborted(error)) this.#ports.log.warn("cannot delete old renders: {error}", { error: messageOf(error) });
    });
  }

  get #active(): readonly Installer[] {
    return this.#isLoaded ? [...this.#installers.values()] : [];
  }

  /** Adds the `valuesFrom` values to a package, and replaces its input digest with an alias if needed (see `withAlias`). */
  #aliased(written: FoundPackage): FoundPackage {
    const record = this.#installers.get(written.name ?? "")?.record;
    const { refresh = record?.refreshed } = this.#requests?.get(written.name ?? "") ?? {};
    const last = record !== undefined && refresh === record.refreshed ? latestOf(record)?.optionalValues : undefined;
    const found = this.#values.resolve(written, last);
    return found.kind === "valid" && record !== undefined ? withAlias(found, record) : found;
  }

  async #read(signal: AbortSignal): Promise<void> {
    const inMemory = (render: RenderDetails): readonly ManifestObject[] | undefined => {
      const same = this.#found.find(({ folder }) => folder === render.folder);
      const isCurrent = same?.kind === "valid" && same.legacyInput === (render.legacyInput ?? render.input);
      return isCurrent && same.tree === undefined ? renderManifests(same) : undefined;
    };
    let records: readonly PackageRecord[] | undefined;
    try {
      if (!this.isEmpty) records = await this.#ports.store.load(inMemory, signal);
      this.#loadError = undefined;
    } catch (error) {
      if (isAborted(error)) throw error;
      this.#loadError = `the stored renders cannot be read: ${messageOf(error)}`;
    }
    this.#installers.clear();
    for (const record of records ?? []) this.#add(record);
    this.#isLoaded = records !== undefined;
  }

  #add(record: PackageRecord): void {
    const { names, render, intervalMs } = this.#ports;
    const { manager, packageManager = manager } = addonIdentity(names);
    const installer: Installer = new Installer(record, {
      ...this.#ports,
      retry: withinInterval(RETRY, intervalMs),
      manager: packageManager,
      onChange: () => {
        this.#endedSteps += 1;
        this.#ports.onChange();
      },
      situation: () => this.#situationOf(record.name),
      isSharedHook: (ref) =>
        this.#active.some(
          (other) =>
            other !== installer && hookRefs(latestOf(other.record)).some((each) => hookKey(each) === hookKey(ref)),
        ),
      programs: () => {
        this.#programs ??= import("./program-renders.ts").then(
          ({ ProgramRenders }) => new ProgramRenders(render, this.capabilities),
        );
        return this.#programs;
      },
      save: (changed, term) =>
        changed === undefined ? this.#forget(record.name, term) : this.#save(changed, installer.record, term),
    });
    this.#installers.set(record.name, installer);
  }

  async #save(record: PackageRecord, before: PackageRecord, term: Term): Promise<void> {
    await this.#folders.set(record.name, latestOf(record)?.folder ?? before.active?.folder, term);
    await this.#ports.store.save(record, term.signal);
    const kept = [record.active?.objects, record.next?.objects];
    this.#hasGarbage ||= [before.active, before.next].some(
      (each) => each !== undefined && !kept.includes(each.objects),
    );
    this.#webhooks.onSaved(record, before);
  }

  async #forget(name: string, term: Term): Promise<void> {
    await this.#ports.store.forget(name, term.signal);
    await this.#folders.set(name, undefined, term);
    this.#hasGarbage = true;
    if (!this.#found.some((found) => found.name === name)) this.#installers.delete(name);
  }

  #stateOf(name: string): PackageState {
    const installer = this.#installers.get(name);
    if (installer === undefined)
      return {
        record: { name, isInstalled: false },
        situation: this.#situationOf(name),
        error: this.#loadError,
        warning: undefined,
      };
    return this.#isPreview ? stateAfterHooks(installer.state, installer.previewed) : installer.state;
  }

  #situationOf(name: string): Situation {
    const written = this.#found.find((each) => (each.name ?? `${each.folder}/`) === name);
    const found = written && this.#aliased(written);
    const { record, noReturnTo } = this.#installers.get(name) ?? {};
    const namespace = record?.active?.namespace;
    const version = this.#ports.versionOf(name);
    return {
      ...version,
      running: version.running && withRenderId(version.running, record),
      found,
      isBeingWritten: false,
      ...(found && this.#changing.check(found, record && latestOf(record), version.running !== undefined)),
      isRemoved: found === undefined && this.#ports.isRemoved(name),
      ...(found === undefined && this.#ports.live.movedWorkloads(name, record?.active?.objects)),
      isPaused: this.#ports.live.isPaused(name),
      cannotReturn: noReturnTo === found?.input,
      ...(found?.kind === "valid" && this.#ports.awaitedBy(found)),
      isListed: found !== undefined && this.#folders.all.get(name) === found.folder,
      requests: this.#requests?.get(name) ?? {},
      namespaceUid: namespace && this.#ports.live.namespaceUid(namespace),
      capabilities: this.capabilities.settled,
      now: this.#ports.clock.now(),
    };
  }
}
