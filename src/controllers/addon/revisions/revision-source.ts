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
 * Identifies the directory that a new revision is made from, while some add-ons run a stored revision instead of their
 * files. Undefined if none does: the desired objects then identify the directory.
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
  // Record a revert even under a pin of the set, or it would look outdated beside a node that is down. If this directory is
  // outdated or empty, the newest one stays the same.
  const isKept = lag.lag !== undefined || isEmptySource(input);
  const newest = isKept ? ((await store.list(signal)).at(-1) ?? version.revision) : undefined;
  const { digest } = newest === undefined ? await ofFiles() : (newest.source ?? newest);
  return { digest, packages: version.revision.source?.packages ?? {} };
}
