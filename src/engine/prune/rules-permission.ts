// Prune rules: may Keelson delete the object now, without a confirmation?

import { holdsData } from "../../kubernetes/object/index.ts";
import { describePause } from "../step.ts";
import type { Batch, PruneFacts, Rule } from "./facts.ts";
import { type Finding, type Found, isBrief, isHolding, isWait } from "./finding.ts";
import type { RuleName } from "./rule-names.ts";

const BY_OTHERS: ReadonlySet<string> = new Set<RuleName>([
  "still-needed",
  "named-by-held",
  "dependency",
  "backend",
  "in-pod-template",
  "holds-kept",
]);

export const PERMISSION_RULES: readonly Rule[] = [
  {
    name: "switched-off",
    doc: ["`--no-prune` is set.", "stays"],
    find: (_, { isOff }) => (isOff ? { effect: "keep", message: "pruning is disabled" } : undefined),
  },
  {
    name: "prune-confirm",
    doc: [
      "It has [`keelson.dev/prune: confirm`](#asking-for-a-confirmation), Flux's `kustomize.toolkit.fluxcd.io/prune: disabled`, or Argo CD's sync option `Prune` or `Delete` with the value `false` or `confirm`.",
      "needs confirmation",
    ],
    find: ({ live: { confirmationMark: mark } }) =>
      mark && { effect: "confirm", message: `it is marked ${mark.key}: ${mark.value}` },
  },
  {
    name: "paused",
    doc: ["The object, its file or its add-on is paused.", "deleted when the pause ends"],
    find: ({ live, file, addon }, { pausedUntil }) => {
      const end = pausedUntil?.(live.ref, file, { addon, digest: undefined });
      return end === undefined
        ? undefined
        : { effect: "block", isStuck: true, message: describePause(end), until: "the pause ends" };
    },
  },
  {
    name: "prune-limit",
    doc: ["More objects than `--prune-limit` (250) would be deleted at once.", "needs confirmation"],
    findAll: overLimit,
  },
  {
    name: "not-confirmed",
    doc: [
      "It was held, and nobody has confirmed it. It stays held even if the reason has ended, for example because you confirmed other objects.",
      "needs confirmation",
    ],
    findAll: notConfirmed,
  },
];

/**
 * Blocks a prune that exceeds `--prune-limit`. Objects whose deletion is only delayed count towards the limit too.
 * Otherwise a large prune could bypass the limit one object at a time, because the `--prune-settle` delay ends at a
 * different moment for each file.
 */
function* overLimit(batch: Batch, { pruneLimit, countOurs }: PruneFacts): Iterable<readonly [string, Found]> {
  if (pruneLimit === undefined) return;
  // Also count objects that are kept only because another object needs them, since they may be deleted at any moment.
  const counts = (finding: Finding): boolean => !isHolding(finding) || BY_OTHERS.has(finding.rule);
  const due = batch.objects.filter(({ live }) => {
    const open = batch.outcomeOf(live.key)?.open ?? [];
    const isWaiting = batch.isBeingRemoved(live.key) && open.every(isWait);
    return !batch.isRequested(live) && (isWaiting || open.every(counts));
  });
  if (due.length === 0) return;
  const allowed = pruneLimit.kind === "count" ? pruneLimit.count : Math.floor((countOurs() * pruneLimit.percent) / 100);
  if (due.length <= allowed) return;
  const message = `${due.length} deletes in one prune are more than --prune-limit allows`;
  for (const { live } of due)
    if (!isBrief(batch.outcomeOf(live.key)?.primary)) yield [live.key, { effect: "confirm", message }];
}

/** Asks for a confirmation that was promised, or that the controller wants, unless another finding asks for one already. */
function* notConfirmed(batch: Batch): Iterable<readonly [string, Found]> {
  const message = "it was held or about to be protected, and no confirmation has listed it";
  for (const { live, reported, findings, isGenerated } of batch.objects) {
    const found = findings.find(({ rule }) => rule === "not-confirmed");
    if ((found === undefined && reported.needsConfirmation !== true) || batch.isRequested(live)) continue;
    if (batch.outcomeOf(live.key)?.open.some(({ effect, rule }) => effect === "confirm" && rule !== "not-confirmed"))
      continue;
    const isLeftOver = holdsData(live.ref) || (isGenerated === true && live.ref.kind === "Secret");
    yield [live.key, { effect: "confirm", message: found?.message ?? message, isLeftOver }];
  }
}
