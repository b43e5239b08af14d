import type { PausedUntil } from "../../../converge/index.ts";
import { UNTIL_RESUMED } from "../../../converge/index.ts";
import type { RevisionStore } from "../../../history/index.ts";
import { refKey } from "../../../object/index.ts";
import type { Hold } from "./control.ts";

/**
 * The writes that an imported rollback suspends: those that would move an object away from its revision. The revision comes from
 * a namespace that others can write to, so it is never applied. If it cannot be read, all writes are suspended.
 */
export async function suspensionOf(
  hold: Hold | undefined,
  store: Pick<RevisionStore, "members">,
  signal: AbortSignal,
): Promise<PausedUntil | undefined> {
  if (hold === undefined) return undefined;
  const members = await store.members(hold.revision, signal).catch(() => undefined);
  return (ref, _file, of) =>
    members !== undefined && members.get(refKey(ref))?.digest === of?.digest ? undefined : UNTIL_RESUMED;
}
