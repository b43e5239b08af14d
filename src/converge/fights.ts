import type { DriftedField } from "../object/index.ts";

/** What others undo again and again. */
export type Contested =
  /** The same other manager keeps changing a field back. */
  | {
      readonly kind: "field";
      readonly manager: string;
      readonly path: string;
      /** Through which subresource it writes; "" for the object itself. */
      readonly subresource: string;
    }
  /** Somebody keeps deleting the object: the API server does not tell who. */
  | { readonly kind: "object" };

/** A tug of war about an object. */
export interface Fight {
  readonly over: Contested;
  /** @deprecated Use {@link over}. */
  readonly manager?: string;
  /** @deprecated Use {@link over}. */
  readonly path?: string;
  /** @deprecated Use {@link over}. */
  readonly subresource?: string;
  /** Repairs in a row of the same against the same. */
  readonly count: number;
  /** Milliseconds that the next repair waits; 0 while it is not yet a fight. */
  readonly delayMs: number;
}

const UNKNOWN = "unknown";
const OBJECT: Contested = { kind: "object" };
const NOBODY: Contested = { kind: "field", manager: UNKNOWN, path: "managedFields", subresource: "" };
const FIGHT_AFTER = 5;
/** An object that still moves after two equal applies. */
const NOISY_AFTER = 3;
/** A fight is over when its field was left alone for so long. */
export const FIGHT_MEMORY_MS: number = 10 * 60_000;
const FIRST_DELAY_MS = 1_000;
/** The addon manager puts everything back once a minute: what it guards must not stay open longer here. */
const LONGEST_DELAY_MS = 60_000;

/** One contested field of an object, against one manager; or the object itself. */
interface Round {
  readonly count: number;
  /** Monotonic milliseconds at which the object may be repaired again. */
  readonly resumes: number;
}

/** What a repair has put back: these fields, or the whole object, which was gone. */
export type Repaired = readonly DriftedField[] | "object";

/** What was repaired of one object lately, and against whom. */
export interface Contest {
  /** By what is contested. */
  readonly rounds: ReadonlyMap<string, Round>;
  /** The worst of them. */
  readonly worst: Fight;
  /** Monotonic milliseconds before which the object is not repaired again. */
  readonly truce: number;
}

/**
 * Takes note of a repair. A fight is the same field changed five times in a row by the same other manager, each within ten
 * minutes of the last repair and its delay. From then on repairs of that object back off, doubling up to a minute: a tug
 * of war restarts pods or fills etcd, and neither side wins. So is an object that was deleted as often. `now` is monotonic,
 * in milliseconds.
 */
export function noteRepair(before: Contest | undefined, repaired: Repaired, now: number): Contest {
  const rounds = new Map<string, Round>();
  // Whoever deletes an object is not made good by what is changed of it in between.
  const deletions = before?.rounds.get(idOf(OBJECT));
  if (deletions !== undefined) rounds.set(idOf(OBJECT), deletions);
  let worst: Fight = { over: NOBODY, count: 0, delayMs: 0 };
  for (const over of repaired === "object" ? [OBJECT] : contested(repaired)) {
    const round = before?.rounds.get(idOf(over));
    const count = round !== undefined && now - round.resumes <= FIGHT_MEMORY_MS ? round.count + 1 : 1;
    const delayMs = delayOf(count, over.kind === "field" && over.manager === UNKNOWN ? NOISY_AFTER : FIGHT_AFTER);
    rounds.set(idOf(over), { count, resumes: now + delayMs });
    if (count > worst.count) worst = { over, count, delayMs };
  }
  const { manager, path, subresource } =
    worst.over.kind === "field" ? worst.over : { manager: UNKNOWN, path: "", subresource: "" };
  return { rounds, worst: { ...worst, manager, path, subresource }, truce: now + worst.delayMs };
}

function idOf(over: Contested): string {
  return over.kind === "object" ? "" : JSON.stringify([over.manager, over.path]);
}

/** A fight in words, without what can be done about it. */
export function describeFight({ over }: Fight): string {
  return over.kind === "object" ? "another client keeps deleting it" : `${over.manager} keeps changing ${over.path}`;
}

/** The fight that an object is in, or was until a while ago. */
export function fightOf(contest: Contest | undefined, now: number): Fight | undefined {
  if (contest === undefined || contest.worst.delayMs === 0) return undefined;
  return contest.truce > now - FIGHT_MEMORY_MS ? contest.worst : undefined;
}

/**
 * What was changed and by whom. A field that is gone names no writer: who changed others with it took it. A record that
 * moves without a field to show for it is noise: nobody in particular.
 */
function contested(fields: readonly DriftedField[]): readonly Contested[] {
  if (fields.length === 0) return [NOBODY];
  const writer = fields.find(({ owner }) => owner?.manager !== undefined)?.owner?.manager ?? UNKNOWN;
  return fields.map(({ path, owner, kind }) => ({
    kind: "field",
    manager: owner?.manager ?? (kind === "removed" ? writer : UNKNOWN),
    path,
    subresource: owner?.subresource ?? "",
  }));
}

function delayOf(count: number, from: number): number {
  if (count < from) return 0;
  return Math.min(LONGEST_DELAY_MS, FIRST_DELAY_MS * 2 ** (count - from));
}
