// The findings of the prune rules about a removed object, and the outcome that follows. Pure.

/** One reason not to delete an object now. An object without findings is deleted. */
export interface Finding {
  /** The name of the rule. */
  readonly rule: string;
  /**
   * - `ignore`: the object does not belong to the set, and is not reported.
   * - `keep`: the object stays unchanged.
   * - `orphan`: the object stays, but Keelson's labels and annotations are removed.
   * - `confirm`: the object is deleted only after a confirmation.
   * - `wait`: the object is deleted when the condition `until` is met.
   */
  readonly effect: "ignore" | "keep" | "orphan" | "confirm" | "wait";
  /** The cause, as a clause. Empty for a brief wait, which is not reported. */
  readonly message: string;
  /** The condition that ends the finding. It completes the sentence "will be deleted when …". */
  readonly until?: string | undefined;
  /** The user's alternative to confirming. */
  readonly remedy?: string | undefined;
  /** Confirming can destroy data beyond the object. */
  readonly isWarning?: boolean | undefined;
  /** The key of the object that causes the finding. The finding ends if that object is deleted too. */
  readonly about?: string | undefined;
  /** Distinguishes findings of the same rule: for example, the other tool, or the workload that needs the object. */
  readonly subject?: string | undefined;
  /** The wait may never end, so the object is reported as held and a user can confirm its deletion. */
  readonly isStuck?: boolean | undefined;
  /** A confirmation cannot override this finding. */
  readonly isFirm?: boolean | undefined;
  /**
   * A confirmation is valid only while the message is unchanged. Set if the message counts other objects that would be
   * deleted too.
   */
  readonly isExact?: boolean | undefined;
  /** See `Kept.isLeftOver`. */
  readonly isLeftOver?: boolean | undefined;
  /** Treat the object as data regardless of its kind. Its deletion is confirmed together with its add-on's volumes. */
  readonly isData?: boolean | undefined;
  /**
   * Set if the object may not really have been removed from the source. `first`: the object has so far been missing only
   * while the source had errors. `late`: the object already counted as removed before this doubt arose.
   */
  readonly doubt?: "first" | "late" | undefined;
  /** The time at which to run the rule again, in monotonic milliseconds. Set if no event reports the end of the finding. */
  readonly untilMs?: number | undefined;
  /** See `Waiting.after`. */
  readonly after?: string | undefined;
}

/** A finding as its rule returns it. */
export type Found = Omit<Finding, "rule">;

/** The result of all rules for one object. */
export interface Outcome {
  /** The findings that no confirmation covers, in rule order. */
  readonly open: readonly Finding[];
  /** The finding that names the object's state in the status and in metrics. Undefined if the object is deleted. */
  readonly primary: Finding | undefined;
}

/**
 * The id under which a confirmation stores a finding. A leftover's finding always uses the effect `confirm` here, so that
 * its id does not change while the object waits to be deleted with its Namespace.
 */
export function idOf({ rule, effect, message, isLeftOver, isExact, subject }: Finding): string {
  return [isLeftOver === true ? "confirm" : effect, rule, (isExact === true ? message : subject) ?? []]
    .flat()
    .join(" ");
}

/** Whether a confirmation can override a finding. */
export function isOverridable({ effect, isFirm }: Finding): boolean {
  return (effect === "confirm" || effect === "wait") && isFirm !== true;
}

/**
 * The id that a confirmation must list to override a finding. A wait that ends without user action has no id, so it cannot
 * be skipped. `prune-limit` and `not-confirmed` have no id, because any confirmation satisfies them.
 */
export function reasonIdOf(finding: Finding): string | undefined {
  const isReason = isOverridable(finding) && isHolding(finding);
  return isReason && finding.rule !== "prune-limit" && finding.rule !== "not-confirmed" ? idOf(finding) : undefined;
}

/** Whether a finding keeps an object indefinitely. False only for a wait that ends without user action. */
export function isHolding({ effect, isStuck }: Found): boolean {
  return effect !== "wait" || isStuck === true;
}

/** Whether a finding is a wait that ends in a moment. */
export function isBrief(finding: Finding | undefined): boolean {
  return finding?.effect === "wait" && finding.message === "";
}

/** Combines an object's findings into its outcome. `findings` must be in rule order. */
export function outcomeOf(findings: readonly Finding[], isConfirmed: (finding: Finding) => boolean): Outcome {
  const all = findings.filter((each) => !(isOverridable(each) && isConfirmed(each)));
  const final = all.findIndex(({ effect }) => effect === "orphan" || effect === "ignore");
  // Drop the findings after an `orphan` or `ignore`, because the object is not deleted anyway. Keep a pause: it forbids any
  // write, including orphaning.
  const isPause = ({ rule }: Finding): boolean => rule === "paused" && all[final]?.effect === "orphan";
  const open = final < 0 ? all : all.filter((each, at) => at <= final || isPause(each));
  return { open, primary: primaryOf(open) };
}

function primaryOf(open: readonly Finding[]): Finding | undefined {
  const [first] = open;
  if (first === undefined || first.doubt === "first") return first;
  // Prefer a finding that is not a wait: reporting a wait would promise a deletion that the other finding prevents.
  const yields = first.doubt === "late" || !isHolding(first);
  const primary =
    (yields ? open.find(({ effect, doubt }) => effect !== "wait" && doubt === undefined) : first) ?? first;
  return primary.effect === "orphan" ? (open.find(({ rule }) => rule === "paused") ?? primary) : primary;
}
