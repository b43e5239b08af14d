import { expect, it } from "vitest";
import { printHeld } from "./print-held.ts";
import type { Paint } from "./print-report.ts";

it("says that one confirmation deletes held objects as well as leftovers", () => {
  const held = {
    object: { group: "", kind: "Service", namespace: "a", name: "b" },
    uid: "1",
    reason: "r",
    confirmable: true,
  };

  const text = printHeld({ digest: "d", objects: [held, { ...held, leftOver: true }] }, {
    warned: String,
  } as unknown as Paint);

  expect(text).toContain("To delete all 2 objects of BOTH lists: keelson prune --confirm d");
});
