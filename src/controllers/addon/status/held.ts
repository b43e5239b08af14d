import type { EngineStatus } from "../../../converge/index.ts";
import { HeldChange, isHeld, type Kept } from "../../../converge/index.ts";
import { type Digest, digestOf, parseRefKey } from "../../../object/index.ts";
import type { HeldChangeReport, HeldObject, HeldReport } from "./status-reports.ts";

/** Objects that are shown; the digest always covers all. */
const SHOWN = 500;

/** The objects that can be confirmed together: the set's own, and then those that it never applied. Empty lists are left out. */
function confirmableLists(kept: readonly Kept[]): readonly (readonly Kept[])[] {
  const confirmable = kept.filter(({ isConfirmable }) => isConfirmable);
  return [confirmable.filter(({ isForeign }) => !isForeign), confirmable.filter(({ isForeign }) => isForeign)].filter(
    ({ length }) => length > 0,
  );
}

/** A list that has changed has another digest, so a confirmation never covers more than the user saw. */
function digestOfList(list: readonly Kept[]): Digest {
  return digestOf(list.map(toConfirm).sort());
}

/** The digest that `prune --confirm` takes for the first of those lists; undefined if nothing can be confirmed. */
export function heldDigest(kept: readonly Kept[]): Digest | undefined {
  return confirmableLists(kept).map(digestOfList)[0];
}

/** What a confirmation of `digest` covers, as `Engine.confirm` takes it; empty if nothing has that digest. */
export function confirmedBy(
  digest: string | undefined,
  { kept, failures }: Pick<EngineStatus, "kept" | "failures">,
): readonly string[] {
  if (digest === undefined) return [];
  if (heldChanges(failures).some((change) => change.digest === digest)) return [digest];
  return (
    confirmableLists(kept)
      .find((list) => digestOfList(list) === digest)
      ?.map(({ live }) => live.uid) ?? []
  );
}

function heldChanges(failures: EngineStatus["failures"] = new Map()): readonly HeldChangeReport[] {
  return [...failures].flatMap(([key, { error }]) =>
    error instanceof HeldChange ? [{ object: parseRefKey(key), digest: error.digest, reason: error.loss }] : [],
  );
}

/** Who confirms a Namespace confirms what is in it, too. */
function toConfirm({ live, filter, reason }: Kept): readonly string[] {
  return filter === "holds-others" ? [live.key, live.uid, reason] : [live.key, live.uid];
}

function urgencyOf(kept: Kept): number {
  return isHeld(kept) ? 0 : kept.isConfirmable ? 1 : 2;
}

/** What prune keeps, for people. */
export function heldReport(kept: readonly Kept[], failures?: EngineStatus["failures"]): HeldReport {
  const digest = heldDigest(kept);
  const inOrder = [...kept].sort((a, b) => urgencyOf(a) - urgencyOf(b));
  const objects = inOrder.slice(0, SHOWN).map(
    ({ live, reason, isConfirmable, isLeftOver, isForeign, addon }): HeldObject => ({
      object: live.ref,
      uid: live.uid,
      reason,
      confirmable: isConfirmable,
      ...(isLeftOver === true ? { leftOver: true } : {}),
      ...(isForeign === true ? { foreign: true } : {}),
      ...(addon === undefined ? {} : { addon }),
    }),
  );
  const foreignDigest = heldDigest(kept.filter(({ isForeign }) => isForeign));
  const changes = heldChanges(failures);
  return {
    ...(digest === undefined ? {} : { digest }),
    ...(foreignDigest === undefined ? {} : { foreignDigest }),
    objects,
    ...(changes.length === 0 ? {} : { changes }),
  };
}
