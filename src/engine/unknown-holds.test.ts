import { expect, it } from "vitest";
import { Engine } from "./engine.ts";

it.each([
  ["source", { source: {} }],
  ["packageHold", { prune: { packageHold: () => ({ reason: "keep" }) } }],
])("refuses to run without the hold %s that a caller has passed", (field, options) => {
  const all = { prune: {}, ...options } as never;

  expect(() => new Engine({} as never, all)).toThrow(`does not read \`${field}\``);
});
