import { describe, expect, it, vi } from "vitest";
import { engineListener, prunePolicy } from "../library/index.ts";
import { parseRefKey } from "../object/index.ts";
import { type EngineOptions, withCurrentNames } from "./deprecated-names.ts";
import type { ManagerConflict } from "./manager-conflicts.ts";
import type { Step } from "./step.ts";

const KEY = "ConfigMap/default/a";
const REF = parseRefKey(KEY);
const CONFLICT: ManagerConflict = { over: { kind: "object" }, count: 5, delayMs: 1_000 };
const STEP = { key: KEY } as Step;
const { signal } = new AbortController();

function convert(options: Partial<EngineOptions>): ReturnType<typeof withCurrentNames> {
  return withCurrentNames({ prune: prunePolicy(), listener: engineListener(), ...options });
}

/** Implements only the deprecated names. Its private field makes a call without `this` fail. */
class OldSource {
  #scans = 0;
  protectedBy = (): undefined => undefined;
  doubtOf = (): undefined => undefined;

  get changeBegan(): number {
    return this.#scans;
  }

  restlessUntil(): number {
    return 100 + this.#scans;
  }

  async look(): Promise<void> {
    this.#scans += 1;
  }
}

describe("withCurrentNames", () => {
  it.each([
    ["onFight", (callback: () => void) => engineListener({ onFight: callback })],
    ["onFight, added to the defaults", (callback: () => void) => ({ ...engineListener(), onFight: callback })],
    ["onConflict", (callback: () => void) => engineListener({ onConflict: callback })],
  ])("reports a conflict once to %s", (_name, listenerWith) => {
    const callback = vi.fn();

    convert({ listener: listenerWith(callback) }).listener.onConflict(KEY, CONFLICT, STEP);

    expect(callback.mock.calls).toEqual([[KEY, CONFLICT, STEP]]);
  });

  it("lets a program call onFight on a listener that was given onConflict", () => {
    const onConflict = vi.fn();

    engineListener({ onConflict }).onFight(KEY, CONFLICT, STEP);

    expect(onConflict).toHaveBeenCalledOnce();
  });

  it("forwards to a source that has only the deprecated names", async () => {
    const { source } = convert({ source: new OldSource() });

    await source?.scanNow(signal);

    expect([source?.settlesAt(REF), source?.changeBegan, source?.recall]).toEqual([101, 1, undefined]);
  });

  it("prefers the new names of a source that has both", async () => {
    const scanNow = vi.fn(async () => {});
    const { source } = convert({ source: Object.assign(new OldSource(), { scanNow, settlesAt: () => 7 }) });

    await source?.scanNow(signal);

    expect([source?.settlesAt(REF), source?.changeBegan, scanNow.mock.calls.length]).toEqual([7, 0, 1]);
  });
});
