// Constructs and connects the components that manage one set of add-ons. Nothing here makes a request.
import { resolve } from "node:path";
import { withTimeout } from "../../async/index.ts";
import {
  type DesiredInput,
  type DesiredSet,
  Engine,
  type EngineOptions,
  packageRef,
  resolveDesired,
} from "../../engine/index.ts";
import { FailureStore, OverrideStore, RenderStore, RevisionStore } from "../../history/index.ts";
import { refKey } from "../../object/index.ts";
import { untilAnswered } from "../../runtime/index.ts";
import { ActiveVersions } from "./active-versions.ts";
import { DirectoryEvidence } from "./candidates/directory-evidence.ts";
import { type AddonSnapshot, Pipeline } from "./candidates/pipeline.ts";
import { sourceNameOf } from "./candidates/source-facts.ts";
import { Confirmations } from "./control/confirmations.ts";
import { Pauses } from "./control/pauses.ts";
import { suspendedByHooks } from "./control/suspension.ts";
import { isSettled } from "./health/addon-rows.ts";
import { AutomaticRollback } from "./health/automatic-rollback.ts";
import { Dependencies } from "./health/dependencies.ts";
import { DependencyMemory } from "./health/dependency-memory.ts";
import { FailedRollbacks } from "./health/failed-rollbacks.ts";
import { FailureKeeper } from "./health/failure-keeper.ts";
import { NetworkWatch } from "./health/network-watch.ts";
import { PodReader } from "./health/pod-reader.ts";
import { StuckPods } from "./health/stuck-pods.ts";
import { liveObjects } from "./install/live-objects.ts";
import { Packages } from "./install/packages.ts";
import { confirmationEntry, type Entry, pauseEntry, pinEntry } from "./journal-entries.ts";
import { noteDirectory } from "./revisions/directory-note.ts";
import { LagCheck, NodeSets, Retention, RevisionRecorder, SetDigests, UnrecordedVersions } from "./revisions/index.ts";
import { type DirectoryPorts, sharedSource } from "./revisions/shared-source.ts";
import type { PartsContext, SetOptions, SetPorts } from "./set-options.ts";
import { ApplySetKeeper } from "./state/applyset-keeper.ts";
import { writeEnvironment } from "./state/environment.ts";
import { addonIdentity, namesOf, type SetNames, SYSTEM_NAMESPACE } from "./state/identity.ts";
import type { HealthyVersion, SavedState } from "./state/saved-state.ts";
import type { Decided } from "./versions/desired.ts";
import { AddonRecords, type RecordsPorts } from "./versions/records.ts";

const NOTE_WITHIN_MS = 2_000;

/** Constructs the components that manage one set of add-ons, and gives access to them. */
export class SetParts {
  readonly names: SetNames;
  readonly store: RevisionStore;
  readonly renders: RenderStore;
  /** Undefined if the set is not an ApplySet. */
  readonly applySet: ApplySetKeeper | undefined;
  readonly identity: ReturnType<typeof addonIdentity>;
  /** The last healthy version of each add-on. It survives a restart, and its revision is never deleted as too old. */
  readonly healthy: Map<string, HealthyVersion>;
  readonly evidence: DirectoryEvidence;
  readonly engine: Engine;
  readonly packages: Packages;
  readonly pipeline: Pipeline;
  readonly pauses: Pauses;
  readonly confirmations: Confirmations;
  readonly records: AddonRecords;
  readonly unrecorded: UnrecordedVersions;
  readonly lag: LagCheck;
  readonly versions: ActiveVersions;
  readonly dependencies: Dependencies;
  readonly rollback: AutomaticRollback;
  readonly pods: PodReader;
  readonly network: NetworkWatch;
  readonly failedRollbacks: FailedRollbacks;
  readonly stuckPods: StuckPods;
  /** Undefined if no revisions are kept. */
  readonly revisions: RevisionRecorder | undefined;
  /** Runs an API read. In the daemon, the read is retried until it succeeds. */
  readonly read: RecordsPorts["read"];
  readonly #ports: SetPorts;
  readonly #options: SetOptions;
  readonly #context: PartsContext;
  readonly nodes: NodeSets | undefined;
  readonly #failures: FailureKeeper;
  readonly #digests: SetDigests = new SetDigests();
  readonly #order: DependencyMemory;

  constructor(ports: SetPorts, options: SetOptions, context: PartsContext) {
    const { client, clock } = ports;
    const { set, revisions, tooling, intervalMs } = options;
    const { mode, state, note, onChange, signal } = context;
    const names = namesOf(set);
    [this.#ports, this.#options, this.#context, this.names] = [ports, options, context, names];
    this.read = (what, request) =>
      mode === "daemon" ? untilAnswered(request, { ...ports, failing: `Error getting ${what}`, signal }) : request();
    this.store = new RevisionStore({ client, set, namespace: revisions?.namespace ?? SYSTEM_NAMESPACE });
    this.renders = new RenderStore({ client, set, namespace: SYSTEM_NAMESPACE });
    this.applySet =
      tooling === undefined
        ? undefined
        : new ApplySetKeeper({ ...ports, names, tooling, intervalMs, onProblem: onChange });
    this.identity = addonIdentity(names, this.applySet);
    this.healthy = new Map(state?.healthy);
    this.evidence = this.#buildEvidence();
    this.#order = new DependencyMemory(this.evidence.inventory);
    this.engine = this.#buildEngine();
    const failures = new FailureStore({ client, set, namespace: SYSTEM_NAMESPACE });
    this.#failures = new FailureKeeper({ ...ports, engine: this.engine, store: failures });
    this.packages = this.#buildPackages();
    this.pipeline = this.#buildPipeline();
    this.pauses = new Pauses({
      ...ports,
      engine: this.engine,
      onChange: (change) => this.#noteChange(pauseEntry(change, clock.now())),
    });
    this.confirmations = new Confirmations({
      ...ports,
      engine: this.engine,
      inventory: this.evidence.inventory,
      spent: state?.spentConfirmation,
      onPackage: (name) => this.evidence.confirmRemoval(name),
      heldOverrides: () => this.pipeline.current?.heldOverrides?.digest,
      removeOverrides: () => void this.pipeline.removeOverrides(signal).catch(() => {}),
      onConfirmed: (confirmation, objects) => note(confirmationEntry(confirmation, objects, clock.now())),
    });
    const files = (): AddonSnapshot | undefined => this.pipeline.current;
    this.unrecorded = new UnrecordedVersions({ ...ports, ...this, node: options.node, files });
    this.nodes = this.#buildNodes();
    this.records = new AddonRecords({ ...this, keepsRevisions: Boolean(revisions?.limit), signal });
    const isShared =
      mode === "daemon" && !options.isUnelected && options.isRemote !== true && Boolean(revisions?.limit);
    this.lag = new LagCheck({
      ...ports,
      ...this,
      nodes: this.nodes ?? (isShared ? sharedSource({ ...ports, ...this.#directoryPorts }) : undefined),
      settleMs: mode === "daemon" ? options.prune.settleMs : undefined,
      usesRevisions: mode === "daemon" && Boolean(revisions?.limit),
      onEnd: () => void this.versions.declare().then(() => this.#updatePackages()),
      signal,
    });
    this.versions = this.#buildVersions();
    this.pods = new PodReader({ client, clock, engine: this.engine, signal });
    const facts = (): AutomaticRollback["facts"] => this.rollback.facts;
    this.network = new NetworkWatch({ ...ports, ...this, facts, onChange }, state?.hostNetwork);
    const view = { ...ports, ...this, enforced: () => this.versions.enforced, onChange, signal };
    this.dependencies = new Dependencies(
      { ...view, memory: this.#order, store: revisions?.limit ? this.store : undefined },
      state?.dependencies,
    );
    this.rollback = new AutomaticRollback({
      ...view,
      revisionOf: (desired) => this.revisions?.revisionOf(desired),
      defaultMs: options.rollbackAfterMs ?? 0,
      refusal: mode === "apply" ? "keelson apply rolls back only with --wait" : undefined,
      isAnswering: () => ports.health?.isAnswering !== false,
      onReject: (rows) => this.stuckPods.reject(rows),
      onRollback: context.onRollback,
    });
    this.failedRollbacks = new FailedRollbacks(view, this.rollback.facts);
    this.stuckPods = new StuckPods(
      { ...view, note, isDaemon: mode === "daemon", stableMsOf: (addon) => this.rollback.facts.stableMsOf(addon) },
      state?.statefulSets,
    );
    this.revisions = this.#buildRecorder();
    signal.addEventListener("abort", () => this.pauses.stop(), { once: true });
  }

  /** The state that must survive a restart. */
  get state(): SavedState {
    const state = this.engine.state();
    const unapplied = state.changes?.unapplied.map(([key]) => ({ key })) ?? [];
    const left = [...state.missing.missing, ...(state.finished ?? []), ...unapplied].filter(
      ({ key }) => !this.engine.desired.objects.has(key),
    );
    return {
      ...state,
      source: this.evidence.state([
        ...left.map(({ key }) => key),
        ...this.packages.removed.map((name) => refKey(packageRef(name))),
      ]),
      dependencies: this.dependencies.state,
      statefulSets: this.stuckPods.state,
      hostNetwork: this.network.state,
      spentConfirmation: this.confirmations.spent,
      healthy: this.healthy.size === 0 ? undefined : [...this.healthy],
    };
  }

  /** Whether the engine has synced with the cluster and the newest files, and the files have stopped changing. */
  get isSettled(): boolean {
    return isSettled({ ...this.#ports, ...this });
  }

  /** Records the digest of the directory that the engine applies. Never rejects. */
  noteDirectory(signal: AbortSignal): Promise<void> {
    return noteDirectory(this.versions.enforced, this.engine.desired, { ...this.#ports, ...this, signal });
  }

  /** Stores the state that the next leader needs if this process exits while it is applying `desired`. */
  async #announce(desired: DesiredSet, decided: Decided | undefined): Promise<void> {
    const { signal } = this.#context;
    if (this.revisions === undefined || decided === undefined) return;
    const isNewFiles = decided.directory.filesSequence !== this.versions.enforced?.directory.filesSequence;
    await this.revisions.declaring(desired, decided, signal);
    if (isNewFiles && this.unrecorded.addons?.size)
      await noteDirectory(decided, desired, { ...this.#ports, ...this, signal: withTimeout(signal, NOTE_WITHIN_MS) });
  }

  async #keepFailures(after: Decided | undefined): Promise<void> {
    const [term, before] = [this.#context.term(), this.versions.enforced];
    if (term && before && after) await this.#failures.beforeRollbacks(term, { before, after, pins: this.records.pins });
  }

  #noteChange(entry: Entry): void {
    this.#context.note(entry);
    this.#context.onChange();
  }

  #resolve(input: DesiredInput, signal: AbortSignal): Promise<DesiredSet> {
    const { discovery, defaultNamespace } = this.#ports.client;
    return resolveDesired(input, { discovery, defaultNamespace, signal });
  }

  #buildEvidence(): DirectoryEvidence {
    const [{ client, clock, source }, options] = [this.#ports, this.#options];
    const { defaultNamespace } = client;
    const scanNow = async (signal: AbortSignal): Promise<void> =>
      this.pipeline.take(await source.scanNow(signal), signal);
    const newestMembers = async (signal: AbortSignal): ReturnType<RevisionStore["members"]> => {
      const newest = options.revisions?.limit ? (await this.store.list(signal)).at(-1) : undefined;
      return newest === undefined ? new Map() : this.store.members(newest.revision, signal);
    };
    const name = sourceNameOf(options.source ?? resolve(options.path), defaultNamespace);
    return new DirectoryEvidence(
      { clock, source: name, defaultNamespace, pruneSettleMs: options.prune.settleMs, scanNow, newestMembers },
      this.#context.state?.source,
    );
  }

  #buildEngine(): Engine {
    const [{ client, clock, watchdog }, { prune, intervalMs }, context] = [this.#ports, this.#options, this.#context];
    const options: EngineOptions = {
      ...context.engine,
      // Disable the engine's own wait for the files to stop changing, because `DirectoryEvidence` already waits.
      prune: { ...prune, settleMs: 0, order: this.#order },
      source: this.evidence,
      inventory: this.evidence.inventory,
      gate: (desired, signal) => this.dependencies.filter(desired, signal),
      beforeDeclared: async (desired, input) => {
        await context.store();
        await this.#keepFailures(input && this.versions.decidedFor(input));
        await this.network.beforeApply(context.term(), desired);
        await this.#announce(desired, input && this.versions.decidedFor(input));
        this.evidence.declaring(desired);
        await this.applySet?.declaring(desired);
        const before = this.versions.enforced;
        if (input !== undefined) this.versions.onEnforced(input);
        // The engine does not have the new objects yet, so keep the writes suspended that the hooks in `before` suspended.
        // Otherwise the engine would treat the hooks' changes as drift, and restore the old objects.
        this.pauses.suspend("hooks", suspendedByHooks(this.engine, before, this.versions.enforced));
      },
      isSearching: true,
      ...(intervalMs !== undefined && { maxRetryMs: intervalMs }),
    };
    return new Engine({ client, clock, identity: this.identity, watchdog }, options, context.state);
  }

  #buildPackages(): Packages {
    const { intervalMs, render = { environment: {} }, prune, revisions } = this.#options;
    return new Packages({
      ...this.#ports,
      store: this.renders,
      evidence: this.evidence,
      revisions: revisions?.limit ? this.store : undefined,
      signal: this.#context.signal,
      note: this.#context.note,
      failures: this.#failures,
      names: this.names,
      live: liveObjects(this.engine, (): Decided | undefined => this.versions.enforced),
      render,
      intervalMs,
      isSinglePass: this.#context.mode !== "daemon",
      settleMs: prune.settleMs,
      versionOf: (name) => ({ ...this.versions.limitsOf(name), ...(prune.isPartial && { isFollowing: false }) }),
      overridden: (objects) => this.pipeline.overridden(objects),
      overrideDigests: (signal) => this.pipeline.overrideDigests(signal),
      // Only the daemon checks here that the files have stopped changing. `apply` and `plan` have already waited.
      isRemoved: (name) =>
        this.evidence.isRemoved(name) &&
        (this.#context.mode !== "daemon" || this.evidence.settlesAt() <= this.#ports.clock.monotonic()) &&
        !prune.isOff,
      awaitedBy: (found) => {
        const file = this.pipeline.invalidOverrideOf(found.name);
        if (file !== undefined) return { awaited: `a fix of ${file}` };
        return { awaited: this.dependencies.awaitedBy(found), isWaitBrief: !this.dependencies.isUnready(found.name) };
      },
      onChange: () => {
        this.#updatePackages();
        this.#context.onChange();
      },
    });
  }

  /** Sends the packages' new state to the engine. Reconciles even if no object changed: that state may unblock a prune. */
  #updatePackages(): void {
    this.pipeline
      .update()
      .then(() => this.engine.pass())
      .catch(() => {});
  }

  #buildPipeline(): Pipeline {
    const [{ client, source }, { set, prune, revisions, environment }, { mode }] = [
      this.#ports,
      this.#options,
      this.#context,
    ];
    const store = new OverrideStore({ client, set, namespace: SYSTEM_NAMESPACE });
    return new Pipeline({
      isFollowing: (addon) => this.versions.isFollowing(addon),
      isPinned: (addon) => this.records.rollbackOf(addon).isReviewed,
      overrides: {
        store,
        defaultNamespace: client.defaultNamespace,
        isPartial: prune.isPartial === true,
        usesStored: this.#options.usesStoredOverrides,
      },
      environment: {
        given: environment,
        source,
        write: (chosen, signal) => writeEnvironment({ client, signal }, this.names, chosen),
        isPreview: mode === "plan",
      },
      isSinglePass: mode !== "daemon",
      packages: this.packages,
      evidence: this.evidence,
      applySet: this.applySet?.id,
      keepsRevisions: revisions?.limit !== 0,
      revisions: revisions?.limit ? this.store : undefined,
      declare: async (directory) => {
        this.#context.onDirectory(directory);
        await this.versions.onDirectory(directory);
      },
    });
  }

  #buildNodes(): NodeSets | undefined {
    const [{ client, noteClient = client }, { node, revisions, isRemote }] = [this.#ports, this.#options];
    if (node === undefined || isRemote === true || !revisions?.limit) return undefined;
    return new NodeSets({
      ...this.#directoryPorts,
      client: noteClient,
      clock: this.#ports.clock,
      names: this.names,
      node,
      access: this.#context.mode === "plan" ? "read" : (this.#options.nodeAccess ?? "join"),
      isLeading: () => this.#context.term() !== undefined,
    });
  }

  get #directoryPorts(): DirectoryPorts {
    const [{ store, evidence }, resolve] = [this, this.#resolve.bind(this)];
    return { store, evidence, resolve, digests: this.#digests, unrecorded: () => this.unrecorded.stored };
  }

  #buildVersions(): ActiveVersions {
    const [{ clock }, { mode, onDeclared, onDeclareError }] = [this.#ports, this.#context];
    return new ActiveVersions({
      ...this.#ports,
      ...this,
      defaultNamespace: this.#ports.client.defaultNamespace,
      installed: () => this.packages.installed,
      followRejected: (...decided) => this.rollback.renames.followRejected(...decided),
      guards: {
        ...this.packages.removalGuards,
        // In a plan, no prune waits for an upgrade: a plan shows the final result after all waits.
        waitOf: (addon) => (this.dependencies.isIgnored ? undefined : this.rollback.waitOf(addon)),
      },
      // The files count as settled once they have stopped changing; `apply` and `plan` have already waited for that. A run
      // that applies a single file never counts as settled, because the file may be only part of a change.
      isSettled: () =>
        this.#options.prune.isPartial !== true && (mode !== "daemon" || this.evidence.settlesAt() <= clock.monotonic()),
      isRecorded: () => this.revisions === undefined || this.revisions.revisionOf(this.engine.desired) !== undefined,
      onPinChange: (change) => this.#noteChange(pinEntry(change, clock.now())),
      onDeclared: () => {
        this.pauses.suspend("hooks", suspendedByHooks(this.engine, this.versions.enforced));
        onDeclared();
      },
      onError: onDeclareError,
    });
  }

  #buildRecorder(): RevisionRecorder | undefined {
    const { revisions, instance, intervalMs } = this.#options;
    if (!revisions?.limit) return undefined;
    const needed = (): readonly number[] => [...this.records.revisions, ...this.rollback.revisions];
    return new RevisionRecorder({
      ...this.#ports,
      ...this,
      digests: this.#digests,
      instance,
      intervalMs,
      limit: revisions.limit,
      enforced: () => this.versions.enforced,
      retention: new Retention({ ...this.#ports, ...this, limit: revisions.limit, needed }),
      resolve: (input, signal) => this.#resolve(input, signal),
      onRevision: this.#context.onChange,
    });
  }
}
