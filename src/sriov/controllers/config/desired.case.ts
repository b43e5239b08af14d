import type { Setting } from "./samples.case.ts";

export const METRICS_ON: { featureGates: { metricsExporter: boolean } } = { featureGates: { metricsExporter: true } };
export const OPENSHIFT: Setting = { environment: { CLUSTER_TYPE: "openshift" }, platform: { isOpenshift: true } };
export const HYPERSHIFT: Setting = { ...OPENSHIFT, platform: { isOpenshift: true, isHypershift: true } };
