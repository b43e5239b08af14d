import { isKeelsonError } from "../../../errors/index.ts";
import {
  type AddonChanges,
  addonsOf,
  changesByAddon,
  type Members,
  oldestListed,
  type RevisionStore,
  type RevisionSummary,
  revisionsOfVersions,
} from "../../../history/index.ts";
import type { NodeSets } from "./node-sets.ts";

/** The dependencies of {@link Retention}. */
export interface RetentionPorts {
  readonly store: Pick<RevisionStore, "list" | "members" | "prune">;
  /** Undefined if the source is not a node's own directory. */
  readonly nodes: Pick<NodeSets, "reported" | "expire"> | undefined;
  /** `--revisions` */
  readonly limit: number;
  /** The pinned, active and healthy revisions. */
  readonly needed: () => readonly number[];
}

/** Deletes the revisions that the set's list, each add-on's last versions, pins and nodes no longer need. */
export class Retention {
  readonly #ports: RetentionPorts;
  /** By pair of revisions. They are immutable, so each index is read once. */
  #changes: ReadonlyMap<string, AddonChanges> = new Map();

  constructor(ports: RetentionPorts) {
    this.#ports = ports;
  }

  async prune(signal: AbortSignal): Promise<void> {
    const { store, nodes, limit, needed } = this.#ports;
    const all = await store.list(signal);
    const oldest = oldestListed(all, limit);
    const old = all.filter(({ revision }) => revision < oldest);
    if (old.length === 0) return;
    const reported = (await nodes?.reported(signal)) ?? [];
    const ofNodes = reported.flatMap((digest) => all.findLast((each) => directoryOf(each) === digest)?.revision ?? []);
    const keep = new Set([...(await this.#ofVersions(all, signal)), ...ofNodes, ...needed()]);
    const gone = old.filter(({ revision }) => !keep.has(revision));
    if (gone.length === 0) return;
    await nodes?.expire(gone.map(directoryOf), signal);
    await store.prune(all.length - old.length, keep, signal);
  }

  async #ofVersions(all: readonly RevisionSummary[], signal: AbortSignal): Promise<ReadonlySet<number>> {
    const [known, history] = [
      new Map<string, AddonChanges>(),
      [] as (RevisionSummary & { readonly changes: AddonChanges })[],
    ];
    let last: { readonly of: RevisionSummary; readonly members: Members } | undefined;
    const membersOf = async (of: RevisionSummary | undefined): Promise<Members> => {
      if (of === undefined) return new Map();
      if (last?.of !== of)
        last = { of, members: await this.#ports.store.members(of.revision, signal).catch(ifDamaged) };
      return last.members;
    };
    for (const [at, each] of all.entries()) {
      const pair = `${all[at - 1]?.revision} ${each.revision} ${each.time}`;
      const changes = this.#changes.get(pair) ?? changesByAddon(await membersOf(all[at - 1]), await membersOf(each));
      known.set(pair, changes);
      history.push({ ...each, changes });
    }
    this.#changes = known;
    return revisionsOfVersions(history, addonsOf(await membersOf(all.at(-1))));
  }
}

function directoryOf(summary: RevisionSummary): string {
  return (summary.source ?? summary).digest;
}

function ifDamaged(error: unknown): Members {
  if (!isKeelsonError(error, "NotFound", "Unreadable")) throw error;
  return new Map();
}
