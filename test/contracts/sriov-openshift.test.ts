// Platform-specific behavior: pausing a MachineConfigPool for a drain, and the MachineConfig for hardware offload.
import { describe, expect, it } from "vitest";
import { becomes } from "./fixture/becomes.ts";
import { recordDrains } from "./fixture/drain-history.ts";
import { OFFLOAD, POOL_FINALIZER } from "./fixture/sriov-objects.ts";
import { sriovFor } from "./fixture/sriov-operator.ts";

describe.concurrent("a drain", () => {
  it("on OpenShift pauses the MachineConfigPool before the first cordon, until the last node is done", async (context) => {
    const { cluster, operator } = await sriovFor(context, { platform: "openshift" });
    for (const node of ["a", "b"]) await cluster.addNode(node);
    await cluster.addMachineConfigPool("a", "b");
    await cluster.create("SriovNetworkPoolConfig", "unlimited", { spec: {} });
    const history = await recordDrains(context, cluster);
    operator.start();

    await cluster.request("a", "Reboot_Required");
    await cluster.reaches("a", "DrainComplete");
    await cluster.request("b", "Drain_Required");
    await cluster.reaches("b", "DrainComplete");
    await cluster.request("a", "Idle");
    await cluster.reaches("a", "Idle");
    await cluster.request("b", "Idle");

    await becomes(history, [
      ...["a requests Reboot_Required", "a is Draining", "worker marked Paused", "worker paused"],
      ...["a cordoned", "a is DrainComplete"],
      ...["b requests Drain_Required", "b is Draining", "b cordoned", "b is DrainComplete"],
      ...["a requests Idle", "a uncordoned", "a is Idle"],
      ...["b requests Idle", "b uncordoned", "worker unpaused", "worker marked Idle", "b is Idle"],
    ]);
  });

  it("on OpenShift fails before the cordon if the node has no MachineConfig", async (context) => {
    const { cluster, operator } = await sriovFor(context, { platform: "openshift" });
    for (const node of ["a", "b"]) await cluster.addNode(node);
    await cluster.addMachineConfigPool("b");
    await cluster.addPod("web", "a");
    const history = await recordDrains(context, cluster);
    operator.start();

    await cluster.request("a", "Drain_Required");

    const event = { type: "Warning", reason: "DrainController", message: "failed to drain node" };
    await cluster.reports("SriovNetworkNodeState", "a", event);
    await becomes(history, ["a requests Drain_Required", "a is Draining"]);
    expect(await cluster.refs("Pod")).toEqual(["web"]);
  });

  it("on HyperShift needs no MachineConfigPool", async (context) => {
    const { cluster, operator } = await sriovFor(context, { platform: "hypershift" });
    for (const node of ["a", "b"]) await cluster.addNode(node);
    await cluster.addPod("web", "a");
    const history = await recordDrains(context, cluster);
    operator.start();

    await cluster.request("a", "Drain_Required");

    const steps = ["a requests Drain_Required", "a is Draining", "a cordoned", "Pod deleted", "a is DrainComplete"];
    await becomes(history, steps);
  });
});

describe.concurrent("a pool config for hardware offload", () => {
  it.for([
    { platform: "openshift", hasPool: true, made: [OFFLOAD.name] },
    { platform: "openshift", hasPool: false, made: [] },
    { platform: "hypershift", hasPool: true, made: [] },
    { platform: "kubernetes", hasPool: true, made: [] },
  ] as const)(
    "on $platform (MachineConfigPool: $hasPool) gets a finalizer and $made, and can be deleted",
    async ({ platform, hasPool, made }, context) => {
      const { cluster, operator } = await sriovFor(context, { platform });
      if (hasPool) await cluster.create("MachineConfigPool", "worker");
      const finalizers = async (name: string): Promise<unknown> =>
        (await cluster.get("SriovNetworkPoolConfig", name))?.metadata.finalizers;
      operator.start();

      await cluster.create("SriovNetworkPoolConfig", "offload", { spec: OFFLOAD.poolConfig });
      await becomes(() => finalizers("offload"), [POOL_FINALIZER]);
      // Add a second pool config as a marker. Pool configs are reconciled one at a time, so once the marker has its
      // finalizer, the reconcile of `offload` has finished.
      const marker = { ovsHardwareOffloadConfig: { name: "absent" } };
      await cluster.create("SriovNetworkPoolConfig", "marker", { spec: marker });
      await becomes(() => finalizers("marker"), [POOL_FINALIZER]);
      expect(await cluster.refs("MachineConfig")).toEqual(made);

      await cluster.delete("SriovNetworkPoolConfig", "offload");
      await becomes(() => cluster.get("SriovNetworkPoolConfig", "offload"), undefined);
      expect(await cluster.refs("MachineConfig")).toEqual([]);
    },
  );

  it("can be deleted after its MachineConfig was created and its pool name emptied", async (context) => {
    const { cluster, operator } = await sriovFor(context, { platform: "openshift" });
    await cluster.create("MachineConfigPool", "worker");
    await cluster.create("SriovNetworkPoolConfig", "offload", { spec: OFFLOAD.poolConfig });
    operator.start();
    await becomes(async () => (await cluster.get("MachineConfig", OFFLOAD.name))?.spec, OFFLOAD.spec);
    expect((await cluster.get("MachineConfig", OFFLOAD.name))?.metadata.labels).toEqual(OFFLOAD.labels);

    await cluster.patch("SriovNetworkPoolConfig", "offload", { spec: { ovsHardwareOffloadConfig: { name: "" } } });
    await cluster.delete("SriovNetworkPoolConfig", "offload");

    await becomes(() => cluster.get("SriovNetworkPoolConfig", "offload"), undefined);
  });
});
