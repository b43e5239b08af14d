import type { DesiredObject } from "../desired.ts";
import type { LiveRecord } from "../live/record.ts";
import { desired, desiredSet, live, type PruneContext, saying, verdictsAfter } from "../samples.case.ts";

export const other: DesiredObject = desired({ name: "other" });

/** The verdicts after ConfigMap `a` was removed while the files in `broken` were unreadable, or the directory was empty. */
export function leftBeside(broken: readonly string[], isEmpty = false, now?: number): PruneContext["verdictOf"] {
  const sets = [
    desiredSet([desired({ name: "a" }), other]),
    ...(isEmpty ? [desiredSet([], { broken })] : []),
    desiredSet([other], { broken }),
  ];
  return verdictsAfter(
    sets.map((set) => [set, 0]),
    now,
  );
}

/**
 * A test case for one prune rule: the conditions that make the rule match. Cases are listed in rule order. To test that
 * order, the conditions of a case are also combined with those of later cases, so that two rules match one object.
 */
export interface Row {
  readonly row: string;
  readonly filter: string;
  readonly verdict: string;
  readonly isConfirmable?: boolean;
  readonly live?: Partial<LiveRecord>;
  readonly context?: Partial<PruneContext>;
}

export const rows: readonly Row[] = [
  {
    row: "its package is Unmanaged",
    filter: "unmanaged",
    verdict: "release",
    live: { package: "dns" },
    context: { verdictOf: saying({ findings: [{ rule: "unmanaged", effect: "orphan", message: "Unmanaged" }] }) },
  },
  { row: "no class label", filter: "not-of-the-class", verdict: "ignore", live: { classLabels: [] } },
  {
    row: "the same uid is desired",
    filter: "same-object",
    verdict: "ignore",
    context: { isDesiredUid: () => true },
  },
  { row: "already being deleted", filter: "terminating", verdict: "ignore", live: { terminating: [] } },
  {
    row: "another set made it, and this one never applied it",
    filter: "never-ours",
    verdict: "ignore",
    live: { isRestored: false, hasApplyEntry: false, keeper: { manager: "keelson.edge", isOtherSet: true } },
  },
  {
    row: "labels are all that speaks for it",
    filter: "never-ours",
    verdict: "ignore",
    live: { isRestored: false, hasApplyEntry: false, hasLastApplied: false },
  },
  {
    row: "its document is there, unlabelled",
    filter: "mentioned",
    verdict: "keep",
    context: { desired: desiredSet([other], { mentioned: new Set(["ConfigMap/default/a"]) }) },
  },
  {
    row: "behind an unreadable document",
    filter: "behind-a-problem",
    verdict: "keep",
    isConfirmable: true,
    context: { verdictOf: leftBeside(["b.yaml@x"]) },
  },
  {
    row: "since the directory was empty",
    filter: "source-was-empty",
    verdict: "keep",
    isConfirmable: true,
    context: { verdictOf: leftBeside([], true) },
  },
  {
    row: "left a moment ago",
    filter: "just-left",
    verdict: "wait",
    context: { verdictOf: leftBeside([], false, 1_999), now: 1_999 },
  },
  { row: "Keelson's own", filter: "protected", verdict: "release", live: { isKeelsonOwn: true } },
  { row: "prune disabled", filter: "prune-disabled", verdict: "keep", live: { isPruneDisabled: true } },
  { row: "a controller owns it", filter: "controlled", verdict: "keep", live: { hasController: true } },
  {
    row: "another set applies it",
    filter: "kept-by-another",
    verdict: "release",
    live: { keeper: { manager: "keelson.edge", isOtherSet: true } },
  },
  {
    row: "another field manager applies it",
    filter: "kept-by-another",
    verdict: "keep",
    isConfirmable: true,
    live: { keeper: { manager: "flux", isOtherSet: false } },
  },
  { row: "a copy", filter: "not-made-by-us", verdict: "release", live: { isCopy: true } },
  { row: "adopted", filter: "not-made-by-us", verdict: "release", live: { isAdopted: true, package: undefined } },
  {
    row: "labels alone",
    filter: "labels-alone",
    verdict: "ignore",
    live: { isProven: false, hasLastApplied: false, isRestored: false },
  },
  {
    row: "restored from a backup",
    filter: "restored",
    verdict: "keep",
    isConfirmable: true,
    live: { isRestored: true },
  },
  {
    row: "a protection is mistyped",
    filter: "mistyped-protection",
    verdict: "keep",
    isConfirmable: true,
    live: { mistypedMark: "Disabled" },
  },
  {
    row: "it holds what is not ours",
    filter: "holds-others",
    verdict: "keep",
    isConfirmable: true,
    context: {
      obstacles: new Map([["uid-a", { reason: "3 Deployment", isConfirmable: true, isPassing: false, untilMs: 9e9 }]]),
    },
  },
  {
    row: "a claim of a package",
    filter: "package-data",
    verdict: "keep",
    isConfirmable: true,
    live: { package: "dns", ref: { group: "", kind: "PersistentVolumeClaim", namespace: "default", name: "a" } },
  },
  {
    row: "not in the prune list",
    live: { package: undefined },
    filter: "not-in-prune-list",
    verdict: "keep",
    isConfirmable: true,
    context: { isPrunable: () => false },
  },
  {
    row: "left before its kind was pruned",
    live: { package: undefined },
    filter: "left-before",
    verdict: "keep",
    isConfirmable: true,
    context: { isUnlisted: () => true, isInitialSearch: true, verdictOf: saying({}) },
  },
  {
    row: "labels without our proof, last-applied",
    filter: "unproven",
    verdict: "keep",
    isConfirmable: true,
    live: { isProven: false, hasLastApplied: true },
  },
  {
    row: "a package adopted it",
    filter: "adopted",
    verdict: "keep",
    isConfirmable: true,
    live: { isAdopted: true, package: "dns", ref: live({}).ref },
  },
  {
    row: "its successor was rejected",
    filter: "change-incomplete",
    verdict: "keep",
    isConfirmable: true,
    context: {
      verdictOf: saying({
        findings: [{ rule: "change-incomplete", effect: "wait", isStuck: true, message: "b failed" }],
      }),
    },
  },
  {
    row: "a rollout needs it",
    filter: "still-needed",
    verdict: "wait",
    context: {
      obstacles: new Map([["uid-a", { reason: "a rollout", isConfirmable: false, isPassing: true, untilMs: 9e9 }]]),
    },
  },
  {
    row: "what is declared is in it",
    filter: "holds-declared",
    verdict: "wait",
    live: { ref: { group: "", kind: "Namespace", namespace: "", name: "apps" } },
    context: { desired: desiredSet([desired({ namespace: "apps" })]) },
  },
  { row: "paused", filter: "switched-off", verdict: "keep", context: { isOff: true } },
  {
    row: "it asks for a confirmation",
    filter: "prune-confirm",
    verdict: "keep",
    isConfirmable: true,
    live: { confirmationMark: { key: "argocd.argoproj.io/sync-options", value: "Prune=false" } },
  },
];
