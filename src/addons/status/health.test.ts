import { describe, expect, it } from "vitest";
import { type HealthInput, healthComponents } from "./health.ts";

const HEALTHY: HealthInput = {
  engine: { isReachable: true, isSynced: true },
  isAnswering: true,
  source: { kind: "read" },
};

const failing = (change: Partial<HealthInput>): readonly string[] =>
  healthComponents({ ...HEALTHY, ...change })
    .filter(({ ok }) => !ok)
    .map(({ name, message }) => `${name}: ${message}`);

describe("health", () => {
  it("is good if every component is", () => {
    expect(failing({})).toEqual([]);
    expect(failing({ isAnswering: undefined })).toEqual([]);
  });

  it.each([
    ["the start-up waits", { engine: undefined }, ["api: waiting for its first response", "caches: not synced"]],
    [
      "a failed write",
      { engine: { isReachable: false, isSynced: true } },
      ["api: unreachable, or rejects the credentials"],
    ],
    ["a watch that finds no server", { isAnswering: false }, ["api: unreachable, or rejects the credentials"]],
    ["watches that are not synced", { engine: { isReachable: true, isSynced: false } }, ["caches: not synced"]],
    ["a directory not read yet", { source: undefined }, ["source: not read yet"]],
    [
      "a directory that is gone",
      { source: { kind: "missing", error: "ENOENT", message: "is missing" } },
      ["source: is missing"],
    ],
  ] as const)("reports %s", (_, change, expected) => {
    expect(failing(change as Partial<HealthInput>)).toEqual(expected);
  });
});
