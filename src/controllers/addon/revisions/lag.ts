import { type Clock, Limiter } from "../../../async/index.ts";
import { isAborted, isKeelsonError, messageOf } from "../../../errors/index.ts";
import type { Revision, RevisionStore } from "../../../history/index.ts";
import type { KubeReader } from "../../../kube/index.ts";
import type { ChangeLog, Logger } from "../../../log/index.ts";
import type { Artifact } from "../../../manifest/index.ts";
import { fieldOf } from "../../../object/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import type { SetNames } from "../state/identity.ts";
import { readOwn } from "../state/own-config-map.ts";
import { STATUS_KEY } from "../state/saved-state.ts";
import { type Unrecorded, unrecordedSince } from "../state/unrecorded.ts";
import type { Facts, Lagging } from "../versions/decide.ts";
import type { RecordsPorts } from "../versions/records.ts";
import type { Lag } from "./node-lag.ts";
import type { NodeSets } from "./node-sets.ts";

/** The dependencies of a {@link LagCheck}. */
export interface LagCheckPorts extends Pick<RecordsPorts, "read" | "signal"> {
  /** Undefined if no other copy of the source can be newer than this one. */
  readonly nodes: Pick<NodeSets, "findLag"> | undefined;
  readonly store: Pick<RevisionStore, "load" | "list">;
  readonly unrecorded: { readonly stored: Unrecorded | undefined };
  readonly client: KubeReader;
  readonly names: SetNames;
  /** If true, the newest revision is applied while the source is unavailable. Default: false. */
  readonly usesRevisions?: boolean;
  /**
   * How long the files must be unchanged to count as newer than another node's. At least {@link UPGRADED_MS} is used. Default:
   * files count at once.
   */
  readonly settleMs?: number | undefined;
  readonly clock: Clock;
  readonly log: Logger;
  readonly changeLog: ChangeLog;
  /** Called when this node's directory no longer lags behind the cluster, or has stopped changing. */
  readonly onEnd: () => void;
}

interface NodeLag extends Lagging {
  /** True if the node lags only because its files are still changing. */
  readonly isChanging: boolean;
}

/** Once a lagging node's directory has stopped changing for this long, the node's upgrade is assumed to be complete. */
const UPGRADED_MS = 10_000;
/** How often changing files are compared again. The other nodes may be getting the same files at the same time. */
const COMPARE_MS = 2_000;
/** Errors after which the same request may succeed. */
const TRANSIENT = ["Unreachable", "Timeout", "ServerError", "TooManyRequests", "Unauthorized"] as const;

/**
 * Detects whether this node lags, meaning that its files may be older than those applied to the cluster. A local directory
 * can lag during a rolling upgrade of the nodes, and a commit or artifact can lag while its ref or tag cannot be checked.
 */
export class LagCheck {
  readonly #ports: LagCheckPorts;
  #directory: AddonSnapshot | undefined;
  #lag: NodeLag | undefined;
  /**
   * The revision to apply while the source cannot be read or verified. Undefined if this leader had already read the newest
   * files when the failure began, because it then keeps applying those.
   */
  #fallback: Facts["lag"];
  readonly #checks: Limiter = new Limiter(1);
  #isKnown = false;
  #cancel: () => void = () => {};

  constructor(ports: LagCheckPorts) {
    this.#ports = ports;
    ports.signal.addEventListener("abort", () => this.#cancel(), { once: true });
  }

  get lag(): Facts["lag"] {
    return this.#lag ?? this.#fallback;
  }

  /** See {@link NodeLag.isChanging}. */
  get isChanging(): boolean {
    return this.#lag?.isChanging === true;
  }

  /**
   * Whether the first check has finished. Nothing may be applied until then. Otherwise outdated files could be applied and
   * stored as the newest revision.
   */
  get isKnown(): boolean {
    return this.#isKnown;
  }

  /** Called with a new state of the directory. */
  async take(directory: AddonSnapshot): Promise<void> {
    const isFirst = this.#directory === undefined;
    const { failure, artifact } = directory.snapshot;
    // Check the lag again if the source no longer has an artifact. That happens when the artifact's signing key is removed.
    const hasLostArtifact = artifact === undefined && this.#directory?.snapshot.artifact !== undefined;
    this.#directory = directory;
    if (failure === undefined) this.#fallback = undefined;
    if (hasLostArtifact) this.#isKnown = false;
    if (isFirst || hasLostArtifact) await this.check();
    if (!isFirst || this.#directory !== directory) this.#checkLater("it has changed");
  }

  /** Compares the directory with the cluster now. Called at startup, and when a leadership term begins. */
  check(): Promise<void> {
    // Run checks one at a time, so that an earlier result cannot overwrite a later one.
    return this.#checks.run(() => this.#check());
  }

  /** For how much longer the files count as changing. */
  #settlesInMs(): number {
    const [{ settleMs, clock }, lastChange] = [this.#ports, this.#directory?.snapshot.lastChange];
    if (settleMs === undefined || lastChange === undefined) return 0;
    return Math.max(0, lastChange.at + Math.max(settleMs, UPGRADED_MS) - clock.monotonic());
  }

  async #check(): Promise<void> {
    const { nodes, store, read, log, changeLog, signal } = this.#ports;
    // If the newest revision is missing or damaged, still report the lag: this node's directory is outdated either way.
    const load = (revision: number): Promise<Revision | undefined> =>
      store.load(revision, signal).catch((error: unknown): undefined => {
        if (!isKeelsonError(error, "NotFound", "Unreadable")) throw error;
      });
    const find = async (): Promise<NodeLag | undefined> => {
      try {
        const isChanging = this.#settlesInMs() > 0;
        const lag = this.#directory && (await nodes?.findLag(this.#directory, signal, isChanging));
        changeLog.clear("nodes");
        return (
          lag && {
            reason: describeLag(lag),
            revision: await load(lag.newest),
            unrecorded: lag.unrecorded,
            isChanging: lag.own === "changing",
          }
        );
      } catch (error) {
        if (isAborted(error) || isKeelsonError(error, ...TRANSIENT)) throw error;
        const message = "cannot determine whether this node's directory is the newest: {error}; applying it anyway";
        changeLog.report({ key: "nodes", level: "warn", message, fields: { error: messageOf(error) } });
        return undefined;
      }
    };
    if (this.#directory === undefined) return;
    this.#lag = await read("the state of the other nodes", find);
    const fallback = await read("the newest revision", () => this.#findFallback());
    this.#fallback = this.#directory.snapshot.failure && fallback;
    this.#isKnown = true;
    if (this.lag !== undefined) log.warn("{lag}", { lag: this.lag.reason });
    this.#checkLater(undefined);
  }

  async #findFallback(): Promise<Facts["lag"]> {
    const { store, usesRevisions, log, signal } = this.#ports;
    const { failure, artifact } = this.#directory?.snapshot ?? {};
    if (failure === undefined) return undefined;
    try {
      const newest = usesRevisions === true ? (await store.list(signal)).at(-1) : undefined;
      if (newest === undefined || newest.isImported) return artifact && (await this.#compareWithStatus(artifact));
      const unrecorded = unrecordedSince(newest.revision, this.#ports.unrecorded.stored);
      if (artifact && artifact.digest === newest.artifact?.digest && unrecorded.length === 0) return undefined;
      const reason = `the source is unavailable or unverified, so revision ${newest.revision} stays active`;
      return { reason, revision: await store.load(newest.revision, signal), unrecorded };
    } catch (error) {
      if (isAborted(error) || isKeelsonError(error, ...TRANSIENT)) throw error;
      log.warn("cannot read the newest revision: {error}", { error: messageOf(error) });
      return undefined;
    }
  }

  /** Without a revision, only the status shows whether this node's copy is the one that was applied last. */
  async #compareWithStatus({ digest }: Artifact): Promise<Facts["lag"]> {
    const { client, names, signal } = this.#ports;
    const status = (await readOwn(client, names.statusConfigMap, signal))?.data[STATUS_KEY];
    if (status === undefined || fieldOf(fieldOf(JSON.parse(status), "artifact"), "digest") === digest) return undefined;
    const reason =
      "the source is unavailable or unverified, and this node's copy may be outdated, so nothing is applied";
    return { reason, revision: undefined };
  }

  /**
   * Schedules the next check of whether this node still lags. `why` is the reason to log if that check ends the lag. Callers
   * pass it after the directory has changed.
   *
   * Without `why`, ending the lag takes two checks in a row that find no newer directory on another node. The first
   * schedules the second, and passes a `why` to it.
   */
  #checkLater(why: string | undefined): void {
    this.#cancel();
    if (this.#lag === undefined) return;
    const [{ clock }, { isChanging }] = [this.#ports, this.#lag];
    const waitMs = isChanging ? Math.min(COMPARE_MS, this.#settlesInMs() || COMPARE_MS) : UPGRADED_MS;
    const reason = isChanging ? "it has settled, or no other node has newer files" : why;
    this.#cancel = clock.after(waitMs, () => void this.#checkAgain(reason));
  }

  async #checkAgain(why: string | undefined): Promise<void> {
    const { nodes, log, onEnd, signal } = this.#ports;
    const [directory, before] = [this.#directory, this.#lag];
    if (nodes === undefined || directory === undefined || before === undefined) return;
    const isChanging = before.isChanging && this.#settlesInMs() > 0;
    const [found] = await Promise.allSettled([nodes.findLag(directory, signal, isChanging)]);
    if (signal.aborted || this.#directory !== directory || this.#lag !== before) return;
    if (found.status === "rejected" || (isChanging && found.value !== undefined)) return this.#checkLater(undefined);
    const reason = found.value && describeLag(found.value);
    if (reason !== undefined && before.isChanging) {
      this.#lag = { ...before, reason, isChanging: false };
      log.warn("{lag}", { lag: reason });
      onEnd();
    }
    if (reason !== undefined) return this.#checkLater(undefined);
    if (why === undefined)
      return this.#checkLater(
        `no node has ${before.revision ? `revision ${before.revision.revision}` : "the newest revision"} any more`,
      );
    log.info("This node's directory is active again: {why}", { why });
    this.#lag = undefined;
    onEnd();
  }
}

function describeLag({ own, newest, node, has }: Lag): string {
  if (node === undefined)
    return `another Pod has applied newer files, so revision ${newest} stays active: waiting up to three minutes for the kubelet to update the volume`;
  if (own === "changing")
    return `this node's files are still changing and differ from those of ${node}, so revision ${newest} stays active until they have settled`;
  const what = has === "newest" ? "it" : "a newer one";
  const [state, alternative] =
    typeof own === "number"
      ? [`this node has revision ${own}`, `, or roll back with keelson rollback ${own}`]
      : [`this node's directory ${own === undefined ? "declares nothing" : "is older than the stored revisions"}`, ""];
  return `${state}, the cluster is at ${newest} (${node} has ${what}), which stays active: upgrade this node${alternative}`;
}
