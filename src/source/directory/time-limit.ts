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

/** Whether the script timed out. Checks only `code`: the error comes from another VM context, so `instanceof` fails. */
function isTimeout(error: unknown): boolean {
  return (
    typeof error === "object" && error !== null && "code" in error && error.code === "ERR_SCRIPT_EXECUTION_TIMEOUT"
  );
}

/** The work's result, or `ended` if it exceeded the limit. */
export type Limited<T> = { readonly kind: "done"; readonly value: T } | { readonly kind: "ended" };

/**
 * The wall-clock timeout of the first attempt, as a multiple of the CPU limit. It is above 1 so that, on an idle machine,
 * the work has exceeded the CPU limit by the time it times out. No second attempt is then needed.
 */
const FIRST_ATTEMPT = 1.25;
/**
 * The maximum factor by which the timeout grows between attempts. Without this cap, the work could use far too much CPU
 * time if a busy machine becomes idle.
 */
const MAX_GROWTH = 4;

/**
 * Aborts work that uses too much CPU time, even inside a regular expression, where no deadline check can run. V8 supports
 * only wall-clock timeouts, and on a busy machine such a timeout can expire before the work has used its CPU time. In that
 * case the work is restarted with a longer timeout, so it must be synchronous and repeatable.
 */
export class TimeLimit {
  readonly #ms: number;
  /** Created on first use, because creating a VM context takes a millisecond. */
  #runner: Runner | undefined;

  constructor(ms: number) {
    this.#ms = ms;
  }

  run<T>(work: () => T): Limited<T> {
    for (let wallMs = this.#ms * FIRST_ATTEMPT; ; ) {
      const before = process.cpuUsage();
      const result = this.#attempt(work, Math.ceil(wallMs));
      if (result.kind === "done") return result;
      const { user, system } = process.cpuUsage(before);
      const cpuMs = (user + system) / 1000;
      if (cpuMs >= this.#ms) return result;
      wallMs *= Math.min(MAX_GROWTH, (FIRST_ATTEMPT * this.#ms) / cpuMs);
    }
  }

  #attempt<T>(work: () => T, timeout: number): Limited<T> {
    this.#runner ??= newRunner();
    const { script, context } = this.#runner;
    let result: Limited<T> = { kind: "ended" };
    context.work = () => {
      result = { kind: "done", value: work() };
    };
    try {
      script.runInContext(context, { timeout });
      return result;
    } catch (error) {
      if (!isTimeout(error)) throw error;
      return result;
    } finally {
      context.work = undefined;
    }
  }
}
