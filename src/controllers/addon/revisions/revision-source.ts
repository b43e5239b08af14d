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
 * Computes the directory digest for a new revision while some add-ons run a stored revision instead of their files. Returns
 * undefined if no add-on does, because the digest can then be computed from the desired objects.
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
  // Record the current files even while the whole set is pinned. Otherwise, if a user reverted the files, a node that is
  // down would still seem to have the newest directory, and the reverted files would look outdated. If this node's directory
  // is outdated or empty, keep the newest revision's digest instead.
  const isKept = lag.lag !== undefined || isEmptySource(input);
  const newest = isKept ? ((await store.list(signal)).at(-1) ?? version.revision) : undefined;
  const { digest } = newest === undefined ? await ofFiles() : (newest.source ?? newest);
  return { digest, packages: version.revision.source?.packages ?? {} };
}
