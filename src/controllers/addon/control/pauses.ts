import type { Clock } from "../../../async/index.ts";
import type { DesiredSet, Engine, PausedUntil } from "../../../engine/index.ts";
import type { Logger } from "../../../log/index.ts";
import { addonOfFile } from "../../../manifest/index.ts";
import { describeRef, equalJson, refKey } from "../../../object/index.ts";
import type { Pause, PauseTarget } from "../state/control.ts";
import { targetId } from "../state/control.ts";
import { currentTargets, removedTarget } from "./renamed-pauses.ts";

/** The dependencies of {@link Pauses}. Pause times are wall-clock times. */
export interface PausesPorts {
  readonly engine: Pick<Engine, "setPauses" | "desired" | "addonOf">;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called when a pause begins, is ended by a user, or expires. */
  readonly onChange: (change: PauseChange) => void;
}

/** The beginning or the end of a pause. */
export interface PauseChange {
  readonly kind: "began" | "ended" | "over";
  readonly pause: Pause;
}

type Cause = "versions" | "import" | "invalid" | "hooks";

const MESSAGES = {
  began: "{target} is paused until {until} by {by}: drift is reported, not reverted",
  ended: "{target} is no longer paused",
  over: "{target} is no longer paused: the pause expired",
} as const;

/** Passes the active pauses to the engine, and ends each pause when it expires. */
export class Pauses {
  readonly #ports: PausesPorts;
  #pauses: ReadonlyMap<string, Pause> = new Map();
  #cancel: (() => void) | undefined;
  /** The number of calls of {@link extend}. */
  #updates = 0;
  readonly #suspensions: Map<string, PausedUntil | undefined> = new Map();

  constructor(ports: PausesPorts) {
    this.#ports = ports;
  }

  /** The active pauses. If a paused file or folder was renamed, the pause is listed under each new name. */
  get current(): readonly Pause[] {
    const { engine } = this.#ports;
    return [...this.#pauses.values()].flatMap((pause) => {
      if (pause.objects === undefined) return pause;
      const isRemoved = !pause.objects.some((key) => engine.desired.objects.has(key));
      const removed = isRemoved ? removedTarget(pause, (key) => engine.addonOf(key)) : undefined;
      const targets = removed === undefined ? currentTargets(pause, engine.desired.objects.values()) : [removed];
      return targets.map((target) => ({ ...pause, target }));
    });
  }

  /**
   * Begins these pauses now, and those of `invalid` entries. The returned function ends all others, unless this method was
   * called again meanwhile.
   */
  extend(requested: readonly Pause[], invalid?: PausedUntil): () => void {
    const update = ++this.#updates;
    this.suspendAlso("invalid", invalid);
    this.set([...this.#pauses.values(), ...requested]);
    return () => {
      if (this.#updates !== update) return;
      this.suspend("invalid", invalid);
      this.set(requested);
    };
  }

  /** Replaces the pauses with those that users have requested. Ignores pauses that have expired. */
  set(said: readonly Pause[]): void {
    const { clock } = this.#ports;
    const now = clock.now();
    const next = new Map(said.filter(({ until }) => until > now).map((pause) => [targetKey(pause.target), pause]));
    const before = this.#pauses;
    if (next.size === 0 && before.size === 0) return;
    this.#pauses = next;
    for (const [key, pause] of next) {
      if (before.get(key)?.until !== pause.until) this.#report({ kind: "began", pause });
    }
    for (const [key, pause] of before) {
      if (!next.has(key)) this.#report({ kind: pause.until <= now ? "over" : "ended", pause });
    }
    if (!equalJson([...before], [...next])) this.#apply();
    this.#cancel?.();
    this.#cancel = undefined;
    if (next.size === 0) return;
    const soonest = Math.min(...[...next.values()].map(({ until }) => until));
    this.#cancel = clock.after(soonest - now, () => this.set([...next.values()]));
  }

  /** Like {@link suspend}, but the objects that are already suspended for this cause stay so. */
  suspendAlso(cause: Cause, suspended: PausedUntil | undefined): void {
    const before = this.#suspensions.get(cause);
    if (suspended !== undefined) this.suspend(cause, before ? pausedUntil([], before, suspended) : suspended);
  }

  /** Suspends writes for a cause other than a user's pause. Undefined ends the suspension. */
  suspend(cause: Cause, suspended: PausedUntil | undefined): void {
    if (this.#suspensions.get(cause) === suspended) return;
    this.#suspensions.set(cause, suspended);
    this.#apply();
  }

  #apply(): void {
    const { engine } = this.#ports;
    const [stated, suspensions] = [[...this.#pauses.values()], [...this.#suspensions.values()]];
    if (stated.every(({ objects }) => objects === undefined)) {
      engine.setPauses(pausedUntil(stated, ...suspensions));
      return;
    }
    // A paused file or folder may be renamed, so look up its current name inside the callback, once per desired set. The
    // engine calls the callback while it switches to a new desired set. The pause thus covers the new name before any write.
    // A new process learns the add-ons of removed objects later, so look again for each removed add-on that it asks about.
    const bySet = new WeakMap<DesiredSet, Map<string | undefined, PausedUntil | undefined>>();
    engine.setPauses((ref, file, of) => {
      const known = bySet.get(engine.desired) ?? new Map<string | undefined, PausedUntil | undefined>();
      const removed = of?.digest === undefined && file !== undefined ? addonOfFile(file) : undefined;
      if (!known.has(removed))
        bySet.set(engine.desired, known.set(removed, pausedUntil([...stated, ...this.current], ...suspensions)));
      return known.get(removed)?.(ref, file, of);
    });
  }

  /** Cancels the expiry timer. */
  stop(): void {
    this.#cancel?.();
  }

  #report(change: PauseChange): void {
    const { pause, kind } = change;
    const by = pause.reason === undefined ? pause.by : `${pause.by}: ${pause.reason}`;
    const fields = { target: describeTarget(pause.target), until: new Date(pause.until).toISOString(), by };
    this.#ports.log.info(MESSAGES[kind], kind === "began" ? fields : { target: fields.target });
    this.#ports.onChange(change);
  }
}

/**
 * Returns a function that looks up when an object's pause ends, or undefined if nothing is paused. If the object, its file
 * and its add-on have separate pauses, the latest end applies. Pure.
 *
 * A pause also covers a removed object that is listed in its `objects` (the objects declared when the pause began). The name
 * of the paused file or folder is not enough, because it may have been renamed before the object was removed.
 *
 * @param others further reasons not to write
 */
export function pausedUntil(
  pauses: readonly Pause[],
  ...others: readonly (PausedUntil | undefined)[]
): PausedUntil | undefined {
  if (pauses.length === 0 && others.every((other) => other === undefined)) return undefined;
  const ends = new Map<string, number>();
  for (const { target, objects = [], until } of pauses)
    for (const key of [targetKey(target), ...objects.map((each) => `removed ${each}`)])
      ends.set(key, Math.max(until, ends.get(key) ?? 0));
  return (ref, file, of) => {
    const keys = [`object ${refKey(ref)}`, `file ${file}`, `addon ${of?.addon}`];
    if (of?.digest === undefined) keys.push(`removed ${refKey(ref)}`);
    const found = [...keys.map((key) => ends.get(key)), ...others.map((other) => other?.(ref, file, of))].filter(
      (end) => end !== undefined,
    );
    return found.length === 0 ? undefined : Math.max(...found);
  };
}

function targetKey(target: PauseTarget): string {
  return `${target.kind} ${targetId(target)}`;
}

/** Describes a pause's target for users. */
export function describeTarget(target: PauseTarget): string {
  if (target.kind === "object") return describeRef(target.ref);
  return target.kind === "file" ? `file ${target.file}` : `add-on ${target.addon}`;
}
