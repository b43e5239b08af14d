import { expect, it } from "vitest";
import { earlierDigests } from "./digests.ts";

const MANY = [..."abcdefghijklmnopqrstuvwxyz"];

it.each([
  ["stores none beside unchanged overrides", "a", "a", ""],
  ["keeps the digest of replaced overrides", "a", "b", "a"],
  ["keeps the digest of removed overrides", "a", undefined, "a"],
  ["keeps each digest once", "aba", "c", "ab"],
  ["keeps the oldest twenty", MANY.join(""), "z", MANY.slice(0, 20).join("")],
])("%s", (_, known, current, expected) => {
  expect(earlierDigests([...known], current).join("")).toBe(expected);
});
