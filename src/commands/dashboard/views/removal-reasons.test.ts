import { expect, it } from "vitest";
import type { RemovalReasonView } from "../api/held-types.ts";
import { oncePerObject } from "./removal-reasons.ts";

function reason(cause: string, ...names: readonly string[]): RemovalReasonView {
  const objects = names.map((name) => ({ name, key: name }));
  return { cause, isWarning: false, outcomes: [{ outcome: "confirm", label: "Held", objects, more: 0 }] };
}

it("lists an object once, below all of its reasons", () => {
  expect(oncePerObject([reason("data", "a", "b"), reason("limit", "b")])).toEqual([
    reason("data", "a"),
    reason("data; limit", "b"),
  ]);
});
