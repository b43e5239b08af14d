// Turns the core's verdicts into the engine's findings. The rule and the effect are the verdict's; only the wording is added.

import type { Finding, Reported } from "../../engine/index.ts";
import { type ObjectRef, parseRefKey } from "../../object/index.ts";
import {
  because,
  type Effect,
  hasAcceptedFiles,
  type Item,
  isConfirmable,
  named,
  pinOf,
  type Situation,
  Survey,
  type Verdict,
  verdictsOn,
} from "../decide/index.ts";
import { PACKAGE_RULES } from "./package-rules.ts";
import type { RemovalsPorts } from "./ports.ts";
import { type UnresolvedOf, unresolvedIn } from "./unresolved.ts";
import { Wording, type Words } from "./wording.ts";

const EFFECTS: Readonly<Record<Effect, Finding["effect"]>> = {
  keep: "keep",
  orphan: "orphan",
  confirm: "confirm",
  wait: "wait",
  delay: "wait",
  block: "wait",
};

/** An object that the engine does not reconcile. Only words depend on `sinceMs` and `reported`. */
interface Candidate {
  /** The engine's key. */
  readonly key: string;
  /** The package in its label. */
  readonly label: string | undefined;
  readonly sinceMs: number;
  readonly reported: Reported;
}

/** The findings for one situation. */
export class Findings {
  readonly situation: Situation;
  readonly #ports: RemovalsPorts;
  readonly #survey: Survey;
  readonly #wording: Wording;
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
    // Without its record, nothing shows that the object was removed.
    if (item === undefined && (view.damage !== undefined || (!view.isLoaded && view.error !== undefined)))
      return [{ rule: "taking-over", effect: "ignore", message: "" }];
    const isMember = item !== undefined && item.removal === undefined;
    const subject = { key, item, sinceMs, doubt: isRemoved === true && !isMember ? "late" : "first" } as const;
    const verdicts = [...verdictsOn(this.#survey, key, label)];
    // The verdicts are about the state. So the engine must have followed it, and it must not be about to change.
    if (!view.isLoaded || !view.isDeclared || settlesAt() > clock.monotonic()) verdicts.push(because("changing"));
    const ref = parseRefKey(engineKey);
    const candidate = {
      ref,
      owner: named(view.state, item?.addon ?? label),
      unresolved: this.#unresolvedFor(ref, item),
    };
    const ofPackage = PACKAGE_RULES.flatMap(({ name, find }): Finding | [] => {
      const found = find(candidate, this.#ports);
      return found === undefined ? [] : { ...found, rule: name };
    });
    return [...ofPackage, ...withoutRepeats(verdicts.map((each) => findingOf(each, this.#wording.of(each, subject))))];
  }

  #unresolvedFor(ref: ObjectRef, item: Item | undefined): string | undefined {
    const { view, engine } = this.#ports;
    // A pinned add-on does not run its files, so their typos hide nothing.
    if (item !== undefined && pinOf(this.situation, item.addon) !== undefined) return undefined;
    this.#unresolved ??= unresolvedIn(hasAcceptedFiles(this.situation) ? view.source : undefined, engine().desired);
    return this.#unresolved(ref, item);
  }
}

function findingOf(verdict: Verdict, words: Words): Finding {
  const effect = EFFECTS[verdict.effect];
  return {
    ...words,
    rule: verdict.rule,
    effect,
    ...(effect === "wait" && !isConfirmable(verdict) && { isFirm: true }),
  };
}

/** A deletion can wait for hundreds of add-ons. Of the findings that differ only in their words, this keeps the most urgent. */
function withoutRepeats(findings: readonly Finding[]): readonly Finding[] {
  const seen = new Set<string>();
  return findings
    .toSorted((a, b) => urgencyOf(b) - urgencyOf(a))
    .filter(({ rule, effect, isFirm = false }) => {
      const id = `${rule} ${effect} ${isFirm}`;
      // A confirmation cannot end a firm finding, so the same cause must not be offered beside it.
      const isNew = !seen.has(id) && !seen.has(`${rule} ${effect} true`);
      seen.add(id);
      return isNew;
    });
}

function urgencyOf({ isFirm, isStuck, message }: Finding): number {
  return (isFirm === true && message !== "" ? 4 : 0) + (isStuck === true ? 2 : 0) + (message === "" ? 0 : 1);
}
