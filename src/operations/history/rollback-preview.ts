// Finds the objects that a rollback leaves as they are, although its two revisions differ in them.
import { Limiter, throwIfAborted, withTimeout } from "../../async/index.ts";
import type { StatusReport } from "../../controllers/addon/index.ts";
import { isKeelsonError } from "../../errors/index.ts";
import type { Revision, RevisionObject } from "../../history/index.ts";
import {
  describeRef,
  groupVersionKindOf,
  hasProtection,
  type KubeObject,
  MODE_LABEL,
  refKey,
} from "../../object/index.ts";
import type { HistoryPorts } from "./history-ports.ts";

/** How many live objects are read at once, and how long all of those reads may delay a rollback. */
export const PARALLEL = 16;
export const READ_WITHIN_MS = 5_000;
const REASONS = {
  ensured: "These EnsureExists objects stay as they are",
  protected: "These objects are protected from pruning, and stay",
  older: "These objects are older than the revision, and stay",
} as const;

/** The objects that a rollback neither updates nor deletes. */
interface Untouched {
  readonly keys: ReadonlySet<string>;
  readonly warnings: readonly string[];
}

/**
 * Checks the objects that differ from `target`, by their live metadata as the leader will. An object that cannot be read
 * is judged by its manifest.
 */
export async function readUntouched(
  ports: HistoryPorts,
  differing: readonly RevisionObject[],
  { target, status }: { readonly target: Revision; readonly status: StatusReport | undefined },
): Promise<Untouched> {
  const restored = new Set(target.contents.map(({ key }) => key));
  const { objects = [], waiting = [] } = status?.held ?? {};
  const pruned = new Set([...objects, ...waiting].map(({ object }) => refKey(object)));
  const storedAt = Math.floor(Date.parse(target.time) / 1_000) * 1_000;
  const signal = withTimeout(ports.signal, READ_WITHIN_MS);
  const reasonOf = async (object: RevisionObject): Promise<string | undefined> => {
    const { labels = {}, annotations = {}, creationTimestamp = "" } = await readMetadata({ ...ports, signal }, object);
    if (labels[MODE_LABEL] === "EnsureExists") return REASONS.ensured;
    if (restored.has(object.key)) return undefined;
    if (hasProtection({ labels, annotations })) return REASONS.protected;
    // The prune of an object that an edit has removed goes on, however old the object is.
    const mayBeRemoved = object.isLeaving === true || pruned.has(object.key) || !listsAllPrunes(status);
    return !mayBeRemoved && Date.parse(creationTimestamp) < storedAt ? REASONS.older : undefined;
  };
  const limiter = new Limiter(PARALLEL);
  const reasons = await Promise.all(differing.map((each) => limiter.run(() => reasonOf(each))));
  throwIfAborted(ports.signal);
  return {
    keys: new Set(differing.flatMap(({ key }, at) => (reasons[at] === undefined ? [] : key))),
    warnings: Object.values(REASONS).flatMap((reason) => {
      const names = differing.flatMap(({ ref }, at) => (reasons[at] === reason ? describeRef(ref) : []));
      return names.length === 0 ? [] : `${reason}: ${names.join(", ")}`;
    }),
  };
}

/** Whether the status names every object whose prune is pending. */
export function listsAllPrunes(status: StatusReport | undefined): boolean {
  const { more, leftOut, moreWaiting } = status?.held ?? {};
  return status !== undefined && !more?.length && !leftOut && !moreWaiting;
}

/** Empty if the object does not exist. Has only the manifest's mode label if the object cannot be read. */
export async function readMetadata(
  { client, signal }: HistoryPorts,
  { ref, manifest, mode }: RevisionObject,
): Promise<Partial<KubeObject["metadata"]>> {
  try {
    const resource = await client.discovery.find(groupVersionKindOf(manifest), signal);
    return resource === undefined ? {} : (await client.get(resource, ref, { signal, metadataOnly: true })).metadata;
  } catch (error) {
    // No failure may prevent the rollback: the broken upgrade may be what makes its objects unreadable.
    if (!isKeelsonError(error) && !signal.aborted) throw error;
    return isKeelsonError(error, "NotFound") ? {} : { labels: { [MODE_LABEL]: mode } };
  }
}
