import type { Clock } from "../../../async/index.ts";
import type { DesiredInput, DesiredSet } from "../../../engine/index.ts";
import { isKeelsonError } from "../../../errors/index.ts";
import { compareSets, type RevisionStore, type RevisionSummary } from "../../../history/index.ts";
import { defineResource, type KubeClient } from "../../../kube/index.ts";
import type { Digest } from "../../../object/index.ts";
import type { DirectoryEvidence } from "../candidates/directory-evidence.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import type { SetNames } from "../state/identity.ts";
import { filesMark, notedFiles, releaseMark, timeMark } from "../state/node-releases.ts";
import { type OwnConfigMap, readOwn, writeOwn } from "../state/own-config-map.ts";
import type { Unrecorded } from "../state/unrecorded.ts";
import { addKnown, appended, knownIn, shortened, withKnown } from "./known-directories.ts";
import { filesOf, isSameFiles } from "./node-files.ts";
import { type Lag, lagOf, NOTHING } from "./node-lag.ts";
import type { SetDigests } from "./set-digests.ts";

/** A directory's digest, and the sequence number of the file snapshot that it was computed from. */
interface NotedDirectory {
  readonly digest: Digest;
  /** True if this node leads, and applies the directory to the cluster. */
  readonly isActive: boolean;
  readonly filesSequence: number | undefined;
  /** See {@link filesOf}. */
  readonly files: string | undefined;
}

/**
 * How long an update of the files may take to reach all nodes. If two nodes got different files within this time, the files
 * that arrived later are not necessarily newer.
 */
const DELIVERY_MS = 3 * 60_000;
const NODES = defineResource("v1", "Node", "nodes", { namespaced: false });

/** The dependencies of {@link NodeSets}. */
export interface NodeSetsPorts {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly store: Pick<RevisionStore, "list" | "members">;
  readonly names: SetNames;
  /**
   * What this process may do with its host's entry in the nodes ConfigMap. Only `join` creates an entry. With `update` or
   * `read`, a host without an entry is assumed to be a workstation, and its directory is never treated as outdated.
   */
  readonly access: "join" | "update" | "read";
  readonly isLeading: () => boolean;
  readonly digests: SetDigests;
  readonly evidence: Pick<DirectoryEvidence, "mounts">;
  readonly unrecorded: () => Unrecorded | undefined;
  /** Resolves a directory's objects without passing them to the engine. */
  readonly resolve: (input: DesiredInput, signal: AbortSignal) => Promise<DesiredSet>;
  /** The node whose directory this is. */
  readonly node: string;
}

/**
 * Tracks the directory digest of each control-plane node. Followers record theirs too. During a rolling upgrade, a node that
 * still has the old files may become the leader, and it needs the other nodes' digests to notice that.
 */
export class NodeSets {
  readonly #ports: NodeSetsPorts;
  #noted: NotedDirectory | undefined;
  /** The shortened digests of all past directories that this process knows of, oldest first. */
  #known: readonly string[] = [];
  /** This node's digest in the nodes ConfigMap when this process started. Set only if it differed from the directory's. */
  #former: string | undefined;
  /** Serialises the writes, so that the last one wins. */
  #turn: Promise<void> = Promise.resolve();

  constructor(ports: NodeSetsPorts) {
    this.#ports = ports;
  }

  /** Records the digest of a directory that does not lag. Pass its objects as `desired` if they are already resolved. */
  async note(snapshot: AddonSnapshot, desired: DesiredSet | undefined, signal: AbortSignal): Promise<void> {
    const { digests, resolve, evidence, isLeading } = this.#ports;
    const digest = digests.ofFiles(
      snapshot,
      desired ?? (await resolve(snapshot.addons.input, signal)),
      evidence.mounts,
    );
    const files = filesOf(snapshot.snapshot);
    // Changing a setting, such as the environment, gives the same files a new digest. Recording that digest would make
    // outdated files look new. So a follower with outdated files keeps its old entry in the nodes ConfigMap.
    const hasOtherSettings = this.#noted?.digest !== digest && isSameFiles(this.#noted?.files, files);
    if (hasOtherSettings && !isLeading() && (await this.findLag(snapshot, signal)) !== undefined) return;
    const isActive = isLeading() && digest !== NOTHING;
    await this.#note({ digest, filesSequence: snapshot.filesSequence, files, isActive }, signal);
    await this.#outdateFormer(signal);
  }

  /**
   * Records this node's directory digest, and reports whether it lags behind the cluster now. A directory that `isChanging`
   * lags whenever an empty one would, because an unfinished copy of outdated files matches no revision and so looks new.
   */
  async findLag(snapshot: AddonSnapshot, signal: AbortSignal, isChanging = false): Promise<Lag | undefined> {
    const { store, node } = this.#ports;
    const own = await this.#read(signal);
    if (!this.#isNode(own)) return undefined;
    const [stored, desired] = await Promise.all([
      store.list(signal),
      this.#ports.resolve(snapshot.addons.input, signal),
    ]);
    const revisions = stored.map((each) => ({ ...each, digest: (each.source ?? each).digest }));
    this.#known = appended(knownIn(own), [...revisions.map(({ digest }) => digest), ...this.#known]);
    // Leave out the nodes that have the same directory as this one: they cannot be ahead of it. Compare the files too,
    // because a follower may not know the alias of a package's input digest yet (see `withAlias`).
    const [same, files] = [
      this.#ports.digests.ofFiles(snapshot, desired, this.#ports.evidence.mounts),
      filesOf(snapshot.snapshot),
    ];
    const isOther = ([name, digest]: readonly [string, string]): boolean =>
      name !== node && digest !== same && (files === undefined || notedFiles(own, name) !== files);
    const noted = new Map(Object.entries(own?.data ?? {}).filter(isOther));
    const lagWith = async (directory: Digest): Promise<Lag | undefined> => {
      const unrecorded = this.#ports.unrecorded();
      const lag = lagOf({ node, directory, revisions, noted, expired: knownIn(own), unrecorded });
      if (lag?.node === undefined || !(await this.#isGone(lag.node, signal))) return lag;
      noted.delete(lag.node);
      return lagWith(directory);
    };
    // Changing the environment, the default namespace or a decryption key gives the same files a new digest, so outdated
    // files would look new. If the files themselves are unchanged, first check for a lag with this node's recorded digest
    // (`entry`). If the node lags, it keeps that digest until its files change.
    const entry = own?.data[node] ?? NOTHING;
    const isEntryValid = entry !== NOTHING && entry !== same && isSameFiles(notedFiles(own, node), files);
    const former = isEntryValid ? await lagWith(entry) : undefined;
    const compared = noted.size === 0 ? [] : revisions;
    const digest = former ? entry : await this.#standsFor({ ...snapshot, desired, own: same }, compared, signal);
    const lag = former ?? (await lagWith(digest));
    // Record an older digest only if this node lags. Otherwise a node that is really outdated could find no newer one.
    await this.#note(
      { digest: lag ? digest : same, filesSequence: snapshot.filesSequence, files, isActive: false },
      signal,
    );
    if (lag !== undefined || !isChanging || same === revisions.at(-1)?.digest) return lag;
    const ifEmpty = await lagWith(NOTHING);
    return ifEmpty && { ...ifEmpty, own: "changing" };
  }

  /**
   * Marks this node's previous directory as outdated, if the directory changed while this process was not running. Only the
   * leader does this. The mark lets other nodes that still have that directory detect that they lag.
   *
   * The revisions are not enough for that, because some directories never get a revision. An example is a directory whose
   * only change was a new chart that failed to render.
   */
  async #outdateFormer(signal: AbortSignal): Promise<void> {
    const [former, { client, names, isLeading }] = [this.#former, this.#ports];
    if (former === undefined || !isLeading() || this.#known.includes(shortened(former))) return;
    await addKnown({ client, names, signal }, await readOwn(client, names.nodesConfigMap, signal), [former]);
    this.#former = undefined;
  }

  /**
   * Writes the directory digests again after Keelson's state in the cluster was lost. They are needed to detect an outdated
   * directory on a node that is down now and returns later.
   */
  async storeAgain(signal: AbortSignal): Promise<void> {
    const own = this.#noted?.digest;
    if (own === undefined) return;
    const { client, names } = this.#ports;
    const others = this.#known.filter((digest) => !own.startsWith(digest));
    await addKnown({ client, names, signal }, await readOwn(client, names.nodesConfigMap, signal), others);
    await this.#note(undefined, signal);
  }

  /**
   * Returns the digest to use when checking whether a directory is outdated. That is normally the directory's own digest.
   *
   * An old directory with a broken file matches no revision's digest, so it would look new. This method therefore searches
   * the revisions, newest first, for one that contains all of the directory's objects. If the first match is not the newest
   * revision, the directory is old, and the result is the digest of that match.
   */
  async #standsFor(
    directory: AddonSnapshot & { readonly desired: DesiredSet; readonly own: Digest },
    revisions: readonly RevisionSummary[],
    signal: AbortSignal,
  ): Promise<Digest> {
    const { desired, own, packages, packageInputs, packageAliases } = directory;
    if (own === NOTHING || revisions.some(({ digest }) => digest === own)) return own;
    const newest = revisions.at(-1);
    // Compare only the packages that have not failed. A failed package has the input digest of the render that is stored in
    // the cluster, and that render may be newer than this directory.
    const valid = Object.entries(packageInputs).filter(([name]) =>
      packages.every((each) => each.name !== name || each.state !== "failed"),
    );
    for (const each of revisions.toReversed()) {
      const has = ([name, input]: readonly [string, string]): boolean =>
        [input, ...(packageAliases?.[name] ?? [])].includes(each.source?.packages[name] ?? "");
      // Also skip an older revision with the same directory digest as the newest revision. If it was stored during a pin, it
      // combines the new digest with an add-on's old objects. An outdated directory would match those objects, get the new
      // digest, and look up to date.
      if (!valid.every(has) || (each !== newest && each.digest === newest?.digest)) continue;
      if (await this.#containsAll(each.revision, desired, signal)) return each === newest ? own : each.digest;
    }
    return own;
  }

  /**
   * Whether a revision contains, unchanged, all desired objects that are not part of a package. False if the revision is
   * damaged or deleted.
   */
  async #containsAll(revision: number, { objects }: DesiredSet, signal: AbortSignal): Promise<boolean> {
    try {
      const plain = new Map([...objects].filter(([, { manifest }]) => manifest.package === undefined));
      const { added, changed } = compareSets(await this.#ports.store.members(revision, signal), plain);
      return added.length === 0 && changed.length === 0;
    } catch (error) {
      if (isKeelsonError(error, "NotFound", "Unreadable")) return false;
      throw error;
    }
  }

  /** Queues a write of this node's directory digest. If `directory` is undefined, writes the last digest again. */
  #note(directory: NotedDirectory | undefined, signal: AbortSignal): Promise<void> {
    const turn = this.#turn.then(() => this.#write(directory, signal));
    this.#turn = turn.catch(() => {});
    return turn;
  }

  /** Writes once per change, and not at all if the ConfigMap already has the digest. */
  async #write(changed: NotedDirectory | undefined, signal: AbortSignal): Promise<void> {
    const [before, noted] = [this.#noted, changed ?? this.#noted];
    if (noted === undefined || this.#ports.access === "read") return;
    const directory = noted.digest;
    if (!needsWrite(before, changed)) {
      this.#noted = noted;
      return;
    }
    const { client, names, node } = this.#ports;
    const own = await this.#read(signal);
    if (!this.#isNode(own)) return;
    // If the directory is empty, keep the node's previous entry. An empty directory means that the files were lost, not that
    // a user reverted them. Nodes with older directories must still see that they lag behind this one.
    const entry = directory === NOTHING ? (own?.data[node] ?? directory) : directory;
    if (before === undefined && own?.data[node] !== entry) this.#former = own?.data[node];
    const files = (directory === NOTHING ? notedFiles(own, node) : noted.files) ?? null;
    const marks = { [releaseMark(node)]: entry, [filesMark(node)]: files };
    const outdated = this.#outdatedBy({ ...noted, digest: entry }, before, own);
    if (
      own?.data[node] !== entry ||
      Object.entries({ ...marks, ...outdated }).some(([key, value]) => (own.annotations[key] ?? null) !== value)
    ) {
      const write = {
        data: { [node]: entry },
        annotations: {
          ...marks,
          ...(own?.data[node] !== entry && { [timeMark(node)]: String(this.#ports.clock.now()) }),
          ...outdated,
        },
        manager: `${names.manager}-nodes`,
        signal,
      };
      await writeOwn(client, names.nodesConfigMap, write);
    }
    this.#noted = noted;
    this.#known = appended(this.#known, [directory]);
  }

  /**
   * For the leader, returns the updated annotation that lists the outdated directories. The active directory is removed from
   * it, because the files may have been reverted to an earlier one. If the leader's directory has changed, it adds:
   * - the leader's previous directory, even if no revision records it
   * - if the leader's files were edited, the directories that other nodes received more than `DELIVERY_MS` ago
   */
  #outdatedBy(
    now: NotedDirectory,
    before: NotedDirectory | undefined,
    nodes: OwnConfigMap | undefined,
  ): Record<string, string> {
    // This node has no entry if the ConfigMap was lost while the node was a follower.
    const { [this.#ports.node]: replaced = (before ?? now).digest, ...others } = nodes?.data ?? {};
    // An unchanged `filesSequence` means that the files are the same, so nothing is outdated. The digest then differs only
    // because a package's input digest was replaced by an equivalent one (see `withAlias`).
    const isSame = before?.filesSequence === now.filesSequence || replaced === now.digest;
    const active = now.isActive ? now.digest : undefined;
    if (!this.#ports.isLeading() || isSame)
      return active !== undefined && knownIn(nodes).includes(shortened(active)) ? withKnown(nodes, [], active) : {};
    const isEdited = before !== undefined && !isSameFiles(before.files, now.files);
    const isOld = (node: string): boolean =>
      this.#ports.clock.now() - Number(nodes?.annotations[timeMark(node)]) > DELIVERY_MS;
    const older = Object.entries(others).flatMap(([node, digest]) =>
      isEdited && isOld(node) && digest !== now.digest && digest !== NOTHING ? digest : [],
    );
    return withKnown(nodes, [...older, replaced], active);
  }

  /** Reads the nodes ConfigMap. Ignores Forbidden unless `access` is `join`: a workstation or CI job needs no permission. */
  #read(signal: AbortSignal): Promise<OwnConfigMap | undefined> {
    const { client, names, access } = this.#ports;
    return readOwn(client, names.nodesConfigMap, signal).catch((error: unknown): undefined => {
      if (access === "join" || !isKeelsonError(error, "Forbidden")) throw error;
    });
  }

  #isNode(own: OwnConfigMap | undefined): boolean {
    return this.#ports.access === "join" || own?.data[this.#ports.node] !== undefined;
  }

  /**
   * Whether a node was removed from the cluster. As a cross-check, also looks up this node's own Node object. If that is not
   * found either, the lookup proves nothing, and the result is false.
   */
  async #isGone(name: string, signal: AbortSignal): Promise<boolean> {
    if ((await this.#checkExists(name, signal)) !== "absent") return false;
    return (await this.#checkExists(this.#ports.node, signal)) === "there";
  }

  async #checkExists(name: string, signal: AbortSignal): Promise<"there" | "absent" | "unknown"> {
    try {
      await this.#ports.client.get(NODES, { namespace: "", name }, { metadataOnly: true, signal });
      return "there";
    } catch (error) {
      if (isKeelsonError(error, "NotFound")) return "absent";
      if (isKeelsonError(error, "Forbidden")) return "unknown";
      throw error;
    }
  }
}

/** Whether the nodes ConfigMap may have to change, because the directory is another one or has just become active. */
function needsWrite(before: NotedDirectory | undefined, now: NotedDirectory | undefined): boolean {
  return (
    before?.digest !== now?.digest || before?.files !== now?.files || (now?.isActive === true && !before?.isActive)
  );
}
