// Turns the findings of the prune rules into outcome, cause and remedy. Plans, the status, Events and the dashboard all use it. Pure.
import { type Finding, reasonIdOf } from "../../../engine/index.ts";
import { describeRef, groupKindKey, holdsData, refKey } from "../../../object/index.ts";
import type { HeldFinding, HeldGroup, HeldObject, HeldReport } from "./status-reports.ts";

/** A removed object, or a group of removed objects for which the report has only a count. */
export type HeldItem = HeldObject | HeldGroup;

/** What happens to a removed object: it stays, its deletion needs confirmation, or it is deleted once a condition is met. */
export type RemovalOutcome = "stays" | "confirm" | "delete";

/** The objects that share both a reason and an outcome. */
export interface ExplainedOutcome {
  readonly outcome: RemovalOutcome;
  /** `Stays`, `Needs your confirmation` or `Will be deleted when …`. */
  readonly label: string;
  /** The objects, sorted with CRDs, Namespaces and volumes first. */
  readonly items: readonly HeldItem[];
}

/** One reason, with the objects that it applies to. An object with several reasons is listed under each. */
export interface ExplainedReason {
  readonly cause: string;
  readonly remedy?: string;
  /** True if confirming the deletion can destroy more than the listed objects. */
  readonly isWarning: boolean;
  readonly outcomes: readonly ExplainedOutcome[];
}

/** Why removed objects are not deleted. Show `warnings` before `reasons`, and never shorten a warning. */
export interface Explanation {
  /** Warnings about the data that is lost if the listed CRDs, Namespaces and volumes are deleted. */
  readonly warnings: readonly string[];
  /** Sorted with warnings first, then reasons that concern objects with data. */
  readonly reasons: readonly ExplainedReason[];
}

/** The data-loss warning to show before an object is deleted, by kind. */
export const DATA_WARNINGS: ReadonlyMap<string, string> = new Map([
  ["Namespace", "Deleting a Namespace deletes everything in it."],
  ["CustomResourceDefinition", "Deleting a CRD deletes all of its custom resources."],
  ["PersistentVolumeClaim", "Deleting a PersistentVolumeClaim may delete its volume and data."],
  ["PersistentVolume", "Deleting a PersistentVolume may delete its data."],
]);

const PASSWORD_WARNING = ["Secret", "Deleting a generated password may make a remaining volume unreadable."] as const;
const ORDER: readonly RemovalOutcome[] = ["confirm", "delete", "stays"];

/** Converts a prune rule's finding to the form that is stored in the status. */
export function heldFinding(finding: Finding): HeldFinding {
  const { rule, effect, message, until, remedy, isWarning, isLeftOver, doubt, about } = finding;
  const id = reasonIdOf(finding);
  return {
    rule,
    effect: effect === "ignore" ? "keep" : effect,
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

/** Explains why removed objects are not deleted yet. `held` may be a subset, such as the objects of one add-on. */
export function explainRemovals(held: Pick<HeldReport, "objects" | "more" | "waiting" | "findings">): Explanation {
  const { objects, more = [], waiting = [], findings: table = [] } = held;
  const listed = new Set(objects.filter(({ confirmable }) => confirmable).map(({ object }) => refKey(object)));
  const reasons = new Map<string, { readonly first: HeldFinding; readonly byLabel: Map<string, Listed> }>();
  const kinds = new Set<string>();
  for (const item of [...objects, ...more, ...waiting].sort((a, b) => Number(isData(b)) - Number(isData(a)))) {
    const all = item.findings?.flatMap((at) => table[at] ?? []) ?? [];
    const { outcome, label, findings } = judge(all.length > 0 ? all : [legacyFinding(item)], canConfirm(item), listed);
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

/** Explains one object, as a clause: `needs your confirmation: its prune protection may be mistyped: …`. */
export function explainRemoval(of: {
  readonly findings?: readonly Finding[];
  readonly reason?: string | undefined;
  readonly isConfirmable?: boolean;
}): { readonly outcome: RemovalOutcome; readonly label: string; readonly cause: string } {
  const { findings = [], reason = "", isConfirmable: confirmable = false } = of;
  const all = findings.length > 0 ? findings.map(heldFinding) : [legacyFinding({ reason, confirmable })];
  const { outcome, label, findings: shown } = judge(all, confirmable, new Set());
  const inOrder = shown.toSorted((a, b) => Number(b.warning === true) - Number(a.warning === true));
  return { outcome, label, cause: [...new Set(inOrder.map(({ message }) => message))].join("; ") };
}

interface Listed extends ExplainedOutcome {
  readonly items: HeldItem[];
}

/**
 * Chooses an object's outcome and the findings to show. `listed` has the keys of all objects that the same confirmation
 * deletes.
 */
function judge(all: readonly HeldFinding[], isConfirmable: boolean, listed: ReadonlySet<string>) {
  const staying = all.filter(({ effect }) => effect === "keep" || effect === "orphan");
  if (staying.length > 0) {
    // Show only the findings that keep the object, and those that warn that the source may still declare the object.
    const findings = all.filter((each) => each.hidden || staying.includes(each));
    return { outcome: "stays" as const, label: "Stays", findings };
  }
  // If a source error may be hiding the object's manifest, do not describe the object as a leftover.
  const isHidden = all.some(({ hidden }) => hidden);
  const own = all.filter(({ about = "", leftOver }) => !listed.has(about) && !(isHidden && leftOver));
  const findings = own.length > 0 ? own : all;
  if (all.some(({ effect }) => effect === "confirm"))
    return { outcome: "confirm" as const, label: "Needs your confirmation", findings };
  const conditions = [...new Set(all.flatMap(({ until }) => until ?? []))].join(" and ");
  const label =
    conditions === ""
      ? "Held until you confirm it or its cause ends"
      : `Will be deleted when ${conditions}${isConfirmable ? ", or if you confirm" : ""}`;
  return { outcome: "delete" as const, label, findings };
}

/**
 * Builds a finding for an item from an earlier release's status. That status has only a reason text, and does not record
 * whether the hold ends automatically.
 */
function legacyFinding(item: Pick<HeldItem, "reason" | "leftOver"> & { readonly confirmable?: boolean }): HeldFinding {
  const effect = item.confirmable === false ? "keep" : item.leftOver ? "confirm" : "wait";
  return { rule: "", effect, message: item.reason };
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

/** `ConfigMap kube-system/coredns`, or `120 more ConfigMap of dns`. */
export function describeItem(item: HeldItem): string {
  if ("object" in item) return describeRef(item.object);
  return `${item.count} more ${groupKindKey(item)}${item.addon === undefined ? "" : ` of ${item.addon}`}`;
}

/** `ConfigMap a/b and 3 other objects`. */
export function describeItems(items: readonly HeldItem[]): string {
  const [[first], total] = [items, sizeOf(items)];
  if (first === undefined || !("object" in first)) return `${total} object${total === 1 ? "" : "s"}`;
  return describeRef(first.object) + (total === 1 ? "" : ` and ${total - 1} other object${total === 2 ? "" : "s"}`);
}
