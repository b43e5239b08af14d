// Explains why an object that was removed from the source is not deleted yet, what will happen to it, and what the user can
// do. Plans, the status, Events and the dashboard all use this module. Pure.
import { type Finding, reasonIdOf } from "../../engine/index.ts";
import { describeRef, groupKindKey, holdsData, refKey } from "../../kubernetes/object/index.ts";
import type { HeldFinding, HeldGroup, HeldObject, HeldReport } from "./entries.ts";

/** An object that was removed from the source but still exists, or a group of such objects that the report only counts. */
export type HeldItem = HeldObject | HeldGroup;

/**
 * What happens to an object that was removed from the source: it stays, its deletion needs confirmation, or it is deleted
 * once a condition is met.
 */
export type RemovalOutcome = "stays" | "confirm" | "delete";

/** Objects that are not deleted yet for the same reason, and that have the same `outcome`. */
export interface ExplainedOutcome {
  readonly outcome: RemovalOutcome;
  /** `Stays`, `Stays at least until …`, `Needs your confirmation` or `Will be deleted when …`. */
  readonly label: string;
  /** The objects, sorted with CRDs, Namespaces and volumes first. */
  readonly items: readonly HeldItem[];
}

/** One reason not to delete, with the objects that it applies to. An object with several reasons is listed under each. */
export interface ExplainedReason {
  readonly cause: string;
  readonly remedy?: string;
  /** True if confirming the deletion can destroy more than the listed objects. */
  readonly isWarning: boolean;
  readonly outcomes: readonly ExplainedOutcome[];
}

/**
 * Why objects that were removed from the source are not deleted. Show `warnings` before `reasons`, and never shorten a
 * warning.
 */
export interface Explanation {
  /** Warnings about the data that is lost if the listed CRDs, Namespaces and volumes are deleted. */
  readonly warnings: readonly string[];
  /** Sorted with warnings first, then the reasons for objects whose deletion can lose data (see `isData`). */
  readonly reasons: readonly ExplainedReason[];
}

/** The data-loss warning to show before an object is deleted, by kind. */
export const DATA_WARNINGS: ReadonlyMap<string, string> = new Map([
  ["Namespace", "Deleting a Namespace deletes everything in it."],
  ["CustomResourceDefinition", "Deleting a CRD deletes all of its custom resources."],
  ["PersistentVolumeClaim", "Deleting a PersistentVolumeClaim may delete its volume and data."],
  ["PersistentVolume", "Deleting a PersistentVolume may delete its data."],
]);

const PASSWORD_WARNING = ["Secret", "Deleting a Secret may lose a password or key that other data needs."] as const;
const ORDER: readonly RemovalOutcome[] = ["confirm", "delete", "stays"];

/** Converts a finding (a prune rule's reason not to delete an object) to the form that is stored in the status. */
export function heldFinding(finding: Finding): HeldFinding {
  const { rule, effect, message, until, remedy, isWarning, isLeftOver, doubt, about } = finding;
  const id = reasonIdOf(finding);
  return {
    rule,
    effect: effect === "ignore" ? "keep" : effect === "delay" || effect === "block" ? "wait" : effect,
    message: effect === "ignore" ? "Keelson's server-side apply does not own its mode label" : message,
    ...(until !== undefined && { until }),
    ...(remedy !== undefined && { remedy }),
    ...(isWarning === true && { warning: true }),
    ...(isLeftOver === true && { leftOver: true }),
    ...(doubt === "first" && { hidden: true }),
    ...(about !== undefined && { about }),
    ...(id !== undefined && { id }),
  };
}

/**
 * Explains why objects that were removed from the source are not deleted yet. `held` may be part of a report, such as the
 * objects of one add-on.
 */
export function explainRemovals(held: Pick<HeldReport, "objects" | "more" | "waiting" | "findings">): Explanation {
  const { objects, more = [], waiting = [], findings: table = [] } = held;
  const listed = new Set(objects.filter(({ confirmable }) => confirmable).map(({ object }) => refKey(object)));
  const reasons = new Map<string, { readonly first: HeldFinding; readonly byLabel: Map<string, Listed> }>();
  const kinds = new Set<string>();
  for (const item of [...objects, ...more, ...waiting].sort((a, b) => Number(isData(b)) - Number(isData(a)))) {
    const all = item.findings?.flatMap((at) => table[at] ?? []) ?? [];
    const { outcome, label, findings } = judge(all, canConfirm(item), listed);
    if ("object" in item && isData(item) && outcome !== "stays") kinds.add(item.object.kind);
    for (const finding of findings) {
      const reason = reasons.get(finding.message) ?? { first: finding, byLabel: new Map<string, Listed>() };
      const group = reason.byLabel.get(label) ?? { outcome, label, items: [] };
      if (group.items.at(-1) !== item) group.items.push(item);
      reasons.set(finding.message, reason);
      reason.byLabel.set(label, group);
    }
  }
  const explained = [...reasons.values()].map(({ first: { message, remedy, warning }, byLabel }) => {
    const outcomes = [...byLabel.values()].sort((a, b) => ORDER.indexOf(a.outcome) - ORDER.indexOf(b.outcome));
    return { cause: message, ...(remedy !== undefined && { remedy }), isWarning: warning === true, outcomes };
  });
  return {
    warnings: [...DATA_WARNINGS, PASSWORD_WARNING].flatMap(([kind, warning]) => (kinds.has(kind) ? warning : [])),
    reasons: explained.sort((a, b) => rankOf(a) - rankOf(b)),
  };
}

/**
 * Explains why one object is not deleted yet. For example, `label` is `Needs your confirmation` and `cause` is
 * `its prune protection may be mistyped: …`.
 */
export function explainRemoval(of: { readonly findings?: readonly Finding[]; readonly isConfirmable?: boolean }): {
  readonly outcome: RemovalOutcome;
  readonly label: string;
  readonly cause: string;
} {
  const { findings = [], isConfirmable: confirmable = false } = of;
  const all = findings.map(heldFinding);
  const { outcome, label, findings: shown } = judge(all, confirmable, new Set());
  const inOrder = shown.toSorted((a, b) => Number(b.warning === true) - Number(a.warning === true));
  return { outcome, label, cause: [...new Set(inOrder.map(({ message }) => message))].join("; ") };
}

interface Listed extends ExplainedOutcome {
  readonly items: HeldItem[];
}

/**
 * Decides whether an object stays, needs confirmation or will be deleted, and which reasons to show. `listed` has the keys
 * of all objects that would be deleted by the same confirmation.
 */
function judge(all: readonly HeldFinding[], isConfirmable: boolean, listed: ReadonlySet<string>) {
  const staying = all.filter(({ effect }) => effect === "keep" || effect === "orphan");
  if (staying.length > 0) {
    // Show only the reasons that rule out the deletion, and any warning that the source may still declare the object.
    const findings = all.filter((each) => each.hidden || staying.includes(each));
    const label = staying.every(({ until }) => until) ? `Stays at least until ${staying[0]?.until}` : "Stays";
    return { outcome: "stays" as const, label, findings };
  }
  // If an error in the source may be hiding the object's manifest, omit the reasons that describe the object as a leftover:
  // it may not have been removed at all.
  const isHidden = all.some(({ hidden }) => hidden);
  const own = all.filter(({ about = "", leftOver }) => !listed.has(about) && !(isHidden && leftOver));
  const findings = own.length > 0 ? own : all;
  const conditions = [...new Set(all.flatMap(({ until }) => until ?? []))].join(" and ");
  if (all.some(({ effect }) => effect === "confirm")) {
    // If a confirmation would be refused now, say what has to happen first.
    const first = isConfirmable || conditions === "" ? "" : ` after ${conditions}`;
    return { outcome: "confirm" as const, label: `Needs your confirmation${first}`, findings };
  }
  const label =
    conditions === ""
      ? "Held until you confirm it or its cause ends"
      : `Will be deleted when ${conditions}${isConfirmable ? ", or if you confirm" : ""}`;
  return { outcome: "delete" as const, label, findings };
}

function rankOf({ isWarning, outcomes }: ExplainedReason): number {
  if (isWarning) return 0;
  if (outcomes.some(({ outcome, items }) => outcome !== "stays" && items.some(isData))) return 1;
  return 2 + ORDER.indexOf(outcomes[0]?.outcome ?? "stays");
}

/** Whether a user can confirm the item's deletion. */
export function canConfirm(item: HeldItem): boolean {
  return !("object" in item) || item.confirmable;
}

/** Whether the item is a CRD, Namespace, volume or generated password Secret, and a user can confirm its deletion. */
export function isData(item: HeldItem): boolean {
  return "object" in item && item.confirmable && (holdsData(item.object) || item.password === true);
}

/** The total number of objects in these items. A group adds its `count`. */
export function sizeOf(items: readonly HeldItem[]): number {
  return items.reduce((sum, item) => sum + ("count" in item ? item.count : 1), 0);
}

/** Formats an object as `ConfigMap kube-system/coredns`, and a group as `120 more ConfigMap of dns`. */
export function describeItem(item: HeldItem): string {
  if ("object" in item) return describeRef(item.object);
  return `${item.count} more ${groupKindKey(item)}${item.addon === undefined ? "" : ` of ${item.addon}`}`;
}

/** Summarizes the items, for example as `ConfigMap a/b and 3 other objects`. */
export function describeItems(items: readonly HeldItem[]): string {
  const [first] = items;
  const total = sizeOf(items);
  if (first === undefined || !("object" in first)) return `${total} object${total === 1 ? "" : "s"}`;
  return describeRef(first.object) + (total === 1 ? "" : ` and ${total - 1} other object${total === 2 ? "" : "s"}`);
}
