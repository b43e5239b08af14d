import type { Engine } from "../../../engine/index.ts";
import { ifForbidden, isKeelsonError } from "../../../errors/index.ts";
import {
  addonsInRevisions,
  addonsOf,
  compareVersions,
  lastAppliedRender,
  type Members,
  oldestListed,
  type RevisionChanges,
  type RevisionStore,
  type RevisionSummary,
  revisionsOfVersions,
} from "../../../history/index.ts";
import type { KubeClient } from "../../../kube/index.ts";
import type { SetNames } from "../state/identity.ts";
import { readOwn } from "../state/own-config-map.ts";
import { addKnown } from "./known-directories.ts";

type Compared = ReturnType<typeof compareVersions>;

/** The dependencies of {@link Retention}. */
export interface RetentionPorts {
  readonly store: Pick<RevisionStore, "list" | "members" | "prune">;
  readonly client: KubeClient;
  readonly names: SetNames;
  /** The number of revisions to keep (`--revisions`). */
  readonly limit: number;
  /** The pinned, active and healthy revisions. */
  readonly needed: () => readonly number[];
  /** Tells which removed objects still exist. A removed add-on's last versions are kept while it has such an object. */
  readonly engine: Pick<Engine, "object">;
}

/**
 * Deletes old revisions. Keeps these:
 * - the newest `limit` revisions
 * - the revisions that contain an add-on's last few versions
 * - the revisions that show which add-on a moved object came from
 * - the pinned, active and healthy revisions
 * - the revisions that match a node's directory
 */
export class Retention {
  readonly #ports: RetentionPorts;
  /** The changes between consecutive revisions, cached so that each revision's immutable object list is read only once. */
  #changes: ReadonlyMap<string, Compared> = new Map();

  constructor(ports: RetentionPorts) {
    this.#ports = ports;
  }

  async prune(signal: AbortSignal): Promise<void> {
    const { store, client, names, limit, needed } = this.#ports;
    const all = await store.list(signal);
    const oldest = oldestListed(all, limit);
    const old = all.filter(({ revision }) => revision < oldest);
    if (old.length === 0) return;
    // Permission for the nodes ConfigMap is needed only if a daemon runs on the nodes.
    const nodes = await readOwn(client, names.nodesConfigMap, signal).catch(ifForbidden);
    // Record the directory digests of all revisions, not only of those about to be deleted. The next leader may run the
    // previous Keelson release. That release deletes a revision without recording the digest, even if a node still has that
    // directory.
    if (nodes !== undefined) await addKnown({ client, names, signal }, nodes, all.map(directoryOf));
    const reported = Object.values(nodes?.data ?? {});
    const ofNodes = reported.flatMap((digest) => all.findLast((each) => directoryOf(each) === digest)?.revision ?? []);
    // If later upgrades of a chart are rejected and then reverted, this revision identifies the version that still runs.
    const charts = Object.keys(all.at(-1)?.renders ?? {});
    const applied = charts.flatMap((name) => lastAppliedRender(all, name)?.revision ?? []);
    const keep = await this.#withVersions(all, [...ofNodes, ...applied, ...needed()], signal);
    const gone = old.filter(({ revision }) => !keep.has(revision));
    if (gone.length === 0) return;
    await store.prune(all.length - old.length, keep, signal);
  }

  /** The `needed` revisions, and those with the last versions of each add-on. */
  async #withVersions(
    all: readonly RevisionSummary[],
    needed: readonly number[],
    signal: AbortSignal,
  ): Promise<ReadonlySet<number>> {
    const known = new Map<string, Compared>();
    const history: RevisionChanges[] = [];
    let last: { readonly of: RevisionSummary; readonly members: Members } | undefined;
    const membersOf = async (of: RevisionSummary | undefined): Promise<Members> => {
      if (of === undefined) return new Map();
      if (last?.of !== of)
        last = { of, members: await this.#ports.store.members(of.revision, signal).catch(ifDamaged) };
      return last.members;
    };
    for (const [at, each] of all.entries()) {
      const pair = `${all[at - 1]?.revision} ${each.revision} ${each.time}`;
      const changes = this.#changes.get(pair) ?? compareVersions(await membersOf(all[at - 1]), await membersOf(each));
      known.set(pair, changes);
      history.push({ ...each, ...changes });
    }
    this.#changes = known;
    const isLeft = (key: string): boolean => {
      const row = this.#ports.engine.object(key);
      return row?.live !== undefined && row.desired === undefined;
    };
    const leaving = history.flatMap(({ changes }) => [...changes].filter(([, { removed }]) => removed.some(isLeft)));
    const newest = await membersOf(all.at(-1));
    const declared = addonsOf(new Map([...newest].filter(([, { isLeaving }]) => !isLeaving)));
    const removed = leaving.flatMap(([addon]) => (declared.has(addon) ? [] : addon));
    // If a removed add-on was renamed after its last version, only the revision of that rename has its current name.
    const renames = removed.flatMap(
      (addon) => history.findLast(({ changes }) => changes.get(addon)?.formerName !== undefined)?.revision ?? [],
    );
    const versions = revisionsOfVersions(history, [...addonsOf(newest), ...removed]);
    const kept = new Set([...needed, ...renames, ...versions]);
    for (const revision of revisionsBeforeMoves(history, newest, Math.min(...kept))) kept.add(revision);
    // If a kept revision contains an uninstalled add-on, also keep that add-on's last versions. Otherwise only an older
    // version might remain. If the add-on were then reinstalled and rolled back, the rollback would go to that older
    // version.
    const complete = new Set([...kept, ...revisionsOfVersions(history, addonsInRevisions(history, kept))]);
    return new Set([...complete, ...renamesBeforeReuse(history, complete)]);
  }
}

/**
 * For each object that has moved since the `oldest` kept revision: the revisions before its first and its last move. Without
 * them, the object would seem to have been added by an upgrade, and a rollback of that upgrade would delete it.
 */
function revisionsBeforeMoves(history: readonly RevisionChanges[], newest: Members, oldest: number): readonly number[] {
  const moves = history
    .flatMap(({ moved }, at) => moved.map((key) => [key, history[at - 1]?.revision ?? 0] as const))
    .filter(([key, revision]) => revision > oldest && newest.has(key));
  return [...new Map(moves).values(), ...new Map(moves.toReversed()).values()];
}

/**
 * The revisions that rename an add-on whose former name was used again. Without them, the add-on's `kept` versions would seem
 * to belong to the one that took its name.
 */
function renamesBeforeReuse(history: readonly RevisionChanges[], kept: ReadonlySet<number>): readonly number[] {
  return history.flatMap(({ revision, changes }, at) => {
    const isReused = (name: string): boolean =>
      history.slice(at + 1).some((later) => later.contents.has(name) && !later.changes.get(name)?.formerName) &&
      addonsInRevisions(history.slice(0, at), kept).has(name);
    return [...changes.values()].some(({ formerName }) => formerName !== undefined && isReused(formerName))
      ? revision
      : [];
  });
}

function directoryOf(summary: RevisionSummary): string {
  return (summary.source ?? summary).digest;
}

function ifDamaged(error: unknown): Members {
  if (!isKeelsonError(error, "NotFound", "Unreadable")) throw error;
  return new Map();
}
