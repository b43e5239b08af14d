// Turns the core's verdicts into the engine's findings. The rule and the effect are the verdict's; only the wording is added.

import type { Finding, Reported } from "../../engine/index.ts";
import { type ObjectRef, parseRefKey } from "../../kubernetes/object/index.ts";
import {
  because,
  hasAcceptedFiles,
  type Item,
  named,
  pinOf,
  type Situation,
  Survey,
  verdictsOn,
} from "../decide/index.ts";
import { PACKAGE_RULES } from "./package-rules.ts";
import type { RemovalsPorts } from "./ports.ts";
import { successorsOf } from "./successors.ts";
import { type UnresolvedOf, unresolvedIn } from "./unresolved.ts";
import { Wording } from "./wording.ts";

/** An object that the engine does not reconcile. Only the wording of a finding depends on `sinceMs` and `reported`. */
interface Candidate {
  /** The engine's key. */
  readonly key: string;
  /** The package that the object's label names. */
  readonly label: string | undefined;
  readonly sinceMs: number;
  readonly reported: Reported;
}

/** The engine's keys of some workloads, and their add-ons. */
interface Successors {
  readonly keys: readonly string[];
  readonly addons: readonly string[];
}

/** The findings for one situation. */
export class Findings {
  readonly situation: Situation;
  readonly #ports: RemovalsPorts;
  readonly #survey: Survey;
  readonly #wording: Wording;
  readonly #successors: Map<string, Successors> = new Map();
  #unresolved: UnresolvedOf | undefined;

  constructor(ports: RemovalsPorts) {
    this.situation = ports.view.situation;
    this.#ports = ports;
    this.#survey = new Survey(this.situation);
    this.#wording = new Wording(ports, this.#survey);
  }

  /** The life cycle's reasons not to delete an object. */
  of({ key: engineKey, label, sinceMs, reported: { isRemoved } }: Candidate): readonly Finding[] {
    const { view, clock, settlesAt } = this.#ports;
    const key = view.keyOf(engineKey);
    const item = this.situation.state.inventory.get(key);
    // The state is damaged or unreadable. Without the object's record, nothing shows that the object was removed.
    if (item === undefined && (view.damage !== undefined || (!view.isLoaded && view.error !== undefined)))
      return [{ rule: "taking-over", effect: "ignore", message: "" }];
    const isMember = item !== undefined && item.removal === undefined;
    const subject = { key, item, sinceMs, doubt: isRemoved === true && !isMember ? "late" : "first" } as const;
    const verdicts = [...verdictsOn(this.#survey, key, label)];
    // The verdicts are about the state. So the engine must have followed the state, and the state must not be about to
    // change.
    if (!view.isLoaded || !view.isDeclared || settlesAt() > clock.monotonic()) verdicts.push(because("changing"));
    const ref = parseRefKey(engineKey);
    const candidate = {
      ref,
      item,
      owner: named(view.state, item?.addon ?? label),
      unresolved: this.#unresolvedFor(ref, item),
    };
    const ofPackage = PACKAGE_RULES.flatMap(({ name, find }): Finding | [] => {
      const found = find(candidate, this.#ports);
      return found === undefined ? [] : { ...found, rule: name };
    });
    const ofCore = verdicts.map((each) => ({
      ...this.#wording.of(each, subject),
      rule: each.rule,
      effect: each.effect,
    }));
    return [...ofPackage, ...withoutRepeats(ofCore)];
  }

  /** The workloads that may replace a removed object. */
  successorsOf(item: Item): Successors {
    const id = `${item.addon} ${item.removal?.revision}`;
    const known = this.#successors.get(id);
    if (known !== undefined) return known;
    const { state } = this.situation;
    const all = successorsOf(state, item);
    const found = {
      keys: all.map((key) => this.#ports.view.rowOf(key)?.key ?? key),
      addons: [...new Set(all.flatMap((key) => state.inventory.get(key)?.addon ?? []))],
    };
    this.#successors.set(id, found);
    return found;
  }

  /** Whether an object is deleted before its successor, which cannot exist beside it. */
  goesFirst(key: string, { addon }: Item): boolean {
    const isDisplaced = this.situation.state.addons.get(addon)?.displaced?.includes(key) === true;
    return isDisplaced || this.situation.cluster.blockedBy(key).length > 0;
  }

  /** Whether the files of an add-on other than `addon` name an object. */
  isMentionedBeside(addon: string | undefined, key: string): boolean {
    return this.#survey.mentionersOf(key).some(({ name }) => name !== addon);
  }

  #unresolvedFor(ref: ObjectRef, item: Item | undefined): string | undefined {
    const { view, engine } = this.#ports;
    // A pinned add-on does not run its files, so a typo in those files hides no object.
    if (item !== undefined && pinOf(this.situation, item.addon) !== undefined) return undefined;
    this.#unresolved ??= unresolvedIn(hasAcceptedFiles(this.situation) ? view.source : undefined, engine().desired);
    return this.#unresolved(ref, item);
  }
}

/** A deletion can wait for hundreds of add-ons. Of the findings that differ only in their words, this keeps the most urgent. */
function withoutRepeats(findings: readonly Finding[]): readonly Finding[] {
  const seen = new Set<string>();
  return findings
    .toSorted((a, b) => urgencyOf(b) - urgencyOf(a))
    .filter(({ rule, effect }) => {
      // A confirmation cannot end a block, so a wait for the same rule must not be offered beside the block.
      const isNew = !seen.has(`${rule} ${effect}`) && !(effect === "wait" && seen.has(`${rule} block`));
      seen.add(`${rule} ${effect}`);
      return isNew;
    });
}

function urgencyOf({ effect, isStuck, message }: Finding): number {
  if (message === "") return isStuck === true ? 2 : 0;
  return (effect === "delay" || effect === "block" ? 5 : 1) + (isStuck === true ? 2 : 0);
}
