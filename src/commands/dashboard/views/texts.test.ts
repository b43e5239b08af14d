import { expect, it } from "vitest";
import { changeOf } from "./texts.ts";

it("says that only the last line break of a text has changed", () => {
  const { lines } = changeOf({ path: "data.a", before: "{\n}", after: "{\n}\n" });

  expect(lines?.slice(-3)).toEqual([
    ["-", "}"],
    ["@", "no line break at the end"],
    ["+", "}"],
  ]);
});

it("does not show every line of a text as added because the overwritten text is masked", () => {
  const { lines } = changeOf({ path: "data.a", before: "***", after: "one\ntwo\n" });

  expect(lines?.map(([sign]) => sign)).toEqual(["-", "@"]);
});
