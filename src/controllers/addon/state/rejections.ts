// Looks up the rejected versions of an add-on that may have been renamed. Pure.
import type { Control, Rejections } from "./control.ts";

/**
 * Merges the rejected versions that are stored under an add-on's names, oldest first. `names` has the add-on's name and then
 * its former names, newest first. The first name that lists a version decides whether that version is still blocked.
 */
export function rejectionsOf(
  names: readonly string[],
  control: Pick<Control, "rejected">,
): Required<Pick<Rejections, "rejected" | "barred">> {
  const isBarred = new Map<string, boolean>();
  for (const { rejected, barred = [] } of names.toReversed().flatMap((name) => control.rejected?.get(name) ?? []))
    for (const each of [...rejected, ...barred]) isBarred.set(each, barred.includes(each));
  const all = [...isBarred.keys()];
  return { rejected: all, barred: all.filter((each) => isBarred.get(each)) };
}
