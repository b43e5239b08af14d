import { describe, expect, it } from "vitest";
import type { KubeObject } from "../object/index.ts";
import { nodeFacts } from "./node-facts.ts";
import { newestRevisionOf, podCounts, podFacts } from "./pod-facts.ts";

const at = (seconds: number): string => new Date(seconds * 1_000).toISOString();
const pod = (status: object, spec: object = {}): KubeObject =>
  ({ apiVersion: "v1", kind: "Pod", metadata: { name: "p", creationTimestamp: at(100) }, spec, status }) as KubeObject;
const ready = (status: string, seconds: number) => ({
  conditions: [{ type: "Ready", status, lastTransitionTime: at(seconds) }],
});
const ended = (exitCode: number, seconds: number) => ({
  terminated: { exitCode, startedAt: at(seconds), finishedAt: at(seconds + 5) },
});
const LOST = { terminated: { exitCode: 137, reason: "ContainerStatusUnknown" } };
const LOOPING = { waiting: { reason: "CrashLoopBackOff" } };

describe("the facts of a Pod", () => {
  const affinity = (operator: string, ...values: string[]) => ({
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchFields: [{ key: "metadata.name", operator, values }] }],
      },
    },
  });

  it.each([
    ["a bound Pod", { nodeName: "n1", affinity: affinity("In", "n2") }, "n1"],
    ["an unbound Pod of a DaemonSet", { affinity: affinity("In", "n2") }, "n2"],
    ["a Pod that avoids a node", { affinity: affinity("NotIn", "n2") }, ""],
    ["a Pod with a choice", { affinity: affinity("In", "n1", "n2") }, ""],
    ["a Pod without affinity", {}, ""],
  ])("name the node of %s", (_, spec, node) => {
    expect(podFacts(pod({}, spec)).node).toBe(node);
  });

  it.each([
    ["a back-off after a restart", LOOPING, ended(1, 200), 1, [200_000, true]],
    ["a back-off after the first exit", LOOPING, ended(1, 200), 0, [200_000, false]],
    ["a container that cannot be started", LOOPING, ended(128, 0), 1, [5_000, true]],
    ["a second exit in a row", ended(1, 230), ended(1, 200), 1, [230_000, true]],
    ["a first exit", ended(1, 200), {}, 0, [200_000, false]],
    ["a container that was restarted once", { running: {} }, ended(1, 200), 1, [200_000, false]],
    ["a container that was restarted twice", { running: {} }, ended(1, 200), 2, [200_000, true]],
    ["one exit without an error", { running: {} }, ended(0, 200), 1, undefined],
    ["a container that the kubelet has lost", LOST, LOST, 1, undefined],
    ["a reboot", { running: {} }, { terminated: { exitCode: 255, reason: "Unknown" } }, 2, undefined],
    ["a missing image", { waiting: { reason: "ImagePullBackOff" } }, {}, 0, undefined],
  ])("have the exit of %s", (_, state, lastState, restartCount, expected) => {
    for (const list of ["containerStatuses", "initContainerStatuses"]) {
      const [exit] = podFacts(pod({ [list]: [{ name: "c", state, lastState, restartCount }] })).exits;

      expect(exit && [exit.startedAt, exit.isRepeated]).toEqual(expected);
    }
  });

  it.each([
    ["a container", { containers: [{ name: "c" }] }, true],
    ["a sidecar", { initContainers: [{ name: "c", restartPolicy: "Always" }] }, true],
    ["an init container", { initContainers: [{ name: "c" }] }, false],
    ["a container that may end", { containers: [{ name: "c", restartPolicy: "OnFailure" }] }, false],
    ["a container of a Job", { containers: [{ name: "c" }], restartPolicy: "Never" }, false],
  ])("count a second exit with code 0 of %s: %j, %s", (_, spec, counts) => {
    const containerStatuses = [{ name: "c", state: ended(0, 230), lastState: ended(1, 200), restartCount: 1 }];

    expect(podFacts(pod({ containerStatuses }, spec)).exits).toMatchObject(counts ? [{ isClean: true }] : []);
  });

  it("have the time of a reboot", () => {
    const lastState = { terminated: { exitCode: 255, reason: "Unknown", finishedAt: at(300) } };

    expect(podFacts(pod({ containerStatuses: [{ name: "c", lastState }] })).rebootedAt).toBe(300_000);
  });

  it.each([
    ["was evicted", { phase: "Failed", reason: "Evicted" }],
    ["is being evicted", { phase: "Running", conditions: [{ type: "DisruptionTarget", status: "True" }] }],
  ])("show no exit in a Pod that %s", (_, status) => {
    const containerStatuses = [{ name: "c", state: ended(137, 230), lastState: ended(1, 200) }];

    expect(podFacts(pod({ ...status, containerStatuses })).exits).toEqual([]);
  });

  it.each([
    ["has no status", {}, true],
    ["has been unready since its late start", { startTime: at(160), ...ready("False", 160) }, true],
    ["has become unready", { startTime: at(100), ...ready("False", 104) }, false],
    ["was ready at once", { startTime: at(100), ...ready("True", 100) }, false],
  ])("tell whether a Pod that %s was never ready", (_, status, expected) => {
    expect(podFacts(pod(status)).wasNeverReady).toBe(expected);
  });
});

describe("the facts of a workload", () => {
  const daemonSet = (observedGeneration: number): KubeObject =>
    ({
      apiVersion: "apps/v1",
      kind: "DaemonSet",
      metadata: { generation: 2 },
      status: { observedGeneration, currentNumberScheduled: 3, updatedNumberScheduled: 1, numberReady: 2 },
    }) as KubeObject;

  it("are unknown until the controller has seen its generation", () => {
    expect([podCounts(daemonSet(1)), podCounts(daemonSet(2))]).toMatchObject([undefined, { ready: 2, outdated: 2 }]);
  });

  it("take a DaemonSet's revision from its newest ControllerRevision", () => {
    const revisions = [9, 10, 2].map((revision) => ({
      apiVersion: "apps/v1",
      kind: "ControllerRevision",
      metadata: { labels: { "controller-revision-hash": `h${revision}` } },
      revision,
    }));

    expect(newestRevisionOf(revisions)).toBe("h10");
  });
});

it.each([
  ["Unknown", 7_000],
  ["False", undefined],
  ["True", undefined],
])("a node whose Ready is %s is lost since %s", (status, since) => {
  expect(nodeFacts({ apiVersion: "v1", kind: "Node", metadata: {}, status: ready(status, 7) }).lostAt).toBe(since);
});
