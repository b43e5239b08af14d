// A new version of the add-ons is applied first, and stored as a revision afterwards. In between, the status ConfigMap
// lists the "unrecorded" add-ons: those that differ from the newest stored revision.
import * as v from "valibot";
import type { Term } from "../../../runtime/index.ts";
import type { SetNames } from "./identity.ts";
import { type OwnConfigMap, writeOwn } from "./own-config-map.ts";

/** The add-ons that have changed since revision number `after`. Storing a later revision makes this record obsolete. */
export interface Unrecorded {
  readonly after: number;
  readonly addons: readonly string[];
  /** The objects that the changed add-ons have, and that the revision lacks. A rollback of such an add-on deletes them. */
  readonly added?: readonly (readonly [addon: string, key: string])[] | undefined;
  /** The node whose directory the changed add-ons were read from. */
  readonly node?: string | undefined;
  /**
   * Set instead of `node` if the source is not a node's directory. `digest` identifies the files that the changed add-ons
   * were read from. `at` is when this record was written, in milliseconds since the epoch.
   */
  readonly files?: { readonly digest: string; readonly at: number } | undefined;
}

const ANNOTATION = "keelson.dev/unrecorded";
const SCHEMA = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    after: v.number(),
    addons: v.array(v.string()),
    added: v.optional(v.array(v.tuple([v.string(), v.string()]))),
    node: v.optional(v.string()),
    files: v.optional(v.object({ digest: v.string(), at: v.number() })),
  }),
);

/** Reads from the status ConfigMap which add-ons have changes that are not yet stored as a revision. */
export function unrecordedOf(status: OwnConfigMap | undefined): Unrecorded | undefined {
  const parsed = v.safeParse(SCHEMA, status?.annotations[ANNOTATION]);
  return parsed.success ? parsed.output : undefined;
}

/** The add-ons that have changed since the newest revision. */
export function unrecordedSince(newest: number | undefined, stored: Unrecorded | undefined): readonly string[] {
  return stored !== undefined && stored.after === newest ? stored.addons : [];
}

/** The objects that have been added since the newest revision. */
export function addedSince(
  newest: number | undefined,
  stored: Unrecorded | undefined,
): NonNullable<Unrecorded["added"]> {
  return (stored?.after === newest ? stored?.added : undefined) ?? [];
}

/** Records in the status ConfigMap which add-ons have changes that are not yet stored as a revision. */
export async function writeUnrecorded({ client, signal }: Term, names: SetNames, value: Unrecorded): Promise<void> {
  const annotations = { [ANNOTATION]: value.addons.length === 0 ? null : JSON.stringify(value) };
  await writeOwn(client, names.statusConfigMap, { annotations, manager: `${names.manager}-status`, signal });
}
