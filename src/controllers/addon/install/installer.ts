import { randomUUID } from "node:crypto";
import { Backoff, type BackoffOptions, linkedController } from "../../../async/index.ts";
import { ifForbidden, isAborted, KeelsonError, messageOf } from "../../../errors/index.ts";
import { lastAppliedRender, type PackageRecord, type Render } from "../../../history/index.ts";
import type { Term } from "../../../runtime/index.ts";
import type { RecordPorts } from "./change-context.ts";
import { takeRelease } from "./helm-release.ts";
import { advanceHooks, forget } from "./hook-steps.ts";
import { MAX_EARLIER, withHistory } from "./kept-versions.ts";
import { refreshedRecord, renderedRecord, syncedRecord, verifiedRecord } from "./next-record.ts";
import {
  folderStep,
  isBackingOff,
  isUnmanaged,
  needsRender,
  needsSync,
  nextStep,
  obstacleOf,
  type PackageStep,
} from "./next-step.ts";
import { describeHook, type PackageState } from "./package-view.ts";
import { withPruneMark } from "./prune-mark.ts";
import { keepingAlias, needsMasking, synced } from "./record-sync.ts";
import { isRemoval, isSkipped, latestOf, newRun, uninstalled } from "./records.ts";
import { returnedRecord } from "./returned-record.ts";

/** The dependencies of an {@link Installer}. */
export interface InstallerPorts extends RecordPorts {
  readonly retry: BackoffOptions;
  readonly isSinglePass: boolean;
  /** Stores a record, or deletes the package's record. */
  readonly save: (record: PackageRecord | undefined, term: Term) => Promise<void>;
  /** Called when a step has ended. */
  readonly onChange: () => void;
}

/** A result that is valid only for the inputs that it was computed from. */
type ForInputs<T> = T & { readonly inputs: string };

/** Runs one package's steps (render, hook, uninstall, …) one at a time. A change takes effect only once it is stored. */
export class Installer {
  readonly #ports: InstallerPorts;
  #record: PackageRecord;
  /** The record that `keelson plan` has rendered but not stored. `final` also includes a pending `keelson refresh`. */
  #preview: ForInputs<{ readonly record: PackageRecord; readonly final?: PackageRecord }> | undefined;
  #failure:
    | ForInputs<{
        readonly kind: PackageStep["kind"];
        readonly message: string;
        readonly backoff: Backoff;
        readonly retryAt: number;
      }>
    | undefined;
  #running: { readonly step: PackageStep; readonly stop: AbortController; readonly done: Promise<void> } | undefined;
  /** True while the record is being saved. The step is then not aborted: an aborted write may still reach the server. */
  #isSaving = false;
  /**
   * True once `keelson plan` has previewed this package. Later renders then also use plan mode, so that they match the plan
   * even if the preview was discarded.
   */
  #isPlanned = false;
  #noReturnTo: string | undefined;

  constructor(record: PackageRecord, ports: InstallerPorts) {
    this.#record = record;
    this.#ports = ports;
  }

  get state(): PackageState {
    const situation = this.#ports.situation();
    // Hide a render error while the package is pinned. A new leader would not see the error, because nothing is rendered
    // during a pin, and the status should not depend on which instance leads.
    const failure = this.#failure?.kind === "render" && !situation.isFollowing ? undefined : this.#valid(this.#failure);
    const [error, warning] =
      failure?.kind === "rerender" ? [undefined, failure.message] : [failure?.message, undefined];
    return { record: this.#record, situation, error, warning };
  }

  get record(): PackageRecord {
    return this.#record;
  }

  /**
   * The input digest that the step `return` last checked without finding an earlier render that still runs. Cleared when the
   * record changes.
   */
  get noReturnTo(): string | undefined {
    return this.#noReturnTo;
  }

  /** The record that a plan has rendered, if there is one; otherwise the stored record. */
  get previewed(): PackageRecord {
    const preview = this.#valid(this.#preview);
    const record = preview?.final ?? preview?.record ?? this.#record;
    const { run } = record;
    const { found } = this.#ports.situation();
    // If the package is back in the source, its remaining delete hooks do not run.
    if (isRemoval(run) && found !== undefined) return { ...record, run: undefined };
    // The step `sync` has yet to store that the remaining hooks are skipped.
    if (run !== undefined && found?.kind === "valid" && isSkipped(synced(latestOf(record), found), run.event)) {
      const [active, next] = [synced(record.active, found), synced(record.next, found)];
      return { ...record, active, next, run: { ...run, failure: undefined } };
    }
    if (run?.failure === undefined || isBackingOff(run, this.#ports.situation())) return record;
    return { ...record, run: { ...run, failure: undefined } };
  }

  /** The step that is running, or can start now. */
  get step(): PackageStep | undefined {
    const { situation, live, clock } = this.#ports;
    if (this.#running !== undefined) return this.#running.step;
    const { kind, retryAt = 0 } = this.#valid(this.#failure) ?? {};
    const step = nextStep(this.#record, situation(), live);
    if (retryAt <= clock.monotonic()) return step;
    return kind === "render" && step?.kind === "render" ? folderStep(this.#record, situation()) : undefined;
  }

  /** For a plan: verifies a record that was restored from a backup, without storing it. Rejects only with `Aborted`. */
  async previewVerification(term: Term): Promise<void> {
    const [step, inputs] = [this.step, this.#inputs];
    if (step?.kind !== "verify") return;
    try {
      this.#record = await verifiedRecord(this.#record, { ports: this.#ports, term, isPlan: true });
    } catch (error) {
      if (isAborted(error)) throw error;
      this.#fail(step, inputs, error);
    }
  }

  /** For a plan: renders what has changed without storing it. Rejects only with `Aborted`. */
  async preview(term: Term): Promise<void> {
    const situation = this.#ports.situation();
    const { found, isFollowing, isBeingWritten } = situation;
    if (found?.kind !== "valid" || isUnmanaged(found) || !isFollowing || isBeingWritten) return;
    if (this.#record.isRestored === true) return;
    const inputs = this.#inputs;
    this.#isPlanned = true;
    const context = { ports: this.#ports, term, isPlan: true };
    try {
      // Render nothing if the upgrade is blocked. A pause is the exception, because a plan also shows paused changes.
      if ((obstacleOf(this.#record, situation) ?? "pause") !== "pause") return;
      if (needsRender(this.#record, situation)) {
        const record = await renderedRecord(this.#record, found, context);
        this.#preview = { inputs, record, final: await refreshedRecord(record, found, context) };
      } else if (needsMasking(this.#record.active, found))
        this.#record = await syncedRecord(this.#record, found, context);
      else if (this.#record.run !== undefined && latestOf(this.#record)?.chart !== undefined)
        this.#preview = {
          inputs,
          record: await (await this.#ports.programs()).withGeneratedFields(this.#record, found, term),
        };
    } catch (error) {
      if (isAborted(error)) throw error;
      this.#fail({ kind: "render", found }, inputs, error);
    }
  }

  /** Discards a render that was previewed before the package's dependencies were applied. A `lookup` may need their objects. */
  endPreview(): void {
    if (this.#ports.situation().awaited !== undefined) this.#preview = undefined;
  }

  /** For a plan: begins a confirmed uninstall without storing it. Returns whether there is one. */
  previewUninstall(): boolean {
    if (this.step?.kind !== "uninstall") return false;
    this.#preview = { inputs: this.#inputs, record: uninstalling(this.#record) };
    return true;
  }

  /** Whether the chart may check `.Capabilities` for one of these API groups. If so, a new group needs a new render. */
  async mayAskFor(groups: readonly string[], signal: AbortSignal): Promise<boolean> {
    const { found, isFollowing } = this.#ports.situation();
    if (found?.kind !== "valid" || !isFollowing || latestOf(this.previewed)?.capabilities === undefined) return false;
    return (await this.#ports.programs()).mayAskFor(found, groups, signal);
  }

  /** Starts the next step unless one is running. Resolves when that step has ended; never rejects. */
  advance({ client, signal }: Term): Promise<void> {
    if (this.#running !== undefined) {
      if (this.#isUnwanted(this.#running.step)) this.#running.stop.abort();
      return this.#running.done;
    }
    const [step, inputs] = [this.step, this.#inputs];
    if (step === undefined || signal.aborted) return Promise.resolve();
    const { controller: stop, unlink } = linkedController(signal);
    const done = this.#execute(step, { client, signal: stop.signal })
      .catch((error: unknown) => {
        if (!stop.signal.aborted) this.#fail(step, inputs, error);
      })
      .finally(() => {
        unlink();
        this.#running = undefined;
        if (!signal.aborted) this.#ports.onChange();
      });
    this.#running = { step, stop, done };
    return done;
  }

  /** Stores the record again, unless a save is already in progress. */
  async storeAgain(term: Term): Promise<void> {
    if (!this.#isSaving) await this.#ports.save(this.#record, term);
  }

  /**
   * Whether to abort a running step. A hook may never end and a template may loop forever, so the next change must not have
   * to wait for them.
   */
  #isUnwanted(step: PackageStep): boolean {
    const situation = this.#ports.situation();
    const { found, isFollowing } = situation;
    if (this.#isSaving || step.kind === "sync") return false;
    if ("found" in step) return !isFollowing || step.found.input !== found?.input;
    if (step.kind !== "hook") return false;
    return found === undefined ? !isRemoval(step.run) : isUnmanaged(found) || needsSync(this.#record, situation);
  }

  async #execute(step: PackageStep, term: Term): Promise<void> {
    const record = this.#record;
    const { active } = record;
    const context = { ports: this.#ports, term, isPlan: this.#isPlanned };
    const save = (changed: PackageRecord | undefined): Promise<void> =>
      this.#save(changed && "found" in step ? keepingAlias(changed, step.found) : changed, term);
    switch (step.kind) {
      case "render":
        return save(this.#valid(this.#preview)?.record ?? (await renderedRecord(record, step.found, context)));
      case "return": {
        const returned = await returnedRecord(record, step.found, context);
        this.#noReturnTo = step.found.input;
        return returned && save(returned);
      }
      case "rerender":
        return save({
          ...record,
          active: active && (await (await this.#ports.programs()).automatic(active, step.found, term)),
        });
      case "sync":
        return save(await syncedRecord(record, step.found, context));
      case "verify":
        return save(await verifiedRecord(record, context));
      case "orphan":
        return save({ ...record, isOrphaning: true });
      case "migrate":
        if (active !== undefined) await takeRelease(record.name, active, { ...term, manager: this.#ports.manager });
        this.#log("info", "took over its existing objects");
        return save({ ...record, isMigrating: false });
      case "hook":
        return advanceHooks(record, step.run, { ...this.#ports, ...term, save });
      case "uninstall":
        return save(uninstalling(record));
      case "mark-uninstalled":
        return save({ ...uninstalled(record), owesCleanup: true });
      case "forget":
        return forget(record, { ...this.#ports, ...term, save });
    }
  }

  async #save(changed: PackageRecord | undefined, term: Term): Promise<void> {
    const { name } = this.#record;
    const { store, situation, clock, overridden } = this.#ports;
    // The revisions are needed only if an earlier render has to make room.
    const isFull = this.#record.earlier?.length === MAX_EARLIER && changed?.active?.id !== this.#record.active?.id;
    const history = isFull ? await this.#ports.revisions?.list(term.signal).catch(ifForbidden) : undefined;
    const context = {
      appliedId: lastAppliedRender(history ?? [], name)?.renders?.[name],
      runningId: situation().running?.renders?.[name],
      asEarlier: (render: Render) => store.asEarlier(render),
      overridden,
      now: clock.now(),
    };
    const record = changed && withPruneMark(withHistory(changed, this.#record, context), situation());
    this.#preview = undefined;
    this.#isSaving = true;
    try {
      await this.#ports.save(record, term);
    } catch (cause) {
      throw new KeelsonError("Refused", `the render of package ${name} cannot be stored: ${messageOf(cause)}`, {
        cause,
      });
    } finally {
      this.#isSaving = false;
    }
    this.#record = record ?? { name, isInstalled: false };
    [this.#failure, this.#noReturnTo] = [undefined, undefined];
  }

  #fail(step: PackageStep, inputs: string, error: unknown): void {
    const { clock, retry, situation } = this.#ports;
    const before = this.#failure?.inputs === inputs ? this.#failure : undefined;
    const backoff = before?.backoff ?? new Backoff(retry, clock);
    const message =
      step.kind === "hook" ? `${describeHook(this.#record, step.run)}: ${messageOf(error)}` : messageOf(error);
    // Log the error here only if the package was removed. For any other package, `AddonReporter` logs it as an error in
    // `keelson.yaml`.
    if (situation().found === undefined && before?.message !== message) this.#log("error", message);
    this.#failure = {
      inputs,
      kind: step.kind,
      message,
      backoff,
      retryAt: this.#ports.isSinglePass ? Number.POSITIVE_INFINITY : clock.monotonic() + backoff.next(),
    };
  }

  #log(level: "info" | "error", event: string): void {
    this.#ports.log[level]("Package {package}: {event}", { package: this.#record.name, event });
  }

  get #inputs(): string {
    const { found, requests } = this.#ports.situation();
    return [
      found?.kind === "valid" ? found.legacyInput : undefined,
      found?.input,
      found?.folder,
      requests.refresh,
      requests.retry,
      requests.adopt?.at,
    ].join();
  }

  #valid<T>(value: ForInputs<T> | undefined): T | undefined {
    return value !== undefined && value.inputs === this.#inputs ? value : undefined;
  }
}

function uninstalling(record: PackageRecord): PackageRecord {
  return { ...record, next: undefined, run: newRun(randomUUID(), "pre-delete") };
}
