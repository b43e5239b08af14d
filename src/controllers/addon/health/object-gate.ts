import { Limiter, withTimeout } from "../../../async/index.ts";
import type { Declared, DesiredObject, DesiredSet } from "../../../engine/index.ts";
import { resolveDesired } from "../../../engine/index.ts";
import { isKeelsonError, KeelsonError } from "../../../errors/index.ts";
import type { Revision, RevisionStore } from "../../../history/index.ts";
import type { KubeReader } from "../../../kube/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import type { Digest } from "../../../object/index.ts";
import { AFTER_ANNOTATION, APPLIED_ANNOTATION } from "../../../object/index.ts";

/** The dependencies of an {@link ObjectGate}. */
export interface ObjectGatePorts {
  readonly client: KubeReader;
  /** The stored revisions; undefined if no revisions are kept. */
  readonly store: Pick<RevisionStore, "list" | "load"> | undefined;
}

/** Finds an object in the newest revision. If `digest` is set, the object must have that digest. */
type FindStored = (key: string, digest: Digest | undefined) => Promise<Declared | undefined>;

const PARALLEL_READS = 8;
/** Timeout for looking up which object versions are applied. The rest of the desired set waits for these lookups. */
const READS_WITHIN_MS = 10_000;

/**
 * If an object has the annotation `keelson.dev/after`, delays its updates until its dependencies are ready. Meanwhile, the
 * engine still reverts drift to the manifest that it applied last.
 */
export class ObjectGate {
  readonly #ports: ObjectGatePorts;
  #released: ReadonlySet<Digest> = new Set();
  /** True if the cluster is known to run the previous desired set, so the applied versions can be taken from that set. */
  #isPreviousApplied = false;
  #isIncomplete = false;

  constructor(ports: ObjectGatePorts) {
    this.#ports = ports;
  }

  /**
   * True if reading an object's applied version failed, so that the object was left out of the desired set. The next call of
   * {@link filter} retries the read.
   */
  get isIncomplete(): boolean {
    return this.#isIncomplete;
  }

  /** Stops assuming that the previous desired set is what is applied: another leader may have applied other versions. */
  reset(): void {
    this.#isPreviousApplied = false;
  }

  /** Lets the object versions with these digests be applied. {@link filter} does not delay them while `declare` runs. */
  async release(digests: readonly Digest[], declare: () => Promise<void>): Promise<void> {
    this.#released = new Set(digests);
    try {
      await declare();
    } finally {
      this.#released = new Set();
    }
  }

  /**
   * Moves each object that waits for a dependency into the desired set's `delayed` field, and returns the new set. If a
   * version of the object is already applied, that version stays in the set. See `EngineOptions.gate`.
   */
  async filter(desired: DesiredSet, previous: DesiredSet, signal: AbortSignal): Promise<DesiredSet> {
    const applied = await this.#appliedVersions(gatedIn(desired), previous, signal);
    const waiting = [...applied].filter(([{ digest }, version]) => version?.manifest.digest !== digest);
    if (waiting.length === 0) return desired;
    const { discovery, defaultNamespace } = this.#ports.client;
    const declared = waiting.flatMap(([object, version]) => (version === undefined ? [] : inFileOf(object, version)));
    const input = { declared, mentioned: [], broken: [], isMissing: false, reduced: desired.reduced };
    const kept = await resolveDesired(input, { discovery, defaultNamespace, signal }, previous);
    const delayed = new Map(waiting.map(([object]) => [object.key, object]));
    return {
      ...desired,
      delayed,
      objects: new Map([...[...desired.objects].filter(([key]) => !delayed.has(key)), ...kept.objects]),
      // Do not report an unknown kind for an object that waits for a dependency: the dependency may install its CRD.
      remarks: desired.remarks.filter(({ code, key }) => code !== "NoMatch" || !delayed.has(key)),
    };
  }

  async #appliedVersions(
    gated: readonly DesiredObject[],
    previous: DesiredSet,
    stop: AbortSignal,
  ): Promise<ReadonlyMap<DesiredObject, Declared | undefined>> {
    const [isPreviousApplied, wasComplete] = [this.#isPreviousApplied, !this.#isIncomplete];
    [this.#isPreviousApplied, this.#isIncomplete] = [true, false];
    if (gated.length === 0) return new Map();
    const signal = withTimeout(stop, READS_WITHIN_MS);
    const [reads, findStored] = [new Limiter(PARALLEL_READS), this.#revisionReader(signal)];
    const appliedVersion = async (object: DesiredObject): Promise<Declared | undefined> => {
      if (this.#released.has(object.digest)) return object;
      const before = previous.objects.get(object.key);
      const wasRead = wasComplete && previous.delayed?.get(object.key)?.digest === object.digest;
      if (isPreviousApplied && (before !== undefined || wasRead)) return before;
      try {
        return await reads.run(() => this.#read(object, { before, findStored }, signal));
      } catch (error) {
        if (!(error instanceof KeelsonError)) throw error;
        this.#isIncomplete ||= error.code !== "Forbidden" && error.code !== "Unreadable";
        return undefined;
      }
    };
    return new Map(await Promise.all(gated.map(async (object) => [object, await appliedVersion(object)] as const)));
  }

  /** Finds the manifest that was last applied to an object, using the digest in the live object's annotation. */
  async #read(
    object: DesiredObject,
    { before, findStored }: { readonly before: Declared | undefined; readonly findStored: FindStored },
    signal: AbortSignal,
  ): Promise<Declared | undefined> {
    const { key, ref, resource, mode } = object;
    if (resource === undefined) return undefined;
    const live = await this.#ports.client
      .get(resource, ref, { metadataOnly: true, once: true, signal })
      .catch((error: unknown) => {
        if (!isKeelsonError(error, "NotFound", "NamespaceNotFound")) throw error;
      });
    if (live === undefined) return findStored(key, undefined);
    if (mode === "EnsureExists") return object;
    const digest = live.metadata.annotations?.[APPLIED_ANNOTATION]?.split("@")[0];
    if (digest === undefined) return undefined;
    return [object, before].find((version) => version?.manifest.digest === digest) ?? findStored(key, digest);
  }

  #revisionReader(signal: AbortSignal): FindStored {
    const { store } = this.#ports;
    let newest: Promise<Revision | undefined> | undefined;
    return async (key, digest) => {
      newest ??= store?.list(signal).then((all) => {
        const last = all.at(-1);
        return last === undefined || last.isImported ? undefined : store.load(last.revision, signal);
      });
      return (await newest)?.contents.find(
        (each) => each.key === key && each.manifest.digest === (digest ?? each.manifest.digest),
      );
    };
  }
}

/**
 * The objects that may have to wait for a dependency. Only objects from the source wait. Objects from a revision never do,
 * whether that revision is active because of a rollback or because this node's source is outdated.
 */
function gatedIn({ objects, isHeld, snapshot, policies }: DesiredSet): readonly DesiredObject[] {
  if (isHeld || snapshot === undefined) return [];
  return [...objects.values()].filter(({ manifest }) => {
    if (manifest.annotations[AFTER_ANNOTATION] === undefined) return false;
    const { isReviewed, keepsData, keep } = policies?.of(addonOf(manifest)) ?? {};
    return !isReviewed && !keepsData && keep === undefined;
  });
}

/** Gives the applied version of a plain manifest its current file. Otherwise a renamed add-on would run under both names. */
function inFileOf({ manifest: { origin, package: of } }: DesiredObject, applied: Declared): Declared {
  const { manifest } = applied;
  const isMoved = (of ?? manifest.package) === undefined && manifest.origin.file !== origin.file;
  return isMoved ? { ...applied, manifest: { ...manifest, origin } } : applied;
}
