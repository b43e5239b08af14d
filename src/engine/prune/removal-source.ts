import type { ObjectRef } from "../../object/index.ts";

/**
 * What the source knows about objects that are in the cluster but not desired. An object that is missing from a snapshot
 * was not necessarily removed on purpose, so the source looks for other explanations. These methods are called often for
 * every such object, so they must not do I/O or iterate over the source.
 */
export interface RemovalEvidence {
  /** If an unresolved document in the source may declare the object, describes that document and how to fix it. */
  protectedBy(ref: ObjectRef): string | undefined;
  /**
   * Why the object may not really have been removed (the source is missing, a file is empty, or another source took
   * over), with the remedy.
   */
  doubtOf(ref: ObjectRef, ignored?: readonly LastingDoubt[]): string | undefined;
  /** The message of the object's {@link LastingDoubt}, if any, even if `doubtOf` returns another doubt. */
  lastingDoubtOf?(ref: ObjectRef, ignored?: readonly LastingDoubt[]): string | undefined;
  /** The file that declared the object last, if that is known. */
  fileOf?(ref: ObjectRef): string | undefined;
  /** Monotonic milliseconds at which the latest series of edits began. Edits within the settle time form one change. */
  readonly changeBegan?: number | undefined;
  /** Monotonic milliseconds until which the source counts as still changing. No missing object is deleted before then. */
  settlesAt(ref: ObjectRef): number;
}

/** The part of a set's source that prune uses. */
export interface RemovalSource extends RemovalEvidence {
  /**
   * Scans the source again, right before a deletion. Resolves when the evidence and the desired set are up to date.
   * Rejects only with `Aborted`.
   */
  scanNow(signal: AbortSignal): Promise<void>;
  /**
   * Finds out which files declared these objects. Used for objects that were removed before this process started. Rejects
   * only with `Aborted`.
   */
  recall?(keys: readonly string[], signal: AbortSignal): Promise<void>;
}

/**
 * A reason to suspect that a removal was unintended, which stays valid even after its cause is gone. The affected objects
 * are held until a user confirms their deletion.
 */
export type LastingDoubt = "was empty" | "other source";

/** All lasting doubts. */
export const LASTING: readonly LastingDoubt[] = ["was empty", "other source"];
