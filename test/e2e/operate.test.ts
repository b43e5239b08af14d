import { describe } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { applySetCases } from "./operate/applyset.case.ts";
import { eventCases } from "./operate/events.case.ts";
import { useBed } from "./operate/fixture.ts";
import { fsckCases } from "./operate/fsck.case.ts";
import { planCases } from "./operate/plan.case.ts";
import { statusCases } from "./operate/status.case.ts";
import { waitingCases } from "./operate/waiting.case.ts";

// Runs the built program as a user or a pipeline does. kubectl makes all other changes.

describeWithControlPlane("operating a cluster with keelson", (plane) => {
  const bed = useBed(plane);
  describe("keelson plan and apply --plan", () => planCases(bed));
  describe("keelson plan --explain and fsck", () => fsckCases(bed));
  describe("Events", () => eventCases(bed));
  describe("ApplySets", () => applySetCases(bed));
  describe("keelson status and wait", () => statusCases(bed));
  describe("waiting, pauses and held prunes", () => waitingCases(bed));
});
