import { expect, it } from "vitest";
import { decide, readinessIn } from "./decide.ts";
import { baselineOf } from "./live/record.ts";
import { desired, live } from "./samples.case.ts";

it("counts a Job as ready while its TTL deletes it, unless it has to run again", () => {
  const expired = live({ name: "job" }, { readiness: "Terminating", terminating: ["foregroundDeletion"], expires: 0 });

  expect(readinessIn({ live: expired, decision: { kind: "converged" } })).toBe("Current");
  expect(readinessIn({ live: expired, decision: { kind: "blocked", detail: "it is being deleted" } })).toBe(
    "Terminating",
  );
});

it("finds an object in sync that another leader has upgraded, despite its own baseline of the earlier manifest", () => {
  const upgraded = desired({ name: "a" }, { digest: "new" });
  const baseline = baselineOf(live({ name: "a" }, { applied: "old" }), "old");
  const facts = { desired: upgraded, baseline, wasThere: true, isDone: false, isKnown: true, pausedUntil: undefined };
  const kindOf = (applied: string, holdsDesired: boolean) =>
    decide({ ...facts, live: live({ name: "a" }, { applied, holdsDesired }) }).kind;

  expect([kindOf("new", true), kindOf("new", false), kindOf("old", true)]).toEqual(["converged", "step", "step"]);
});
