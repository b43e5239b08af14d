// Prune rules: must another object be deleted first? A confirmation does not change the order.

import { formatDuration } from "../../base/async/index.ts";
import { describeRef, holdsData, isCustomResource, isWorkload, parseRefKey } from "../../kubernetes/object/index.ts";
import type { LiveRecord } from "../live/record.ts";
import { isContainer } from "./contents.ts";
import { type Batch, type PruneFacts, type Removed, type Rule, removedOf } from "./facts.ts";
import { type Finding, type Found, isHolding } from "./finding.ts";
import { definedGroup, isCloseInTime, operatorsAmong } from "./operators.ts";
import { callersOf, isDeletedBefore } from "./rules-named.ts";

type Findings = Iterable<readonly [string, Found]>;

const WEBHOOK_MS = 200;
const DEPENDENT_MS = 500;
const RESOURCE_MS = 1_000;

export const ORDER_RULES: readonly Rule[] = [
  {
    name: "dependents-first",
    doc: ["A removed add-on that depends on its add-on still has objects.", "deleted when those are gone"],
    findAll: dependentsFirst,
  },
  {
    name: "data-just-left",
    doc: [
      "It is a plain claim, PersistentVolume, Namespace or CRD, and a daemon has missed it for less than one check interval (60 s).",
      "deleted when that time has passed, or you have confirmed another finding",
    ],
    findAll: recentData,
  },
  {
    name: "resources-first",
    doc: ["It is the CRD or may be the controller of a removed object.", "deleted when that is gone"],
    findAll: resourcesFirst,
  },
  {
    name: "webhooks-first",
    doc: ["It is the backend of a removed webhook configuration, APIService or CRD.", "deleted when that is gone"],
    findAll: webhooksFirst,
  },
  {
    name: "holds-kept",
    doc: ["It is a Namespace or CRD, and an object that stays or waits would be deleted with it.", "as that object"],
    findAll: contentsFirst,
  },
];

function ordered(message: string, until: string | undefined, untilMs: number | undefined): Found {
  return { effect: "delay", message, until, untilMs };
}

function toRemove(batch: Batch): readonly Removed[] {
  return batch.objects.filter(({ live }) => batch.isBeingRemoved(live.key));
}

/** kube-addon-manager looked once in each interval, so a folder that was missing for a moment rarely cost it any data. */
function* recentData(batch: Batch, { dataSettleMs = 0, now }: PruneFacts): Findings {
  for (const { live, sinceMs, removedAt = sinceMs } of dataSettleMs === 0 ? [] : toRemove(batch)) {
    if (live.package !== undefined || !holdsData(live.ref) || batch.isRequested(live)) continue;
    const untilMs = removedAt + dataSettleMs;
    const until = `it has been missing for ${formatDuration(dataSettleMs)}`;
    if (untilMs > now) yield [live.key, ordered("it has data, and its file may return", until, untilMs)];
  }
}

function* dependentsFirst(batch: Batch, facts: PruneFacts): Findings {
  const { order, leaving = [], isExecuting, now } = facts;
  if (order === undefined || order.isEmpty || isExecuting !== true) return;
  const objects = toRemove(batch).map(({ live }) => live);
  const awaited = [...new Set([...objects, ...leaving].flatMap((live) => order.addonOf(live) ?? []))];
  // Two ordering rules can contradict each other: an add-on is deleted before the add-ons that it depends on, and a webhook
  // is deleted before its backend. If the backend's add-on depends on the webhook's add-on, each would wait for the other.
  // In that case, delete the webhook first.
  const early = new Set<string>();
  for (const [key, backends] of callersOf(batch, facts)) {
    const caller = batch.get(key);
    if (caller === undefined || isHeldByPackage(caller)) continue;
    if (backends.some(({ live }) => batch.isBeingRemoved(live.key) && isDeletedBefore(live, caller.live, facts)))
      early.add(key);
  }
  for (const live of objects) {
    const addon = early.has(live.key) ? undefined : order.addonOf(live);
    const first = addon === undefined ? undefined : awaited.find((other) => order.goesBefore(other, addon));
    if (first === undefined) continue;
    const message = `add-on ${first} depends on ${addon} and is deleted first`;
    // What such an object would take with it is read only when its deletion is due.
    const mayAsk = holdsData(live.ref) || isCustomResource(live.ref);
    const until = `${first} is gone${mayAsk ? ", unless its last check asks for a confirmation" : ""}`;
    yield [live.key, ordered(message, until, now + DEPENDENT_MS)];
  }
}

function isHeldByPackage({ findings }: Removed): boolean {
  return findings.some(({ rule }) => rule === "package-hold");
}

/**
 * Deletes custom resources before their CRD and their operator, because deleting a resource needs both.
 * - A CRD waits for every custom resource in its API group.
 * - The objects of an add-on that may run the operator wait only for related resources. A resource is related if it was
 *   removed at about the same time as the object, if a user confirmed both deletions, or if it is a confirmed resource with
 *   finalizers and a workload is removed with the object.
 */
function* resourcesFirst(batch: Batch, facts: PruneFacts): Findings {
  const objects = toRemove(batch);
  const leaving = (facts.leaving ?? []).map((live) => removedOf(live, facts));
  const awaited = [...objects, ...leaving].filter(
    ({ live }) => isCustomResource(live.ref) || live.finalizers !== undefined,
  );
  if (awaited.length === 0) return;
  const mayOperate = operatorsAmong(batch.objects);
  const losingWorkload = new Set(objects.flatMap(({ live, addon }) => (isWorkload(live.ref) ? [addon] : [])));
  const isTogether = (a: Removed, b: Removed): boolean => {
    if (!mayOperate(a, b) || isDeletedBefore(a.live, b.live, facts)) return false;
    if (batch.isRequested(b.live) && b.live.finalizers !== undefined && losingWorkload.has(a.addon)) return true;
    return isCloseInTime(a, b) || [a.live, b.live].every(batch.isRequested);
  };
  for (const object of objects) {
    if (isCustomResource(object.live.ref) || object.live.finalizers !== undefined) continue;
    const resource = awaited.find((each) => isWithin(object.live, each.live, "CRD") || isTogether(object, each));
    if (resource === undefined) continue;
    const name = describeRef(resource.live.ref);
    const message = `${name} is deleted first, and may need it`;
    yield [object.live.key, ordered(message, `${name} is gone`, facts.now + RESOURCE_MS)];
  }
}

function* webhooksFirst(batch: Batch, facts: PruneFacts): Findings {
  if (facts.isExecuting !== true) return;
  for (const [key, backends] of callersOf(batch, facts)) {
    const caller = batch.get(key);
    // If the webhook or APIService cannot be deleted, do not make its backend wait here. The rule `backend` blocks the
    // backend's deletion instead, and a user can override that rule.
    if (caller === undefined || !batch.isDeleting(key) || facts.errorOf?.(key) !== undefined) continue;
    const { message = "", until, untilMs = facts.now + WEBHOOK_MS } = batch.outcomeOf(key)?.primary ?? {};
    // Make each backend wait until the webhook is deleted, unless that would deadlock. The deadlock occurs if the backend's
    // add-on depends on the webhook's package, and that package has delete hooks. The webhook then waits for the hooks, and
    // the hooks wait until the backend's add-on is deleted.
    for (const { live } of backends)
      if (batch.isBeingRemoved(live.key) && !(isHeldByPackage(caller) && isDeletedBefore(live, caller.live, facts)))
        yield [live.key, ordered(message, until, untilMs)];
  }
}

/** Whether deleting `container`, a Namespace or CRD, would also delete the other object. */
export function isWithin(container: LiveRecord, { ref }: LiveRecord, only?: "CRD"): boolean {
  if (container.ref.kind === "Namespace") return only === undefined && ref.namespace === container.ref.name;
  return definedGroup(container) === ref.group;
}

/**
 * Deletes a Namespace or CRD only after its contents. Leftovers (`isLeftOver`) are objects that Keelson never prunes
 * automatically. A leftover blocks the deletion only if Keelson applied it, and a user confirmed deleting the Namespace or
 * CRD but not the leftover.
 */
function* contentsFirst(batch: Batch, { now }: PruneFacts): Findings {
  const containers = batch.objects.filter(({ live }) => isContainer(live.ref));
  if (containers.length === 0) return;
  const staying = batch.objects.flatMap(({ live }) => {
    const primary = batch.outcomeOf(live.key)?.primary;
    return primary === undefined || (primary.isLeftOver === true && !live.hasApplyEntry) ? [] : [{ live, primary }];
  });
  staying.sort((a, b) => rankOf(a.primary) - rankOf(b.primary));
  for (const { live } of containers) {
    const within = staying.find(
      (each) => isWithin(live, each.live) && (each.primary.isLeftOver !== true || batch.isRequested(live)),
    );
    if (within === undefined) continue;
    const found = asItsContent(within.live.key, within.primary, now);
    if (isHolding(found) || batch.isBeingRemoved(live.key)) yield [live.key, found];
  }
}

function rankOf(primary: Finding): number {
  return primary.effect === "keep" ? 0 : primary.effect !== "orphan" && isHolding(primary) ? 1 : 2;
}

function asItsContent(about: string, primary: Finding, now: number): Found {
  const name = describeRef(parseRefKey(about));
  if (primary.effect === "orphan")
    return ordered(`${name} is orphaned first`, `${name} is orphaned`, now + RESOURCE_MS);
  if (!isHolding(primary)) return { ...ordered(primary.message, primary.until, primary.untilMs), after: primary.after };
  const message = `${name} is kept, and could be deleted with it`;
  if (primary.effect === "keep") return { effect: "keep", message, until: primary.until };
  return { effect: "block", isStuck: true, message, until: `${name} is deleted`, about };
}
