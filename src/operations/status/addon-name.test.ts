import { expect, it } from "vitest";
import { findByAnyName } from "./addon-name.ts";

it("takes several names of one add-on for one match", () => {
  expect(findByAnyName("web", [["web/", "web.yaml"], ["dns/"]])).toBe("web.yaml");
});

it("asks for the full name if two add-ons have had the short one", () => {
  const addons = [["web/"], ["www/", "web.yaml"]];

  expect(() => findByAnyName("web", addons)).toThrow("ambiguous: use web.yaml or web/");
  expect(findByAnyName("web/", addons)).toBe("web/");
});
