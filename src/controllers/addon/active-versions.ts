import { type Clock, Limiter } from "../../async/index.ts";
import type { Declared, DesiredInput, Engine } from "../../engine/index.ts";
import { isAborted, messageOf } from "../../errors/index.ts";
import type { ChangeLog, Logger } from "../../log/index.ts";
import { addonOf } from "../../manifest/index.ts";
import { equalJson, haveSameItems } from "../../object/index.ts";
import type { Term } from "../../runtime/index.ts";
import type { DirectoryEvidence } from "./candidates/directory-evidence.ts";
import type { AddonSnapshot } from "./candidates/pipeline.ts";
import type { Pauses } from "./control/pauses.ts";
import { describePinChange, logPinChange, type PinChange, pinChanges } from "./control/pin-changes.ts";
import { suspendedByUnknownVersions } from "./control/suspension.ts";
import type { Renames } from "./health/renames.ts";
import type { PackagesPorts } from "./install/packages.ts";
import type { LagCheck } from "./revisions/lag.ts";
import { type ActiveRevision, writeActiveRevisions } from "./state/active-revisions.ts";
import { type Control, describeRollback } from "./state/control.ts";
import {
  type AutomaticPin,
  endAutomaticPin,
  pinFor,
  retargetPin,
  writeAutomaticPin,
  writeRecovery,
} from "./state/control-writes.ts";
import type { SetNames } from "./state/identity.ts";
import type { HealthyVersion } from "./state/saved-state.ts";
import { candidateOf, packageSucceeding } from "./versions/candidate.ts";
import { isDroppedIn, keysOf, type Moves, movesOf, type Objects, type Scopes } from "./versions/coverage.ts";
import { type Candidate, Decisions, decide, overrule, type RevisionVersion } from "./versions/decide.ts";
import { type Decided, desiredInput, type RemovalGuards } from "./versions/desired.ts";
import { digestsOf, plainAddonsWith } from "./versions/digests.ts";
import type { AddonRecords } from "./versions/records.ts";
import { RunningObjects } from "./versions/running.ts";
import { KnownScopes } from "./versions/scopes.ts";

/** The dependencies of {@link ActiveVersions}. */
export interface ActiveVersionsPorts {
  readonly engine: Pick<Engine, "declare" | "desired" | "health" | "object">;
  readonly records: AddonRecords;
  readonly lag: LagCheck;
  readonly healthy: ReadonlyMap<string, HealthyVersion>;
  readonly followRejected: Renames["followRejected"];
  readonly guards: RemovalGuards;
  readonly evidence: Pick<DirectoryEvidence, "suspend">;
  readonly pauses: Pick<Pauses, "suspend" | "suspendAlso">;
  readonly names: SetNames;
  readonly defaultNamespace: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly changeLog: ChangeLog;
  /** The installed packages, including those that are missing from the source. */
  readonly installed: () => ReadonlyMap<string, Pick<Candidate, "isPaused">>;
  /** Whether the source has stopped changing. See `Facts.isSettled`. */
  readonly isSettled: () => boolean;
  /** Whether the engine's desired set is stored as a revision. Default: true. */
  readonly isRecorded?: () => boolean;
  readonly onPinChange: (change: PinChange) => void;
  readonly onDeclared: () => void;
  /**
   * Called if the desired set cannot be loaded into the engine. The daemon retries later; a one-shot command rethrows the
   * error.
   */
  readonly onError: (error: unknown) => void;
}

/** Chooses the active version of every add-on, stores that choice, and passes the result to the engine. */
export class ActiveVersions {
  /** The objects that run in the cluster with the add-on versions that were chosen last. */
  readonly running: RunningObjects;
  readonly #ports: ActiveVersionsPorts;
  readonly #loads: Limiter = new Limiter(1);
  readonly #writes: Limiter = new Limiter(1);
  readonly #byInput: WeakMap<DesiredInput, Decided> = new WeakMap();
  readonly #knownScopes: KnownScopes = new KnownScopes();
  #directory: AddonSnapshot | undefined;
  /** The active revisions in the status ConfigMap; undefined until it is read. */
  #stored: readonly ActiveRevision[] | undefined;
  #latest: (Decided & Pick<Scopes, "clusterScoped"> & { readonly declared: Promise<void> }) | undefined;
  #enforced: Decided | undefined;
  /** True if the active revisions were read again after the add-on versions were last chosen. */
  #isStale = false;
  #cause: string | undefined;
  #moves: { readonly inputs: readonly unknown[]; readonly moves: Moves } | undefined;

  constructor(ports: ActiveVersionsPorts) {
    this.#ports = ports;
    const { engine, defaultNamespace } = ports;
    const mayExist = (key: string): boolean => !engine.health.isSynced || engine.object(key)?.live !== undefined;
    this.running = new RunningObjects(defaultNamespace, mayExist);
  }

  /** The latest choice of version for each add-on. The engine may not have applied it yet: see {@link enforced}. */
  get decisions(): Decisions {
    return this.#latest?.decisions ?? new Decisions();
  }

  /** The choice of add-on versions from which the engine's current desired set was built. */
  get enforced(): Decided | undefined {
    return this.#enforced;
  }

  /** Whether {@link store} has something to write. */
  get isDue(): boolean {
    return (
      this.decisions.some(({ action }) => action !== undefined) ||
      this.#ports.records.recoveries.length > 0 ||
      !equalJson(this.#stored, this.#ports.records.activeRevisions)
    );
  }

  /** Whether a package may render its files and run its hooks. */
  isFollowing(addon: string): boolean {
    const { records, lag } = this.#ports;
    const isKnown = this.#stored !== undefined && lag.isKnown && this.#directory !== undefined;
    // The engine keeps applying a stored revision for a moment after a pin ends, or after this node's files catch up with
    // the cluster. Return false during that time. Otherwise a chart could read its values from the revision's objects
    // instead of the source's.
    const isOverruled = ["pinned", "lagging"].includes(this.#enforced?.decisions.of(addon).stage ?? "");
    return isKnown && !isOverruled && overrule(records.recordOf(addon, true), lag) === undefined;
  }

  /** How rollbacks and outdated files restrict the rendering of a package. */
  limitsOf(name: string): ReturnType<PackagesPorts["versionOf"]> {
    const lacksDeclaredValues = (this.#enforced?.decisions.of().stage ?? "lagging") === "lagging";
    return { ...this.#ports.records.rollbackOf(name), isFollowing: this.isFollowing(name), lacksDeclaredValues };
  }

  /** Called with a new state of the source. Resolves when the engine has the resulting desired set. */
  async onDirectory(directory: AddonSnapshot): Promise<void> {
    // `#cause` describes the last rollback or resume, so that the next revision can record it. Clear it only once a revision
    // has recorded it, or the files have changed. Clearing it on every call would be too early: a rollback changes
    // `directory.packages`, and so itself triggers a call of this method.
    const isRecorded = this.#enforced?.cause === this.#cause && this.#ports.isRecorded?.() !== false;
    if (isRecorded || directory.filesSequence !== this.#directory?.filesSequence) this.#cause = undefined;
    this.#directory = directory.isBlocked ? undefined : directory;
    if (directory.isBlocked) return;
    await this.#ports.lag.take(directory);
    await this.declare();
  }

  /**
   * Called with the content of the control ConfigMap. Resolves when the engine has the resulting desired set. Pass `stored`
   * if the active revisions were read again; `valid` is the subset of `stored` that is still valid.
   */
  async onControl(control: Control, stored?: readonly ActiveRevision[], valid: typeof stored = stored): Promise<void> {
    const { records, log, onPinChange } = this.#ports;
    await this.#loads.run(async () => {
      const [before, isFirst] = [records.pins, this.#stored === undefined];
      await records.load(control, valid);
      this.#stored = stored ?? this.#stored;
      if (stored !== undefined) this.#isStale = true;
      for (const change of pinChanges(before, records.pins, control.resumed)) {
        logPinChange(change, log);
        // A new leader loads every pin again. A pin that is already active is not the cause of its changes.
        const { addon = "", revision } = change.pin;
        const isActive = change.kind === "pinned" && valid?.some((each) => each[0] === addon && each[1] === revision);
        if (isFirst || isActive) continue;
        if (change.kind !== "refused") this.#cause = describePinChange(change);
        onPinChange(change);
      }
    });
    await this.declare();
  }

  /**
   * Chooses the active versions again, and passes them to the engine if anything has changed. Does nothing until the pins
   * and active revisions are loaded. Also does nothing until `lag` has checked whether this node's files are outdated.
   */
  async declare(): Promise<void> {
    const { records, lag, guards, evidence, pauses } = this.#ports;
    const [directory, last] = [this.#directory, this.#latest];
    if (directory === undefined || this.#stored === undefined || !lag.isKnown) return;
    const objects = this.#objectsOf(directory);
    const { decisions, moves } = this.#decide(directory, objects);
    const { stage, reason } = decisions.of();
    const isOutdated = this.#isStale || (records.pins.size > 0 && last?.clusterScoped !== objects.clusterScoped);
    if (!isOutdated && last?.directory === directory && isSame(last.decisions, decisions)) return last.declared;
    const search = this.#ports.followRejected(directory, decisions, objects);
    if (search !== undefined) return search.then(() => this.declare());
    this.#isStale = false;
    records.activate(decisions);
    evidence.suspend(stage === "lagging" ? reason : undefined, lag.lag !== undefined);
    pauses.suspendAlso("versions", suspendedByUnknownVersions(decisions));
    const setPin = stage === "pinned" ? records.control.setPin : undefined;
    const cause = setPin === undefined ? this.#cause : describeRollback(setPin);
    const decided = { directory, decisions, moves, cause };
    const facts = { guards, lag: lag.lag };
    const input = { ...desiredInput(decided, objects, facts), cause: stage === "lagging" ? reason : cause };
    this.running.update(input.declared, objects, decided);
    this.#byInput.set(input, decided);
    this.#latest = { ...decided, clusterScoped: objects.clusterScoped, declared: this.#enforce(input, decisions) };
    return this.#latest.declared;
  }

  /** The choice of add-on versions from which this engine input was built. */
  decidedFor(input: DesiredInput): Decided | undefined {
    return this.#byInput.get(input);
  }

  /** The engine calls this right before an input takes effect. */
  onEnforced(input: DesiredInput): void {
    this.#enforced = this.#byInput.get(input);
  }

  /** Stores the active revisions, creates or removes automatic pins as decided, and records recovered versions. */
  store(term: Term): Promise<void> {
    const { records, names } = this.#ports;
    return this.#writes.run(async () => {
      const [active, latest] = [records.activeRevisions, this.#latest];
      if (!equalJson(active, this.#stored)) await writeActiveRevisions(term, names, active);
      this.#stored = active;
      if (latest !== undefined)
        for (const addon of latest.decisions.all.keys()) await this.#writePin(addon, latest, term);
      for (const [addon, version] of records.recoveries) await writeRecovery(term, names, addon, version);
    }, term.signal);
  }

  /**
   * For a plan: chooses the versions as if the pins that are due were stored. That lasts until the next {@link onControl}.
   * Resolves to whether there are any such pins.
   */
  async previewPins(): Promise<boolean> {
    const [{ records }, latest] = [this.#ports, this.#latest];
    const rollbacks = [...this.decisions.all.keys()].map((addon) => latest && this.#rollbackOf(addon, latest));
    const due = (await Promise.all(rollbacks)).filter((each) => each !== undefined);
    if (due.length === 0) return false;
    await this.#loads.run(() => records.preview(due.flatMap((each) => pinFor(each, records.control) ?? [])));
    await this.declare();
    return true;
  }

  async #writePin(addon: string, decided: Decided, term: Term): Promise<void> {
    const { records, names, clock } = this.#ports;
    const { action, retried = [] } = decided.decisions.of(addon);
    const [pin, rollback] = [records.pins.get(addon)?.pin, await this.#rollbackOf(addon, decided)];
    if (action === "unpin" && pin !== undefined) {
      const tried = decided.directory.packages.find(({ name }) => name === addon)?.keys?.rendered;
      await endAutomaticPin(term, names, { pin, at: new Date(clock.now()).toISOString(), tried });
    }
    if (action === "retarget" && pin !== undefined) await retargetPin(term, names, { pin, retried });
    if (rollback !== undefined) await writeAutomaticPin(term, names, rollback);
  }

  /** The automatic rollback that is due because a rejected version of the add-on has returned. */
  async #rollbackOf(addon: string, { directory, decisions }: Decided): Promise<AutomaticPin | undefined> {
    const { healthy, clock, engine, records } = this.#ports;
    const { action, reason } = decisions.of(addon);
    const { revision, storedAs = addon } = healthy.get(addon) ?? {};
    if (action !== "pin" || revision === undefined) return undefined;
    const view = directory.packages.find(({ name }) => name === addon);
    const digests = view?.waitsFor === "rejected" ? undefined : digestsOf(addon, directory, undefined, this.#scopes);
    const isOwn = ({ manifest }: Declared): boolean => addonOf(manifest) === addon;
    const running = [...engine.desired.objects.values()].filter(isOwn).map(({ key }) => key);
    const declared = directory.addons.input.declared.filter(isOwn).map((each) => keysOf(each, this.#scopes)[0]);
    const movedIn = await records.addedByOthers(storedAs, revision);
    return {
      addon: storedAs,
      revision,
      reason,
      at: new Date(clock.now()).toISOString(),
      inputs: [digests?.input ?? view?.keys?.files ?? []].flat(),
      version: digests?.version,
      members: digests?.objects?.members,
      // If the add-on has just been renamed, the engine still lists its objects under the former name.
      objects: (running.length > 0 ? running : declared).filter((key) => !movedIn.has(key)),
    };
  }

  get #scopes(): Scopes {
    const { engine, records, lag, defaultNamespace } = this.#ports;
    const pins = [...records.pins.values(), ...records.previewed.values()];
    const pinned = pins.flatMap(({ pin, revision }) => [revision?.contents, pin.objects]);
    const stored = [...pinned, records.ranBefore, lag.lag?.revision?.contents];
    return { defaultNamespace, clusterScoped: this.#knownScopes.learn(stored, engine.desired.objects) };
  }

  /**
   * Returns the source's objects and the running objects. If this node's files are older than those applied to the cluster
   * ("lagging"), the newest revision takes the place of the source. Add-ons that have changed since that revision are then
   * left out of `source`.
   */
  #objectsOf(directory: AddonSnapshot): Objects {
    const { records, lag } = this.#ports;
    if (overrule(records.recordOf("", false), lag)?.stage === "lagging") {
      const { revision, unrecorded = [] } = lag.lag ?? {};
      const newest = revision?.contents.filter(({ manifest }) => !unrecorded.includes(addonOf(manifest))) ?? [];
      return { source: newest, running: revision?.contents ?? [], ...this.#scopes };
    }
    const applied = this.#isStale ? this.running.forNewLeader(records.ranBefore) : this.running.current;
    const isDropped = isDroppedIn(directory.packages);
    return { source: directory.addons.input.declared, ...applied, isDropped, ...this.#scopes };
  }

  #decide(directory: AddonSnapshot, objects: Objects): Required<Pick<Decided, "decisions" | "moves">> {
    const { records, lag, isSettled } = this.#ports;
    const facts = { lag: lag.lag, isSettled: isSettled() };
    const packages = new Set(directory.packages.map(({ name }) => name));
    const arrived = new Set(directory.packages.flatMap(({ name, isArriving }) => (isArriving ? [] : name)));
    const installed = this.#ports.installed();
    const names = new Set([
      "",
      ...packages,
      ...installed.keys(),
      ...directory.staleOverrides,
      ...records.names,
      ...plainAddonsWith(records.verdicts.rejected, directory.addons.input.declared),
      ...(lag.lag?.unrecorded ?? []),
    ]);
    const all = [...names].map((addon) => [addon, records.recordOf(addon, packages.has(addon))] as const);
    // Collect the add-ons that are rolled back individually. Skip a rollback of the whole set, which already covers every
    // object.
    const rolledBack = all.flatMap(([addon, { pin, active }]) => {
      // A revision can stay active after its pin has ended. In that case, drop `covers`, the list of pinned objects.
      const version =
        pin === undefined ? { ...active, covers: undefined } : pin.addon === addon ? pin.version : undefined;
      return addon !== "" && version?.kind === "revision" ? [[addon, version] as const] : [];
    });
    const moves = this.#movesOf(new Map(rolledBack), objects);
    const decided = new Map(
      all.map(([addon, record]) => {
        const away = arrived.has(addon) ? undefined : installed.get(addon);
        const isAway = record.active.kind === "revision" && away !== undefined;
        return [addon, decide(record, { ...candidateOf(record, directory, moves, objects), ...away, isAway }, facts)];
      }),
    );
    // A pinned add-on may have been replaced by a package with another name. If a user set the pin, treat that package as
    // pinned too, so that it is not rendered and runs no hooks.
    for (const [addon] of rolledBack) {
      const [{ stage, reason } = {}, successor = ""] = [decided.get(addon), packageSucceeding(addon, moves)];
      const own = packages.has(successor) ? decided.get(successor) : undefined;
      if (stage === "pinned" && own !== undefined) decided.set(successor, { ...own, stage, reason });
    }
    return { decisions: new Decisions(decided), moves };
  }

  /**
   * Finds the objects that moved into or out of rolled-back add-ons. The last result is cached, because every loop
   * iteration calls this, usually with the same objects and rollbacks.
   */
  #movesOf(versions: ReadonlyMap<string, RevisionVersion>, objects: Objects): Moves {
    const rollbacks = [...versions].flatMap(([addon, { revision, covers, aliases }]) => [
      addon,
      revision,
      covers,
      aliases,
    ]);
    const inputs = [
      this.#directory,
      objects.source,
      objects.running,
      objects.leaving,
      objects.clusterScoped,
      ...rollbacks,
    ];
    if (this.#moves === undefined || !haveSameItems(inputs, this.#moves.inputs))
      this.#moves = { inputs, moves: movesOf(versions, objects) };
    return this.#moves.moves;
  }

  async #enforce(input: DesiredInput, decisions: Decisions): Promise<void> {
    const { engine, pauses, changeLog, onDeclared, onError } = this.#ports;
    try {
      await engine.declare(input);
    } catch (error) {
      if (isAborted(error)) return;
      // Forget these decisions, so that the next `declare` call retries them. The error may be a temporary discovery
      // failure.
      if (this.#latest?.decisions === decisions) this.#latest = undefined;
      onError(error);
      const fields = { error: messageOf(error) };
      changeLog.report({ key: "declare", level: "error", message: "the directory cannot be loaded: {error}", fields });
      return;
    }
    changeLog.clear("declare");
    // Suspend writes to add-ons whose version is unreadable, and resume the others. This must come after `engine.declare`,
    // so that writes to an add-on resume only once the engine has the version to apply.
    if (this.#latest?.decisions === decisions) pauses.suspend("versions", suspendedByUnknownVersions(decisions));
    onDeclared();
  }
}

function isSame(a: Decisions, b: Decisions): boolean {
  const summary = ({ all }: Decisions): unknown =>
    [...all].map(([addon, { version, ...rest }]) => [
      addon,
      version.kind === "revision" ? version.revision.revision : version.kind,
      rest,
    ]);
  return JSON.stringify(summary(a)) === JSON.stringify(summary(b));
}
