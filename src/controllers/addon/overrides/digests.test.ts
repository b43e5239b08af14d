import { expect, it } from "vitest";
import { storedDigestsOf } from "./digests.ts";

const override = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: b}\ndata: {c: d}\n";
const files = new Map([["a.yaml", Buffer.from(override)]]);
const [current] = storedDigestsOf(files, []);
const MANY = [..."abcdefghijklmnopqrstuvwxyz"];

it.each([
  ["adds no digest for unchanged overrides", files, [current!, "a"], [current, "a"]],
  ["keeps the digest of replaced overrides", files, ["a"], ["a", current]],
  ["keeps the digest of removed overrides", new Map(), ["a"], ["a"]],
  ["keeps the oldest twenty and the current one", files, MANY, [...MANY.slice(0, 20), current]],
])("%s", (_, stored, known, expected) => {
  expect(storedDigestsOf(stored, known)).toEqual(expected);
});
