import * as v from "valibot";
import type { Clock } from "../../async/index.ts";
import { isKeelsonError, KeelsonError, messageOf } from "../../errors/index.ts";
import type { RevisionSummary } from "../../history/index.ts";
import type { ChangeLog } from "../../log/index.ts";
import { Burst, type Term } from "../../runtime/index.ts";
import type { AddonLoop } from "./loop.ts";
import { NOT_ROLLED_BACK, writeActiveRevisions } from "./state/active-revisions.ts";
import { type Control, parseControl, subjectOf } from "./state/control.ts";
import { SYSTEM_NAMESPACE } from "./state/identity.ts";
import { CONFIG_MAPS, type OwnConfigMap, readOwn, writeOwn } from "./state/own-config-map.ts";
import type { SetClaim } from "./state/set-claim.ts";

/** Debounce time. Deletions come in bursts, and a namespace takes a while to terminate. */
const TOGETHER_MS = 500;
const RETRY = { baseMs: 1_000, maxMs: 2_000 } as const;

/**
 * The revision number that a pin has while its deleted revision is being recreated. No real revision has this number. If
 * another instance becomes leader meanwhile, it cannot load the revision, and so writes nothing to the pinned add-ons.
 */
const NO_REVISION = 0;

/** The state that was deleted from the cluster and still has to be restored. */
interface Loss {
  readonly newest: RevisionSummary | undefined;
  isStatusLost: boolean;
  /** The entries of the deleted control ConfigMap that are not stored again yet. */
  control?: OwnConfigMap | undefined;
  /** True while the stored pins refer to {@link NO_REVISION}, and still need a real revision number. */
  awaitsRevision?: boolean;
}

/** Stores the leader's state again if it is deleted from the cluster, for example with the whole namespace. */
export class LostState {
  readonly #loop: AddonLoop;
  readonly #clock: Clock;
  readonly #changeLog: ChangeLog;
  readonly #burst: Burst;
  #leading: { readonly term: Term; readonly claim: SetClaim; isWatching: boolean } | undefined;
  #loss: Loss | undefined;

  constructor(loop: AddonLoop, { clock, changeLog }: { readonly clock: Clock; readonly changeLog: ChangeLog }) {
    [this.#loop, this.#clock, this.#changeLog] = [loop, clock, changeLog];
    const message = "the state in {namespace} was deleted and cannot be stored again yet: {error}";
    this.#burst = new Burst({
      clock,
      togetherMs: TOGETHER_MS,
      retry: RETRY,
      write: (term) => this.#restore(term),
      onFailure: ({ message: error }) =>
        changeLog.report({ key: "lost", level: "warn", message, fields: { namespace: SYSTEM_NAMESPACE, error } }),
    });
  }

  /** Called when a leadership term begins. */
  begin(term: Term, claim: SetClaim): void {
    this.#leading = { term, claim, isWatching: false };
    this.#loss = undefined;
    this.#burst.begin(term);
    this.watchRenders();
  }

  /** Called before a graceful stop. Only this process still has the deleted state, so it tries once more to store it. */
  async end(term: Term): Promise<void> {
    // The final writes have little time, and Secrets alone are deleted whenever a revision expires.
    if (this.#loss?.isStatusLost !== true) return;
    await this.#burst.drain();
    await this.#restore(term, "term ends").catch((error: unknown) => {
      const message =
        "the deleted state in {namespace} is not stored again, so pins, pauses and renders may be lost: {error}";
      const fields = { namespace: SYSTEM_NAMESPACE, error: messageOf(error) };
      this.#changeLog.report({ key: "lost", level: "error", message, fields });
    });
  }

  /** Starts to watch for deletions of the set's Secrets. Does nothing until the set has packages. */
  watchRenders(): void {
    const [leading, { packages, renders }] = [this.#leading, this.#loop.parts];
    if (leading === undefined || leading.isWatching || packages.isEmpty) return;
    leading.isWatching = true;
    renders.watchDeletions(this.#clock, () => this.onDeleted("secret"), leading.term.signal).catch(() => {});
  }

  /** Called when the status ConfigMap or one of the set's Secrets was deleted. */
  onDeleted(what: "status" | "secret"): void {
    this.#loss ??= { newest: this.#loop.parts.revisions?.newestSummary, isStatusLost: false };
    this.#loss.isStatusLost ||= what === "status";
    this.#burst.changed();
  }

  /**
   * Resolves to whether the control ConfigMap was deleted together with its namespace. If so, schedules its restoration,
   * because deleting the namespace is not a request to end the pins and pauses in that ConfigMap.
   */
  async keepsControl(control: OwnConfigMap): Promise<boolean> {
    const term = this.#leading?.term;
    if (term === undefined || term.signal.aborted) return false;
    const { controlConfigMap, statusConfigMap } = this.#loop.parts.names;
    // The namespace may already have been recreated, so a missing status ConfigMap also proves that the namespace was
    // deleted. Read that ConfigMap from the API server, because the watch may not have reported its deletion yet.
    const isGone =
      (await isNamespaceGone(term, controlConfigMap)) ||
      (await readOwn(term.client, statusConfigMap, term.signal).then(
        (status) => status === undefined,
        () => false,
      ));
    if (!isGone && this.#loss?.isStatusLost !== true) return false;
    this.onDeleted("status");
    if (this.#loss !== undefined) this.#loss.control = this.withLostEntries(control);
    return true;
  }

  /**
   * Adds the entries that still have to be restored. A command can create the control ConfigMap before the leader does, and
   * that must not end the other pins and pauses. An entry that `stored` has is newer, and is no longer restored.
   */
  withLostEntries(stored: OwnConfigMap): OwnConfigMap {
    const loss = this.#loss;
    if (loss?.control === undefined || this.#leading?.term.signal.aborted) return stored;
    const data = Object.fromEntries(Object.entries(loss.control.data).filter(([key]) => !(key in stored.data)));
    loss.control = { ...loss.control, data };
    return {
      ...stored,
      data: { ...data, ...stored.data },
      writers: new Map([...loss.control.writers, ...stored.writers]),
    };
  }

  async #restore(term: Term, last?: "term ends"): Promise<undefined> {
    const [loss, { packages, pipeline, versions }] = [this.#loss, this.#loop.parts];
    if (loss === undefined) return;
    if (loss.isStatusLost) await this.#leading?.claim.renew(term.signal);
    await packages.storeAgain(term, loss.isStatusLost);
    if (loss.isStatusLost) {
      if (versions.isFollowing("")) await pipeline.storeOverrides(term.signal, true);
      await this.#loop.parts.nodes?.storeAgain(term.signal);
      this.#loop.rewrite(term);
      const renumbered = await this.#renumbered(loss, term, last);
      if (renumbered !== NO_REVISION || loss.awaitsRevision !== true || loss.control !== undefined) {
        const reload = await this.#restoreControl(term, loss, renumbered);
        // A daemon that stops applies nothing more, and its reads are already aborted.
        if (last === undefined) await reload();
      }
      if (renumbered === NO_REVISION) {
        Object.assign(loss, { control: undefined, awaitsRevision: true });
        throw new KeelsonError("Timeout", "the active versions are not stored as a revision yet");
      }
    }
    this.#loss = undefined;
  }

  /**
   * If the revision history was deleted from the cluster, stores the active versions as a new revision and returns its
   * number. Numbering starts over.
   */
  async #renumbered({ newest }: Loss, { signal }: Term, last?: "term ends"): Promise<number | undefined> {
    const { store, revisions, engine, healthy, rollback, records, unrecorded } = this.#loop.parts;
    // Revisions may have existed even if `newest` is undefined. This leader may not have stored one yet, for example because
    // a render is slow.
    const hadRevisions = (newest ?? unrecorded.addons) !== undefined || healthy.size + records.revisions.length > 0;
    if (!hadRevisions || revisions === undefined) return undefined;
    const isKnown = ({ revision, time }: RevisionSummary): boolean =>
      newest === undefined || (revision === newest.revision && time === newest.time);
    if ((await store.list(signal)).some(isKnown)) return undefined;
    const before = [...healthy];
    healthy.clear();
    await revisions.storeAgain(signal, last);
    const revision = revisions.revisionOf(engine.desired);
    if (revision === undefined) return NO_REVISION;
    // If an add-on still runs its last healthy version, the new revision contains that version. Record the new revision as
    // the add-on's healthy one.
    for (const [addon, known] of before)
      if (known.version === rollback.facts.versionOf(addon))
        healthy.set(addon, { ...known, revision, storedAs: undefined, previous: undefined });
    return revision;
  }

  /** Stores the active revisions, pins and pauses. Returns a function that makes this daemon use what was stored. */
  async #restoreControl(term: Term, loss: Loss, renumbered: number | undefined): Promise<() => Promise<void>> {
    const { records, names, versions } = this.#loop.parts;
    const stored = records.activeRevisions.map(
      ([addon, revision, isAutomatic]) =>
        [addon, revision === NOT_ROLLED_BACK ? revision : (renumbered ?? revision), isAutomatic] as const,
    );
    if (stored.length > 0) await writeActiveRevisions(term, names, stored);
    // If no new revision is stored yet, do not reload the active versions. Their objects exist only in memory, and are
    // needed to create that revision.
    // Otherwise let the loop store the active revisions once more, because one of its writes may have restored the old numbers.
    const reload = (control: Control): Promise<void> =>
      renumbered === NO_REVISION ? versions.onControl(control) : versions.onControl(control, [], stored);
    // If the control ConfigMap was already restored, read it again, because users may have changed its entries since.
    const control =
      loss.control ??
      (loss.awaitsRevision ? await readOwn(term.client, names.controlConfigMap, term.signal) : undefined);
    if (control === undefined) return () => reload(records.control);
    const entries = Object.entries(control.data).map(([key, text]) => {
      const pin = renumbered !== undefined && subjectOf(key, text).kind === "pin" ? parsedPin(text) : undefined;
      const isStale = pin !== undefined && (loss.control !== undefined || pin.revision === NO_REVISION);
      return [key, isStale ? JSON.stringify({ ...pin, revision: renumbered }) : text];
    });
    const write = { data: Object.fromEntries(entries), manager: `${names.manager}-status`, signal: term.signal };
    const written = parseControl(await writeOwn(term.client, names.controlConfigMap, write));
    return () => reload(written);
  }
}

/** Parses a pin entry; undefined if it names no revision. Unlike `parseControl`, accepts {@link NO_REVISION}. */
function parsedPin(text: string): { readonly revision: number } | undefined {
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), v.looseObject({ revision: v.number() })), text);
  return parsed.success ? parsed.output : undefined;
}

/**
 * Whether Keelson's namespace is deleted or terminating. Uses a dry-run create, which needs no permission to read
 * Namespaces.
 */
async function isNamespaceGone({ client, signal }: Term, name: string): Promise<boolean> {
  const target = { namespace: SYSTEM_NAMESPACE, name };
  const body = JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: target });
  return client.create(CONFIG_MAPS, target, body, { fieldManager: "keelson", dryRun: true, signal }).then(
    () => false,
    (error: unknown) => isKeelsonError(error, "NamespaceTerminating", "NamespaceNotFound"),
  );
}
