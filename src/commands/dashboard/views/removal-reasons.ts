import { describeItem, type Explanation, sizeOf } from "../../../addons/index.ts";
import { refKey } from "../../../kubernetes/object/index.ts";
import type { RemovalReasonView } from "../api/held-types.ts";
import { shortText } from "./texts.ts";

/**
 * Builds the UI views that explain why objects were not deleted after their removal from the source. Each reason groups its
 * objects by what will happen to them, and each group lists at most `limit` objects. A warning's text is never truncated.
 */
export function reasonViews(
  { reasons }: Explanation,
  limit: number = Number.POSITIVE_INFINITY,
): readonly RemovalReasonView[] {
  return reasons.map(({ cause, outcomes, ...rest }) => ({
    ...rest,
    cause: rest.isWarning ? cause : shortText(cause, 2_000),
    outcomes: outcomes.map(({ items, ...outcome }) => ({
      ...outcome,
      objects: items.slice(0, limit).map((item) => ({
        name: describeItem(item),
        ...("object" in item && { key: refKey(item.object) }),
      })),
      more: sizeOf(items.slice(limit)),
    })),
  }));
}

/** For a confirmation: each object once, below all of its reasons. */
export function oncePerObject(reasons: readonly RemovalReasonView[]): readonly RemovalReasonView[] {
  const entries = reasons.flatMap((reason) =>
    reason.outcomes.flatMap((outcome) => outcome.objects.map((object) => ({ reason, outcome, object }))),
  );
  const merged = [...Map.groupBy(entries, ({ object }) => object.key ?? object.name).values()].flatMap((own) => {
    const shown = own.find(({ outcome }) => outcome.outcome === "stays") ?? own[0];
    return shown === undefined ? [] : { ...shown, cause: own.map(({ reason }) => reason.cause).join("; ") };
  });
  return [...Map.groupBy(merged, ({ cause }) => cause)].map(([cause, own]) => ({
    ...own[0]?.reason,
    isWarning: own.some(({ reason }) => reason.isWarning),
    cause,
    outcomes: [...Map.groupBy(own, ({ outcome }) => outcome.label).values()].flatMap((same) =>
      same[0] === undefined ? [] : { ...same[0].outcome, objects: same.map(({ object }) => object) },
    ),
  }));
}
