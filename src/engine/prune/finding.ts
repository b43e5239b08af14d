// What the prune rules report about a removed object (findings), and how the findings combine into an outcome. Pure.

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
  /** The cause, worded as a clause for use in messages. Empty for a brief wait, which is not reported. */
  readonly message: string;
  /** The condition that ends the finding. It completes the sentence "will be deleted when …". */
  readonly until?: string | undefined;
  /** What the user can do instead of confirming the deletion. */
  readonly remedy?: string | undefined;
  /** Confirming the deletion can destroy more data than the object itself. */
  readonly isWarning?: boolean | undefined;
  /** The key of another object that causes this finding. The finding no longer applies if that object is deleted too. */
  readonly about?: string | undefined;
  /** Distinguishes findings of the same rule: for example, the other tool, or the workload that needs the object. */
  readonly subject?: string | undefined;
  /** The wait may never end, so the prune is reported as held, and a user can confirm the deletion. */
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
   * Set if it is uncertain whether the object was really removed from the source. `first`: the source has had errors ever
   * since the object went missing. `late`: the object already counted as removed before the doubt arose.
   */
  readonly doubt?: "first" | "late" | undefined;
  /** The time at which to run the rule again, in monotonic milliseconds. Set if no event reports the end of the finding. */
  readonly untilMs?: number | undefined;
  /** See `Waiting.after`. */
  readonly after?: string | undefined;
}

/** A finding as a rule returns it, before the rule's name is added. */
export type Found = Omit<Finding, "rule">;

/** The result of all rules for one object. */
export interface Outcome {
  /** The findings that no confirmation overrides, in rule order. */
  readonly open: readonly Finding[];
  /** The finding that the status and the metrics report for the object. Undefined if the object is to be deleted now. */
  readonly primary: Finding | undefined;
}

/**
 * The id under which a confirmation stores a finding. For a leftover, the id always contains the effect `confirm`. This
 * keeps the id stable if the effect changes to `wait`, which happens while the object waits to be deleted with its
 * Namespace.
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

/** Whether a finding blocks the deletion indefinitely. False only for a wait that ends without user action. */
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
  // Drop the findings that follow an `orphan` or `ignore` finding, because the object is not deleted anyway. Keep a
  // `paused` finding, because a pause also forbids orphaning.
  const isPause = ({ rule }: Finding): boolean => rule === "paused" && all[final]?.effect === "orphan";
  const open = final < 0 ? all : all.filter((each, at) => at <= final || isPause(each));
  return { open, primary: primaryOf(open) };
}

function primaryOf(open: readonly Finding[]): Finding | undefined {
  const [first] = open;
  if (first === undefined || first.doubt === "first") return first;
  // Prefer a finding that is not a wait. A wait would tell the user that the object will be deleted, although the other
  // finding prevents that.
  const yields = first.doubt === "late" || !isHolding(first);
  const primary =
    (yields ? open.find(({ effect, doubt }) => effect !== "wait" && doubt === undefined) : first) ?? first;
  return primary.effect === "orphan" ? (open.find(({ rule }) => rule === "paused") ?? primary) : primary;
}
