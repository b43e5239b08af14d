import { Backoff } from "../../../base/async/index.ts";
import { isAborted } from "../../../base/errors/index.ts";
import type { DesiredObject } from "../../../engine/index.ts";
import type { Digest } from "../../../kubernetes/object/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import {
  activeOf,
  type Check,
  type CheckResult,
  Draft,
  NO_VERSION,
  refusalsAfterPass,
  type Situation,
} from "../../decide/index.ts";
import type { SetNames } from "../../state/config-maps/identity.ts";
import { readOwn } from "../../state/config-maps/own-config-map.ts";
import { withinInterval } from "../../state/config-maps/retry.ts";
import { Grounds } from "./grounds.ts";
import { type Finding, runCheck } from "./run-check.ts";
import { EXCUSED_AFTER_MS, resultOf, type Silence, silenceAfter } from "./silence.ts";
import { suppliersOf, unknownSupplierOf } from "./suppliers.ts";
import { type CheckPorts, type Surroundings, surroundingsOf } from "./surroundings.ts";
import { type Tried, type Verdict, verdictOn } from "./verdict.ts";

const RETRY = { baseMs: 1_000, maxMs: 60_000 } as const;
/** How long a command repeats unanswered dry runs. */
const COMMAND_WAITS_MS = 30_000;

/** The dependencies of {@link Checks}. */
export interface ChecksPorts extends CheckPorts {
  readonly names: SetNames;
  readonly intervalMs: number | undefined;
  readonly isSinglePass: boolean;
}

/** Judges the dry run of one of a plan's steps. */
export type StepJudge = (desired: DesiredObject, tried: Pick<Tried, "trial" | "readLive">) => Promise<Verdict>;

interface Result extends CheckResult {
  readonly id: string;
  readonly rejections: readonly Finding[];
  readonly unanswered: readonly Finding[];
  readonly silence: Silence | undefined;
  /** The monotonic time at which the first round of this check ended. */
  readonly firstAt: number;
  /** See `#basisOf`. */
  readonly basis: string;
  readonly grounds: Grounds;
  /** The time of the last `keelson retry` before the round. */
  readonly retry: number | undefined;
  readonly backoff: Backoff;
  /** When to check again, in monotonic milliseconds. */
  readonly retryAt: number;
}

/** The results of the checks, in memory. The state only records which manifests were rejected, so a new leader checks again. */
export class Checks {
  /** Set for a plan. A plan runs no hook, so it needs no second check after the hooks. */
  isPlan = false;
  readonly #ports: ChecksPorts;
  readonly #results: Map<string, Result> = new Map();

  constructor(ports: ChecksPorts) {
    this.#ports = ports;
  }

  /** Milliseconds until a version that has not passed is checked again. */
  get againInMs(): number | undefined {
    const now = this.#ports.clock.monotonic();
    const times = [...this.#results.values()].map(({ retryAt }) => retryAt - now).filter((ms) => ms < Infinity);
    return times.length === 0 ? undefined : Math.max(RETRY.baseMs / 10, Math.min(...times));
  }

  /** See `ClusterView.checkResultOf`. */
  checkResultOf(check: Check): CheckResult | undefined {
    return this.#resultOf(check);
  }

  /** Whether a check has no result yet, or its result may have changed. */
  isDue(check: Check): boolean {
    const result = this.#resultOf(check);
    if (result === undefined || result.retryAt <= this.#ports.clock.monotonic()) return true;
    if (result.awaits !== undefined && unknownSupplierOf(this.#ports.view, check.addon) === undefined) return true;
    return result.retry !== this.#retryOf(check.addon) || result.grounds.haveChanged(result.rejections);
  }

  /** Whether an add-on's version has not passed its last round, although this object did not exist then. */
  hasFailedWithout(name: string, key: string): boolean {
    const result = this.#results.get(name);
    return result !== undefined && !hasPassed(result) && result.grounds.lacks(key);
  }

  /** Runs a check, and keeps its result. `situation` may have a render that is not stored yet. */
  async run(check: Check, term: Term, situation: Situation = this.#ports.view.situation): Promise<void> {
    const { clock, intervalMs, isSinglePass } = this.#ports;
    const basis = this.#basisOf(check.addon);
    const before = this.#resultOf(check);
    const retry = this.#retryOf(check.addon);
    const grounds = new Grounds(this.#ports, check);
    // Admission may not have seen the change yet, so the back-off begins again.
    const earlier = before?.grounds.haveChanged(before.rejections) === false ? before.backoff : undefined;
    // A package that ends its render during the round is not among the round's suppliers.
    const unknown = unknownSupplierOf(this.#ports.view, check.addon);
    const round = { check, situation, only: remainingOf(before, basis) };
    const { findings, suppliers } = await runCheck(this.#ports, round, term);
    grounds.allowFor(suppliers);
    const isSilent = findings.some(({ kind }) => kind === "unanswered" || kind === "unsent");
    const isServing = isSilent && (await this.#isServing(term));
    const now = clock.monotonic();
    const silence = isServing ? silenceAfter(before?.silence, now) : undefined;
    const result = resultOf(findings, { refused: this.#refusedIn(check.addon), silence });
    await this.#storeRefusals(check.addon, this.#refusalsAfter(check, result));
    const backoff = earlier ?? new Backoff(withinInterval(RETRY, intervalMs), clock);
    const firstAt = before?.firstAt ?? now;
    // A command tries a refused version once more, because admission may not have seen yet what the same run has written.
    const givesUp = before !== undefined && (result.rejections.length > 0 || now - firstAt >= COMMAND_WAITS_MS);
    const isFinal = hasPassed(result) || (isSinglePass && givesUp);
    const excusedAt =
      silence === undefined || result.rejections.length > 0 ? Infinity : silence.since + EXCUSED_AFTER_MS;
    const retryAt = isFinal ? Infinity : Math.min(clock.monotonic() + backoff.next(), excusedAt);
    const id = this.#idOf(check);
    const awaits = isHomeless(result) ? unknown : undefined;
    this.#results.set(check.addon, {
      ...result,
      awaits,
      id,
      silence,
      firstAt,
      basis,
      grounds,
      retry,
      backoff,
      retryAt,
    });
  }

  /** Forgets the results that no longer count, except for the packages in `busy`, which are running a step. */
  review(busy: Pick<ReadonlySet<string>, "has">): void {
    for (const [name, { id }] of this.#results) {
      const choice = this.#ports.view.choiceOf(name);
      if (busy.has(name) || (choice === undefined && this.#ports.view.state.addons.has(name))) continue;
      const isWanted = choice?.check === undefined ? this.#isPassing(name) : this.#idOf(choice.check) === id;
      if (!isWanted) this.#results.delete(name);
    }
  }

  /** Returns the function that judges the dry runs of a plan's steps. In a plan, all versions are already active. */
  judgeOfSteps(term: Term): StepJudge {
    const { view, identity } = this.#ports;
    const { situation } = view;
    const pending = suppliersOf(this.#ports, situation, undefined);
    const known = new Map<string, Surroundings>();
    return (desired, tried) => {
      const addon = situation.state.inventory.get(view.keyOf(desired.key))?.addon ?? "";
      const record = situation.state.addons.get(addon);
      const version = record === undefined ? NO_VERSION : activeOf(record);
      const around = known.get(addon) ?? surroundingsOf(this.#ports, situation, { addon, version }, pending);
      known.set(addon, around);
      return verdictOn({ ...around.subjectOf(desired), ...tried }, { ...term, identity });
    };
  }

  /** A passed check counts only while its version makes progress. After any other wait, the cluster may have changed. */
  #isPassing(name: string): boolean {
    const { reason, activation } = this.#ports.view.choiceOf(name) ?? {};
    const isNext = reason?.kind === "hooks" || (reason?.kind === "current" && activation !== undefined);
    const result = this.#results.get(name);
    return isNext && result !== undefined && hasPassed(result);
  }

  /** Whether the API server answers another request that needs etcd. */
  async #isServing({ client, signal }: Term): Promise<boolean> {
    try {
      await readOwn(client, this.#ports.names.statusConfigMap, signal);
      return true;
    } catch (error) {
      if (isAborted(error)) throw error;
      return false;
    }
  }

  /** The manifests of an add-on that an earlier check has rejected, also in another version or under another leader. */
  #refusedIn(name: string): ReadonlySet<Digest> {
    const unsaved = this.#results.get(name)?.rejections.map(({ digest }) => digest) ?? [];
    return new Set([...(this.#ports.view.state.addons.get(name)?.refused ?? []), ...unsaved]);
  }

  #refusalsAfter(check: Check, result: Pick<Result, "rejections" | "unanswered">): readonly Digest[] {
    const rejected = result.rejections.map(({ digest }) => digest);
    return hasPassed(result) ? refusalsAfterPass(this.#ports.view.situation, check) : rejected;
  }

  /**
   * Stores which manifests were rejected. If that write fails, the life cycle reports the failure, and the next round
   * repeats the write.
   */
  async #storeRefusals(name: string, refused: readonly Digest[]): Promise<void> {
    const { view } = this.#ports;
    if (refused.join() === (view.state.addons.get(name)?.refused ?? []).join()) return;
    try {
      await view.update((situation) => {
        const draft = new Draft(situation);
        draft.editAddon(name, () => ({ refused: refused.length === 0 ? undefined : refused }));
        return draft.state;
      });
    } catch (error) {
      if (isAborted(error)) throw error;
    }
  }

  #resultOf(check: Check): Result | undefined {
    const result = this.#results.get(check.addon);
    return result?.id === this.#idOf(check) ? result : undefined;
  }

  #idOf({ version, isBeforeHooks }: Check): string {
    return [version.content, version.manifests.digest, this.isPlan || isBeforeHooks].join();
  }

  /** A text that changes when the answers of an earlier round may be outdated. */
  #basisOf(name: string): string {
    const { state } = this.#ports.view;
    return [state.revision, state.lastRender, this.#retryOf(name)].join();
  }

  #retryOf(name: string): number | undefined {
    return this.#ports.view.control.packages?.get(name)?.retry;
  }
}

function isHomeless({ rejections }: Pick<Result, "rejections">): boolean {
  return rejections.length > 0 && rejections.every((each) => each.isHomeless);
}

function hasPassed({ rejections, unanswered }: CheckResult): boolean {
  return rejections.length + unanswered.length === 0;
}

/**
 * The manifests that are left for the next round. Undefined means all manifests, because the cluster may have changed
 * during a refusal or an outage. Otherwise answers are kept, because a server that drops some requests would never answer
 * all in one round.
 */
function remainingOf(before: Result | undefined, basis: string): readonly Digest[] | undefined {
  if (before?.basis !== basis || before.silence === undefined || before.rejections.length > 0) return undefined;
  const turnOf = ({ kind }: Finding): number => (kind === "unsent" ? 0 : 1);
  return before.unanswered.toSorted((a, b) => turnOf(a) - turnOf(b)).map(({ digest }) => digest);
}
