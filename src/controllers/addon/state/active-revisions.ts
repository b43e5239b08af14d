// After a rollback, an add-on's active version comes from a stored revision. The status ConfigMap records that revision, so
// that it stays active after the pin ends and after a restart.
import * as v from "valibot";
import type { Term } from "../../../runtime/index.ts";
import type { SetNames } from "./identity.ts";
import { type OwnConfigMap, writeOwn } from "./own-config-map.ts";
import { STATUS_KEY } from "./saved-state.ts";

/**
 * An add-on whose active version comes from a stored revision. The add-on name "" means all add-ons without their own
 * entry. `isAutomatic` is true if no user has reviewed the rollback.
 */
export type ActiveRevision = readonly [addon: string, revision: number, isAutomatic: boolean];

/**
 * A placeholder revision number: this add-on runs the source's version, although the default entry "" names a revision for
 * all add-ons. Earlier Keelson releases take this number for a missing revision. They write none of the add-on's objects
 * until the source's version is ready.
 */
export const NOT_ROLLED_BACK = -1;

const ANNOTATION = "keelson.dev/active-revisions";
const LIST = v.pipe(v.string(), v.parseJson(), v.array(v.tuple([v.string(), v.number(), v.boolean()])));

/** Reads the active revisions from the status ConfigMap. */
export function activeRevisionsOf(status: OwnConfigMap | undefined): readonly ActiveRevision[] {
  const parsed = v.safeParse(LIST, status?.annotations[ANNOTATION]);
  return parsed.success ? parsed.output : [];
}

/** Writes the active revisions to the status ConfigMap. */
export async function writeActiveRevisions(
  { client, signal }: Term,
  names: SetNames,
  all: readonly ActiveRevision[],
): Promise<void> {
  const annotations = { [ANNOTATION]: all.length === 0 ? null : JSON.stringify(all) };
  await writeOwn(client, names.statusConfigMap, { annotations, manager: `${names.manager}-status`, signal });
}

const REPORT = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    addons: v.optional(v.array(v.object({ stage: v.optional(v.string()) })), []),
    files: v.optional(v.array(v.unknown()), []),
    leftOut: v.optional(v.object({ addons: v.optional(v.number()) })),
  }),
);

/**
 * Whether the last leader ran an older Keelson release, which ignored the active revisions and applied other versions. Such
 * a release writes a status in which no add-on has a `stage`.
 */
export function wereIgnored(status: OwnConfigMap | undefined): boolean {
  const report = activeRevisionsOf(status).length === 0 ? undefined : v.safeParse(REPORT, status?.data[STATUS_KEY]);
  if (report?.success !== true) return false;
  const { addons, files, leftOut } = report.output;
  return files.length > 0 && leftOut?.addons === undefined && addons.every(({ stage }) => stage === undefined);
}
