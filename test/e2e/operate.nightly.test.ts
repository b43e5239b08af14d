import { describe } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { applySetCases } from "./operate/applyset.case.ts";
import { eventCases } from "./operate/events.case.ts";
import { useFixture } from "./operate/fixture.ts";
import { fsckCases } from "./operate/fsck.case.ts";
import { planCases } from "./operate/plan.case.ts";
import { statusCases } from "./operate/status.case.ts";
import { waitingCases } from "./operate/waiting.case.ts";

// Runs the built program as a user or a pipeline does. The tests use kubectl for their own changes to the cluster.

describeWithControlPlane("operating a cluster with keelson", (plane) => {
  const fixture = useFixture(plane);
  describe("keelson plan and apply --plan", () => planCases(fixture));
  describe("keelson plan --explain and fsck", () => fsckCases(fixture));
  describe("Events", () => eventCases(fixture));
  describe("ApplySets", () => applySetCases(fixture));
  describe("keelson status and wait", () => statusCases(fixture));
  describe("waiting, pauses and held prunes", () => waitingCases(fixture));
});
