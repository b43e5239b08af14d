import * as v from "valibot";
import { type AddonSnapshot, isAddonFile, overridesReport } from "../controllers/addon/index.ts";
import { KeelsonError } from "../errors/index.ts";
import type { Logger } from "../log/index.ts";
import type { ManifestSnapshot } from "../manifest/index.ts";

const USED_BEFORE = v.pipe(v.string(), v.parseJson(), v.object({ overrides: v.object({ path: v.string() }) }));

/** @throws KeelsonError `Unreadable` if the overrides have an error, and the cluster has no last good version */
export function requireOverrides({ isBlocked, snapshot }: AddonSnapshot): void {
  if (isBlocked !== true) return;
  const errors = snapshot.problems
    .filter(({ file }) => !isAddonFile(file))
    .map(({ file, line, message }) => `${file}${line === undefined ? "" : `:${line}`}: ${message}`);
  throw new KeelsonError("Unreadable", errors.join("; ") || "the overrides are still being written: try again");
}

/** Logs the warnings about overrides, or that the set's stored `status` had overrides and this pass has none. */
export function warnOfOverrides(snapshot: ManifestSnapshot, status: string | undefined, log: Logger): void {
  const { overrides } = overridesReport(snapshot);
  for (const { file, line, message } of overrides?.warnings ?? [])
    log.warn("{file}: {problem}", { file: `${file}:${line}`, problem: message });
  const before = v.safeParse(USED_BEFORE, overrides === undefined ? status : undefined);
  if (before.success)
    log.warn(
      "This set was last applied with --overrides {path}: without the flag, the overrides are reverted",
      before.output.overrides,
    );
}
