import { setMaxListeners as setRealLimit } from "node:events";

type Listener = () => void;

/**
 * An `AbortSignal` that keeps its listeners in a Set, for speed. Node's version searches a list, and every request adds
 * several listeners.
 */
class Signal {
  aborted = false;
  reason: unknown;
  readonly listeners: Set<Listener> = new Set();
  /** The signals that `AbortSignal.any` has derived from this signal. */
  readonly dependents: Signal[] = [];

  addEventListener(_: "abort", listener: Listener): void {
    if (!this.aborted) this.listeners.add(listener);
  }

  removeEventListener(_: "abort", listener: Listener): void {
    this.listeners.delete(listener);
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason;
  }
}

const ABORTED = new DOMException("This operation was aborted", "AbortError");

/** Aborts a signal and its dependents. As in the DOM standard, all are marked aborted before any listener runs. */
function abort(signal: Signal, reason: unknown = ABORTED): void {
  const mark = (each: Signal): Signal[] => {
    if (each.aborted) return [];
    [each.aborted, each.reason] = [true, reason];
    return [each, ...each.dependents.splice(0).flatMap(mark)];
  };
  for (const { listeners } of mark(signal))
    for (const listener of listeners) {
      listeners.delete(listener);
      try {
        listener();
      } catch (error) {
        process.nextTick(() => {
          throw error;
        });
      }
    }
}

function any(sources: readonly (Signal | AbortSignal)[]): Signal {
  const signal = new Signal();
  for (const source of sources) {
    if (source.aborted) abort(signal, source.reason);
    else if (source instanceof Signal) source.dependents.push(signal);
    else source.addEventListener("abort", () => abort(signal, source.reason));
  }
  return signal;
}

/** Sets the listener limit of a real `AbortSignal`. Simulated signals have no limit. */
export function setMaxListeners(limit: number, signal: Signal | AbortSignal): void {
  if (signal instanceof AbortSignal) setRealLimit(limit, signal);
}

/** Replacements for `AbortController` and `AbortSignal`, with timeouts on a virtual clock. */
export function abortGlobals(after: (ms: number, callback: () => void) => void): Record<string, unknown> {
  return {
    AbortController: class {
      readonly signal = new Signal();

      abort(reason?: unknown): void {
        abort(this.signal, reason);
      }
    },
    AbortSignal: {
      any,
      abort: (reason: unknown) => any([AbortSignal.abort(reason)]),
      timeout: (ms: number) => {
        const signal = new Signal();
        after(ms, () => abort(signal, new DOMException("timed out", "TimeoutError")));
        return signal;
      },
    },
  };
}
