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
  /** The hidden objects that were found last time. They are the only copy if the revisions have been deleted since. */
  readonly found: readonly RevisionObject[];
  readonly signal: AbortSignal;
}

/**
 * Returns the desired objects plus the hidden objects: those that are missing from the source only because of an error.
 * Each hidden object is copied from the newest revision that contains it; if no revision does, the result is undefined.
 * `hidden` never lists EnsureExists objects, because they are never pruned. They are copied if their file has an error.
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

/** The keys of the hidden objects whose own file is valid, and so really no longer declares them. */
export function unprunedIn(
  objects: readonly RevisionObject[],
  desired: DesiredSet,
  { invalidFiles }: HiddenObjectsContext["evidence"],
): ReadonlySet<string> {
  const hidden = objects.filter(({ key }) => !desired.objects.has(key));
  return new Set(hidden.flatMap(({ key, manifest }) => (invalidFiles.has(manifest.origin.file) ? [] : key)));
}
