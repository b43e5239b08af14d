import type { Clock } from "../../async/index.ts";
import { addonOfFile } from "../../manifest/index.ts";
import type { DesiredSet } from "../desired.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Finding } from "./finding.ts";
import { describeUnreadable, untilConfirmed, untilFixed, WAS_EMPTY } from "./source-findings.ts";
import {
  type MissingState,
  type Remaining,
  type RemovalVerdict,
  type RemovalVerdicts,
  type Reported,
  setIn,
} from "./verdicts.ts";

/** An object that has left the desired set. */
interface Entry {
  /** Known only if this process has seen the removal. */
  readonly file?: string;
  readonly sinceMs: number;
  /** The errors that the source had when it last declared the object. They cannot be why it is missing. */
  readonly knownBroken: ReadonlySet<string>;
  /** The source has been missing or empty since it last declared the object. */
  readonly sinceEmpty: boolean;
  readonly reported: Reported;
}

/** The verdicts for a set without a stored life cycle, as in the library. They follow from the sets that were declared. */
export class DeclaredSets implements RemovalVerdicts {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #settleMs: number;
  readonly #entries: Map<string, Entry> = new Map();
  /** The source's errors, now and before this process started. */
  #broken: ReadonlySet<string>;
  readonly #initialBroken: ReadonlySet<string>;
  /** The source was empty at some time before the cluster's objects were listed. */
  #wasEmpty: boolean;
  #startedMs = 0;
  #desired: DesiredSet | undefined;

  constructor(clock: Pick<Clock, "monotonic">, settleMs: number, saved?: MissingState) {
    this.#clock = clock;
    this.#settleMs = settleMs;
    this.#initialBroken = new Set(saved?.broken);
    this.#broken = this.#initialBroken;
    this.#wasEmpty = saved?.wasEmpty ?? false;
    for (const { key, knownBroken, sinceEmpty, ...reported } of saved?.missing ?? [])
      this.#entries.set(key, { knownBroken: new Set(knownBroken), sinceEmpty, reported, sinceMs: -Infinity });
  }

  of({ key, package: label }: Pick<LiveRecord, "key" | "package">): RemovalVerdict {
    const entry = this.#entryOf(key);
    const { file, sinceMs, reported } = entry;
    const doubt = reported.isRemoved === true ? "late" : "first";
    const findings = this.#findingsOf(entry).map((each): Finding => ({ ...each, doubt }));
    return { findings, reported, sinceMs, file, addon: label ?? (file && addonOfFile(file)) };
  }

  take(desired: DesiredSet): void {
    const now = this.#clock.monotonic();
    if (this.#desired === undefined) this.#startedMs = now;
    const left = { sinceMs: now, sinceEmpty: false, knownBroken: this.#broken, reported: { isLeftOver: false } };
    for (const [key, { origin }] of this.#desired?.objects ?? [])
      if (!desired.objects.has(key)) this.#entries.set(key, { ...left, file: origin.file });
    for (const [key, entry] of this.#entries) {
      if (desired.objects.has(key)) this.#entries.delete(key);
      else if (desired.isEmpty) this.#entries.set(key, { ...entry, sinceEmpty: true });
    }
    this.#wasEmpty ||= desired.isEmpty;
    this.#broken = new Set(desired.broken);
    this.#desired = desired;
  }

  note(key: string, reported: Reported): void {
    const entry = this.#entryOf(key);
    this.#entries.set(key, { ...entry, reported: { ...entry.reported, ...reported } });
  }

  save({ keys, isComplete, isUnavailable }: Remaining): MissingState {
    const kept = new Set([...keys, ...[...this.#entries.keys()].filter((key) => !isComplete || isUnavailable(key))]);
    for (const key of this.#entries.keys()) if (!kept.has(key)) this.#entries.delete(key);
    const missing = [...kept].sort().map((key) => {
      const { knownBroken, sinceEmpty, reported } = this.#entryOf(key);
      return { key, knownBroken: [...knownBroken].sort(), sinceEmpty, ...setIn(reported) };
    });
    // Until all objects are listed, a new error must not become an old one for those that have no entry yet.
    const broken = [...this.#broken].filter((error) => isComplete || this.#initialBroken.has(error));
    return { broken: broken.sort(), wasEmpty: this.#wasEmpty && !isComplete, missing };
  }

  /** A prune that is held in either process stays held. */
  remember({ missing }: MissingState): void {
    for (const { key, knownBroken, sinceEmpty, ...reported } of missing) {
      if (this.#desired?.objects.has(key) === true) continue;
      const own = this.#entryOf(key);
      this.#entries.set(key, {
        ...own,
        sinceEmpty: own.sinceEmpty || sinceEmpty,
        knownBroken: new Set(knownBroken.filter((error) => own.knownBroken.has(error))),
        reported: { ...own.reported, ...setIn(reported) },
      });
    }
  }

  #entryOf(key: string): Entry {
    return (
      this.#entries.get(key) ?? {
        knownBroken: this.#initialBroken,
        sinceEmpty: this.#wasEmpty,
        sinceMs: this.#startedMs,
        reported: {},
      }
    );
  }

  #findingsOf({ file = "", sinceMs, knownBroken, sinceEmpty }: Entry): readonly Finding[] {
    const findings: Finding[] = [];
    // The id of an error is its file, followed by `@DIGEST`.
    const broken = [...this.#broken].find((error) => !knownBroken.has(error))?.replace(/@[^@]*$/, "");
    if (broken !== undefined) findings.push({ ...untilFixed(describeUnreadable(broken)), rule: "behind-a-problem" });
    if (sinceEmpty) findings.push({ ...untilConfirmed(WAS_EMPTY), rule: "source-was-empty" });
    const untilMs = Math.max(this.#desired?.reduced.get(file) ?? sinceMs, sinceMs) + this.#settleMs;
    if (untilMs > this.#clock.monotonic())
      findings.push({ rule: "just-left", effect: "wait", message: "", isFirm: true, untilMs });
    return findings;
  }
}
