import { describe, expect, it } from "vitest";
import { leavingStep } from "./node-states.ts";
import type { PolicyNodeState } from "./records.ts";

const NOW = Date.parse("2030-01-31T12:00:00Z");

function state(keepUntil?: string): PolicyNodeState {
  const rest = {
    applied: undefined,
    isDeleting: false,
    spec: {},
    nodeNics: undefined,
    owner: "",
    claim: undefined,
    resourceVersion: "1",
  };
  return { name: "n1", uid: "u", keepUntil, ...rest };
}

describe("the state of a node that left", () => {
  it.each([
    { name: "goes at once if the delay is 0", delay: 0, keepUntil: undefined, kind: "delete" },
    { name: "goes when its time is over", delay: 30, keepUntil: "2030-01-31T11:59:59Z", kind: "delete" },
    { name: "waits for a time that was set before", delay: 30, keepUntil: "2030-01-31T12:00:01Z", kind: "wait" },
    { name: "gets a time of its own", delay: 30, keepUntil: undefined, kind: "keep" },
    { name: "gets a new one where that cannot be read", delay: 30, keepUntil: "soon", kind: "keep" },
  ])("$name", ({ delay, keepUntil, kind }) => {
    expect(leavingStep(state(keepUntil), delay, NOW).kind).toBe(kind);
  });

  it("is kept until a time that the upstream operator can also read", () => {
    expect(leavingStep(state(), 90, NOW)).toEqual({
      kind: "keep",
      patch: {
        metadata: { uid: "u", annotations: { "sriovnetwork.openshift.io/keep-state-until": "2030-01-31T13:30:00Z" } },
      },
    });
  });
});
