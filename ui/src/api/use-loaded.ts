import { type Signal, useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { useStore } from "../store.ts";
import { afterFailure, type Loaded } from "./loaded.ts";

/**
 * Calls `load`, and calls it again after a reconnection and whenever `subject` or `version` changes. `subject`
 * identifies the data: if it changes, the old value is discarded at once.
 */
export function useLoaded<T>(
  subject: string,
  load: () => Promise<T>,
  version: number | string,
): { readonly state: Signal<Loaded<T>>; readonly again: () => void } {
  const connected = useStore().connections.value;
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
  }, [subject, version, connected, attempt.value]);
  const again = (): void => {
    state.value = { kind: "loading" };
    attempt.value += 1;
  };
  return { state, again };
}
