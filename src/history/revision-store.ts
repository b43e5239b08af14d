import { isKeelsonError, KeelsonError } from "../errors/index.ts";
import { withPackage } from "../manifest/index.ts";
import { type Digest, parseRefKey } from "../object/index.ts";
import { leavingIn } from "./addon-changes.ts";
import { type Bodies, groupBodies, initialOf, packText, readBodies, storedBody, writeBodies } from "./pack.ts";
import { renamedAddons } from "./renamed-addons.ts";
import type { RevisionSource } from "./revision.ts";
import {
  compareSets,
  layoutDigest,
  manifestOfBody,
  type Revision,
  type RevisionObject,
  type RevisionSummary,
  type SetDifference,
} from "./revision.ts";
import {
  addonOfEntry,
  type IndexEntry,
  joinIndexes,
  type PackRef,
  type RevisionIndex,
  readIndex,
  withLeaving,
  writeIndex,
} from "./revision-index.ts";
import type { PackKind } from "./revision-secrets.ts";
import {
  marksOf,
  packedValueOf,
  type RevisionMarks,
  revisionName,
  revisionSecret,
  revisionSelector,
} from "./revision-secrets.ts";
import type { SecretStoreOptions } from "./secret-store.ts";
import { SecretStore } from "./secret-store.ts";
import { pendingAddons, pendingFields, type StuckObjects, waitingAddons } from "./unapplied-addons.ts";

/** The options that locate the stored revisions of an add-on set. */
export type RevisionStoreOptions = SecretStoreOptions;

/** The data for a new revision. */
export interface RevisionDraft extends StuckObjects {
  /** {@link setDigest} of `objects`. */
  readonly digest: Digest;
  readonly objects: readonly RevisionObject[];
  /**
   * Returns the revision's cause, given the difference from the previous revision. `before` is undefined for the first
   * revision.
   */
  readonly cause: (difference: SetDifference, before: RevisionSummary | undefined) => string;
  /** Wall clock, milliseconds. */
  readonly now: number;
  readonly instance: string;
  /** The number of objects that could not be applied. */
  readonly failed: number;
  readonly failedAddons?: readonly string[] | undefined;
  /** The revision's apiVersions and kinds that the API server does not serve. */
  readonly unserved?: readonly string[] | undefined;
  readonly rollbackTo?: number | undefined;
  readonly source?: RevisionSource | undefined;
  readonly charts?: RevisionSummary["charts"] | undefined;
  /** {@link layoutDigest} of `objects`. If it is set, moving an object to another add-on is enough to create a revision. */
  readonly layout?: Digest;
  readonly details?: Pick<
    RevisionSummary,
    | "renders"
    | "inputs"
    | "otherInputs"
    | "isUnfinished"
    | "awaited"
    | "errorDigests"
    | "continuedEdits"
    | "limit"
    | "incomplete"
  >;
  /** The keys of the objects that were removed from the source, but are not pruned yet. Default: none. */
  readonly unpruned?: ReadonlySet<string>;
  /**
   * Set if a rollback or resume caused this revision. The history then lists it as its own entry, and never merges it with
   * the previous revision.
   */
  readonly isRequested?: boolean;
  readonly artifact?: RevisionSummary["artifact"] | undefined;
  readonly journal?: RevisionSummary["journal"] | undefined;
}

/**
 * Objects are stored in compressed batches (packs). Once a revision is spread over this many, the next revision stores all
 * its objects again instead of reusing them. This limits the fragmentation from years of small changes.
 */
const MOST_PACKS = 100;
const MAX_ATTEMPTS = 4;
const NOTHING: RevisionIndex = { packs: [], entries: new Map() };

/**
 * Stores an add-on set's revisions as Secrets. Each revision has one Secret that lists its objects. The objects themselves
 * are compressed into separate Secrets. An object that is unchanged since the previous revision is not stored again.
 */
export class RevisionStore {
  readonly #secrets: SecretStore;
  readonly #set: string;
  readonly #namespace: string;

  constructor({ client, set, namespace }: RevisionStoreOptions) {
    this.#secrets = new SecretStore({ client, set, namespace });
    this.#set = set;
    this.#namespace = namespace;
  }

  /**
   * All revisions, oldest first, without their objects. Costs one request per 500 revisions. Rejects with `Forbidden` if
   * RBAC denies it.
   */
  async list(signal: AbortSignal): Promise<readonly RevisionSummary[]> {
    return (await this.#marks(signal)).map(({ summary }) => summary);
  }

  /**
   * Loads a revision with its objects. Rejects with `NotFound`, whose message lists the stored revisions, or with
   * `Unreadable` if the revision is damaged.
   */
  async load(revision: number, signal: AbortSignal): Promise<Revision> {
    const { summary, index } = await this.#open(revision, signal);
    const wanted = new Map<number, Set<Digest>>();
    for (const { pack, digest } of index.entries.values()) {
      const digests = wanted.get(pack) ?? new Set();
      wanted.set(pack, digests.add(digest).add(initialOf(digest)));
    }
    const bodies = new Map<Digest, string>();
    // Read one compressed batch at a time: each is megabytes of text, and only the needed objects are kept.
    for (const [at, digests] of wanted) {
      const pack = index.packs[at];
      if (pack === undefined) continue;
      const lines = await this.#secrets.readLines(pack, signal);
      for (const [digest, body] of readBodies(lines, (each) => digests.has(each))) bodies.set(digest, body);
    }
    const contents = [...index.entries].map(([key, entry]) => this.#objectOf(key, entry, bodies));
    return { ...summary, contents };
  }

  /** Lists a revision's objects without their content. Rejects like {@link load}. */
  async members(revision: number, signal: AbortSignal): Promise<ReadonlyMap<string, IndexEntry>> {
    return (await this.#open(revision, signal)).index.entries;
  }

  /**
   * Stores a revision, unless the newest revision has the same content. Returns the newest revision, whether this call
   * created it, and the total number of revisions. Two concurrent writers get consecutive revision numbers, never the same
   * number.
   */
  async record(
    draft: RevisionDraft,
    signal: AbortSignal,
  ): Promise<{ readonly summary: RevisionSummary; readonly isNew: boolean; readonly total: number }> {
    const { digest, layout } = draft;
    for (let attempt = 1; ; attempt += 1) {
      const known = await this.#marks(signal);
      const last = known.at(-1)?.summary;
      const isSame = last?.digest === digest && !last.isImported && hasSameSource(draft, last);
      const waiting = waitingAddons(draft);
      if (
        isSame &&
        hasSameInputs(draft, last) &&
        pendingAddons(last).every((addon) => waiting.has(addon)) &&
        (layout === undefined || (last.layout ?? (await this.#layoutOf(last.revision, signal))) === layout) &&
        !(await this.#hasReturned(draft, last, signal))
      )
        return { summary: last, isNew: false, total: known.length };
      const alike = known.find(({ summary }) => summary.digest === digest && !summary.isImported)?.summary;
      try {
        const summary = await this.#write({ draft, last, alike }, signal);
        return { summary, isNew: true, total: known.length + 1 };
      } catch (error) {
        if (!isKeelsonError(error, "AlreadyExists") || attempt >= MAX_ATTEMPTS) throw error;
      }
    }
  }

  /** Deletes all revisions except the newest `limit` and those in `keep`. Then deletes the Secrets with unused object data. */
  async prune(limit: number, keep: ReadonlySet<number>, signal: AbortSignal): Promise<void> {
    const known = await this.#marks(signal);
    const old = known.slice(0, Math.max(0, known.length - limit));
    const gone = old.filter(({ summary }) => !keep.has(summary.revision));
    for (const { summary } of gone) await this.#secrets.delete(revisionName(this.#set, summary.revision), signal);
    const needed = new Set(known.filter((each) => !gone.includes(each)).flatMap(({ packs }) => packs));
    await this.#secrets.collectPacks("plain", needed, signal);
    if (gone.some(({ packageIndex }) => packageIndex !== undefined))
      await this.#secrets.collectPacks("packaged", needed, signal);
  }

  /** Whether an object that `last` marks as leaving is desired again. The digest cannot tell, because it covers both. */
  async #hasReturned({ unpruned }: RevisionDraft, last: RevisionSummary, signal: AbortSignal): Promise<boolean> {
    const members = last.hasLeaving ? await this.members(last.revision, signal) : [];
    return [...members].some(([key, { isLeaving }]) => isLeaving && unpruned?.has(key) !== true);
  }

  /** Computes {@link RevisionSummary.layout} from a revision's index, because earlier Keelson releases did not store it. */
  async #layoutOf(revision: number, signal: AbortSignal): Promise<Digest> {
    return layoutDigest([...(await this.members(revision, signal))].map(([key, entry]) => [key, addonOfEntry(entry)]));
  }

  async #write(
    what: {
      readonly draft: RevisionDraft;
      readonly last: RevisionSummary | undefined;
      /** An earlier revision with the same content, whose stored objects can be reused. */
      readonly alike: RevisionSummary | undefined;
    },
    signal: AbortSignal,
  ): Promise<RevisionSummary> {
    const { draft, last, alike } = what;
    // Never reuse the objects of a revision that was copied from another namespace, because they cannot be trusted.
    const own = last?.isImported ? undefined : last;
    const before = own === undefined ? NOTHING : (await this.#open(own.revision, signal)).index;
    const sources = alike === undefined ? [before] : [before, (await this.#open(alike.revision, signal)).index];
    const stored = async (kind: PackKind): Promise<RevisionIndex> => {
      const objects = draft.objects.filter(({ manifest }) => (manifest.package === undefined) === (kind === "plain"));
      return objects.length === 0 ? NOTHING : indexOf(objects, await this.#store(objects, { sources, kind }, signal));
    };
    const [plain, packaged] = [await stored("plain"), await stored("packaged")];
    const index = joinIndexes(plain, packaged);
    const difference = compareSets(before.entries, index.entries);
    const { digest, now, instance, failed, rollbackTo, source, charts, artifact, journal, unserved = [] } = draft;
    const { failedAddons = [], details, isRequested, layout } = draft;
    const renamed = (own?.unapplied ?? own?.stuckWorkloads) && renamedAddons(before.entries, index.entries);
    const [{ unpruned }, inputs] = [draft, draft.details?.inputs];
    const isSameChange = own !== undefined && isRequested !== true && hasSameSource(draft, own);
    const continues = isSameChange && (own.isUnfinished === true || own.digest === digest);
    const leaving = leavingIn(before.entries, index.entries, unpruned);
    const summary: RevisionSummary = {
      revision: (last?.revision ?? 0) + 1,
      time: new Date(now).toISOString(),
      cause: draft.cause(difference, own),
      digest,
      objects: index.entries.size,
      added: difference.added.length,
      changed: difference.changed.length,
      removed: difference.removed.length,
      result: failed === 0 ? "applied" : "failed",
      failed,
      ...(failedAddons.length === 0 ? {} : { failedAddons }),
      set: this.#set,
      instance,
      ...(rollbackTo === undefined ? {} : { rollbackTo }),
      ...(unserved.length === 0 ? {} : { unserved }),
      ...(source === undefined ? {} : { source }),
      ...(charts === undefined ? {} : { charts }),
      ...details,
      ...pendingFields(draft, { difference, index, before: own, renamed, unpruned, inputs }),
      ...(layout === undefined ? {} : { layout }),
      ...(leaving.size > 0 && { hasLeaving: true }),
      ...(continues && { continues }),
      ...(artifact === undefined ? {} : { artifact }),
      ...(journal === undefined ? {} : { journal }),
    };
    const marked = ({ packs, entries }: RevisionIndex): RevisionIndex => ({
      packs,
      entries: withLeaving(entries, leaving),
    });
    await this.#writeIndex(summary, { plain: marked(plain), packaged: marked(packaged) }, signal);
    return summary;
  }

  /** Stores the JSON of the objects that no index in `sources` has yet. Returns where each object is stored, by digest. */
  async #store(
    objects: readonly RevisionObject[],
    { sources, kind }: { readonly sources: readonly RevisionIndex[]; readonly kind: PackKind },
    signal: AbortSignal,
  ): Promise<ReadonlyMap<Digest, PackRef>> {
    const places = new Map<Digest, PackRef>();
    for (const { packs, entries } of sources) {
      if (packs.length >= MOST_PACKS) continue;
      for (const { digest, pack } of entries.values()) {
        const place = packs[pack];
        if (place !== undefined) places.set(digest, place);
      }
    }
    const fresh = new Map<Digest, string>();
    for (const { manifest } of objects) {
      if (!places.has(manifest.digest)) fresh.set(manifest.digest, storedBody(manifest));
    }
    for (const bodies of groupBodies(fresh)) {
      const pack = await this.#secrets.writePack(await packText(writeBodies(bodies)), { kind }, signal);
      for (const digest of bodies.keys()) places.set(digest, pack);
    }
    return places;
  }

  async #writeIndex(
    summary: RevisionSummary,
    { plain, packaged }: Readonly<Record<"plain" | "packaged", RevisionIndex>>,
    signal: AbortSignal,
  ): Promise<void> {
    const secrets = this.#secrets;
    const pack = await packText(writeIndex(plain));
    const index = await secrets.writePack(pack, { kind: "plain", from: 1 }, signal);
    const packageIndex =
      packaged.entries.size === 0
        ? undefined
        : await secrets.writePack(await packText(writeIndex(packaged)), { kind: "packaged" }, signal);
    const needed = [
      ...plain.packs,
      ...(index.chunks > 1 ? [index] : []),
      ...packaged.packs,
      ...(packageIndex === undefined ? [] : [packageIndex]),
    ];
    const marks: RevisionMarks = { summary, index, packageIndex, packs: needed.map((each) => each.name) };
    const name = revisionName(this.#set, summary.revision);
    const content = { name, namespace: this.#namespace, set: this.#set, value: pack.chunks[0] ?? Buffer.alloc(0) };
    await secrets.write("create", { name, body: revisionSecret(content, marks) }, signal);
  }

  async #open(
    revision: number,
    signal: AbortSignal,
  ): Promise<{ readonly summary: RevisionSummary; readonly index: RevisionIndex }> {
    const object = await this.#secrets.get(revisionName(this.#set, revision), signal);
    if (object === undefined) throw await this.#unknown(revision, signal);
    const marks = marksOf(object);
    if (marks === undefined) throw new KeelsonError("Unreadable", `revision ${revision}: its Secret was changed`);
    const text = await this.#secrets.readPack(marks.index, [packedValueOf(object)], signal);
    const packaged =
      marks.packageIndex === undefined
        ? NOTHING
        : readIndex(await this.#secrets.readPack(marks.packageIndex, [], signal));
    return { summary: marks.summary, index: joinIndexes(readIndex(text), packaged) };
  }

  async #unknown(revision: number, signal: AbortSignal): Promise<KeelsonError> {
    const numbers = (await this.list(signal)).map((each) => each.revision);
    const there =
      numbers.length === 0 ? "no revisions are stored yet" : `the stored revisions are ${numbers.join(", ")}`;
    return new KeelsonError("NotFound", `revision ${revision} does not exist: ${there}`, { disposition: "user" });
  }

  #objectOf(key: string, entry: IndexEntry, bodies: Bodies): RevisionObject {
    const { mode, digest, file, line, package: of, isLeaving } = entry;
    const body = bodies.get(digest);
    if (body === undefined) throw new KeelsonError("Unreadable", `the content of ${key} is not in its pack`);
    const initial = bodies.get(initialOf(digest));
    const manifest = {
      ...manifestOfBody(body, { digest, origin: { file, line } }),
      ...(initial === undefined ? {} : { initial }),
    };
    const object = {
      key,
      ref: parseRefKey(key),
      mode,
      manifest: of === undefined ? manifest : withPackage(manifest, of),
    };
    return isLeaving ? { ...object, isLeaving } : object;
  }

  /** The annotations of all revisions, oldest first. Damaged ones are omitted. */
  async #marks(signal: AbortSignal): Promise<readonly RevisionMarks[]> {
    const objects = await this.#secrets.list(revisionSelector(this.#set), signal);
    const marks = objects.flatMap((object) => marksOf(object) ?? []);
    return marks.sort((a, b) => a.summary.revision - b.summary.revision);
  }
}

/**
 * Whether the new revision's charts have the same files and values as in the stored revision. Comparing objects is not
 * enough, because an upgrade may change only hooks. Revisions from earlier Keelson releases have no `inputs`, and always
 * match.
 */
function hasSameInputs({ details }: RevisionDraft, { inputs = {} }: RevisionSummary): boolean {
  return Object.entries(inputs).every(([name, input]) => (details?.inputs?.[name] ?? input) === input);
}

function hasSameSource(draft: RevisionDraft, last: RevisionSummary): boolean {
  return (draft.source ?? draft).digest === (last.source ?? last).digest;
}

function indexOf(objects: readonly RevisionObject[], places: ReadonlyMap<Digest, PackRef>): RevisionIndex {
  const packs: PackRef[] = [];
  const numbers = new Map<string, number>();
  const entries = new Map<string, IndexEntry>();
  for (const { key, mode, manifest } of objects.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    const { digest, origin } = manifest;
    const place = places.get(digest);
    if (place === undefined) throw new KeelsonError("Internal", `${key}: its content was not stored`);
    const pack = numbers.get(place.name) ?? packs.push(place) - 1;
    numbers.set(place.name, pack);
    entries.set(key, { mode, digest, file: origin.file, line: origin.line, pack, package: manifest.package });
  }
  return { packs, entries };
}

/** A `catch` handler that ignores a damaged or just expired revision, so that the other revisions can still be read. */
export function ifUnreadable(error: unknown): undefined {
  if (!isKeelsonError(error, "NotFound", "Unreadable")) throw error;
}
