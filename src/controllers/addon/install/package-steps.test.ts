import { expect, it } from "vitest";
import { systemClock } from "../../../async/index.ts";
import { packageSteps } from "./package-steps.ts";

function delayWith(steps: readonly object[]) {
  const state = { record: {}, situation: { found: {}, isBeingWritten: false } };
  const packages = { isLoaded: true, states: [state], steps, advance: () => [], collect: async () => {} };
  const parts = { packages, pipeline: { update: async () => {} } };
  return packageSteps(parts as never, systemClock)({} as never, false);
}

it("checks again soon if a package settles right after its steps were started", () => {
  expect(delayWith([{ kind: "render" }])).toBeLessThanOrEqual(2_000);
  expect(delayWith([])).toBe(3_600_000);
});
