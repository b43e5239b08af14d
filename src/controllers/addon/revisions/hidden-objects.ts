import type { DesiredSet } from "../../../engine/index.ts";
import type { RevisionObject, RevisionStore } from "../../../history/index.ts";
import { listed } from "../../../history/index.ts";
import type { ChangeLog } from "../../../log/index.ts";
import type { DirectoryEvidence } from "../candidates/directory-evidence.ts";
import { objectsOf } from "./set-digests.ts";

interface HiddenObjectsContext {
  readonly store: Pick<RevisionStore, "list" | "load" | "members">;
  readonly evidence: Pick<DirectoryEvidence, "invalidFiles">;
  readonly changeLog: ChangeLog;
  /**
   * The objects that the previous {@link withHidden} call copied from revisions. If those revisions have been deleted
   * since, this is the only remaining copy.
   */
  readonly found: readonly RevisionObject[];
  readonly signal: AbortSignal;
}

/**
 * Returns the desired objects, plus the objects that are missing from the source only because of an error (`hidden`). Each
 * missing object is copied from the newest revision that contains it. Returns undefined if one cannot be found. `hidden`
 * does not list EnsureExists objects, because they are never pruned. They are still copied if their file has an error.
 */
export async function withHidden(
  desired: DesiredSet,
  hidden: ReadonlySet<string>,
  { store, evidence, changeLog, found, signal }: HiddenObjectsContext,
): Promise<readonly RevisionObject[] | undefined> {
  const objects = [...objectsOf(desired)];
  const faulty = desired.isHeld ? new Set() : evidence.invalidFiles;
  if (hidden.size + faulty.size === 0) return objects;
  const lacking = new Set(hidden);
  const revisions = (await store.list(signal)).filter(({ isImported }) => !isImported).toReversed();
  for (const [age, { revision }] of revisions.entries()) {
    const members = await store.members(revision, signal);
    const ensured =
      age > 0
        ? []
        : [...members].filter(
            ([key, { mode, file }]) => mode === "EnsureExists" && faulty.has(file) && !desired.objects.has(key),
          );
    for (const [key] of ensured) lacking.add(key);
    if ([...lacking].some((key) => members.has(key)))
      objects.push(...(await store.load(revision, signal)).contents.filter(({ key }) => lacking.delete(key)));
    if (lacking.size === 0) break;
  }
  objects.push(...found.filter(({ key }) => lacking.delete(key)));
  if (lacking.size === 0) return objects;
  const message =
    "no revision is stored while an error in the directory hides {objects}: a rollback to it would delete them";
  changeLog.report({
    key: "revision hidden",
    level: "warn",
    message,
    fields: { objects: listed([...lacking].sort()) },
  });
  return undefined;
}

/**
 * The keys of the `objects` that were really removed from the source: they are no longer desired, and their own file has no
 * error.
 */
export function unprunedIn(
  objects: readonly RevisionObject[],
  desired: DesiredSet,
  { invalidFiles }: HiddenObjectsContext["evidence"],
): ReadonlySet<string> {
  const hidden = objects.filter(({ key }) => !desired.objects.has(key));
  return new Set(hidden.flatMap(({ key, manifest }) => (invalidFiles.has(manifest.origin.file) ? [] : key)));
}
