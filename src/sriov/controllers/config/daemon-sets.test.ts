import { expect, it } from "vitest";
import { rolloutOf } from "./daemon-sets.ts";

const RUNNING = { observedGeneration: 2, desiredNumberScheduled: 3, updatedNumberScheduled: 3, numberAvailable: 3 };

it.each([
  ["operator-webhook", RUNNING, undefined],
  ["operator-webhook", { ...RUNNING, observedGeneration: 1 }, "its rollout has not started"],
  ["operator-webhook", { ...RUNNING, numberAvailable: 0 }, "0 of 3 Pods are updated and available"],
  ["operator-webhook", { ...RUNNING, updatedNumberScheduled: 1 }, "1 of 3 Pods are updated and available"],
  ["operator-webhook", { observedGeneration: 2 }, expect.stringContaining("no node matches")],
  ["sriov-device-plugin", { observedGeneration: 2 }, undefined],
])("reports whether %s runs with status %j", (name, status, problem) => {
  const daemonSet = { apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name, generation: 2 }, status };

  expect(rolloutOf(daemonSet).problem).toEqual(problem);
});
