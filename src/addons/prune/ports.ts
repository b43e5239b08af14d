import type { Clock } from "../../base/async/index.ts";
import type { Engine, MissingState } from "../../engine/index.ts";
import type { PackageView } from "../desired/package-view.ts";
import type { SetView } from "../situation/view.ts";

/** The dependencies of `Removals`. The engine and the packages are built later, so they are functions. */
export interface RemovalsPorts {
  readonly view: SetView;
  readonly clock: Clock;
  readonly engine: () => Engine;
  readonly packages: () => {
    viewOf(name: string): PackageView | undefined;
    errorOf(name: string): string | undefined;
  };
  /** The last monotonic time at which a trial on one node has delayed an add-on. */
  readonly delayedAt: (addon: string) => number;
  /** Why an add-on's upgrade is not healthy yet. */
  readonly waitOf: (addon: string) => { readonly reason: string; readonly isConfirmable: boolean } | undefined;
  /** Until when this node's files count as changing, in monotonic milliseconds. */
  readonly settlesAt: () => number;
  /** Until when a new leader deletes nothing that was missing at its start, in monotonic milliseconds. */
  readonly distrustsUntil: () => number;
  /** Reads the files again, and resolves when the state and the engine have followed. */
  readonly scanNow: (signal: AbortSignal) => Promise<void>;
  /** Why the skipped commits cannot be fetched. */
  readonly searchError: () => string | undefined;
  /** A plan shows the result after all waits. */
  readonly isPlan: boolean;
  /** The status's copy of the reports, at the start. */
  readonly saved: MissingState | undefined;
  /** Called when the state lacks a report. */
  readonly onReported: () => void;
}
