import { randomUUID } from "node:crypto";
import { Backoff, type BackoffOptions, linkedController } from "../../../async/index.ts";
import { isAborted, KeelsonError, messageOf } from "../../../errors/index.ts";
import type { PackageRecord, Render, RenderStore } from "../../../history/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { renderManifests } from "../../../source/index.ts";
import {
  compareInput,
  isContradicted,
  type RevisionInputPorts,
  stillRuns,
  withLiveHookSecrets,
} from "./applied-versions.ts";
import { takeRelease } from "./helm-release.ts";
import { advanceHooks, forget, type HookPorts } from "./hook-steps.ts";
import { continuingNext, continuingWith, withHistory } from "./kept-versions.ts";
import {
  folderStep,
  hasLostNamespace,
  isBackingOff,
  isRefreshed,
  isUnmanaged,
  needsRender,
  needsSync,
  nextStep,
  obstacleOf,
  type PackageStep,
  returnedTo,
  returnsToChosen,
} from "./next-step.ts";
import { describeHook, type PackageState } from "./package-view.ts";
import type { ProgramRenders } from "./program-renders.ts";
import { type AliasedPackage, detailsOf, keepingAlias, needsMasking, synced } from "./record-sync.ts";
import { isRemoval, latestOf, newRun, withRender } from "./records.ts";
import type { TakeOverContext } from "./take-over.ts";

/** How long a `keelson adopt` request stays valid. A prune confirmation is valid for the same time. */
const ADOPTION_VALID_MS = 3_600_000;

/** The dependencies of an {@link Installer}. */
export interface InstallerPorts extends HookPorts, RevisionInputPorts {
  readonly retry: BackoffOptions;
  readonly isSinglePass: boolean;
  readonly overridden: TakeOverContext["overridden"];
  readonly store: Pick<RenderStore, "open" | "asEarlier">;
  readonly programs: () => Promise<ProgramRenders>;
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
  /** The record as rendered for `keelson plan`. It is not stored yet. */
  #preview: ForInputs<{ readonly record: PackageRecord }> | undefined;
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
   * True once a plan has previewed this package. Later renders then also run in plan mode, so that they match the plan even
   * if the preview is discarded.
   */
  #isPlanned = false;

  constructor(record: PackageRecord, ports: InstallerPorts) {
    this.#record = record;
    this.#ports = ports;
  }

  get state(): PackageState {
    const situation = this.#ports.situation();
    // Hide a render error while the package is pinned. Nothing is rendered during a pin, so a new leader would not report
    // the error either.
    const failure = this.#failure?.kind === "render" && !situation.isFollowing ? undefined : this.#valid(this.#failure);
    const [error, warning] =
      failure?.kind === "rerender" ? [undefined, failure.message] : [failure?.message, undefined];
    return { record: this.#record, situation, error, warning };
  }

  get record(): PackageRecord {
    return this.#record;
  }

  /** The record that a plan has rendered, if there is one; otherwise the stored record. */
  get previewed(): PackageRecord {
    const record = this.#valid(this.#preview)?.record ?? this.#record;
    const { run } = record;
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

  /** For a plan: renders what has changed without storing it. Rejects only with `Aborted`. */
  async preview(term: Term): Promise<void> {
    const situation = this.#ports.situation();
    const { found, isFollowing, isBeingWritten } = situation;
    if (found?.kind !== "valid" || isUnmanaged(found) || !isFollowing || isBeingWritten) return;
    const inputs = this.#inputs;
    this.#isPlanned = true;
    try {
      if (this.#record.isRestored === true) this.#record = await this.#verified(term);
      // Render nothing if the upgrade is blocked. A pause is the exception, because a plan also shows paused changes.
      if ((obstacleOf(this.#record, situation) ?? "pause") !== "pause") return;
      if (needsRender(this.#record, situation))
        this.#preview = { inputs, record: await this.#render(found, term, true) };
      else if (needsMasking(this.#record.active, found)) this.#record = await this.#synced(found, term);
    } catch (error) {
      if (isAborted(error)) throw error;
      this.#fail({ kind: "render", found }, inputs, error);
    }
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
    const save = (changed: PackageRecord | undefined): Promise<void> =>
      this.#save(changed && "found" in step ? keepingAlias(changed, step.found) : changed, term);
    switch (step.kind) {
      case "render":
        return save(this.#valid(this.#preview)?.record ?? (await this.#render(step.found, term, this.#isPlanned)));
      case "rerender":
        return save({
          ...record,
          active: active && (await (await this.#ports.programs()).automatic(active, step.found, term)),
        });
      case "sync":
        return save(await this.#synced(step.found, term));
      case "verify":
        return save(await this.#verified(term));
      case "orphan":
        return save({ ...record, isOrphaning: true });
      case "migrate":
        if (active !== undefined) await takeRelease(record.name, active, { ...term, manager: this.#ports.manager });
        this.#log("info", "took over its existing objects");
        return save({ ...record, isMigrating: false });
      case "hook":
        return advanceHooks(record, step.run, { ...this.#ports, ...term, save });
      case "uninstall":
        return save({ ...record, next: undefined, run: newRun(randomUUID(), "pre-delete") });
      case "forget":
        return forget(record, { ...this.#ports, ...term, save });
    }
  }

  async #synced(found: AliasedPackage, term: Term): Promise<PackageRecord> {
    const record = this.#record;
    const sync = async (render: Render | undefined): Promise<Render | undefined> =>
      synced(
        render && needsMasking(render, found)
          ? await (await this.#ports.programs()).masked(render, found, term)
          : render,
        found,
      );
    const namespaceUid = record.namespaceUid ?? (record.run ? undefined : this.#ports.situation().namespaceUid);
    return {
      ...record,
      namespaceUid,
      isOrphaning: undefined,
      active: await sync(record.active),
      next: await sync(record.next),
    };
  }

  /**
   * Checks a record that was restored from a backup against the live objects. If those objects come from another version,
   * discards the record. The objects must then be adopted again, which compares the package's files with the cluster.
   */
  async #verified(term: Term): Promise<PackageRecord> {
    const { situation, overridden, revisions, clock, store } = this.#ports;
    const [{ name, active, earlier = [] }, { found, running, requests }] = [this.#record, situation()];
    // Objects of an earlier render are harmless only if the files ask for the active render anyway.
    const opened = found?.input === active?.input ? earlier.map((each) => store.open(each, term.signal)) : [];
    const replaced = (await Promise.all(opened)).filter((each) => each !== undefined);
    if (await isContradicted(this.#record, { running, replaced }, { ...term, overridden, revisions }))
      return { name, isInstalled: true, refreshed: requests.refresh };
    return { ...this.#record, isRestored: undefined, verifiedAt: clock.now() };
  }

  /**
   * If the files were reverted to a stored version that is still running or partly installed, returns a record that
   * continues with that version instead of upgrading. Otherwise returns undefined.
   */
  async #returned(found: AliasedPackage, term: Term): Promise<PackageRecord | undefined> {
    const [record, situation, { store, programs }] = [this.#record, this.#ports.situation(), this.#ports];
    const { active, next } = record;
    if (isRefreshed(record, situation)) return undefined;
    const [{ running }, context] = [situation, { ...this.#ports, ...term }];
    if (!returnsToChosen(record, situation)) {
      if (next?.input === found.input && next.progress !== undefined) return continuingNext(record);
      if (active?.input === found.input) return continuingWith(record, active, randomUUID());
    }
    if (found.descriptor.spec.chart === undefined) return undefined;
    // A revision names the render that it runs, unless an earlier Keelson release stored it. Otherwise the live objects tell.
    const isNamed = running?.renders?.[record.name] !== undefined;
    const earlier = isNamed ? returnedTo(record, situation) : record.earlier?.findLast((e) => e.input === found.input);
    const stored = earlier && synced(await store.open(earlier, term.signal), found);
    const kept = stored && (isNamed || (active && (await stillRuns(stored, active, context)))) ? stored : undefined;
    if (running === undefined) return kept && continuingWith(record, kept, randomUUID());
    const input = kept ? "other" : await compareInput(running, found, context);
    const render = input === "other" ? kept : await (await programs()).fromRevision(running, found, context, input);
    // If the package was uninstalled and then brought back by a rollback, run its install hooks again. The rollback
    // restored the package's objects, but not what those hooks had set up.
    return render && (record.isInstalled ? continuingWith : withRender)(record, render, randomUUID());
  }

  /**
   * Reinstalls a package whose volumes and generated passwords were kept when it was uninstalled. If its files and values
   * are unchanged, reuses the stored render.
   */
  async #reinstalled(found: AliasedPackage, term: Term, isPlan: boolean): Promise<PackageRecord> {
    const { programs, overridden, situation } = this.#ports;
    const { refresh = this.#record.refreshed } = situation().requests;
    const record = { ...this.#record, isUninstalled: undefined, refreshed: refresh };
    const { name, active } = record;
    if (active?.input === found.input)
      return withRender({ ...record, active: undefined }, await withLiveHookSecrets(active, term), randomUUID());
    const accepted = this.#accepted;
    if (accepted === undefined && active?.namespace === found.descriptor.metadata.namespace) {
      const message = `the uninstall of package ${name} left its volumes and their generated passwords, and its input has changed since. Nothing was written: restore its earlier chart and values, delete the leftovers with keelson prune ${name}, or install it with new generated values with keelson adopt helm/${name}`;
      throw new KeelsonError("Refused", message);
    }
    if (found.tree === undefined)
      return withRender(
        { ...record, active: undefined },
        { ...detailsOf(found), objects: renderManifests(found), hooks: [] },
        "",
      );
    const changed = await (await programs()).change(record, found, { ...term, accepted, isPlan, overridden });
    return changed.active === active ? { ...changed, active: undefined } : changed;
  }

  /** The Helm revision that a recent `keelson adopt` has accepted. */
  get #accepted(): string | undefined {
    const { requests, now } = this.#ports.situation();
    return requests.adopt !== undefined && now - requests.adopt.at < ADOPTION_VALID_MS
      ? requests.adopt.release
      : undefined;
  }

  async #render(found: AliasedPackage, term: Term, isPlan: boolean): Promise<PackageRecord> {
    if (this.#record.isUninstalled === true) return this.#reinstalled(found, term, isPlan);
    const returned = await this.#returned(found, term);
    if (returned !== undefined) return returned;
    const { live, programs, overridden } = this.#ports;
    const situation = this.#ports.situation();
    const { refresh = this.#record.refreshed } = situation.requests;
    const { name, active, owesHooks } = this.#record;
    const { namespace } = found.descriptor.metadata;
    // If the record was lost, treat the package as installed when it has live objects: its install hooks have already run.
    const wasInstalled =
      this.#record.isInstalled || owesHooks === true || (latestOf(this.#record) === undefined && live.isRunning(name));
    const record = { ...this.#record, next: undefined, run: undefined, refreshed: refresh, isInstalled: wasInstalled };
    if (found.tree === undefined)
      return withRender(record, { ...detailsOf(found), objects: renderManifests(found), hooks: [] }, "");
    const accepted = this.#accepted;
    const change = async (from: PackageRecord): Promise<PackageRecord> =>
      (await programs()).change(from, found, { ...term, accepted, isPlan, overridden });
    const isMoved = active !== undefined && active.namespace !== namespace;
    // If the first installation's post-install hooks did not finish, install again: an upgrade would skip those hooks.
    const isUnfinished = active?.input === found.input && owesHooks === true && active.isUpgrade !== true;
    if (!isMoved && !isUnfinished && !hasLostNamespace(record, situation)) return change(record);
    // Render as a fresh installation, but then restore `isInstalled`: the active render is still installed, and the change
    // may be reverted.
    const changed = await change({ ...record, isInstalled: false });
    return changed.next === undefined || changed.isMigrating === true
      ? changed
      : { ...changed, isInstalled: wasInstalled };
  }

  async #save(changed: PackageRecord | undefined, term: Term): Promise<void> {
    const { name } = this.#record;
    const { store, situation, clock } = this.#ports;
    const context = {
      runningId: situation().running?.renders?.[name],
      asEarlier: (render: Render) => store.asEarlier(render),
      now: clock.now(),
    };
    const record = changed && withHistory(changed, this.#record, context);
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
    this.#failure = undefined;
  }

  #fail(step: PackageStep, inputs: string, error: unknown): void {
    const { clock, retry, situation } = this.#ports;
    const before = this.#failure?.inputs === inputs ? this.#failure : undefined;
    const backoff = before?.backoff ?? new Backoff(retry, clock);
    const message =
      step.kind === "hook" ? `${describeHook(this.#record, step.run)}: ${messageOf(error)}` : messageOf(error);
    // Log only for a removed package. Otherwise the reporter logs the error, and attributes it to `keelson.yaml`.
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
