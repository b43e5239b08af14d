import { expect, it } from "vitest";
import { readinessIn } from "./decide.ts";
import { live } from "./samples.case.ts";

it("counts a Job as ready while its TTL deletes it, unless it has to run again", () => {
  const expired = live({ name: "job" }, { readiness: "Terminating", terminating: ["foregroundDeletion"], expires: 0 });

  expect(readinessIn({ live: expired, decision: { kind: "converged" } })).toBe("Current");
  expect(readinessIn({ live: expired, decision: { kind: "blocked", detail: "it is being deleted" } })).toBe(
    "Terminating",
  );
});
