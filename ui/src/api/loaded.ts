import { type Signal, useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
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

/**
 * Calls `load`, and calls it again whenever `subject` or `version` changes. `subject` identifies the data: if it changes,
 * the old value is discarded at once.
 */
export function useLoaded<T>(
  subject: string,
  load: () => Promise<T>,
  version: number,
): { readonly state: Signal<Loaded<T>>; readonly again: () => void } {
  const state = useSignal<Loaded<T>>({ kind: "loading" });
  const shown = useSignal(subject);
  const attempt = useSignal(0);
  useEffect(() => {
    let isCurrent = true;
    if (shown.peek() !== subject) {
      shown.value = subject;
      state.value = { kind: "loading" };
    }
    load().then(
      (value) => {
        if (isCurrent) state.value = { kind: "ready", value };
      },
      (error: unknown) => {
        if (isCurrent) state.value = afterFailure(state.peek(), error);
      },
    );
    return () => {
      isCurrent = false;
    };
  }, [subject, version, attempt.value]);
  const again = (): void => {
    state.value = { kind: "loading" };
    attempt.value += 1;
  };
  return { state, again };
}
