import { expect, it } from "vitest";
import { printResume } from "./hold.ts";

const PIN = { addon: "dns/", revision: 7, by: "keelson" };

it("warns that a version which was rolled back automatically has no second rollback", () => {
  expect(printResume({ pins: [{ ...PIN, automatic: true }] })).toMatch(
    /not rolled back automatically a second time\.\nIf it fails again: keelson rollback dns\/ 7\n$/,
  );
  expect(printResume({ pins: [PIN] })).toBe("dns/ is no longer pinned to revision 7.\n");
});
