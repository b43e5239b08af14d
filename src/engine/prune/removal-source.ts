import type { ObjectRef } from "../../object/index.ts";

/**
 * What the source knows about objects that are in the cluster but not desired. An object that is missing from a snapshot
 * was not necessarily removed on purpose, so the source looks for other explanations. These methods are called often for
 * every such object, so they must not do I/O or iterate over the source.
 */
export interface RemovalEvidence {
  /**
   * Checks for a document in the source that may declare the object, but whose `kind` or `apiVersion` cannot be resolved.
   * Returns a message that describes the document and how to fix it.
   */
  protectedBy(ref: ObjectRef): string | undefined;
  /**
   * Why the object may be missing by accident, and how to fix that. For example, the source is missing, a file is empty, or
   * Keelson was switched to another source. Undefined if nothing suggests an accident.
   */
  doubtOf(ref: ObjectRef, ignored?: readonly LastingDoubt[]): string | undefined;
  /**
   * Like `doubtOf`, but returns only a {@link LastingDoubt}: a reason that still applies after the source has recovered.
   * This method is needed because `doubtOf` returns just one reason, which may be a temporary one.
   */
  lastingDoubtOf?(ref: ObjectRef, ignored?: readonly LastingDoubt[]): string | undefined;
  /** The file that last declared the object, if known. */
  fileOf?(ref: ObjectRef): string | undefined;
  /** @deprecated Ignored. Use `RemovalOrigin.change`. */
  readonly changeBegan?: number | undefined;
  /** The time until which the source counts as still changing, in monotonic milliseconds. No object is pruned before then. */
  settlesAt(ref: ObjectRef): number;
}

/** The methods of a set's manifest source that pruning uses. */
export interface RemovalSource extends RemovalEvidence {
  /**
   * Scans the source again, right before a deletion. Resolves when the desired set and the results of the {@link
   * RemovalEvidence} methods are up to date. Rejects only with `Aborted`.
   */
  scanNow(signal: AbortSignal): Promise<void>;
  /** @deprecated Never called. Use `RemovalPolicies.originOf`. */
  recall?(keys: readonly string[], signal: AbortSignal): Promise<void>;
}

/**
 * A reason to suspect that a removal was unintended: the source directory was empty, or Keelson was switched to another
 * source. The suspicion remains after the source has recovered, so the affected objects are deleted only after a user
 * confirms.
 */
export type LastingDoubt = "was empty" | "other source";

/** All values of {@link LastingDoubt}. */
export const LASTING: readonly LastingDoubt[] = ["was empty", "other source"];
