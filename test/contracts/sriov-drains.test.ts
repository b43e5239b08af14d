// Tests the order of a drain's steps, which the config daemon relies on, and which Pods a drain evicts.
import { beforeAll, expect, it, type TestContext } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { becomes } from "./fixture/becomes.ts";
import { recordDrains } from "./fixture/drain-history.ts";
import { type Cluster, controlledBy } from "./fixture/sriov-cluster.ts";
import { NO_DEVICES, RESOURCE_PREFIX, requesting } from "./fixture/sriov-objects.ts";
import { sriovFor } from "./fixture/sriov-operator.ts";
import { installCrds } from "./fixture/sriov-server.ts";

const PLAIN = { spec: { containers: NO_DEVICES } };
const BEGIN = ["a requests Drain_Required", "a is Draining", "a cordoned"];
const END = ["a requests Idle", "a uncordoned", "a is Idle"];
const deleted = (count: number): readonly string[] => Array(count).fill("Pod deleted");

async function addEveryKindOfPod(cluster: Cluster): Promise<void> {
  const labels = { app: "agent" };
  const template = { metadata: { labels }, spec: { containers: NO_DEVICES } };
  const daemonSet = await cluster.create("DaemonSet", "agent", {
    spec: { selector: { matchLabels: labels }, template },
  });
  const initContainers = requesting(`${RESOURCE_PREFIX}/fast`, "setup");
  await Promise.all([
    cluster.addPod("running", "a"),
    cluster.addPod("completed", "a", { status: { phase: "Succeeded" } }),
    cluster.addPod("init-only", "a", { spec: { containers: NO_DEVICES, initContainers } }),
    cluster.addPod("local-data", "a", { spec: { volumes: [{ name: "cache", emptyDir: {} }] } }),
    cluster.addPod("no-device", "a", PLAIN),
    cluster.addPod("similar-prefix", "a", { spec: { containers: requesting(`${RESOURCE_PREFIX}.org/gpu`) } }),
    cluster.addPod("agent", "a", { metadata: { ownerReferences: [controlledBy(daemonSet)] } }),
    cluster.addPod("static", "a", { metadata: { annotations: { "kubernetes.io/config.mirror": "4be1" } } }),
    cluster.addPod("neighbor", "b"),
  ]);
}

describeWithControlPlane(
  "the drains of the SR-IOV operator",
  (plane) => {
    beforeAll(() => installCrds(plane().kubeconfigPath));

    async function start(context: TestContext, nodes: readonly string[] = ["a", "b"]) {
      const fixture = await sriovFor(context, { plane: plane() });
      for (const node of nodes) await fixture.cluster.addNode(node);
      fixture.operator.start();
      return { ...fixture, history: await recordDrains(context, fixture.cluster) };
    }

    /** Starts a drain that evicts the Pod `web`, but cannot evict the Pod `database` because of a PodDisruptionBudget. */
    async function startBlocked(context: TestContext) {
      const fixture = await start(context);
      const { cluster } = fixture;
      for (const pod of ["web", "database"]) await cluster.addPod(pod, "a");
      await cluster.create("PodDisruptionBudget", "database", {
        spec: { minAvailable: 1, selector: { matchLabels: { app: "database" } } },
        status: { observedGeneration: 1, expectedPods: 1, currentHealthy: 1, desiredHealthy: 1, disruptionsAllowed: 0 },
      });
      await cluster.request("a", "Drain_Required");
      await cluster.reports("SriovNetworkNodeState", "a", { message: "node drain operation was not completed" });
      await becomes(fixture.history, [...BEGIN, ...deleted(1)]);
      return fixture;
    }

    it.for([
      { request: "Drain_Required", evicted: 4, left: ["agent", "neighbor", "no-device", "similar-prefix", "static"] },
      { request: "Reboot_Required", evicted: 6, left: ["agent", "neighbor", "static"] },
    ])("cordon, evict and uncordon in order for $request", async ({ request, evicted, left }, context) => {
      const { cluster, history } = await start(context);
      await addEveryKindOfPod(cluster);

      await cluster.request("a", request);
      await cluster.reaches("a", "DrainComplete");
      await cluster.request("a", "Idle");

      const drain = [`a requests ${request}`, "a is Draining", "a cordoned", ...deleted(evicted), "a is DrainComplete"];
      await becomes(history, [...drain, ...END]);
      expect(await cluster.refs("Pod")).toEqual(left);
      for (const message of ["node drain completed", "node un drain completed"]) {
        await cluster.reports("SriovNetworkNodeState", "a", { type: "Normal", reason: "DrainController", message });
      }
    });

    it("neither cordon nor evict for the reboot of a cluster's only node", async (context) => {
      const { cluster, history } = await start(context, ["a"]);
      await cluster.addPod("web", "a");

      await cluster.request("a", "Reboot_Required");
      await cluster.reaches("a", "DrainComplete");
      await cluster.request("a", "Idle");

      const steps = ["requests Reboot_Required", "is Draining", "is DrainComplete", "requests Idle", "is Idle"];
      await becomes(
        history,
        steps.map((step) => `a ${step}`),
      );
      expect(await cluster.refs("Pod")).toEqual(["web"]);
    });

    it("ignore an unknown request, and a reboot request after the drain is complete", async (context) => {
      const { cluster, operator, history } = await start(context);
      await cluster.addPod("web", "a");
      await cluster.addPod("no-device", "a", PLAIN);

      await cluster.request("a", "Upgrade_Required");
      await cluster.reports("SriovNetworkNodeState", "a", { type: "Warning" });
      await cluster.request("a", "Drain_Required");
      await cluster.reaches("a", "DrainComplete");
      await cluster.request("a", "Reboot_Required");
      await operator.drainReconciled("a");
      await cluster.request("a", "Idle");

      const drain = [...BEGIN, ...deleted(1), "a is DrainComplete"];
      await becomes(history, ["a requests Upgrade_Required", ...drain, "a requests Reboot_Required", ...END]);
      expect(await cluster.refs("Pod")).toEqual(["no-device"]);
    });

    it("stop evicting when the daemon withdraws its request", async (context) => {
      const { cluster, operator, history } = await startBlocked(context);

      await cluster.request("a", "Idle");
      await cluster.reaches("a", "Idle");
      await cluster.delete("PodDisruptionBudget", "database");
      await operator.drainReconciled("a");

      await becomes(history, [...BEGIN, ...deleted(1), ...END]);
      expect(await cluster.refs("Pod")).toEqual(["database"]);
    });

    it("complete without further evictions when disableDrain is set", async (context) => {
      const { cluster, history } = await startBlocked(context);

      await cluster.patch("SriovOperatorConfig", "default", { spec: { disableDrain: true } });

      await becomes(history, [...BEGIN, ...deleted(1), "a is DrainComplete"]);
      expect(await cluster.refs("Pod")).toEqual(["database"]);
    });

    it("resume after SIGKILL without repeating a step", async (context) => {
      const { cluster, operator, history } = await startBlocked(context);

      await operator.end("SIGKILL");
      await cluster.delete("PodDisruptionBudget", "database");
      operator.start();

      await becomes(history, [...BEGIN, ...deleted(2), "a is DrainComplete"]);
    });
  },
  { controllerManager: false },
);
