/**
 * # apiserver/custom: custom resources
 *
 * Serves the APIs that CustomResourceDefinitions define. Objects are pruned, defaulted and validated with the CRD's
 * structural schema. A CRD may have several versions, but fields are not converted between them.
 *
 * Invariants: an API is rebuilt when its CRD changes. Objects are stored in the storage version.
 *
 * Not supported: CEL rules, conversion webhooks, and `format`.
 */
export { CustomResources } from "./custom-resources.ts";
