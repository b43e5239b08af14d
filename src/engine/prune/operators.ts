// Finds the removed objects, such as an operator, that must keep running until a custom resource is deleted. Has no side
// effects.

import { isWorkload } from "../../kubernetes/object/index.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Removed } from "./facts.ts";

/** Whether an object belongs to an add-on that may run the operator of a custom resource or CRD. */
export type MayOperate = (object: Removed, resource: Removed) => boolean;

/**
 * Guesses which add-ons may run a custom resource's operator:
 * - The resource's own add-on and the add-on of its CRD always count. For a Service or Ingress, that of an IngressClass does.
 * - If no workload was removed from those two, the operator may be elsewhere. Any other add-on with a removed workload then
 *   counts too. This applies only if that add-on and the resource both come from plain files, not from packages.
 */
export function operatorsAmong(objects: readonly Removed[]): MayOperate {
  const withWorkload = new Set<string | undefined>();
  const byGroup = new Map<string, Set<string | undefined>>();
  for (const { live, addon } of objects) {
    if (isWorkload(live.ref)) withWorkload.add(addon);
    const groups = live.ref.kind === "IngressClass" ? [live.ref.group, ""] : [definedGroup(live) ?? []].flat();
    for (const group of groups) byGroup.set(group, (byGroup.get(group) ?? new Set()).add(addon));
  }
  return ({ live, addon }, resource) => {
    const related = [resource.addon, ...(byGroup.get(resource.live.ref.group) ?? [])];
    if (related.includes(addon)) return true;
    if (live.package !== undefined || resource.live.package !== undefined) return false;
    return addon === undefined || (withWorkload.has(addon) && !related.some((each) => withWorkload.has(each)));
  };
}

const TOGETHER_MS = 10 * 60_000;

/** Whether two objects count as removed together. For example, an operator may be removed one commit after its custom resources. */
export function isCloseInTime({ sinceMs: one }: Removed, { sinceMs: other }: Removed): boolean {
  return one === other || Math.abs(one - other) <= TOGETHER_MS;
}

/** The API group that a CRD adds a kind to; undefined for any other object. */
export function definedGroup({ ref: { kind, name } }: LiveRecord): string | undefined {
  return kind === "CustomResourceDefinition" ? name.slice(name.indexOf(".") + 1) : undefined;
}
