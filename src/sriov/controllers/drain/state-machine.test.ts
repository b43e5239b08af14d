import { describe, expect, it } from "vitest";
import { type DrainSettings, nextStep } from "./state-machine.ts";

const USUAL: DrainSettings = { isDisabled: false, isOnlyNode: false };

function stepOf(
  request: string | undefined,
  current: string | undefined,
  settings: Partial<DrainSettings> = {},
): string {
  const step = nextStep({ request, desired: "Idle", current }, { ...USUAL, ...settings });
  return step.kind === "drain" ? `drain ${step.scope}` : step.kind;
}

describe("the next step of a drain", () => {
  it.each([
    [undefined, "Idle", "initialise"],
    ["Idle", undefined, "initialise"],
    ["Idle", "Idle", "rest"],
    ["Idle", "Draining", "undo"],
    ["Idle", "DrainComplete", "undo"],
    ["Drain_Required", "Idle", "claim"],
    ["Drain_Required", "Draining", "drain virtual-functions"],
    ["Drain_Required", "Whatever", "drain virtual-functions"],
    ["Drain_Required", "DrainComplete", "rest"],
    ["Reboot_Required", "Idle", "claim"],
    ["Reboot_Required", "Draining", "drain node"],
    ["Reboot_Required", "DrainComplete", "rest"],
    ["Sleep_Required", "Idle", "unknown"],
  ])("for a daemon that asks %s and was answered %s is: %s", (request, current, expected) => {
    expect(stepOf(request, current)).toBe(expected);
  });

  it("adds a missing desired state, which it never judges by", () => {
    expect(nextStep({ request: "Idle", desired: undefined, current: "Idle" }, USUAL)).toEqual({ kind: "initialise" });
    expect(nextStep({ request: "Idle", desired: "Odd", current: "Idle" }, USUAL)).toEqual({ kind: "rest" });
  });

  // https://github.com/k8snetworkplumbingwg/sriov-network-operator/issues/718
  it("begins no drain if drains are disabled, and ends one that is under way", () => {
    expect(stepOf("Drain_Required", "Idle", { isDisabled: true })).toBe("rest");
    expect(stepOf("Drain_Required", "Draining", { isDisabled: true })).toBe("complete");
    expect(stepOf("Idle", "DrainComplete", { isDisabled: true })).toBe("undo");
  });

  it.each([
    ["Drain_Required", "Idle", "done", "skip"],
    ["Drain_Required", "Draining", "done", "skip"],
    ["Drain_Required", "Draining", "due", "wait"],
    ["Drain_Required", "Idle", "outdated", "claim"],
    ["Reboot_Required", "Idle", "done", "claim"],
    ["Drain_Required", "DrainComplete", "done", "rest"],
    ["Drain_Required", "DrainComplete", "outdated", "withdraw"],
    ["Reboot_Required", "DrainComplete", "done", "withdraw"],
    ["Idle", "Idle", "done", "rest"],
    ["Idle", "Idle", "outdated", "unmark"],
  ] as const)("for %s and %s, if the spec's restoration is %s, is: %s", (request, current, restoration, kind) => {
    expect(nextStep({ request, desired: request, current, restoration }, USUAL).kind).toBe(kind);
  });

  it("skips no drain in systemd mode", () => {
    const marks = {
      request: "Drain_Required",
      desired: "Drain_Required",
      current: "Idle",
      restoration: "done",
    } as const;

    expect(nextStep(marks, { ...USUAL, usesSystemd: true }).kind).toBe("claim");
  });

  it("drains all Pods if only the node state shows the request for a reboot so far", () => {
    const marks = { request: "Drain_Required", desired: "Reboot_Required", current: "Draining" };

    expect(nextStep(marks, USUAL)).toEqual({ kind: "drain", scope: "node" });
  });

  it.each([
    ["Idle", false, "release"],
    ["Draining", false, "release"],
    ["Draining", true, "rest"],
    ["DrainComplete", false, "rest"],
  ])("for a node without a config daemon that was answered %s (down: %s) is: %s", (current, isDown, kind) => {
    const request = "Reboot_Required";

    expect(nextStep({ request, desired: request, current, isDown, hasLeft: true }, USUAL).kind).toBe(kind);
  });

  it("evicts nothing from the only node for a reboot: its Pods could go nowhere", () => {
    expect(stepOf("Reboot_Required", "Draining", { isOnlyNode: true })).toBe("drain nothing");
    expect(stepOf("Drain_Required", "Draining", { isOnlyNode: true })).toBe("drain virtual-functions");
  });
});
