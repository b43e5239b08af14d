// Turns the core's verdicts into the engine's findings. The rule and the effect are the verdict's; only the wording is added.
import type { Finding, Inventory } from "../../../engine/index.ts";
import { type ObjectRef, refKey } from "../../../object/index.ts";
import {
  type Effect,
  hasAcceptedFiles,
  isConfirmable,
  pinOf,
  type Situation,
  Survey,
  type Verdict,
  verdictsOn,
} from "../decide/index.ts";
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

/** The findings for one situation. */
export class Findings {
  readonly situation: Situation;
  readonly #ports: RemovalsPorts;
  readonly #reported: Pick<Inventory, "of">;
  readonly #survey: Survey;
  readonly #wording: Wording;
  #unresolved: UnresolvedOf | undefined;

  /** @param reported since when the engine has missed each object, and whether it has reported it. Only words depend on it. */
  constructor(ports: RemovalsPorts, reported: Pick<Inventory, "of">) {
    this.situation = ports.view.situation;
    this.#ports = ports;
    this.#reported = reported;
    this.#survey = new Survey(this.situation);
    this.#wording = new Wording(ports, this.#survey);
  }

  /** The life cycle's reasons not to delete the object with this key of the engine. */
  of(engineKey: string): readonly Finding[] {
    const { view } = this.#ports;
    const key = view.keyOf(engineKey);
    const { sinceMs, isRemoved } = this.#reported.of(engineKey);
    const item = this.situation.state.inventory.get(key);
    // Without its record, nothing shows that the object was removed.
    if (item === undefined && (view.damage !== undefined || (!view.isLoaded && view.error !== undefined)))
      return [{ rule: "taking-over", effect: "ignore", message: "" }];
    const isMember = item !== undefined && item.removal === undefined;
    const subject = { key, item, sinceMs, doubt: isRemoved === true && !isMember ? "late" : "first" } as const;
    const findings = verdictsOn(this.#survey, key).map((each) => findingOf(each, this.#wording.of(each, subject)));
    // The verdicts are about the state, so the engine must have followed it.
    if (!view.isLoaded || !view.isDeclared)
      findings.push({
        ...this.#wording.brief(),
        rule: "just-left",
        effect: "wait",
        isFirm: true,
        doubt: subject.doubt,
      });
    return withoutRepeats(findings);
  }

  /** See `RemovalEvidence.protectedBy`. */
  unresolved(ref: ObjectRef): string | undefined {
    const { view, engine } = this.#ports;
    const item = this.situation.state.inventory.get(view.keyOf(refKey(ref)));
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
