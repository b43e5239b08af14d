// Computes the directory digest that a revision records. Nodes compare their own digests with it to detect a lag.
import { type DesiredInput, type DesiredSet, isEmptySource } from "../../../engine/index.ts";
import type { RevisionObject, RevisionSource, RevisionStore } from "../../../history/index.ts";
import { digestOf } from "../../../object/index.ts";
import type { DirectoryEvidence } from "../candidates/directory-evidence.ts";
import type { Decided } from "../versions/desired.ts";
import type { LagCheck } from "./lag.ts";
import { type SetDigests, sourceOf } from "./set-digests.ts";

/** The dependencies of {@link sourceOfRevision}. */
export interface SourcePorts {
  readonly store: Pick<RevisionStore, "list">;
  readonly lag: Pick<LagCheck, "lag">;
  readonly digests: SetDigests;
  readonly evidence: Pick<DirectoryEvidence, "mounts" | "invalidFiles">;
  /** Resolves a directory's objects without passing them to the engine. */
  readonly resolve: (input: DesiredInput, signal: AbortSignal) => Promise<DesiredSet>;
}

/** What a new revision has. `objects` are the desired ones, and those that may be missing from the source by accident. */
interface Applied {
  readonly desired: DesiredSet;
  readonly decided: Decided;
  readonly objects: readonly RevisionObject[];
}

/** The directory that a new revision is made from. */
export async function sourceOfRevision(
  applied: Applied,
  ports: SourcePorts,
  signal: AbortSignal,
): Promise<RevisionSource> {
  const { directory, decisions } = applied.decided;
  const { version } = decisions.of();
  if (version.kind !== "revision") return sourceOfFiles(applied, ports, signal);
  // Record the digest of the current files even while the whole set is pinned. Suppose that a user reverts the files while
  // one node is down. Without a new digest, the node that is down would still match the newest revision, and the reverted
  // files would look outdated.
  // The exception is if this node's directory is outdated or empty: then keep the newest revision's digest.
  const isKept = ports.lag.lag !== undefined || isEmptySource(directory.addons.input);
  const newest = isKept ? ((await ports.store.list(signal)).at(-1) ?? version.revision) : undefined;
  const { digest } = newest === undefined ? await sourceOfFiles(applied, ports, signal) : (newest.source ?? newest);
  return { digest, packages: version.revision.source?.packages ?? {} };
}

/**
 * Valid files get the digest that their node records, whatever the revision keeps beside them. Otherwise no node would have
 * the newest revision's directory, and an outdated leader would take its own files for a revert.
 *
 * If an error hides objects, the digest must differ from that of an older directory which really lacks them.
 */
async function sourceOfFiles(
  { desired, decided: { directory, decisions }, objects }: Applied,
  { digests, evidence, resolve }: SourcePorts,
  signal: AbortSignal,
): Promise<RevisionSource> {
  const runsFiles = !decisions.some(({ version }) => version.kind === "revision");
  const files = runsFiles ? desired : await resolve(directory.addons.input, signal);
  const own = digests.of(files, directory.packageInputs);
  // A pinned object has the file name from its revision. If that file is gone, the invalid one may be its new name.
  const declaring = new Set(runsFiles ? [] : [...files.objects.values()].map(({ origin }) => origin.file));
  const mayHide = (file: string): boolean => evidence.invalidFiles.has(file) || !declaring.has(file);
  const isHidden = ({ key, manifest }: RevisionObject): boolean =>
    manifest.package === undefined &&
    !files.objects.has(key) &&
    (!desired.objects.has(key) || mayHide(manifest.origin.file));
  if (!objects.some(isHidden) || digests.ofFiles(directory, files, evidence.mounts) === own.digest) return own;
  // Count the hidden objects as declared, so that an error creates no revision. Under a pin, their source's version is unknown.
  return runsFiles
    ? sourceOf(files, objects, directory.packageInputs)
    : { ...own, digest: digestOf([own.digest, "incomplete"]) };
}
