// A leader with outdated files cannot see whether an edit of an add-on waits or has failed, so it repeats what the last
// leader reported. Otherwise `keelson rollback ADDON` would go back one version too far, or not far enough. Pure.
import * as v from "valibot";
import type { JsonObject } from "../../../object/index.ts";
import { decodeEntry } from "./addon-groups.ts";
import type { AddonStatus } from "./status-reports.ts";

/** The fields of an add-on's status that describe an edit which is not applied. */
export type UnappliedEdit = Pick<AddonStatus, "pending" | "blocked" | "errorDigest" | "renamedTo">;

const FLAG = v.exactOptional(v.literal(true));
const FIELDS = {
  stage: v.optional(v.string()),
  pending: FLAG,
  blocked: FLAG,
  errorDigest: v.exactOptional(v.string()),
  renamedTo: v.exactOptional(v.array(v.string())),
};
const ADDONS = v.fallback(v.array(v.object({ ...FIELDS, name: v.string() })), []);
const GROUPS = v.fallback(v.array(v.object({ ...FIELDS, addons: v.array(v.string()) })), []);

/**
 * Reads the edits from a stored status. A damaged list has none. A pinned add-on is assumed to have one:
 * if it is resumed, that edit still waits for a leader with the newest files.
 */
export function unappliedEditsIn(status: JsonObject): ReadonlyMap<string, UnappliedEdit> {
  const grouped = v
    .parse(GROUPS, status.moreAddons)
    .flatMap(({ addons, ...shared }) => addons.map((entry) => ({ ...shared, name: decodeEntry(entry).name })));
  const edits = new Map<string, UnappliedEdit>();
  for (const { name, stage, ...edit } of [...v.parse(ADDONS, status.addons), ...grouped]) {
    if (stage === "pinned" || stage === "rolled-back") edits.set(name, { ...edit, pending: true, blocked: true });
    else if (Object.keys(edit).length > 0) edits.set(name, edit);
  }
  return edits;
}

/** Replaces what an outdated leader's own files say about an add-on's edit. Of an edit behind a pin, only a rename is reported. */
export function withUnappliedEdit(status: AddonStatus, { renamedTo, ...edit }: UnappliedEdit = {}): AddonStatus {
  if (status.stage !== "lagging") return { ...status, ...(renamedTo && { renamedTo }) };
  const { pending: _pending, blocked: _blocked, errorDigest: _errorDigest, ...rest } = status;
  return { ...rest, ...edit, ...(renamedTo && { renamedTo }) };
}
