// Finds the predecessor of each generated value in a whole render: in its field, by its user, or in a renamed object.
import { placeOfField } from "./fields.ts";
import { originOf } from "./passwords.ts";
import { type Predecessor, successionOf } from "./predecessors.ts";
import { neighboursIn, wordsOf } from "./users.ts";
import { byField, isFollower, type Past, type Value } from "./value.ts";

/** What {@link findPredecessors} could not settle. */
interface Unsettled {
  /** The earlier values that have left their fields. Some have a successor elsewhere. */
  readonly left: readonly Predecessor[];
  /** The numbered values that may now have another owner, by the predecessors that they have now. */
  readonly reordered: () => readonly Value[];
}

/** Sets the `predecessor` of each value that has one. */
export function findPredecessors(values: readonly Value[], past: Past): Unsettled {
  const families = familiesOf(values, past);
  const left = [...matchInPlace(values, past), ...families.filter(hasUsers).flatMap(followUsers)];
  const gone = goneFields(values, past);
  followRenames(values, { gone, left, past });
  return {
    left: [...left, ...[...gone.values()].flat()],
    reordered: () => families.flatMap((family) => (hasUsers(family) ? [] : renamedIn(family))),
  };
}

/** Finds the predecessors that are in the same field. Returns the earlier values of these fields that have no successor there. */
function matchInPlace(values: readonly Value[], past: Past): Predecessor[] {
  return [...byField(values.filter((value) => !isFollower(value)))].flatMap(([field, own]) => {
    const earlier = past.earlierOf(field.id, field);
    if (earlier === "released") {
      for (const value of own)
        value.predecessor = {
          id: field.id,
          part: { value: value.fresh, label: "" },
          isStored: false,
          isDeclared: false,
        };
      return [];
    }
    const { predecessors, left } = successionOf(field, field.id, earlier);
    for (const value of own) value.predecessor = predecessors[value.at];
    // A rotated value is not in the record, but has the origin of the one that is.
    const [rotated] = field.shape.isLookedUp ? own : [];
    const [part] = earlier.stored?.parts ?? [];
    if (rotated?.predecessor !== undefined && part !== undefined && earlier.stored?.isWhole === true)
      rotated.predecessor = {
        ...rotated.predecessor,
        part: { ...rotated.predecessor.part, origin: originOf(field.id, part) },
      };
    return left;
  });
}

/** Values whose fields differ only in a number, or that share a list. An index is no identity. */
interface Family {
  readonly own: readonly Value[];
  /** The values of the running version. */
  readonly inUse: readonly Predecessor[];
  /** The earlier values of the fields that return. */
  readonly dropped: readonly Predecessor[];
}

/** The families that have siblings, and more than one value on either side. The user of a single value is only renamed. */
function familiesOf(values: readonly Value[], past: Past): readonly Family[] {
  const familyOf = (id: string): string => id.replace(/\d+/g, "#");
  const running = Map.groupBy(past.generated, familyOf);
  const kept = values.filter((value) => !isFollower(value) && !value.slot.isTime && !value.field.shape.isLookedUp);
  return [...Map.groupBy(kept, ({ field }) => familyOf(field.id))].flatMap(([family, own]) => {
    if (!own.some(({ field }) => field.siblings?.all.length)) return [];
    const models = new Map(own.map(({ field }) => [field.id, field]));
    const predecessorsIn = (id: string): readonly Predecessor[] => {
      const earlier = past.earlierOf(id);
      const model = models.get(id) ?? own[0]?.field;
      return earlier === "released" || model === undefined ? [] : successionOf(model, id, earlier).all;
    };
    const ids = new Set(running.get(family));
    const inUse = [...ids].flatMap(predecessorsIn);
    if (Math.max(own.length, inUse.length) < 2) return [];
    return { own, inUse, dropped: [...models.keys()].filter((id) => !ids.has(id)).flatMap(predecessorsIn) };
  });
}

/** Lets each value follow its user. Returns the earlier values whose users have left. */
function followUsers({ own, inUse, dropped }: Family): Predecessor[] {
  const byUser = new Map([...dropped, ...inUse].map((each) => [each.user, each]));
  const followed = new Set(own.map((value) => byUser.get(userOf(value))?.part.value));
  for (const value of own) {
    const { predecessor: placed, field } = value;
    const found = byUser.get(userOf(value));
    if (found?.id === field.id && field.values.length === 1) continue;
    const isFree = placed !== undefined && placed.user === undefined && !followed.has(placed.part.value);
    value.predecessor = found ?? (isFree ? placed : undefined);
  }
  return inUse.filter(({ part }) => !followed.has(part.value));
}

/** A name that several values share tells nothing. */
function hasUsers({ own, inUse }: Family): boolean {
  return areDistinct(own.map(userOf)) && areDistinct(inUse.map(({ user }) => user));
}

/** The values for which a text that tells them from their siblings has been replaced. That text may name their owner. */
function renamedIn({ own, inUse }: Family): readonly Value[] {
  // Copies of one value have one owner.
  if (new Set(own.map(({ fresh }) => fresh)).size < 2 && new Set(inUse.map(({ part }) => part.value)).size < 2)
    return [];
  const now = new Map(
    [...byField(own)].flatMap(([{ siblings, values, pieces }, all]) => {
      const neighbours = siblings && neighboursIn(siblings, values.length, pieces);
      return all.map((value) => [value, new Set(neighbours?.[value.at])] as const);
    }),
  );
  const sharedBefore = sharedBy(inUse.map(({ neighbours }) => new Set(neighbours)));
  const sharedNow = sharedBy([...now.values()]);
  const keyOf = ({ id, part }: Predecessor): string => `${id} ${part.value}`;
  const earlier = new Map(inUse.map((each) => [keyOf(each), new Set(each.neighbours)]));
  return [...now].flatMap(([value, texts]) => {
    const before = (value.predecessor && earlier.get(keyOf(value.predecessor))) ?? texts;
    const removed = before.difference(texts);
    const added = texts.difference(before);
    const isReplaced = removed.size > 0 && added.size > 0;
    return isReplaced && !(removed.isSubsetOf(sharedBefore) && added.isSubsetOf(sharedNow)) ? value : [];
  });
}

function sharedBy([first = new Set<string>(), ...others]: readonly ReadonlySet<string>[]): ReadonlySet<string> {
  return others.reduce((shared, each) => shared.intersection(each), first);
}

function userOf({ field, at }: Value): string | undefined {
  return field.users?.[at];
}

function areDistinct(users: readonly (string | undefined)[]): boolean {
  return !users.includes(undefined) && new Set(users).size === users.length;
}

/** The values of the fields that no longer have generated ones. Without a record, a field's whole text counts. */
function goneFields(values: readonly Value[], past: Past): Map<string, readonly Predecessor[]> {
  const present = new Set(values.map(({ field }) => field.id));
  const entries = past.generated.flatMap((id) => {
    const earlier = present.has(id) ? "released" : past.earlierOf(id);
    if (earlier === "released") return [];
    const { stored, text } = earlier;
    const parts = stored?.parts ?? (text ? [{ value: text, label: "" }] : []);
    return [[id, parts.map((part) => ({ id, part, isStored: stored !== undefined, isDeclared: false }))] as const];
  });
  return new Map(entries);
}

interface Renames {
  readonly gone: Map<string, readonly Predecessor[]>;
  readonly left: readonly Predecessor[];
  readonly past: Past;
}

/** A value follows its object to another name, if nothing else could have become of it, and nothing else has changed. */
function followRenames(values: readonly Value[], { gone, left, past }: Renames): void {
  const pathOf = (id: string): string => id.replace(/\/\S* /, " ");
  const candidates = new Map<string, string[]>();
  for (const id of gone.keys()) candidates.set(pathOf(id), [...(candidates.get(pathOf(id)) ?? []), id]);
  if (candidates.size === 0) return;
  const placed = values.filter(({ predecessor }) => predecessor !== undefined);
  const inUse = new Set(placed.map(({ predecessor }) => predecessor?.part.value));
  const settled = new Set(placed.map(({ fresh }) => fresh));
  const open = values.filter((value) => !isFollower(value) && !settled.has(value.fresh));
  const links = [...byField(open)].flatMap(([field, own]) =>
    (candidates.get(pathOf(field.id)) ?? []).flatMap((id) => {
      const earlier = past.earlierOf(id);
      const { predecessors = [] } = earlier === "released" ? {} : successionOf(field, id, earlier);
      return own.flatMap((value) => {
        const predecessor = predecessors[value.at];
        const isFree = predecessor && !inUse.has(predecessor.part.value) && !past.isDeclared(predecessor.part.value);
        if (!isFree || areDistinct([predecessor.user, userOf(value)])) return [];
        return { value, predecessor, from: predecessor.part.value };
      });
    }),
  );
  // If an owner has also changed in a field that stays, as in a list of users, the object is another user's.
  const replaced = new Set(left.map(({ part }) => part.value));
  const doubted = new Set(links.flatMap(({ value, from }) => (replaced.has(from) ? placeOfField(value.field.id) : [])));
  const alike = [...Map.groupBy(links, ({ value }) => pathOf(value.field.id)).values()].flatMap(withSameWords);
  for (const { value, predecessor } of uniqueAmong(alike))
    if (!doubted.has(placeOfField(value.field.id))) value.predecessor ??= predecessor;
}

/** A value, and an earlier one that it may succeed. */
interface Link {
  readonly value: Value;
  readonly predecessor: Predecessor;
  readonly from: string;
}

/** If several objects are renamed at once, each keeps the words that tell it from the others: `a-redis` becomes `b-redis`. */
function withSameWords(links: readonly Link[]): readonly Link[] {
  const ownWords = (ids: readonly string[]): readonly string[] => {
    const words = ids.map((id) => wordsOf(placeOfField(id)));
    const common = words.reduce((all, each) => all.intersection(each));
    return words.map((each) => [...each.difference(common)].join());
  };
  const before = ownWords(links.map(({ predecessor }) => predecessor.id));
  const after = ownWords(links.map(({ value }) => value.field.id));
  const same = links.filter((_, at) => before[at] === after[at]);
  return same.length > 0 && uniqueAmong(links).length === 0 ? same : links;
}

function uniqueAmong(links: readonly Link[]): readonly Link[] {
  const successors = Map.groupBy(links, ({ from }) => from);
  const sources = Map.groupBy(links, ({ value }) => value.fresh);
  return links.filter(({ value, from }) =>
    [successors.get(from), sources.get(value.fresh)].every((all) =>
      all?.every((each) => each.from === from && each.value.fresh === value.fresh),
    ),
  );
}
