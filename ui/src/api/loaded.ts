import { ApiFailure, type FailureKind } from "./client.ts";

/** The state of fetched data. The last value stays visible during a refetch, and if the refetch fails. */
export type Loaded<T> =
  | { readonly kind: "loading" }
  | { readonly kind: "ready"; readonly value: T }
  | { readonly kind: "failed"; readonly reason: FailureKind; readonly message: string };

/** The state after a failed fetch. Keeps the last value, unless the resource no longer exists. */
export function afterFailure<T>(before: Loaded<T>, error: unknown): Loaded<T> {
  if (before.kind === "ready" && !(error instanceof ApiFailure && error.kind === "absent")) return before;
  if (error instanceof ApiFailure) return { kind: "failed", reason: error.kind, message: error.message };
  return { kind: "failed", reason: "failed", message: error instanceof Error ? error.message : String(error) };
}
