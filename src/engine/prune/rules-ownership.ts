// Prune rules: does the removed object belong to Keelson?

import type { PackageRef } from "../../kubernetes/manifest/index.ts";
import { describeRef, groupKindKey, holdsData, refKey, SYSTEM_NAMESPACES } from "../../kubernetes/object/index.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Batch, PruneFacts, Removed, Rule } from "./facts.ts";
import type { Found } from "./finding.ts";

const IGNORE: Found = { effect: "ignore", message: "" };

/**
 * Builds the rule result that marks an object as a leftover, which stays until a user confirms its deletion. Unlike a
 * blocked prune, a leftover does not affect the status phase or the exit code.
 */
export function leftOver(message: string): Found {
  return { effect: "confirm", message, isLeftOver: true };
}

export const OWNERSHIP_RULES: readonly Rule[] = [
  { name: "not-of-the-class", find: ({ live }) => (live.classLabels.length === 0 ? IGNORE : undefined) },
  { name: "same-object", find: ({ live }, { isDesiredUid }) => (isDesiredUid(live.uid) ? IGNORE : undefined) },
  { name: "terminating", find: ({ live }) => (live.terminating === undefined ? undefined : IGNORE) },
  {
    // Ignore objects of other sets. The watches report them too, but being absent from this set's files does not mean that
    // they were removed.
    name: "never-ours",
    find: ({ live: { hasApplyEntry, hasLastApplied, isRestored, keeper, hasController } }, { legacyPrune }) => {
      // Also ignore an object that has a controller owner reference, such as a ControllerRevision. Such an object may have
      // our labels and annotations only because its controller copied them.
      const isListed = isRestored === true || (hasLastApplied && legacyPrune !== "ignore");
      const isOthers = keeper?.isOtherSet === true || hasController || !isListed;
      return !hasApplyEntry && isOthers ? IGNORE : undefined;
    },
  },
  {
    name: "mentioned",
    doc: ["Its document is still there but is skipped, for example because of a mistyped mode label.", "stays"],
    find: ({ live }, { desired }) => {
      const message = "its document is still in the directory, but is skipped: see keelson lint";
      return desired.mentioned.has(live.key) ? { effect: "keep", doubt: "first", message } : undefined;
    },
  },
  {
    name: "protected",
    doc: [
      "It is `default`, `kube-system`, `kube-public`, `kube-node-lease`, or labelled as part of Keelson. Or [Keelson's own account](#keelsons-own-permissions) needs it.",
      "stays (orphaned); needs confirmation if only the account needs it",
    ],
    find: ({ live }) =>
      live.hasApplyEntry && isProtected(live) ? { effect: "orphan", message: "it must never be deleted" } : undefined,
  },
  {
    name: "protected",
    findAll: (_, { needs = [] }) =>
      needs.flatMap((need) =>
        need.kind === "access" ? [[need.by, { effect: "confirm", message: need.loss, isWarning: true }] as const] : [],
      ),
  },
  {
    name: "prune-disabled",
    doc: ["It has the annotation `keelson.dev/prune: disabled` or `helm.sh/resource-policy: keep`.", "stays"],
    find: ({ live }) =>
      live.isPruneDisabled
        ? { effect: "keep", message: "annotation keelson.dev/prune: disabled, or helm.sh/resource-policy: keep" }
        : undefined,
  },
  {
    name: "controlled",
    doc: ["It has a controller owner reference.", "stays"],
    find: ({ live }) => (live.hasController ? { effect: "keep", message: "a controller owns it" } : undefined),
  },
  {
    name: "kept-by-another",
    doc: [
      "Another Keelson set applies it, or another tool uses server-side apply on it. A manager that owns only metadata, a `caBundle` or a subresource does not count.",
      "stays (orphaned) for a set; needs confirmation for a tool",
    ],
    find: ({ live: { keeper, hasApplyEntry } }) => {
      if (keeper?.isOtherSet === true) return { effect: "orphan", message: `${keeper.manager} manages it` };
      if (keeper === undefined || !hasApplyEntry) return undefined;
      const { manager: subject } = keeper;
      return { effect: "confirm", message: `${subject} also applies it and may own it now`, subject };
    },
  },
  {
    name: "not-made-by-us",
    doc: [
      "It is a copy restored under another name, or it existed before a plain file declared it.",
      "stays (orphaned)",
    ],
    find: ({ live: { isCopy, isAdopted, hasApplyEntry, package: of } }) =>
      hasApplyEntry && (isCopy || (isAdopted && of === undefined))
        ? { effect: "orphan", message: isCopy ? "it is a copy" : "it existed before the add-on" }
        : undefined,
  },
  {
    name: "labels-alone",
    find: ({ live }) => (live.isProven || live.hasLastApplied || live.isRestored ? undefined : IGNORE),
  },
  {
    name: "restored",
    doc: [
      "It has Keelson's annotation but not its managedFields entry, as after a restore from a backup.",
      "needs confirmation (leftover)",
    ],
    find: ({ live }) =>
      live.isRestored === true
        ? leftOver("it was restored without managedFields, so it may belong to another Keelson set")
        : undefined,
  },
  {
    name: "mistyped-protection",
    doc: [
      "It has an unknown `keelson.dev/*` key or value, a near miss, or one of these annotations as a label.",
      "needs confirmation",
    ],
    find: ({ live: { mistypedMark } }) =>
      mistypedMark === undefined
        ? undefined
        : { effect: "confirm", message: `its prune protection may be mistyped: ${mistypedMark}` },
  },
  {
    name: "holds-others",
    doc: [
      "It is a Namespace or CRD that contains objects of others, an `EnsureExists` object, a PersistentVolumeClaim, or custom resources with finalizers. Objects that Keelson's own objects own or owned do not count. The rule also matches if a check of the cluster fails.",
      "deleted when a later check finds nothing (held); it runs about every ten minutes",
    ],
    find: ({ live }, { obstacles }) => {
      const obstacle = obstacles?.get(live.uid);
      if (obstacle?.isConfirmable !== true) return undefined;
      const { reason: message, isPassing, untilMs } = obstacle;
      const held = { effect: "wait", isStuck: true, isExact: true, isWarning: true } as const;
      const until = `a later check finds nothing${isPassing ? "" : " (it runs about every ten minutes)"}`;
      return { ...held, message, until, untilMs: isPassing ? untilMs : undefined };
    },
  },
  {
    name: "package-data",
    doc: [
      "It is a package's CRD, Namespace, PersistentVolume, claim or [Secret with data](#secrets).",
      "needs confirmation (leftover)",
    ],
    find: ({ live: { ref, package: of } }) =>
      of !== undefined && holdsData(ref)
        ? leftOver(`a ${ref.kind} of package ${of} is deleted only after confirmation`)
        : undefined,
  },
  {
    name: "not-in-prune-list",
    doc: [
      "Its kind is not in the [prune list](configuration.md#prune-lists). Packages ignore the default list, but follow one that you set.",
      "needs confirmation (leftover)",
    ],
    find: (object, { isPrunable, isListExplicit }) =>
      isPrunable(object.live.ref) || (object.live.package !== undefined && isListExplicit !== true)
        ? undefined
        : forItsKind(object, `${groupKindKey(object.live.ref)} is not in the prune list`),
  },
  {
    name: "left-before",
    doc: ["It was removed before `--prune-all-kinds` was set.", "needs confirmation (leftover)"],
    find: (object, { isUnlisted, isPrunable, isInitialSearch }) => {
      const { ref, package: of } = object.live;
      const isLeftOver = object.reported.isLeftOver ?? isInitialSearch;
      return of === undefined && isLeftOver && isPrunable(ref) && isUnlisted?.(ref) === true
        ? forItsKind(object, "it was removed before --prune-all-kinds was set")
        : undefined;
    },
  },
  {
    name: "unproven",
    doc: [
      "Another addon manager applied it. `--legacy-prune=auto` prunes such objects, and `ignore` hides them.",
      "needs confirmation (leftover)",
    ],
    find: ({ live }, { legacyPrune }) => {
      if (live.isProven || legacyPrune === "auto") return undefined;
      const message = "carries the labels but was not applied by Keelson: it may belong to another addon manager";
      return { effect: "confirm", message };
    },
  },
  {
    // Ask for a confirmation: silently orphaning an adopted object would leave half an add-on running.
    name: "adopted",
    doc: [
      "It existed before its package adopted it. If the package was removed, this applies to all of its objects.",
      "needs confirmation",
    ],
    find: ({ live: { isAdopted, package: of } }) =>
      isAdopted && of !== undefined
        ? { effect: "confirm", message: `it existed before package ${of} adopted it` }
        : undefined,
  },
  { name: "adopted", findAll: besideAdopted },
  {
    name: "relocated",
    doc: [
      "A package declares an object of its kind and name without a namespace, and the package's namespace is another one. Or its package has moved to another namespace: then this applies to all of the old objects.",
      "needs confirmation",
    ],
    findAll: relocated,
  },
];

function isProtected({ isKeelsonOwn, ref }: LiveRecord): boolean {
  return isKeelsonOwn || (ref.kind === "Namespace" && ref.group === "" && SYSTEM_NAMESPACES.has(ref.name));
}

/**
 * The rule result for an object whose kind is not pruned. The object stays until a user confirms its deletion, unless it is
 * deleted together with another object.
 */
function forItsKind({ takenBy }: Removed, message: string): Found | undefined {
  if (takenBy === undefined) return leftOver(message);
  if (takenBy.isDue) return undefined;
  return { effect: "wait", isStuck: true, isLeftOver: true, message, until: `${describeRef(takenBy.ref)} is deleted` };
}

function* besideAdopted(batch: Batch): Iterable<readonly [string, Found]> {
  const adopting = new Set<string | undefined>();
  for (const { live, isAddonPresent } of batch.objects) {
    if (!live.isAdopted || isAddonPresent === true || !batch.mayGo(live.key)) continue;
    if (batch.outcomeOf(live.key)?.open.some(({ rule }) => rule === "adopted")) adopting.add(live.package);
  }
  if (adopting.size === 0) return;
  for (const { live } of batch.objects) {
    if (!adopting.has(live.package) || live.isAdopted) continue;
    const message = `package ${live.package} adopted objects that existed before it: confirm, or restore it with mode: Unmanaged to keep them all`;
    yield [live.key, { effect: "confirm", message }];
  }
}

/**
 * Blocks the deletion of an add-on's old objects if the add-on moves to another namespace, for example because the default
 * namespace changed. A user must confirm the move, because the add-on's volumes would stay behind.
 */
function* relocated(batch: Batch, facts: PruneFacts): Iterable<readonly [string, Found]> {
  const successorOf = successorsIn(facts);
  if (successorOf === undefined) return;
  const objects = batch.objects.map(({ live }) => live).filter(({ key }) => batch.mayGo(key));
  const moves = new Map<string, { readonly of: PackageRef; readonly from: string }>();
  for (const live of objects) {
    const of = successorOf(live);
    if (of !== undefined && live.package !== undefined) moves.set(of.name, { of, from: live.ref.namespace });
  }
  for (const live of objects) {
    // If a package has moved to another namespace, block the deletion of all its old objects. Do not require a new object
    // with the same name: some names contain the namespace, and so change with the move.
    const move = moves.get(live.package ?? "");
    const of = move?.of ?? successorOf(live);
    if (of === undefined) continue;
    const message =
      move === undefined
        ? `package ${of.name} has an object of the same kind and name in namespace ${of.namespace}: if that is meant to be this object, set the descriptor's namespace to ${live.ref.namespace}; if it is unrelated, confirm the deletion`
        : `package ${of.name} has moved to the namespace ${of.namespace}: set the descriptor's namespace to ${move.from}, or confirm the move`;
    yield [live.key, { effect: "confirm", message }];
  }
}

/**
 * Returns a function that finds the package that a removed object may have moved to. A package matches if it declares an
 * object with the same kind and name in the package's own namespace. Returns undefined if no package could ever match.
 */
function successorsIn({ desired }: PruneFacts): ((live: LiveRecord) => PackageRef | undefined) | undefined {
  const found = new Map<string, PackageRef>();
  for (const { ref, manifest } of desired.objects.values()) {
    const of = manifest.package;
    if (of?.namespace !== ref.namespace) continue;
    found.set(refKey({ ...ref, namespace: of.name }), of);
    if (manifest.namespace === undefined) found.set(refKey({ ...ref, namespace: "" }), of);
  }
  if (found.size === 0) return undefined;
  return (live) => found.get(refKey({ ...live.ref, namespace: live.package ?? "" }));
}
