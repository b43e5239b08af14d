import type { Clock } from "../../../async/index.ts";
import type { RenderDetails } from "../../../history/index.ts";
import type { FoundPackage } from "../../../source/index.ts";

interface Seen {
  /** Changes with any of its files. */
  readonly content: string;
  readonly files: number;
  /** When it last changed, on the monotonic clock. */
  readonly changedAt: number;
  /** It lost files, and `settleMs` has not passed without a change since. */
  readonly hasShrunk: boolean;
}

/**
 * Detects packages that lost files. Such a package may be half copied, so it is rendered only after `settleMs` without
 * a change.
 */
export class ShrunkPackages {
  readonly #clock: Clock;
  readonly #settleMs: number;
  #seen: ReadonlyMap<string, Seen> = new Map();

  constructor(clock: Clock, settleMs: number) {
    [this.#clock, this.#settleMs] = [clock, settleMs];
  }

  /** Called with the packages of the directory. `stored` are the names of all that have a record. */
  take(packages: readonly FoundPackage[], stored: Iterable<string>): void {
    const found = new Map(packages.flatMap((each) => (each.name === undefined ? [] : [[each.name, each] as const])));
    const names = new Set([...stored, ...found.keys()]);
    this.#seen = new Map([...names].map((name) => [name, this.#next(this.#seen.get(name), found.get(name))]));
  }

  /** Whether a package that differs from its newest render may still be incomplete. */
  isSettling(found: FoundPackage, render: RenderDetails | undefined): boolean {
    const seen = this.#seen.get(found.name ?? "");
    if (seen === undefined || render === undefined || found.kind === "invalid" || render.input === found.input)
      return false;
    return this.#isRecent(seen) && (seen.hasShrunk || seen.files < (render.files ?? 0));
  }

  #next(before: Seen | undefined, found: FoundPackage | undefined): Seen {
    const content = found?.kind === "valid" ? found.legacyInput : (found?.input ?? "");
    if (before?.content === content) return before;
    const files = found?.kind === "invalid" ? (before?.files ?? 0) : (found?.tree?.size ?? 0);
    const hasShrunk = before !== undefined && (files < before.files || (before.hasShrunk && this.#isRecent(before)));
    return { content, files, hasShrunk, changedAt: this.#clock.monotonic() };
  }

  #isRecent({ changedAt }: Seen): boolean {
    return this.#clock.monotonic() < changedAt + this.#settleMs;
  }
}
