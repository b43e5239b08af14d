// Constructs and connects the components that manage one set of add-ons. Nothing here makes a request.
import { resolve } from "node:path";
import { Engine, type EngineOptions } from "../../engine/index.ts";
import { sourceNameOf } from "../desired/source-name.ts";
import { SourceReader } from "../desired/source-reader.ts";
import { FailureKeeper } from "../health/actions/failure-keeper.ts";
import { Health } from "../health/health.ts";
import { Removals } from "../prune/index.ts";
import { type ChangingFile, ChangingFiles } from "../situation/changing-files.ts";
import { type ChangeCounts, CurrentView } from "../situation/current-view.ts";
import { EngineFeed } from "../situation/engine-feed.ts";
import type { StateKeeper } from "../situation/keeper.ts";
import { isFromSilentWebhook } from "../situation/write-failure.ts";
import { ApplySetKeeper } from "../state/config-maps/applyset-keeper.ts";
import { writeEnvironment } from "../state/config-maps/environment.ts";
import { addonIdentity, namesOf, type SetNames, SYSTEM_NAMESPACE } from "../state/config-maps/identity.ts";
import type { SavedState } from "../state/config-maps/saved-state.ts";
import { limitsOf } from "../state/revisions/index.ts";
import { FailureStore, OverrideStore } from "../state/secret-storage/index.ts";
import type { StateStore } from "../state/store/index.ts";
import { NodeEntries } from "../state/store/nodes.ts";
import { Packages } from "../tasks/packages/packages.ts";
import { renderedIn } from "../tasks/steps/stored-render.ts";
import { CommitReads } from "./commit-reads.ts";
import { Confirmations } from "./control/confirmations.ts";
import { Pauses } from "./control/pauses.ts";
import { WriteHolds } from "./control/write-holds.ts";
import { confirmationEntry, pauseEntry } from "./journal-entries.ts";
import { type OpenState, openState } from "./open-state.ts";
import { ownWrites } from "./own-writes.ts";
import type { PartsContext, SetOptions, SetPorts } from "./set-options.ts";

const HISTORY_RETRY_MS = 30_000;

/** Constructs the components that manage one set of add-ons, and gives access to them. */
export class SetParts {
  readonly names: SetNames;
  /** Undefined if the set is not an ApplySet. */
  readonly applySet: ApplySetKeeper | undefined;
  readonly identity: ReturnType<typeof addonIdentity>;
  readonly nodes: NodeEntries | undefined;
  readonly store: StateStore;
  readonly keeper: StateKeeper;
  readonly view: CurrentView;
  readonly feed: EngineFeed;
  readonly removals: Removals;
  readonly engine: Engine;
  readonly health: Health;
  readonly packages: Packages;
  readonly reader: SourceReader;
  readonly commits: CommitReads;
  readonly pauses: Pauses;
  readonly holds: WriteHolds;
  readonly confirmations: Confirmations;
  readonly counts: ChangeCounts = { reports: 0, events: 0 };
  /** How many revisions this process has stored. */
  revisionsMade = 0;
  /** Why the loop's last iteration has failed, and why it could not take the last snapshot. */
  readonly failures: Map<"step" | "source", string> = new Map();
  readonly #ports: SetPorts;
  readonly #options: SetOptions;
  readonly #context: PartsContext;
  readonly #changing: ChangingFiles;

  constructor(ports: SetPorts, options: SetOptions, context: PartsContext) {
    const { clock, log } = ports;
    const { set, tooling, intervalMs, prune } = options;
    const { note, onChange, signal } = context;
    const names = namesOf(set);
    [this.#ports, this.#options, this.#context, this.names] = [ports, options, context, names];
    this.#changing = new ChangingFiles(clock, prune.settleMs);
    this.applySet =
      tooling === undefined
        ? undefined
        : new ApplySetKeeper({ ...ports, names, tooling, intervalMs, onProblem: onChange });
    this.identity = { ...addonIdentity(names, this.applySet), ...(options.assumesReady && { assumesReady: true }) };
    this.nodes = this.#buildNodes();
    const state = this.#openState();
    [this.store, this.keeper] = [state.store, state.keeper];
    this.view = this.#buildView(state);
    this.removals = this.#buildRemovals();
    this.engine = this.#buildEngine();
    this.feed = new EngineFeed({ view: this.view, engine: this.engine, isPartial: prune.isPartial === true });
    const store = new FailureStore({ client: ports.client, set, namespace: SYSTEM_NAMESPACE });
    const failures = new FailureKeeper({ engine: this.engine, view: this.view, clock, log, store });
    this.packages = this.#buildPackages(failures);
    this.health = this.#buildHealth(failures);
    this.reader = this.#buildSourceReader();
    this.commits = new CommitReads({
      view: this.view,
      clock,
      history: ports.source.history,
      engine: this.engine,
      isRendering: () => this.packages.isRendering,
      retryMs: Math.min(intervalMs ?? HISTORY_RETRY_MS, HISTORY_RETRY_MS),
      onChange: () => onChange(true),
    });
    this.pauses = new Pauses({
      engine: this.engine,
      clock,
      log,
      onChange: (change) => {
        note(pauseEntry(change, clock.now()));
        onChange();
      },
      onExpiry: context.onExpiry,
    });
    this.holds = new WriteHolds({
      view: this.view,
      rotations: this.packages.rotations,
      checks: this.packages.checks,
      pauses: this.pauses,
      clock,
      isPartial: prune.isPartial === true,
    });
    this.confirmations = this.#buildConfirmations();
    signal.addEventListener("abort", () => this.pauses.stop(), { once: true });
    signal.addEventListener("abort", () => this.holds.stop(), { once: true });
  }

  /** What the engine and the timers must remember across a restart. */
  get saved(): SavedState {
    return {
      ...this.engine.state(),
      ...this.health.saved,
      sourceName: this.keeper.stored.source ?? this.#sourceName,
      spentConfirmation: this.confirmations.spent,
    };
  }

  /** The namespace of the state's Secrets. */
  get revisionNamespace(): string {
    return this.#options.revisions?.namespace ?? SYSTEM_NAMESPACE;
  }

  /** The file that has delayed all deletions for minutes by changing constantly. */
  changingFile(): ChangingFile | undefined {
    return this.#changing.file;
  }

  /** Reads the source again. */
  async scanNow(signal: AbortSignal): Promise<void> {
    await this.reader.take(await this.#ports.source.scanNow(signal), signal);
  }

  get #sourceName(): string {
    const { source, path } = this.#options;
    return sourceNameOf(source ?? resolve(path), this.#ports.client.defaultNamespace);
  }

  #buildNodes(): NodeEntries | undefined {
    const { client, noteClient = client, clock, changeLog } = this.#ports;
    const { node, isPod, isRemote, nodeAccess } = this.#options;
    if (node === undefined || isRemote === true || this.#options.prune.isPartial === true) return undefined;
    const access = this.#context.mode === "plan" ? "read" : (nodeAccess ?? "join");
    const isLagging = (): boolean => this.#context.term() !== undefined && this.view.nodesAhead.length > 0;
    return new NodeEntries({ client: noteClient, clock, changeLog, names: this.names, node, isPod, access, isLagging });
  }

  #openState(): OpenState {
    const { client, clock, log, changeLog } = this.#ports;
    const { set, instance, revisions } = this.#options;
    return openState({
      client,
      clock,
      set,
      instance,
      namespace: revisions?.namespace ?? SYSTEM_NAMESPACE,
      applySet: this.applySet?.id,
      nodes: this.nodes,
      former: this.#context.former,
      onUnstored: ({ message }) => {
        if (revisions?.limit)
          log.warn(
            "There is no history, and so no rollback: {error}; apply the output of keelson rbac, and restart Keelson",
            {
              error: message,
            },
          );
      },
      onLostVersions: (versions) => {
        const message = "A Secret of the state was deleted, so these earlier versions are lost: {versions}";
        changeLog.report({ key: "lost versions", level: "warn", message, fields: { versions } });
      },
      files: () => this.view.situation.leader.files,
      prepare: (state, signal) => this.view.load(signal, state),
    });
  }

  #buildView({ store, keeper, merger }: OpenState): CurrentView {
    const { clock } = this.#ports;
    const { prune, revisions, rollbackAfterMs = 0 } = this.#options;
    const limit = revisions?.limit ?? 0;
    return new CurrentView({
      keeper,
      merger,
      clock,
      bodies: store.bodies,
      nodes: this.nodes,
      source: this.#sourceName,
      rollbackAfterMs: limit > 0 ? rollbackAfterMs : 0,
      observers: () => this,
      applySet: this.applySet?.id,
      keepsRevisions: revisions?.limit !== 0,
      counts: this.counts,
      term: this.#context.term,
      limitsOf: memoizeLast((state) => limitsOf(state, limit || (state.notes.get(state.revision)?.limit ?? 0))),
      settleMs: prune.settleMs,
      isSinglePass: this.#context.mode !== "daemon",
      onEdit: this.#context.onEdit,
    });
  }

  #buildRemovals(): Removals {
    return new Removals({
      view: this.view,
      clock: this.#ports.clock,
      engine: () => this.engine,
      packages: () => this.packages,
      delayedAt: (addon) => this.health.judging.delayedAt(addon),
      waitOf: (addon) => this.health.waitOf(addon),
      settlesAt: () => this.view.settlesAt,
      distrustsUntil: () => this.view.distrustsUntil,
      scanNow: (signal) => this.scanNow(signal),
      searchError: () => this.commits.searchError,
      isPlan: this.#context.mode === "plan",
      saved: this.#context.state?.missing,
      onReported: this.#context.mode === "plan" ? () => {} : this.#context.onEdit,
    });
  }

  #buildEngine(): Engine {
    const { client, clock, watchdog } = this.#ports;
    const { prune, intervalMs } = this.#options;
    const context = this.#context;
    const options: EngineOptions = {
      ...context.engine,
      prune: { ...prune, dataSettleMs: context.mode === "daemon" ? intervalMs : 0 },
      verdicts: this.removals,
      beforeDeclared: async (desired) => {
        await this.health.beforeApply(context.term(), desired);
        await this.applySet?.declaring(desired);
      },
      isSearching: true,
      onManagerMarks: () => context.onChange(),
      webhooks: {
        own: ownWrites({ set: this.names.set, namespace: this.revisionNamespace }),
        retryOf: (addon) => this.view.control.packages?.get(addon)?.retry,
      },
      ...(intervalMs !== undefined && { maxRetryMs: intervalMs }),
    };
    return new Engine({ client, clock, identity: this.identity, watchdog }, options, context.state);
  }

  #buildHealth(failures: FailureKeeper): Health {
    const { client, clock, log, health } = this.#ports;
    const { set, prune, rollbackAfterMs = 0, stableMs } = this.#options;
    const { mode, signal, note, onRollback, onChange, state } = this.#context;
    return new Health(
      {
        ...{ client, clock, log, signal, set, note, onRollback, onChange },
        engine: this.engine,
        view: this.view,
        packages: this.packages,
        failures,
        host: this.#options.host,
        isWebhookDown: () => isFromSilentWebhook(this.keeper.writeFailure),
        isDaemon: mode === "daemon",
        isPartial: prune.isPartial === true,
        defaultMs: rollbackAfterMs,
        stableMs,
        refusal: mode === "apply" ? "keelson apply rolls back only with --wait" : undefined,
        connection: health,
      },
      state,
    );
  }

  #buildPackages(failures: FailureKeeper): Packages {
    const { client, clock, log } = this.#ports;
    const { intervalMs, render = { environment: {} }, prune } = this.#options;
    const { mode, signal, note, isBound, onChange } = this.#context;
    return new Packages({
      ...{ client, clock, log, signal, note, render, intervalMs },
      view: this.view,
      stored: () => this.keeper.stored,
      engine: this.engine,
      names: this.names,
      identity: this.identity,
      failures,
      isSinglePass: mode !== "daemon",
      settleMs: prune.settleMs,
      followsApis: !isBound,
      prunes: !prune.isOff,
      onChange: () => onChange(),
    });
  }

  #buildSourceReader(): SourceReader {
    const { client, source } = this.#ports;
    const { set, prune, revisions, environment } = this.#options;
    const { mode, signal, onSource } = this.#context;
    const { discovery, defaultNamespace } = client;
    return new SourceReader({
      overrides: {
        store: new OverrideStore({ client, set, namespace: SYSTEM_NAMESPACE }),
        defaultNamespace,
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
      cluster: { discovery, defaultNamespace, signal },
      known: () => this.packages.known,
      renderedOf: (name) => renderedIn(this.view)(name),
      applySet: this.applySet?.id,
      keepsRevisions: revisions?.limit !== 0,
      onResult: async (result) => {
        await this.packages.take(result, signal);
        this.#changing.take(result.snapshot.lastChange);
        this.view.onSource(result);
        onSource();
      },
    });
  }

  #buildConfirmations(): Confirmations {
    const { clock, log, changeLog } = this.#ports;
    const { state, signal, note, onChange } = this.#context;
    return new Confirmations({
      ...{ clock, log, changeLog },
      engine: this.engine,
      inventory: this.removals.reports,
      spent: state?.spentConfirmation,
      heldOverrides: () => this.view.source?.overrides?.held?.digest,
      removeOverrides: () => void this.reader.removeOverrides(signal).catch(() => {}),
      onConfirmed: (confirmation, objects) => {
        note(confirmationEntry(confirmation, objects, clock.now()));
        onChange();
      },
    });
  }
}

function memoizeLast<K, T>(compute: (key: K) => T): (key: K) => T {
  let last: readonly [K, T] | undefined;
  return (key) => {
    if (last?.[0] !== key) last = [key, compute(key)];
    return last[1];
  };
}
