import { expect, it } from "vitest";
import { isSameFiles } from "./node-files.ts";

it.each([
  { name: "are the same with another environment", now: ".=a _environments/eu=x", isSame: true },
  { name: "are the same without their overrides", now: ".=a _environments/prod=b", isSame: true },
  { name: "differ if an add-on has changed", now: ".=x _environments/prod=b overrides-1=c", isSame: false },
  { name: "differ if an environment has changed", now: ".=a _environments/prod=x overrides-1=c", isSame: false },
  { name: "differ if an override has changed", now: ".=a _environments/prod=b overrides-1=x", isSame: false },
  { name: "differ if they cannot be read", now: undefined, isSame: false },
])("a node's files $name", ({ now, isSame }) => {
  expect(isSameFiles(".=a _environments/prod=b overrides-1=c", now)).toBe(isSame);
});
