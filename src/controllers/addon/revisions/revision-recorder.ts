import { type Clock, Limiter, withTimeout } from "../../../async/index.ts";
import type { DesiredSet, Engine, Waiting } from "../../../engine/index.ts";
import type { KeelsonError } from "../../../errors/index.ts";
import type { Journal, RevisionDraft, RevisionObject, RevisionStore, RevisionSummary } from "../../../history/index.ts";
import { layoutDigest, pendingAddons, setDigest, waitingAddons, whyIncomplete } from "../../../history/index.ts";
import type { ChangeLog, Logger } from "../../../log/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import type { Digest } from "../../../object/index.ts";
import { Burst, type ReconcileOutcome, type Term } from "../../../runtime/index.ts";
import type { DirectoryEvidence } from "../candidates/directory-evidence.ts";
import { withinInterval } from "../state/retry.ts";
import { activeRender, type Decided } from "../versions/desired.ts";
import { type AppliedVersion, appliedBefore } from "./applied-before.ts";
import { EditBursts } from "./edit-bursts.ts";
import { addonsLacking, leavingCopies, type Missing, withHidden, withLeaving } from "./hidden-objects.ts";
import type { Retention } from "./retention.ts";
import { describeVersions } from "./revision-details.ts";
import { type SourcePorts, sourceOfRevision } from "./revision-source.ts";
import { objectsOf } from "./set-digests.ts";
import { stuckObjectsOf } from "./stuck-objects.ts";
import { hasMovedObjects, isTakingOver, replacedRenders } from "./unrecorded-changes.ts";
import type { UnrecordedVersions } from "./unrecorded-versions.ts";

/** The dependencies of {@link RevisionRecorder}. */
export interface RevisionRecorderPorts extends SourcePorts {
  readonly store: Pick<RevisionStore, "list" | "load" | "members" | "record">;
  readonly evidence: Pick<DirectoryEvidence, "wasElsewhere" | "mounts" | "invalidFiles" | "settlesAt">;
  readonly engine: Pick<Engine, "desired" | "isBusy" | "status" | "plan" | "object" | "addonOf">;
  readonly clock: Clock;
  /** The longest delay between retries. */
  readonly intervalMs?: number | undefined;
  readonly log: Logger;
  readonly changeLog: ChangeLog;
  readonly instance: string;
  /** The number of revisions to keep (`--revisions`). */
  readonly limit: number;
  readonly retention: Pick<Retention, "prune">;
  readonly unrecorded: Pick<UnrecordedVersions, "addons" | "changedBy" | "declaring" | "onRecorded">;
  /** The choice of each add-on's version that produced the engine's current desired objects. */
  readonly enforced: () => Decided | undefined;
  /** The journal's current position is stored in each revision. */
  readonly journal?: Pick<Journal, "flush" | "state"> | undefined;
  /** Called when the newest revision changes. */
  readonly onRevision: () => void;
}

/** Why the desired set cannot be stored later; undefined if it can. */
type LastChance = "replaced" | "term ends" | undefined;

/** What a new revision is made from. */
interface Contents extends Pick<RevisionDraft, "objects" | "unpruned"> {
  readonly desired: DesiredSet;
  readonly decided: Decided;
  readonly incomplete: RevisionSummary["incomplete"];
  readonly stuck: ReturnType<typeof stuckObjectsOf>;
}

/**
 * The minimum time between checks of whether to store a revision. A check iterates over all objects, and is pointless while
 * the engine is busy.
 */
const MIN_CHECK_INTERVAL_MS = 100;
/** The time between checks is at least this multiple of a check's duration. */
const CHECK_INTERVAL_FACTOR = 20;

/**
 * How long a new revision is delayed for packages that are still rendering, once other add-ons have changed. The delay lets
 * one change of the source produce one revision. `first` is the limit for the first revision.
 */
const RENDERS_WITHIN_MS = { first: 30_000, later: 5_000 } as const;
const FLUSH_WITHIN_MS = 2_000;

const RETRY = { baseMs: 2_000, maxMs: 5 * 60_000 } as const;

/**
 * Stores a revision whenever the desired objects differ from the newest revision and have been applied. They count as
 * applied once every object is in sync, has failed, or is waiting indefinitely. Sends no request while the desired objects
 * are unchanged.
 *
 * Objects that are missing only because of an error in the directory are copied from the previous revision. Otherwise
 * applying the new revision would delete them, whether for a rollback or in place of a node's outdated files.
 */
export class RevisionRecorder {
  /** See {@link appliedBefore}. */
  appliedBefore: ReadonlyMap<string, AppliedVersion> = new Map();
  readonly #ports: RevisionRecorderPorts;
  readonly #burst: Burst;
  /** The digest of the desired set that the newest revision records. */
  #recorded: Digest | undefined;
  #newest: RevisionSummary | undefined;
  #made = 0;
  /** The desired set to compare with to find renames: the last settled one, or else the term's first one with files. */
  #baseline: DesiredSet | undefined;
  /** The desired set that was checked last. */
  #seen: DesiredSet | undefined;
  /**
   * The last desired set that was stored as a revision, or found to match the newest one. `hidden` has the keys of the
   * objects that were missing from it because of errors in the source. If those keys change, another revision may be needed.
   */
  #settled:
    | { readonly desired: DesiredSet; readonly hidden: string; readonly revision: number | undefined }
    | undefined;
  /**
   * Copies of objects that may be missing only because of an error in the source. They are kept in memory because no stored
   * revision may have them. The list contains:
   * - the objects that the last check found missing
   * - all objects that were removed from the desired set since that check
   */
  #hiddenObjects: RevisionDraft["objects"] = [];
  #checkIntervalMs = MIN_CHECK_INTERVAL_MS;
  /** The monotonic time since which the next revision has been waiting for a package to render. */
  #waitingSince: number | undefined;
  readonly #flushes: Limiter = new Limiter(1);
  readonly #edits: EditBursts = new EditBursts();

  constructor(ports: RevisionRecorderPorts) {
    this.#ports = ports;
    this.#burst = new Burst({
      clock: ports.clock,
      togetherMs: MIN_CHECK_INTERVAL_MS,
      retry: withinInterval(RETRY, ports.intervalMs),
      write: (term) => this.#check(term),
      onFailure: (error) => this.#onFailure(error),
    });
  }

  /** The newest revision that is known in this leadership term; undefined before the first. */
  get newest(): number | undefined {
    return this.#newest?.revision;
  }

  /** The newest revision's summary. */
  get newestSummary(): RevisionSummary | undefined {
    return this.#newest;
  }

  /** The number of the revision that records this desired set; undefined until that revision is stored. */
  revisionOf(desired: DesiredSet): number | undefined {
    return this.#settled?.desired === desired ? this.#settled.revision : undefined;
  }

  /** The number of revisions that this process has created. */
  get made(): number {
    return this.#made;
  }

  /** Starts storing revisions for a leadership term. Resets the cache, because another leader may have stored some. */
  begin(term: Term): void {
    this.#waitingSince = undefined;
    [this.#recorded, this.#newest] = [undefined, undefined];
    [this.#settled, this.#baseline] = [undefined, this.#ports.engine.desired];
    this.#burst.begin(term);
  }

  /** Call this when the desired set or its progress may have changed. */
  changed(): void {
    if (this.#settled?.desired === this.#ports.engine.desired && this.#isFinal) return;
    this.#burst.changed(this.#checkIntervalMs);
  }

  /**
   * Stores a final revision of the applied objects when a leadership term ends. The next leader compares its directory with
   * the newest revision, so without this write it could apply outdated files.
   */
  async end(signal: AbortSignal): Promise<void> {
    await this.#burst.drain();
    await this.flush(signal, "term ends");
  }

  /**
   * Call before `desired` takes effect. Never rejects.
   *
   * `desired` may replace an add-on version that is not in any revision yet. That version is stored first in these cases:
   * - It is a package's render.
   * - A user has pinned it. The next rollback looks for it in the history.
   * - An edit or a rollback replaces it while its revision is only waiting for another add-on to render.
   *
   * Other versions are not stored, so that rapid edits of plain manifests do not each create a revision.
   */
  async declaring(desired: DesiredSet, next: Decided, signal: AbortSignal): Promise<void> {
    const { unrecorded, enforced } = this.#ports;
    const before = enforced();
    if (this.#baseline?.isEmpty) this.#baseline = desired;
    // A new render is a new version even if its objects are the same, because its hooks may differ.
    const replaced = before === undefined ? [] : replacedRenders(before, next);
    const changed = new Set([...unrecorded.changedBy(desired), ...replaced]);
    this.#edits.declaring(desired, { changed, before, next, newest: this.newest }, this.#ports.evidence.settlesAt());
    const isRequested =
      next.directory.filesSequence !== before?.directory.filesSequence || next.cause !== before?.cause;
    const hasWaited = this.#waitingSince !== undefined && isRequested;
    const isLost = (addon: string): boolean =>
      unrecorded.addons?.has(addon) === true
        ? hasWaited || replaced.includes(addon) || before?.decisions.of(addon).stage === "pinned"
        : hasWaited && this.#newest?.unapplied?.includes(addon) === true;
    if ([...changed].some(isLost)) await this.flush(withTimeout(signal, FLUSH_WITHIN_MS), "replaced").catch(() => {});
    this.#hiddenObjects = withLeaving(this.#hiddenObjects, this.#ports.engine.desired, desired);
    await unrecorded.declaring(desired, changed, this.#ports.lag.lag !== undefined);
  }

  /**
   * Stores a revision now, if the desired set needs one. With `last`, does not wait for pending work. Rejects if the write
   * fails.
   */
  flush(signal: AbortSignal, last?: LastChance): Promise<void> {
    return this.#flushes.run(() => this.#flush(signal, { last }), signal);
  }

  /** Stores a revision after the history was deleted. Does not wait for renders, because pins need this revision. */
  storeAgain(signal: AbortSignal, last?: LastChance): Promise<void> {
    return this.#flushes.run(() => this.#flush(signal, { last, isLost: true }), signal);
  }

  /** True if no further revision is needed until the desired set changes. */
  get #isFinal(): boolean {
    return this.#settled?.hidden === "" && pendingAddons(this.#newest).length === 0;
  }

  /** Whether an add-on that the newest revision lists as unapplied has been applied since. */
  #hasBeenApplied(stuck?: Contents["stuck"]): boolean {
    const unapplied = pendingAddons(this.#newest);
    if (unapplied.length === 0) return false;
    const waiting = waitingAddons(stuck ?? stuckObjectsOf(this.#ports.engine, this.#hiddenObjects));
    return unapplied.some((addon) => !waiting.has(addon));
  }

  /** Whether a revision is needed for anything other than the files of the packages that are still rendering. */
  get #hasOtherChanges(): boolean {
    const { unrecorded, engine } = this.#ports;
    return unrecorded.addons?.size !== 0 || hasMovedObjects(this.#baseline, engine.desired) || this.#hasBeenApplied();
  }

  #awaitsRenders(decided: Decided, isLast: boolean): boolean {
    const { unrecorded, clock } = this.#ports;
    const isRendering = decided.decisions.some(({ stage }) => stage === "rendering") || isTakingOver(decided);
    if (!isRendering || !this.#hasOtherChanges) {
      this.#waitingSince = undefined;
      return isRendering;
    }
    this.#waitingSince ??= clock.monotonic();
    if (unrecorded.addons === undefined) return clock.monotonic() < this.#waitingSince + RENDERS_WITHIN_MS.first;
    return !isLast && clock.monotonic() < this.#waitingSince + RENDERS_WITHIN_MS.later;
  }

  async #flush(signal: AbortSignal, { last, isLost }: { last?: LastChance; isLost?: true }): Promise<void> {
    const { engine } = this.#ports;
    const [{ desired }, decided] = [engine, this.#ports.enforced()];
    this.#seen = desired;
    // Store no revision if the directory is missing. The desired set then has only the packages' objects, so the revision
    // would lack all other add-ons.
    if (desired.objects.size === 0 || desired.isEmpty || decided === undefined) return;
    // Store no revision while an add-on's active version cannot be read, or while a render is pending. The desired objects
    // would not match what runs in the cluster.
    if (decided.decisions.some(({ version }) => version.kind === "unknown")) return;
    if (isLost ? isTakingOver(decided) : this.#awaitsRenders(decided, last !== undefined)) return;
    const before = this.#settled?.desired === desired ? this.#settled.hidden : undefined;
    if (before !== undefined && this.#isFinal) return;
    const missing = this.#missingWhereApplied(last);
    if (missing === undefined) return;
    const { hidden } = missing;
    const keys = [...hidden].sort().join(" ");
    if (keys === before && !this.#hasBeenApplied()) return;
    // If this node's files are outdated, it applies a stored revision instead. That revision is already complete, so there
    // is no need to add the objects that are missing because of errors in the source.
    const isLagging = decided.decisions.of().stage === "lagging";
    const context = { ...this.#ports, found: this.#hiddenObjects, signal };
    const isHidden = ({ key }: RevisionObject): boolean => hidden.has(key);
    // Ask the engine before any request. Afterwards, it may be applying the next desired set.
    let stuck = stuckObjectsOf(engine, this.#hiddenObjects.filter(isHidden));
    const { lag } = this.#ports.lag;
    const { objects, lacking, removed } = isLagging
      ? { objects: objectsOf(desired), lacking: [], removed: [] }
      : await withHidden(desired, missing, context);
    const unpruned = new Set([...removed, ...leavingCopies(desired, decided, isLagging ? lag?.revision : undefined)]);
    this.#hiddenObjects = objects.filter(isHidden);
    if (hidden.size > 0 && engine.desired === desired) stuck = stuckObjectsOf(engine, this.#hiddenObjects);
    const incomplete = isLagging ? lag?.revision?.incomplete : addonsLacking(lacking, decided, this.#ports);
    await this.#store({ desired, decided, objects, unpruned, incomplete, stuck }, signal);
    const revision = this.newest;
    this.#settled = { desired, hidden: keys, revision };
    this.#baseline = desired;
    this.#waitingSince = undefined;
    if (revision !== undefined) await this.#ports.unrecorded.onRecorded(revision, desired);
  }

  async #store(contents: Contents, signal: AbortSignal): Promise<void> {
    const { desired, decided, objects } = contents;
    const { packages } = decided.directory;
    const source = await sourceOfRevision(contents, this.#ports, signal);
    // Do not hash the objects again if the cached digest of the directory covers exactly these.
    const isPlain =
      packages.length === 0 && desired.delayed === undefined && objects.every(({ key }) => desired.objects.has(key));
    const digest = isPlain ? this.#ports.digests.of(desired, {}).digest : setDigest(objects);
    const layout = layoutDigest(objects.map(({ key, manifest }) => [key, addonOf(manifest)]));
    const inputs = packages.map(({ name }) => activeRender(name, decided).input);
    const recorded = [digest, source.digest, layout, ...inputs, ...(contents.unpruned ?? [])].join(" ");
    if (recorded !== this.#recorded || this.#hasBeenApplied(contents.stuck))
      await this.#record(contents, { digest, layout, source: source.digest === digest ? undefined : source }, signal);
    this.#recorded = recorded;
  }

  async #check({ signal }: Term): Promise<ReconcileOutcome> {
    await this.flush(signal);
    this.#ports.changeLog.clear("revision");
    // Check again if a new desired set arrived in the meantime.
    if (this.#ports.engine.desired !== this.#seen) return { requeueAfterMs: this.#checkIntervalMs };
    if (this.#waitingSince !== undefined) return { requeueAfterMs: Math.max(this.#checkIntervalMs, 1_000) };
  }

  #onFailure({ message: error }: KeelsonError): void {
    const message = "cannot store a revision: {error}; retrying while reconciliation continues";
    this.#ports.changeLog.report({ key: "revision", level: "warn", message, fields: { error } });
  }

  /** The objects that may be missing from the directory by accident. Undefined while the desired objects are being applied. */
  #missingWhereApplied(last: LastChance): Missing | undefined {
    const { engine, evidence, clock, enforced } = this.#ports;
    if (engine.isBusy && !last) return undefined;
    const started = clock.monotonic();
    const { isSynced, unsettled, waiting, kept } = engine.status();
    this.#checkIntervalMs = Math.max(MIN_CHECK_INTERVAL_MS, (clock.monotonic() - started) * CHECK_INTERVAL_FACTOR);
    // Exclude objects that only a previous source declared: an error in the current source cannot explain their absence.
    const hidden = kept.filter(
      ({ isHidden, live }) => isHidden && live.hasApplyEntry && !evidence.wasElsewhere(live.ref),
    );
    // Also include removed objects that may have moved into a package that is still rendering or running hooks. The prune
    // rule `package-not-rendered` normally identifies them. While a prune waits for `--prune-settle` (`reason` is
    // undefined), that rule may not have reported yet. So if any package is rendering, include all objects with such a prune
    // too. If the version is being replaced already, include the newly removed ones: it may be an unfinished copy.
    const isRendering = enforced()?.decisions.some(({ stage }) => stage === "rendering") === true;
    const unknown = waiting.filter(
      ({ findings, reason, isOverdue }) =>
        (reason === undefined && (isRendering || (last === "replaced" && !isOverdue))) ||
        findings?.some(({ rule }) => rule === "package-not-rendered"),
    );
    // A waiting prune delays the revision only if it waits for `--prune-settle`. If it waits for a rollout, store the
    // revision anyway: the rollout may never finish, and rolling it back needs this revision. The same goes for a slow
    // render, which would leave the other add-ons' changes unrecorded.
    const isRecorded = this.#recordedRemovals(unknown);
    const isSettling = waiting.some(
      (each) =>
        each.reason === undefined &&
        (!isRendering || each.findings?.some(({ rule }) => rule === "just-left")) &&
        !isRecorded(each),
    );
    // At the end of a leadership term, do not wait for unfinished work: this process will not finish it.
    const isApplied = isSynced && (last !== undefined || (!isSettling && unsettled === 0));
    const uninstalled = enforced()?.directory.packages.flatMap((each) => (each.isUninstalled ? each.name : [])) ?? [];
    const keysOf = (all: readonly Pick<Waiting, "live">[]): ReadonlySet<string> =>
      new Set(all.flatMap(({ live }) => (uninstalled.includes(live.package ?? "") ? [] : live.key)));
    return isApplied ? { hidden: keysOf([...hidden, ...unknown]), pending: keysOf(unknown) } : undefined;
  }

  /**
   * Returns a test for the removals of earlier changes that the next revision would record like the last one. They need not
   * delay it. Any other object may be missing only because a copy is unfinished. `kept` are those that it would contain.
   */
  #recordedRemovals(kept: readonly Waiting[]): (removal: Waiting) => boolean {
    if (this.#settled === undefined) return () => false;
    const inLast = new Set([...this.#settled.hidden.split(" "), ...this.#hiddenObjects.map(({ key }) => key)]);
    const inNext = new Set(kept);
    return (removal) => removal.isOverdue === true && (inNext.has(removal) || !inLast.has(removal.live.key));
  }

  async #record(
    { desired, decided, incomplete, stuck, ...contents }: Contents,
    digests: Pick<RevisionDraft, "digest" | "layout" | "source">,
    signal: AbortSignal,
  ): Promise<void> {
    const { store, clock, log, instance, limit, retention, journal, onRevision } = this.#ports;
    journal?.flush();
    const edits = this.#edits.since(this.#settled?.desired, desired);
    const draft = {
      ...describeVersions(desired, decided, { limit, ...edits, ...(incomplete && { incomplete }) }),
      ...digests,
      ...contents,
      now: clock.now(),
      instance,
      ...stuck,
      journal: journal?.state.tail,
    };
    const { summary, isNew, total } = await store.record(draft, signal);
    this.#newest = summary;
    this.appliedBefore = await appliedBefore(summary, store, signal);
    onRevision();
    if (!isNew) return;
    this.#made += 1;
    const { revision, added, changed, removed, cause } = summary;
    const message = "Revision {revision}: {added} added, {changed} changed, {removed} removed: {cause}";
    log.info(message, { revision, added, changed, removed, cause });
    const lack = whyIncomplete(summary, undefined);
    if (lack !== undefined) log.warn("{problem}: fix the error", { problem: lack });
    if (total > limit) await retention.prune(signal);
  }
}
