import { describe, expect, it } from "vitest";
import type { NodeFacts, PodFacts, WorkloadFacts } from "../../../kubernetes/readiness/index.ts";
import type { UpgradedNodes } from "../../state/config-maps/saved-health.ts";
import { blameUpgrades, observeNodes, type Suspect } from "./node-rules.ts";

const BEGAN = 1_000_000;
const NOW = BEGAN + 30_000;
const NONE: UpgradedNodes = { since: BEGAN, down: [], excused: [] };
const node = (state: NodeFacts["state"], more: Partial<NodeFacts> = {}): NodeFacts => ({
  ...{ name: "n", createdAt: 0, bootId: "a", message: "", since: BEGAN + 20_000 },
  ...{ lostAt: undefined, readySince: 0, rebootedAt: undefined, isCordoned: false, isControlPlane: false, taints: [] },
  ...{ state, ...more },
});
const READY = node("ready");
const DOWN = node("no-network");
const SILENT = node("other");
const withPod = (more: Partial<PodFacts> = {}) =>
  ({
    updateRevision: "new",
    pods: [{ node: "n", revision: "new", createdAt: BEGAN, ...more }],
  }) as unknown as WorkloadFacts;
const suspect = (more: Partial<Suspect> = {}): Suspect => ({
  nodes: NONE,
  mountsCni: false,
  workload: withPod(),
  ...more,
});

describe("a node counts against an upgrade", () => {
  it.each([
    ["if it loses its network", [READY, DOWN], true],
    ["if it did so before the first reading", [DOWN], true],
    ["no longer once it is ready", [READY, DOWN, READY], false],
    ["still after a reboot that has not helped", [READY, DOWN, SILENT, { ...DOWN, bootId: "b" }], true],
    ["if it has been ready since an earlier failure", [SILENT, READY, DOWN], true],
    ["not if it had no network before", [{ ...DOWN, since: BEGAN - 1_000 }, DOWN], false],
    ["not if it is silent", [READY, SILENT], false],
    ["not if it returns from silence without a network", [READY, SILENT, DOWN, DOWN], false],
    ["not if it has rebooted between two readings", [READY, { ...DOWN, bootId: "b" }, { ...DOWN, bootId: "b" }], false],
    ["not if it is new", [node("no-network", { createdAt: BEGAN })], false],
  ])("%s", (_, readings, expected) => {
    let nodes: UpgradedNodes = { since: BEGAN, down: [] };
    for (const [at, each] of readings.entries()) {
      const rebooted = new Set((readings[at - 1] ?? each).bootId === each.bootId ? [] : ["n"]);
      [nodes = NONE] = blameUpgrades([suspect({ nodes: observeNodes(nodes, [each], rebooted) })], [each], NOW);
    }

    expect(nodes.down).toEqual(expected ? ["n"] : []);
  });
});

describe("a node that reports only NetworkUnavailable", () => {
  const spared = new Set(["n"]);
  const plugin = (pod: Partial<PodFacts>, more: Partial<Suspect> = {}): Suspect =>
    suspect({ mountsCni: true, spared, workload: withPod(pod), ...more });
  const READY_POD = { isReady: true, readySince: BEGAN + 21_000 };
  const exporter = (pod: Partial<PodFacts>): Suspect => plugin(pod, { mountsCni: false });
  const downOf = (suspects: readonly Suspect[], of: NodeFacts) =>
    blameUpgrades(suspects, [of], NOW).map(({ down, excused = [] }) =>
      [...down, ...excused.map(() => "excused")].join(),
    );

  it.each([
    ["is undecided while the old Pod stops", [plugin({ ...READY_POD, revision: "old", deletedAt: NOW })], [""]],
    ["is undecided while the new Pod starts", [plugin({ isReady: false })], [""]],
    [
      "is undecided if the new Pod became ready after the nodes were read",
      [plugin({ isReady: true, readySince: NOW })],
      [""],
    ],
    ["is not blamed on another upgrade between two Pods", [plugin({ node: "m" }), exporter(READY_POD)], ["", ""]],
    ["is down once the new Pod is ready", [plugin(READY_POD)], ["n"]],
    ["is down although another upgrade's Pod starts", [plugin(READY_POD), exporter({})], ["n", "excused"]],
    ["is down once its time is used up", [plugin({ isReady: false }, { spared: new Set() })], ["n"]],
  ])("%s", (_, suspects, expected) => {
    expect(downOf(suspects, { ...DOWN, isFromPlugin: true })).toEqual(expected);
  });

  it("gets no time if its kubelet reports the failure too", () => {
    expect(downOf([plugin({ isReady: false })], DOWN)).toEqual(["n"]);
  });
});

describe("a node that has lost its network", () => {
  const later = suspect({ workload: withPod({ createdAt: BEGAN + 10_000 }) });

  it.each([
    [
      "is not the fault of a Pod that was not replaced",
      [suspect({ workload: withPod({ revision: "old" }) })],
      ["excused"],
    ],
    [
      "is the fault of a Pod that is being replaced",
      [suspect({ workload: withPod({ revision: "old", deletedAt: 1 }) })],
      ["down"],
    ],
    ["is not the fault of a Pod from long before", [suspect({ workload: withPod({ createdAt: 0 }) })], ["excused"]],
    [
      "is not the fault of a Pod from long after",
      [suspect({ workload: withPod({ createdAt: 2 * BEGAN }) })],
      ["excused"],
    ],
    ["is not the fault of an upgrade that is not applied", [suspect({ workload: "unapplied" })], ["excused"]],
    ["stays open while it has no Pod", [suspect({ workload: withPod({ node: "m" }) })], ["open"]],
    ["stays open until all Pods are read", [suspect(), suspect({ workload: undefined })], ["open", "open"]],
    ["is the fault of the network plugin", [suspect({ mountsCni: true }), later], ["down", "excused"]],
    ["is otherwise the fault of the last upgrade", [suspect(), later], ["excused", "down"]],
    ["is the fault of both of two simultaneous upgrades", [suspect(), suspect()], ["down", "down"]],
    [
      "is not the fault of a further upgrade",
      [suspect({ nodes: { ...NONE, down: ["n"] } }), later],
      ["down", "excused"],
    ],
  ])("%s", (_, suspects, expected) => {
    const verdicts = blameUpgrades(suspects, [DOWN], NOW).map(({ down, excused }) =>
      down.length > 0 ? "down" : excused?.length ? "excused" : "open",
    );

    expect(verdicts).toEqual(expected);
  });
});
