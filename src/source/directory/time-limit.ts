import { createContext, Script } from "node:vm";

interface Runner {
  readonly script: Script;
  /** The globals of the script. */
  readonly context: { work: (() => void) | undefined };
}

function newRunner(): Runner {
  const context: Runner["context"] = { work: undefined };
  createContext(context);
  return { script: new Script("work()"), context };
}

/** It is made among the script's globals, and so no `Error` of ours. */
function isTimeout(error: unknown): boolean {
  return (
    typeof error === "object" && error !== null && "code" in error && error.code === "ERR_SCRIPT_EXECUTION_TIMEOUT"
  );
}

/** What became of the work. */
export type Limited<T> =
  | { readonly kind: "done"; readonly value: T }
  /** `isStarved`: the machine did something else most of the time, or was asleep. */
  | { readonly kind: "ended"; readonly isStarved: boolean };

/** Of its time, that work has a processor for where nothing else keeps it. */
const BUSY_SHARE = 0.5;

/**
 * Ends work that takes too long, whatever it is doing: also a regular expression, which no check of a clock reaches. The work
 * runs in this thread, so it must be done in one go; what it was changing is left as it was at that moment.
 */
export class TimeLimit {
  readonly #ms: number;
  /** Made when it is first needed: it takes a millisecond. */
  #runner: Runner | undefined;

  constructor(ms: number) {
    this.#ms = ms;
  }

  run<T>(work: () => T): Limited<T> {
    this.#runner ??= newRunner();
    const { script, context } = this.#runner;
    let result: Limited<T> = { kind: "ended", isStarved: false };
    context.work = () => {
      result = { kind: "done", value: work() };
    };
    const before = process.cpuUsage();
    try {
      script.runInContext(context, { timeout: this.#ms });
      return result;
    } catch (error) {
      if (!isTimeout(error)) throw error;
      const { user, system } = process.cpuUsage(before);
      return { kind: "ended", isStarved: (user + system) / 1000 < this.#ms * BUSY_SHARE };
    } finally {
      context.work = undefined;
    }
  }
}
