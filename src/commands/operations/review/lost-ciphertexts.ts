// Hides the new text of the add-ons that lose a ciphertext. Its value may be anywhere in that text, under any key and in any
// encoding, and a review has no key to find it with. Pure.
import type { HeldReport } from "../../../addons/index.ts";
import { summaryOf } from "../apply/pass-report.ts";
import type { StepReport } from "../reports.ts";
import type { Outcome } from "./outcome.ts";
import { addonOfPath, type Revision, type Sides } from "./side.ts";

const WHY = "an encrypted value was removed, and the new text may have it in clear text";
/** These steps name only what the base has. */
const REMOVALS: ReadonlySet<StepReport["action"]> = new Set(["delete", "release", "hold", "keep"]);

interface Entry {
  readonly addon?: string;
  readonly file?: string;
}

/**
 * Keeps of such add-ons only the deletions, the names of the objects that change, and the places of errors.
 *
 * @param lossy the result of {@link filesWithLoss}
 */
export function withoutNewText(outcome: Outcome, sides: Sides, lossy: readonly string[]): Outcome {
  const losers = new Set(lossy.map((file) => addonOfPath(sides, file)));
  if (losers.size === 0) return outcome;
  // The value of an override, or of an add-on that is gone, may have moved to any add-on.
  const isAny = [...losers].some((name) => name === undefined || !sides.head.addons.has(name));
  const addonOf = ({ addon, file }: Entry): string | undefined => addon ?? (file && addonOfPath(sides, file));
  const isHidden = (entry: Entry): boolean => isAny || addonOf(entry) === undefined || losers.has(addonOf(entry));
  const hasNewText = (step: StepReport): boolean => isHidden(step) && !REMOVALS.has(step.action);
  const { conditional, notCompared, held, omitted, packages, warnings, problems } = outcome;
  const unlisted = [
    ...outcome.steps.filter(hasNewText),
    ...[...conditional, ...notCompared, ...omitted, ...problems, ...(warnings ?? [])].filter(isHidden),
  ];
  if (unlisted.length === 0) return outcome;
  const steps = outcome.steps.flatMap((step) => (isHidden(step) ? withoutText(step) : step));
  const { unchanged: _, ...summary } = summaryOf(steps, {});
  return {
    ...outcome,
    steps,
    summary,
    held: withoutReasons(held, isHidden),
    problems: problems.map(({ rejected, ...each }) =>
      isHidden(each)
        ? { ...each, message: `it has an error, which is not shown: ${WHY}. To see it, run keelson lint` }
        : { ...each, ...(rejected && { rejected }) },
    ),
    conditional: conditional.filter((each) => !isHidden(each)),
    omitted: omitted.filter((each) => !isHidden(each)),
    ...(packages && { packages: packages.filter(({ name }) => !isHidden({ addon: name })) }),
    ...(warnings && { warnings: warnings.filter((each) => !isHidden(each)) }),
    assumed: [],
    notCompared: [
      ...notCompared.filter((each) => !isHidden(each)),
      ...[...new Set(unlisted.map(addonOf))].map((addon) => ({
        ...(addon !== undefined && { addon }),
        cause: "encrypted" as const,
        message: `new objects, values and warnings are not shown: ${WHY}. Read the changed files, and replace any secret that was pushed`,
      })),
    ],
  };
}

/** The files of the base with a key that they no longer encrypt, unless its ciphertext has only moved. */
export function filesWithLoss(base: Revision, head: Revision): readonly string[] {
  const kept = new Set([...head.encrypted.values()].flat().map(({ ciphertext }) => ciphertext));
  return [...base.encrypted].flatMap(([file, values]) => {
    const after = head.encrypted.get(file) ?? [];
    // The items of a list, and the documents of a file, share their keys.
    const hasFewer = (key: string): boolean =>
      after.filter((each) => each.key === key).length < values.filter((each) => each.key === key).length;
    return values.some(({ key, ciphertext }) => !kept.has(ciphertext) && hasFewer(key)) ? file : [];
  });
}

/** Keeps a step only if the base has its object too. */
function withoutText({
  action,
  addon,
  object,
  restarts,
  recreates,
  takes,
  deletesClaims,
}: StepReport): readonly StepReport[] {
  if (action !== "apply" && !REMOVALS.has(action)) return [];
  const reason = action === "apply" ? "changed" : "removed from the source";
  const effects = {
    ...(restarts && { restarts }),
    ...(recreates && { recreates }),
    ...(takes && { takes }),
    ...(deletesClaims && { deletesClaims }),
  };
  return [{ action, ...(addon !== undefined && { addon }), object, reason, diff: [], ...effects }];
}

/** The reason to hold a deletion may quote the object that replaces it. */
function withoutReasons(held: HeldReport, isHidden: (entry: Entry) => boolean): HeldReport {
  const { objects, more, waiting, changes, findings } = held;
  const reason = `its reason is not shown: ${WHY}`;
  const hidden = <T extends Entry>(each: T): T => (isHidden(each) && "reason" in each ? { ...each, reason } : each);
  const own = new Set(
    [...objects, ...(more ?? []), ...(waiting ?? [])].filter(isHidden).flatMap((each) => each.findings ?? []),
  );
  return {
    objects: objects.map(hidden),
    ...(more && { more: more.map(hidden) }),
    ...(waiting && { waiting: waiting.map(hidden) }),
    ...(changes && { changes: changes.map(hidden) }),
    ...(findings && {
      findings: findings.map((each, at) =>
        own.has(at) ? { rule: each.rule, effect: each.effect, message: reason } : each,
      ),
    }),
  };
}
