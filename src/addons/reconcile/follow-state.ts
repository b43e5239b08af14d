import { type OwnPorts, watchOwn } from "../config-maps/own-config-map.ts";
import type { AddonLoop } from "./loop.ts";

/** A follower only shows the state and reports its own generation, so several updates can share one read. */
const TOGETHER_MS = 250;
const RETRY_MS = 5_000;

/** Keeps a follower's copy of the state current, until `signal` fires. */
export function followState(
  loop: AddonLoop,
  { isLeading, ...ports }: OwnPorts & { readonly isLeading: () => boolean },
  signal: AbortSignal,
): void {
  const { store, keeper, names } = loop.parts;
  let isDue = false;
  const schedule = (delayMs: number): void => {
    if (isDue || isLeading() || signal.aborted) return;
    isDue = true;
    ports.clock.sleep(delayMs, signal).then(reload, () => {});
  };
  const reload = async (): Promise<void> => {
    isDue = false;
    if (isLeading()) return;
    const hasFailed = await loop.reload().then(
      () => !keeper.isLoaded,
      () => true,
    );
    if (hasFailed) schedule(RETRY_MS);
  };
  const onEvent: Parameters<typeof watchOwn>[1]["onEvent"] = (event) => {
    if (event.kind === "upsert" && !store.isCurrent(event.record)) schedule(TOGETHER_MS);
  };
  watchOwn(ports, { name: names.statusConfigMap, onEvent }, signal).catch(() => {});
}
