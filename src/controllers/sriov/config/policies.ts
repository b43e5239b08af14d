import { fieldOf } from "../../../object/index.ts";
import { Informer } from "../../../runtime/index.ts";
import { POLICIES, sortPolicies } from "../api/index.ts";

/** The fields of a SriovNetworkNodePolicy that decide its order. */
export interface PolicyRank {
  readonly name: string;
  readonly priority: number;
}

/** Watches the namespace's policies, which is cheaper than a list at each reconcile. */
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
