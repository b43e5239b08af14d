/**
 * The real controllers of Flux and Argo CD on a test control plane, with a Git server and a chart repository on loopback.
 * `tools/peers/programs` provides the programs, and `make test-peers` runs the suites.
 *
 * Invariants: every process ends with its suite, or when the test process dies. Argo CD starts only inside
 * `tools/peers/isolated`. Like the control plane, this shares no code with src/.
 *
 * There is no kubelet, so a Job never ends and a Deployment is ready only with `replicas: 0`.
 */
export { ARGO_NAMESPACE, type Argo, type ArgoOptions } from "./argo.ts";
export { describeWithArgo, describeWithFlux, type Peers } from "./describe-with-peers.ts";
export { type Fingerprints, fingerprints } from "./fingerprints.ts";
export { FLUX_NAMESPACE, type Flux } from "./flux.ts";
export type { Files, Manifest } from "./manifests.ts";
export type { Site } from "./site.ts";
export type { Result, Terminal } from "./terminal.ts";
