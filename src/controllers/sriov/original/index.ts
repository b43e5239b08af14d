/**
 * # controllers/sriov/original: yields to the upstream operator
 *
 * The upstream SR-IOV Network Operator takes no Lease. A {@link YieldingElector} does not lead while any Pod of that
 * operator runs, whoever started the Pod.
 *
 * This module never stops the upstream operator, and writes nothing to the cluster.
 */
export { hasOwnTemplates, type OriginalPod, originalPods } from "./pods.ts";
export { YieldingElector, type YieldingElectorOptions } from "./yielding-elector.ts";
