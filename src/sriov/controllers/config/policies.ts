import { fieldOf } from "../../../object/index.ts";
import { Informer } from "../../../runtime/index.ts";
import { POLICIES, sortPolicies } from "../api/index.ts";

/** The fields of a SriovNetworkNodePolicy that determine the order in which policies are merged. */
export interface PolicyRank {
  readonly name: string;
  readonly priority: number;
}

/** Watches the namespace's policies. A watch is cheaper than listing them in every reconcile. */
export function policyRanks(namespace: string): Informer<PolicyRank> {
  return new Informer({
    resource: POLICIES,
    namespace,
    project: ({ metadata, spec }) => ({ name: metadata.name ?? "", priority: Number(fieldOf(spec, "priority") ?? 0) }),
  });
}

/** The policies' names in merge order. */
export function namesByRank(ranks: Iterable<PolicyRank>): readonly string[] {
  return sortPolicies([...ranks]).map(({ name }) => name);
}
