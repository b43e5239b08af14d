/**
 * # apiserver/storage: the equivalent of etcd
 *
 * Stores objects in one table per resource. All tables share one resourceVersion sequence. Emits events for watches,
 * and keeps a bounded history of those events.
 *
 * Invariants: writes are synchronous and totally ordered. A stored object is never mutated.
 *
 * It knows nothing about kinds, versions or validation.
 */
export {
  objectKey,
  Store,
  type StoreEvent,
  type StoreListener,
  type StoreSnapshot,
  type TableName,
} from "./store.ts";
