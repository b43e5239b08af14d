// Finds the objects and reasons in a report that a digest confirms. Pure.
import type { Kept } from "../../../engine/index.ts";
import { digestOf, type GroupKind, groupKindKey, refKey } from "../../../object/index.ts";
import type { ShownList } from "../state/control.ts";
import { type HeldItem, isData } from "./held-explanation.ts";
import type { HeldChangeReport, HeldFinding, HeldGroup, HeldObject, HeldReport } from "./status-reports.ts";

/** The part of a report that one digest confirms. */
export interface Covered {
  /** The digest of the objects or changes, as the report has it. */
  readonly digest: string;
  readonly released: readonly HeldObject[];
  /** Further objects that `released` does not list, counted by add-on and kind. */
  readonly more?: readonly HeldGroup[];
  /** The same list as `HeldReport.findings`. */
  readonly findings?: readonly HeldFinding[];
  readonly change?: HeldChangeReport;
  /** All changes, if the digest covers several. `change` is the first. */
  readonly changes?: readonly HeldChangeReport[];
}

/**
 * The number of digits in the digest of the reasons. A full digest is the digest of the objects (the only form that earlier
 * releases know), followed by these digits.
 */
const REASON_DIGITS = 8;
const FULL_DIGEST = new RegExp(`^(v1:[0-9a-f]{32})[0-9a-f]{${REASON_DIGITS}}$`);

/** The digest of the objects alone. */
export function shortDigestOf(digest: string): string {
  return FULL_DIGEST.exec(digest)?.[1] ?? digest;
}

/**
 * The digest that a user is asked to confirm. For the status of an earlier release, which has no findings, this is the
 * short digest.
 */
export function fullDigestOf(held: HeldReport, digest: string): string {
  const covered = coveredBy(held, digest);
  if (covered?.findings === undefined) return digest;
  // A plan and a status may list different parts of a long list, so compare the reasons by kind of object.
  const subjectOf = (item: HeldItem): string =>
    "object" in item ? (covered.more === undefined ? item.uid : groupKindKey(item.object)) : groupKindKey(item);
  const reasons = reasonsIn(covered).flatMap(([item, ids]) => ids.map((id) => `${subjectOf(item)} ${id}`));
  const full = digest + digestOf([...new Set(reasons)].sort()).slice(-REASON_DIGITS);
  return FULL_DIGEST.test(full) ? full : digest;
}

/** The report with `fullDigest`. */
export function withFullDigest(held: HeldReport): HeldReport {
  const full = held.digest === undefined ? undefined : fullDigestOf(held, held.digest);
  return full === undefined || full === held.digest ? held : { ...held, fullDigest: full };
}

/** The part of a report that a short or full digest confirms; undefined if the report does not offer that digest. */
export function confirmationOf(held: HeldReport, given: string): Covered | undefined {
  const digest = shortDigestOf(given);
  const covered = coveredBy(held, digest);
  const isComparable = given !== digest && covered?.findings !== undefined;
  return isComparable && fullDigestOf(held, digest) !== given ? undefined : covered;
}

/** The reasons to store with a confirmation; undefined if the report has no findings. */
export function shownIn(covered: Covered): ShownList | undefined {
  if (covered.findings === undefined) return undefined;
  const groups = new Map<string, readonly [readonly string[], string[]]>();
  for (const [item, ids] of reasonsIn(covered).filter(([, ids]) => ids.length > 0)) {
    const group = groups.get(ids.join("\n")) ?? [ids, []];
    groups.set(ids.join("\n"), group);
    group[1].push("object" in item ? item.uid : countedAs(item, item.addon));
  }
  return [...groups.values()];
}

/** The stored reasons of each of these objects, by uid. */
export function shownFor(
  shown: ShownList,
  objects: readonly Kept[],
): readonly (readonly [string, readonly string[]])[] {
  const byItem = new Map<string, readonly string[]>();
  for (const [ids, items] of shown) for (const item of items) byItem.set(item, [...(byItem.get(item) ?? []), ...ids]);
  return objects.map(({ live: { uid, ref }, addon }) => [
    uid,
    byItem.get(uid) ?? byItem.get(countedAs(ref, addon)) ?? [],
  ]);
}

function countedAs(kind: GroupKind, addon = ""): string {
  return `${groupKindKey(kind)} of ${addon}`;
}

/**
 * Each item with the ids of its findings. A finding caused by another listed object is omitted, because that object is
 * deleted too.
 */
function reasonsIn({ released, more = [], findings = [] }: Covered): readonly (readonly [HeldItem, string[]])[] {
  const listed = new Set(released.map(({ object }) => refKey(object)));
  const idAt = (at: number): string | [] => (listed.has(findings[at]?.about ?? "") ? [] : (findings[at]?.id ?? []));
  return [...released, ...more].map((item) => [item, item.findings?.flatMap(idAt) ?? []]);
}

function coveredBy(held: HeldReport, digest: string): Covered | undefined {
  const change = held.changes?.find((each) => each.digest === digest);
  if (change !== undefined) return { digest, released: [], change };
  const changes = held.changes?.filter(({ addonDigest }) => addonDigest === digest) ?? [];
  if (changes[0] !== undefined) return { digest, released: [], change: changes[0], changes };
  const of = held.addons?.find((each) => each.digest === digest);
  if (of === undefined && digest !== held.digest && digest !== held.foreignDigest) return undefined;
  const covers = ({ addon, foreign }: HeldItem, isOfData: boolean): boolean =>
    (foreign === true) === (digest === held.foreignDigest) &&
    (of === undefined || (addon === of.addon && isOfData === (of.data === true)));
  const released = held.objects.filter((each) => each.confirmable && covers(each, isData(each)));
  const more = held.more?.filter((each) => covers(each, false)) ?? [];
  return { digest, released, ...(more.length > 0 && { more }), ...(held.findings && { findings: held.findings }) };
}
