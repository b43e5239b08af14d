import { type DesiredInput, type DesiredSet, isEmptySource } from "../../../engine/index.ts";
import type { RevisionSource, RevisionStore } from "../../../history/index.ts";
import type { Decided } from "../versions/desired.ts";
import type { LagCheck } from "./lag.ts";
import { objectsOf, sourceOf } from "./set-digests.ts";

/** The dependencies of {@link sourceBesideRevisions}. */
export interface SourcePorts {
  readonly store: Pick<RevisionStore, "list">;
  readonly lag: Pick<LagCheck, "lag">;
  /** Resolves a directory's objects without passing them to the engine. */
  readonly resolve: (input: DesiredInput, signal: AbortSignal) => Promise<DesiredSet>;
}

/**
 * Computes the directory digest for a new revision while at least one add-on runs a stored revision. The digest normally
 * comes from the desired objects, but in this case they differ from the files. Returns undefined if no add-on runs a stored
 * revision.
 */
export async function sourceBesideRevisions(
  { directory, decisions }: Decided,
  { lag, store, resolve }: SourcePorts,
  signal: AbortSignal,
): Promise<RevisionSource | undefined> {
  if (!decisions.some((each) => each.version.kind === "revision")) return undefined;
  const [{ version }, { input }] = [decisions.of(), directory.addons];
  const ofFiles = async (): Promise<RevisionSource> => {
    const desired = await resolve(input, signal);
    return sourceOf(desired, objectsOf(desired), directory.packageInputs);
  };
  if (version.kind !== "revision") return ofFiles();
  // Record the digest of the current files even while the whole set is pinned. Suppose that a user reverts the files while
  // one node is down. Without a new digest, the node that is down would still match the newest revision, and the reverted
  // files would look outdated.
  // The exception is if this node's directory is outdated or empty: then keep the newest revision's digest.
  const isKept = lag.lag !== undefined || isEmptySource(input);
  const newest = isKept ? ((await store.list(signal)).at(-1) ?? version.revision) : undefined;
  const { digest } = newest === undefined ? await ofFiles() : (newest.source ?? newest);
  return { digest, packages: version.revision.source?.packages ?? {} };
}
