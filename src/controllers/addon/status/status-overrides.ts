import type { ManifestSnapshot } from "../../../manifest/index.ts";

/** The overrides of a set. Their errors are listed with the other problems. */
export interface OverridesReport {
  /** The directory, absolute. */
  readonly path: string;
  /** Overrides without a target, and fields that are overridden twice: the first 50. */
  readonly warnings: readonly { readonly file: string; readonly line: number; readonly message: string }[];
}

/** The `overrides` field of a status or plan; empty without an overrides directory. Pure. */
export function overridesReport(snapshot: ManifestSnapshot | undefined): { readonly overrides?: OverridesReport } {
  if (snapshot?.overrides === undefined) return {};
  const path = snapshot.overrides.root;
  const own = snapshot.warnings.filter(({ file }) => file.startsWith(path)).slice(0, 50);
  return {
    overrides: {
      path,
      warnings: own.map(({ file, line = 0, message }) => ({ file, line, message: message.slice(0, 500) })),
    },
  };
}
