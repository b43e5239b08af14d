import { expect, it } from "vitest";
import { ManualClock } from "../async/index.ts";
import { FinishedJobs } from "./live/finished-jobs.ts";
import { forgetRemovedJobs } from "./saved-state.ts";

it.each([
  ["is forgotten if its package has dropped it", { isPresent: true }, 0, 0, Infinity],
  ["is kept while its package's objects are unknown", { isPresent: true, unknown: "not rendered" }, 0, 1, Infinity],
  ["is checked again when the source has stopped changing", { isPresent: true }, 700, 1, 700],
  ["is kept while an error may hide it", { isPresent: true }, Infinity, 1, Infinity],
])("a finished Job that is not desired %s", (_, policy, leavesInMs, kept, againMs) => {
  const job = { key: "Job.batch/default/j", digest: "d" as never, expires: 0, package: "p" };
  const jobs = new FinishedJobs(new ManualClock(), [job]);
  const objects = {
    desired: { objects: new Map(), policies: { of: () => policy } },
    all: [{ live: { package: "p", ref: { group: "apps", kind: "Deployment" } } }],
  };

  const parts = { jobs, objects: objects as never, judge: { leavesInMs: () => leavesInMs } as never };
  expect(forgetRemovedJobs(parts, true)).toBe(againMs);
  expect(jobs.state()).toHaveLength(kept);
});
