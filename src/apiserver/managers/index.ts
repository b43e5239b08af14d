/**
 * # apiserver/managers: field managers
 *
 * Records in `metadata.managedFields` which manager wrote each field and when. It wraps `merge`, like kube-apiserver's
 * chain of field managers.
 *
 * Invariants: all functions are pure, and never mutate their input. Only this module converts between managedFields and
 * field sets.
 *
 * It does not default, validate or store.
 */
export { describeKind, FieldManager, type ManagedApi, type Writer } from "./field-manager.ts";
export { compareManagerIds, FieldSetCache, parseManagerId } from "./managed-fields.ts";
export { metadataOf, metaMap, metaText, withMetadata } from "./metadata.ts";
