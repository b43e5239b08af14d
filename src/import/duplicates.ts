// Flux, Argo CD and Helm let several units write one object. Two packages cannot, unless they agree on its content.

import { describeDuplicates } from "../engine/index.ts";
import { refKey } from "../object/index.ts";
import type { Entry } from "./entry.ts";

/** Gives a difference to each entry that declares an object which another declares with other content. Pure. */
export function withDuplicates(entries: readonly Entry[]): readonly Entry[] {
  const byObject = new Map<string, readonly Declared[]>();
  for (const { id, declared = [] } of entries)
    for (const each of declared)
      byObject.set(refKey(each.ref), [...(byObject.get(refKey(each.ref)) ?? []), { ...each, id }]);
  const conflicts = [...byObject.values()].filter(
    (all) =>
      describeDuplicates(all.map(({ manifest }) => ({ mode: "Reconcile", origin: manifest.origin, manifest }))).length >
      0,
  );
  return entries.map((entry) => {
    const conflict = conflicts.find((all) => all.some(({ id }) => id === entry.id));
    const other = conflict?.find(({ id }) => id !== entry.id);
    if (other === undefined) return entry;
    const difference = `declares the ${other.ref.kind} ${other.ref.name}, which ${other.id} declares with other content: leave the objects that they share out of one of the two packages, with a patch that has $patch: delete. Removing them from Git would delete them`;
    return { ...entry, differences: [...entry.differences, difference] };
  });
}

type Declared = NonNullable<Entry["declared"]>[number] & Pick<Entry, "id">;
