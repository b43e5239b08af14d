import type { Clock } from "../../async/index.ts";
import { Burst, type Term } from "../../controller/index.ts";
import { isKeelsonError, KeelsonError } from "../../errors/index.ts";
import type { RevisionSummary } from "../../history/index.ts";
import type { ChangeLog } from "../../log/index.ts";
import type { AddonLoop } from "./loop.ts";
import { writeActiveRevisions } from "./state/active-revisions.ts";
import { parseControl, subjectOf } from "./state/control.ts";
import { SYSTEM_NAMESPACE } from "./state/identity.ts";
import { CONFIG_MAPS, type OwnConfigMap, writeOwn } from "./state/own-config-map.ts";
import type { SetClaim } from "./state/set-claim.ts";

/** Deletions come in bursts, and a namespace takes a while to terminate. */
const TOGETHER_MS = 500;
const RETRY = { baseMs: 1_000, maxMs: 2_000 } as const;

/** Stores the leader's state again if it is deleted from the cluster, for example with the whole namespace. */
export class LostState {
  readonly #loop: AddonLoop;
  readonly #clock: Clock;
  readonly #burst: Burst;
  #leading: { readonly term: Term; readonly claim: SetClaim; isWatching: boolean } | undefined;
  #loss: { readonly newest: RevisionSummary | undefined; isStatusLost: boolean; control?: OwnConfigMap } | undefined;

  constructor(loop: AddonLoop, { clock, changeLog }: { readonly clock: Clock; readonly changeLog: ChangeLog }) {
    [this.#loop, this.#clock] = [loop, clock];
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

  /** A term begins. */
  begin(term: Term, claim: SetClaim): void {
    this.#leading = { term, claim, isWatching: false };
    this.#loss = undefined;
    this.#burst.begin(term);
    this.watchRenders();
  }

  /** Watches the set's Secrets once it has packages. */
  watchRenders(): void {
    const [leading, { packages, renders }] = [this.#leading, this.#loop.parts];
    if (leading === undefined || leading.isWatching || packages.isEmpty) return;
    leading.isWatching = true;
    renders.watchDeletions(this.#clock, () => this.onDeleted("secret"), leading.term.signal).catch(() => {});
  }

  /** The status ConfigMap or a Secret of the set was deleted. */
  onDeleted(what: "status" | "secret"): void {
    this.#loss ??= { newest: this.#loop.parts.revisions?.newestSummary, isStatusLost: false };
    this.#loss.isStatusLost ||= what === "status";
    this.#burst.changed();
  }

  /**
   * Resolves to whether the control ConfigMap was deleted with its namespace. If so, it is restored, because no user
   * has ended its pins and pauses.
   */
  async keepsControl(control: OwnConfigMap): Promise<boolean> {
    const term = this.#leading?.term;
    if (term === undefined || term.signal.aborted) return false;
    const isGone = await isNamespaceGone(term, this.#loop.parts.names.controlConfigMap);
    // Any write of this leader may have created the namespace again.
    if (!isGone && this.#loss?.isStatusLost !== true) return false;
    this.onDeleted("status");
    if (this.#loss !== undefined) this.#loss.control = control;
    return true;
  }

  async #restore(term: Term): Promise<undefined> {
    const [loss, { packages, pipeline, versions }] = [this.#loss, this.#loop.parts];
    if (loss === undefined) return;
    if (loss.isStatusLost) await this.#leading?.claim.renew(term.signal);
    await packages.storeAgain(term, loss.isStatusLost);
    if (loss.isStatusLost) {
      if (versions.isFollowing("")) await pipeline.storeOverrides(term.signal, true);
      await this.#loop.parts.nodes?.storeAgain(term.signal);
      this.#loop.rewrite(term);
      await this.#restoreControl(term, { ...loss, renumbered: await this.#renumbered(loss.newest, term) });
    }
    this.#loss = undefined;
  }

  /** If the revisions are lost too, their numbers start again: resolves to the new revision that has the active versions. */
  async #renumbered(newest: RevisionSummary | undefined, { signal }: Term): Promise<number | undefined> {
    const { store, revisions, engine, healthy } = this.#loop.parts;
    if (newest === undefined || revisions === undefined) return undefined;
    if ((await store.list(signal)).some(({ revision, time }) => revision === newest.revision && time === newest.time))
      return undefined;
    healthy.clear();
    await revisions.flush(signal);
    const revision = revisions.revisionOf(engine.desired);
    if (revision === undefined)
      throw new KeelsonError("Timeout", "the active versions are not stored as a revision yet");
    return revision;
  }

  async #restoreControl(
    term: Term,
    { control, renumbered }: { readonly control?: OwnConfigMap; readonly renumbered: number | undefined },
  ): Promise<void> {
    const { records, names, versions } = this.#loop.parts;
    const active = records.activeRevisions.map(
      ([addon, revision, isAutomatic]) => [addon, renumbered ?? revision, isAutomatic] as const,
    );
    if (active.length > 0) await writeActiveRevisions(term, names, active);
    if (control === undefined) return versions.onControl(records.control, active);
    const invalid = new Set(parseControl(control).invalid.map(({ key }) => key));
    const entries = Object.entries(control.data).map(([key, text]) => {
      const isRenumbered = renumbered !== undefined && subjectOf(key, text).kind === "pin" && !invalid.has(key);
      return [key, isRenumbered ? JSON.stringify({ ...JSON.parse(text), revision: renumbered }) : text];
    });
    const write = { data: Object.fromEntries(entries), manager: `${names.manager}-status`, signal: term.signal };
    await versions.onControl(parseControl(await writeOwn(term.client, names.controlConfigMap, write)), active);
  }
}

/** Checks with a dry-run create, which needs no permission for Namespaces. */
async function isNamespaceGone({ client, signal }: Term, name: string): Promise<boolean> {
  const target = { namespace: SYSTEM_NAMESPACE, name };
  const body = JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: target });
  return client.create(CONFIG_MAPS, target, body, { fieldManager: "keelson", dryRun: true, signal }).then(
    () => false,
    (error: unknown) => isKeelsonError(error, "NamespaceTerminating", "NamespaceNotFound"),
  );
}
