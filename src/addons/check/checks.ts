import { Backoff } from "../../async/index.ts";
import type { DesiredObject } from "../../engine/index.ts";
import type { Term } from "../../runtime/index.ts";
import { withinInterval } from "../config-maps/retry.ts";
import { activeOf, type Check, NO_VERSION, type Rejection, type Situation } from "../decide/index.ts";
import { runCheck } from "./run-check.ts";
import { suppliersOf } from "./suppliers.ts";
import { type CheckPorts, type Surroundings, surroundingsOf } from "./surroundings.ts";
import { type Tried, type Verdict, verdictOn } from "./verdict.ts";

const RETRY = { baseMs: 1_000, maxMs: 60_000 } as const;

/** The dependencies of {@link Checks}. */
export interface ChecksPorts extends CheckPorts {
  readonly intervalMs: number | undefined;
  readonly isSinglePass: boolean;
}

/** Judges the dry run of one of a plan's steps. */
export type StepJudge = (desired: DesiredObject, tried: Pick<Tried, "trial" | "readLive">) => Promise<Verdict>;

interface Result {
  readonly id: string;
  readonly rejections: readonly Rejection[];
  /** See `#basisOf`. */
  readonly basis: string;
  readonly backoff: Backoff;
  /** A monotonic time. */
  readonly retryAt: number;
}

/** The results of the checks. They are not stored: another leader checks again. */
export class Checks {
  /** Set for a plan, which runs no hook, and so has nothing to check after them. */
  isPlan = false;
  readonly #ports: ChecksPorts;
  readonly #results: Map<string, Result> = new Map();

  constructor(ports: ChecksPorts) {
    this.#ports = ports;
  }

  /** Milliseconds until a refused version is checked again. */
  get againInMs(): number | undefined {
    const now = this.#ports.clock.monotonic();
    const times = [...this.#results.values()].map(({ retryAt }) => retryAt - now).filter((ms) => ms < Infinity);
    return times.length === 0 ? undefined : Math.max(RETRY.baseMs / 10, Math.min(...times));
  }

  /** See `ClusterView.rejectionsOf`. */
  rejectionsOf(check: Check): readonly Rejection[] | undefined {
    return this.#resultOf(check)?.rejections;
  }

  /** Whether a check has no result, or a refusal that may have ended. */
  isDue(check: Check): boolean {
    const result = this.#resultOf(check);
    if (result === undefined) return true;
    return result.retryAt <= this.#ports.clock.monotonic() || result.basis !== this.#basisOf(check.addon);
  }

  /** Runs a check, and keeps its result. `situation` may have a render that is not stored yet. */
  async run(check: Check, term: Term, situation: Situation = this.#ports.view.situation): Promise<void> {
    const { clock, intervalMs, isSinglePass } = this.#ports;
    const basis = this.#basisOf(check.addon);
    const rejections = await runCheck(this.#ports, { check, situation }, term);
    const before = this.#resultOf(check);
    const backoff = before?.backoff ?? new Backoff(withinInterval(RETRY, intervalMs), clock);
    // A command tries once more, because admission may not have seen yet what the same run has written.
    const isFinal = rejections.length === 0 || (isSinglePass && before !== undefined);
    const retryAt = isFinal ? Infinity : clock.monotonic() + backoff.next();
    this.#results.set(check.addon, { id: this.#idOf(check), rejections, basis, backoff, retryAt });
  }

  /** Forgets the results that no longer count, apart from those of the packages that run a step. */
  review(busy: Pick<ReadonlySet<string>, "has">): void {
    for (const [name, { id }] of this.#results) {
      const choice = this.#ports.view.choiceOf(name);
      if (busy.has(name) || (choice === undefined && this.#ports.view.state.addons.has(name))) continue;
      const isWanted = choice?.check === undefined ? this.#isPassing(name) : this.#idOf(choice.check) === id;
      if (!isWanted) this.#results.delete(name);
    }
  }

  /** For a plan, whose versions are all active. */
  judgeOfSteps(term: Term): StepJudge {
    const { view, identity } = this.#ports;
    const { situation } = view;
    const [pending, known] = [suppliersOf(this.#ports, situation, undefined), new Map<string, Surroundings>()];
    return (desired, tried) => {
      const addon = situation.state.inventory.get(view.keyOf(desired.key))?.addon ?? "";
      const record = situation.state.addons.get(addon);
      const version = record === undefined ? NO_VERSION : activeOf(record);
      const around = known.get(addon) ?? surroundingsOf(this.#ports, situation, { addon, version }, pending);
      known.set(addon, around);
      return verdictOn({ ...around.subjectOf(desired), ...tried }, { ...term, identity });
    };
  }

  /** A success counts only while its version goes on. After any other wait, the cluster may have changed. */
  #isPassing(name: string): boolean {
    const { reason, activation } = this.#ports.view.choiceOf(name) ?? {};
    const isNext = reason?.kind === "hooks" || (reason?.kind === "current" && activation !== undefined);
    return isNext && this.#results.get(name)?.rejections.length === 0;
  }

  #resultOf(check: Check): Result | undefined {
    const result = this.#results.get(check.addon);
    return result?.id === this.#idOf(check) ? result : undefined;
  }

  #idOf({ version, isBeforeHooks }: Check): string {
    return [version.content, version.manifests.digest, this.isPlan || isBeforeHooks].join();
  }

  /** Changes when another add-on may have brought a cure, or a user has asked for a retry. */
  #basisOf(name: string): string {
    const { state, control } = this.#ports.view;
    return [state.revision, state.lastRender, control.packages?.get(name)?.retry].join();
  }
}
