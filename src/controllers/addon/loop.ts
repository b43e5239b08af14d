import { Signal, withTimeout } from "../../async/index.ts";
import {
  type Change,
  type EngineListener,
  type EngineOptions,
  type EngineStatus,
  type SetRemark,
  UNTIL_RESUMED,
} from "../../engine/index.ts";
import { isAborted, type KeelsonError, messageOf } from "../../errors/index.ts";
import type { RevisionStore } from "../../history/index.ts";
import type { Term } from "../../runtime/index.ts";
import type { AddonSnapshot } from "./candidates/pipeline.ts";
import { suspendedByImport, suspendedByInvalidPauses } from "./control/suspension.ts";
import { isRefreshed } from "./install/next-step.ts";
import { packageSteps } from "./install/package-steps.ts";
import { changeEntry, type Entry } from "./journal-entries.ts";
import { loopStatus } from "./loop-status.ts";
import { SetParts } from "./parts.ts";
import { activeArtifact } from "./revisions/artifacts.ts";
import type { LoopMode, SetOptions, SetPorts } from "./set-options.ts";
import { activeRevisionsOf, wereIgnored } from "./state/active-revisions.ts";
import { type Control, isSamePin, type Pin } from "./state/control.ts";
import type { OwnConfigMap } from "./state/own-config-map.ts";
import { type SavedState, STATUS_KEY, savedStateOf } from "./state/saved-state.ts";
import { unrecordedOf } from "./state/unrecorded.ts";
import { ChangeMemory } from "./status/change-memory.ts";
import type { StatusInput } from "./status/status.ts";
import type { LeaderReport, StatusReport } from "./status/status-reports.ts";
import { StatusWriter } from "./status/status-writer.ts";

/** Observes a loop, for logs, metrics or the dashboard. Called synchronously; must not throw. */
export interface LoopListener {
  readonly engine: EngineListener;
  onDirectory?(directory: AddonSnapshot): void;
  onDeclared?(remarks: readonly SetRemark[]): void;
  onRollback?(addon: string, cause: string): void;
  /** Called with the engine's status whenever a report is computed from it. */
  onEngineStatus?(status: EngineStatus): void;
  /** Called just before a report is written. */
  onReport?(report: StatusReport): void;
}

/** How a loop is run. */
export interface LoopOptions extends SetOptions, Pick<EngineOptions, "admit"> {
  readonly mode: LoopMode;
  readonly listener: LoopListener;
  /** True if the loop executes a saved plan. Only the renders in that plan are allowed then. */
  readonly isBound?: boolean;
  /** How a daemon was elected, for the status. */
  readonly leader?: LeaderReport | undefined;
  /** The status ConfigMap at the start. */
  readonly stored: OwnConfigMap | undefined;
  /** The state and revisions that an older Keelson release stored, if they are not imported yet. */
  readonly former?: { readonly state: SavedState | undefined; readonly store: RevisionStore } | undefined;
}

const SELF_CHECK_MS = 5 * 60_000;
/** Debounce times, because changes come in bursts. Health checks iterate over all objects, so they wait longer. */
const TOGETHER_MS = { packages: 20, health: 100 } as const;
/** The delay before the loop runs again while it waits for a timer to expire. */
const AGAIN_MS = 500;
const RETRY_MS = 2_000;
const STORE_WITHIN_MS = 5_000;

/**
 * Manages the life cycle of a set's add-ons. The daemon runs this loop indefinitely, `keelson apply` runs it until it is
 * idle, and `keelson plan` only starts it.
 */
export class AddonLoop {
  readonly parts: SetParts;
  readonly #ports: SetPorts;
  readonly #options: LoopOptions;
  readonly #signal: AbortSignal;
  readonly #memory: ChangeMemory = new ChangeMemory();
  readonly #changed: Signal = new Signal();
  readonly #writer: StatusWriter | undefined;
  readonly #startSteps: ReturnType<typeof packageSteps>;
  #term: Term | undefined;
  #imported: Pin | undefined;
  /** The files, package inputs, requests and pins at the last check, as JSON. Used to detect a user's change. */
  #input = "";

  constructor(ports: SetPorts, options: LoopOptions, signal: AbortSignal) {
    const { mode, listener, stored, former, admit } = options;
    [this.#ports, this.#options, this.#signal] = [ports, options, signal];
    this.parts = new SetParts(ports, options, {
      mode,
      signal,
      state: former?.state ?? savedStateOf(stored?.data),
      engine: { listener: this.#engineListener(), selfCheckMs: SELF_CHECK_MS, ...(admit && { admit }) },
      note: (entry) => this.note(entry),
      term: () => (this.#term?.signal.aborted === false ? this.#term : undefined),
      store: () => this.#store().catch(() => {}),
      onDirectory: (directory) => {
        listener.onDirectory?.(directory);
        this.changed();
      },
      onDeclared: () => {
        listener.onDeclared?.(this.parts.engine.desired.remarks);
        void this.parts.noteDirectory(signal);
        if (this.#term?.signal.aborted === false && this.parts.rollback.times.noteUpgrades())
          this.#writer?.changed(true);
        this.#reportNewInput();
        this.changed();
      },
      onDeclareError: (error) => {
        if (mode !== "daemon") throw error;
        ports.clock.after(AGAIN_MS, () => void (signal.aborted || this.parts.versions.declare()));
      },
      onRollback: (addon, cause) => listener.onRollback?.(addon, cause),
      onChange: () => this.changed(),
    });
    this.#startSteps = packageSteps(this.parts, ports.clock);
    // When a single file is applied, write no status: that file is only a part of the set.
    this.#writer = options.prune.isPartial === true ? undefined : this.#buildWriter();
  }

  /** Restores the state that is stored in the cluster. Called at startup, and again when a daemon becomes the leader. */
  async restore(stored: OwnConfigMap | undefined, control: Control): Promise<void> {
    this.#memory.restore(stored?.data[STATUS_KEY]);
    this.parts.unrecorded.restore(unrecordedOf(stored));
    // Restore the renders first, because the active revisions are checked against them.
    await this.parts.pipeline.restore(stored, control.environment, this.#signal);
    await this.onControl(control, stored ?? null);
  }

  /** Called with the control ConfigMap, and with the status ConfigMap if that was read too (`null` if there is none). */
  async onControl(control: Control, stored?: OwnConfigMap | null): Promise<void> {
    const { pauses, packages, confirmations, versions, engine, store } = this.parts;
    const { changeLog } = this.#ports;
    const fields = {
      configMap: this.parts.names.controlConfigMap,
      faults: control.invalid.map(({ message }) => message).join("; "),
    };
    if (fields.faults === "") changeLog.clear("control");
    else changeLog.report({ key: "control", level: "error", message: "{configMap}: {faults}", fields });
    // End pauses only once the engine has the active versions, because a rollback or resume may have arrived with this update.
    const endPauses = pauses.extend(control.pauses, suspendedByInvalidPauses(control));
    for (const [addon, { retry, refresh }] of control.packages ?? []) {
      const before = this.parts.records.control.packages?.get(addon);
      if (retry !== before?.retry) engine.retry(addon);
      if (refresh !== before?.refresh) this.parts.dependencies.waitAgain(addon);
    }
    packages.onControl(control);
    confirmations.onControl(control);
    const isNewImport = !isSamePin(control.suspended, this.#imported);
    this.#imported = control.suspended;
    if (isNewImport && control.suspended !== undefined) pauses.suspend("import", () => UNTIL_RESUMED);
    const active = stored === undefined ? undefined : activeRevisionsOf(stored ?? undefined);
    await versions.onControl(control, active, wereIgnored(stored ?? undefined) ? [] : active);
    // A pending refresh suspends writes until the chart is rendered. That must begin before the chart's pause ends.
    if (packages.states.some(({ record, situation }) => isRefreshed(record, situation)))
      await this.parts.pipeline.update();
    endPauses();
    await this.parts.pipeline.onEnvironment(control.environment, this.#signal);
    // Update the packages, because a new or removed pin changes whether a package may be rendered.
    await this.parts.pipeline.update();
    if (isNewImport) {
      const suspended = await suspendedByImport(control, this.#options.former?.store ?? store, this.#signal);
      // Wait for the engine first: writes must stay suspended until the new active version has taken effect.
      await engine.whenIdle();
      if (isSamePin(control.suspended, this.#imported)) pauses.suspend("import", suspended);
    }
    this.changed();
  }

  /** Begins a leadership term by storing the active versions. Call it before the engine writes. */
  async begin(term: Term): Promise<void> {
    this.#term = term;
    await this.#store().catch((error: unknown) => this.#onFailure(error));
    const { revisions, unrecorded, applySet, engine, lag, rollback } = this.parts;
    await Promise.all([
      revisions && unrecorded.begin(term, engine.desired, lag.lag !== undefined),
      applySet?.begin(engine, term.signal),
      this.parts.network.beforeApply(term),
      this.parts.noteDirectory(term.signal),
      // Detect renamed add-ons before the first prune. That prune may have to wait until a renamed add-on is healthy.
      rollback.renames.followUpgraded(term.signal).catch((error: unknown) => this.#onFailure(error)),
    ]);
  }

  /** Runs the loop until `stopping` aborts, or until `isDone` returns true after an iteration. */
  async run(term: Term, stopping: AbortSignal, isDone?: () => Promise<boolean>): Promise<void> {
    const { revisions, applySet, dependencies, rollback } = this.parts;
    const { clock } = this.#ports;
    this.#writer?.begin(term);
    revisions?.begin(term);
    if (this.#options.prune.isPartial !== true) applySet?.follow(term);
    for (;;) {
      const againMs = await this.#step(term).catch((error: unknown) => this.#onFailure(error));
      if (await isDone?.()) return;
      const waitMs = isDone === undefined ? againMs : Math.min(againMs ?? AGAIN_MS, AGAIN_MS);
      const cancel = waitMs === undefined ? undefined : clock.after(waitMs, () => this.#changed.notify());
      await this.#changed.wait(stopping).finally(cancel);
      await clock.sleep(dependencies.isUsed || rollback.isUsed ? TOGETHER_MS.health : TOGETHER_MS.packages, stopping);
    }
  }

  /**
   * At the end of a leadership term, writes the status and the newest revision. The next leader relies on that revision.
   * `isInterrupted` means that writes were aborted midway. A revision is then stored only if all its objects were applied.
   */
  async end(term: Term, isInterrupted = false): Promise<void> {
    const failing =
      (what: string) =>
      (error: unknown): void => {
        if (!isAborted(error)) this.#ports.log.warn("cannot store {what}: {error}", { what, error: messageOf(error) });
      };
    await this.parts.revisions?.[isInterrupted ? "flush" : "end"](term.signal).catch(failing("a revision"));
    await Promise.all([this.#writer?.flush(term).catch(failing("the status")), this.parts.noteDirectory(term.signal)]);
  }

  /** Writes the status and a revision again, even if they have not changed. */
  rewrite(term: Term): void {
    this.#writer?.begin(term);
    this.parts.revisions?.begin(term);
  }

  /**
   * Call this when anything in the status may have changed. In a daemon, this wakes the loop only if the set uses packages,
   * dependencies, pins or another feature that the loop drives. The engine handles plain manifests alone.
   */
  changed(): void {
    const { revisions, applySet, packages, pipeline, dependencies, rollback, versions, records } = this.parts;
    this.#writer?.changed(rollback.isUnstored);
    revisions?.changed();
    applySet?.changed();
    this.#options.listener.engine.onStatus();
    const isUsed =
      !packages.isEmpty ||
      pipeline.hasStoreError ||
      dependencies.isUsed ||
      rollback.isUsed ||
      this.parts.network.isUsed ||
      this.parts.stuckPods.isUsed;
    if (isUsed || records.pins.size > 0 || versions.isDue || this.#options.mode !== "daemon") this.#changed.notify();
  }

  /**
   * Writes the status soon after a user's change. Otherwise `keelson wait` could accept the old status, because it assumes
   * that a status is up to date once it has not changed for two seconds.
   */
  #reportNewInput(): void {
    const { versions, records } = this.parts;
    const { filesSequence, packages = [] } = versions.enforced?.directory ?? {};
    const input = JSON.stringify([
      filesSequence,
      packages.map((each) => each.input),
      records.control.packages && [...records.control.packages],
      [...records.pins.values()].map(({ pin }) => pin.at),
    ]);
    if (input !== this.#input) this.#writer?.changed(true);
    this.#input = input;
  }

  /** Appends to the journal, but only during a leadership term. */
  note(entry: Entry): void {
    if (this.#term?.signal.aborted !== false) return;
    const artifact = activeArtifact(this.parts.versions.enforced);
    this.#ports.journal?.append(artifact === undefined ? entry : { ...entry, artifact });
  }

  /** Acts on a user's pending prune confirmation, then returns the status of the add-on set and of each add-on. */
  status(options?: Pick<StatusInput, "isUrgentOnly" | "isComplete">): StatusReport {
    this.parts.confirmations.follow();
    const engine = this.parts.engine.status();
    this.#options.listener.onEngineStatus?.(engine);
    return loopStatus(this.parts, {
      ...this.#options,
      ...options,
      engine,
      memory: this.#memory,
      journal: this.#ports.journal?.state.path,
      clock: this.#ports.clock,
    });
  }

  /**
   * One iteration of the loop: chooses the active versions, and starts each package's next step. Resolves to the delay in
   * milliseconds after which it must run again even if nothing changes.
   */
  async #step(term: Term): Promise<number | undefined> {
    const { versions, records, dependencies, rollback, stuckPods, network, failedRollbacks } = this.parts;
    const packagesMs = this.#startSteps(term, this.#options.isBound !== true);
    await versions.declare();
    await this.#storeVersions(term);
    await network.update(term);
    await dependencies.update();
    if (this.#options.prune.isPartial !== true) {
      await stuckPods.update(term);
      await rollback.update(term);
      await failedRollbacks.update(term);
    }
    this.#ports.changeLog.clear("step");
    const awaitsFiles =
      (records.pins.size > 0 || this.parts.packages.removed.length > 0) &&
      this.parts.evidence.settlesAt() + AGAIN_MS > this.#ports.clock.monotonic();
    return [dependencies, rollback, stuckPods, network, failedRollbacks].some(({ isDue }) => isDue) || awaitsFiles
      ? Math.min(AGAIN_MS, packagesMs ?? AGAIN_MS)
      : packagesMs;
  }

  async #store(): Promise<void> {
    const term = this.#term;
    if (term === undefined || term.signal.aborted || this.#options.prune.isPartial === true) return;
    await this.parts.pipeline.storeEnvironment(term.signal);
    if (this.parts.versions.isFollowing("")) await this.parts.pipeline.storeOverrides(term.signal);
    await this.#storeVersions(term);
  }

  /** Stores the active versions with a timeout, so that a hanging webhook cannot block the rollback that removes it. */
  async #storeVersions({ client, signal }: Term): Promise<void> {
    if (this.parts.versions.isDue && this.#options.prune.isPartial !== true)
      await this.parts.versions.store({ client, signal: withTimeout(signal, STORE_WITHIN_MS) });
  }

  #onFailure(error: unknown): number {
    if (!isAborted(error)) {
      const message = "a step of the add-ons failed and is retried: {error}";
      this.#ports.changeLog.report({ key: "step", level: "warn", message, fields: { error: messageOf(error) } });
    }
    return RETRY_MS;
  }

  #engineListener(): EngineListener {
    const listener = this.#options.listener.engine;
    return {
      onChange: (change: Change) => {
        this.note(changeEntry(change, this.parts.revisions?.newest));
        this.#memory.note(change);
        this.parts.versions.running.onChange(change);
        listener.onChange(change);
      },
      onStatus: () => this.changed(),
      onAvailability: (resource, error) => {
        listener.onAvailability(resource, error);
        this.changed();
      },
      onReachable: (isReachable, error) => {
        listener.onReachable(isReachable, error);
        this.changed();
      },
      onDefinitionsUnwatched: (resource, error) => listener.onDefinitionsUnwatched?.(resource, error),
      onConflict: (key, conflict, step) => listener.onConflict(key, conflict, step),
      onJobFailed: (key, detail) => listener.onJobFailed?.(key, detail),
      onUnserved: (kinds) => listener.onUnserved(kinds),
      onSelfCheckMiss: (key) => listener.onSelfCheckMiss(key),
      onPass: (ms) => listener.onPass?.(ms),
    };
  }

  #buildWriter(): StatusWriter {
    const [{ clock, changeLog }, { listener, intervalMs, stored }, { names }] = [
      this.#ports,
      this.#options,
      this.parts,
    ];
    const onError = ({ message: error }: KeelsonError): void => {
      const fields = { configMap: names.statusConfigMap, error };
      changeLog.report({ key: "status", level: "warn", message: "cannot write {configMap}: {error}", fields });
    };
    const report = (options?: Pick<StatusInput, "isUrgentOnly">): StatusReport => this.status(options);
    const onReport = (each: StatusReport): void => listener.onReport?.(each);
    const onStored = ({ healthy }: SavedState): void => this.parts.rollback.onStored(healthy);
    return new StatusWriter(
      { clock, names, intervalMs, report, state: () => this.parts.state, onReport, onStored, onError },
      stored,
    );
  }
}
