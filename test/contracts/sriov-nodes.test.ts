// Tests how the operator updates SriovNetworkNodeStates, the device plugin's ConfigMap and the device plugin label on Nodes
// when the cluster changes.
import { describe, expect, it } from "vitest";
import { becomes } from "./fixture/becomes.ts";
import { type Cluster, controlledBy } from "./fixture/sriov-cluster.ts";
import {
  ADDRESSES,
  CURRENT,
  DESIRED,
  group,
  KEEP_UNTIL,
  NICS,
  NO_DEVICES,
  onPorts,
  PLUGIN_LABEL,
  PLUGIN_MAP,
  pluginText,
  port,
  REQUEST,
  resource,
  WORKER,
  WORKER_LABEL,
} from "./fixture/sriov-objects.ts";
import { sriovFor } from "./fixture/sriov-operator.ts";

/** The expected configuration of a node that the policy `fast` selects. */
const CONFIGURED = {
  spec: { interfaces: [port("eno1", 6, group("fast", "0-5"))] },
  plugin: pluginText(resource("fast", { pfNames: ["eno1"] })),
  label: "Enabled",
};
const WITHOUT_POLICY = { spec: {}, plugin: pluginText(), label: "Disabled" };
const UNTOUCHED = { spec: {}, plugin: undefined, label: undefined };

async function metadataOf(cluster: Cluster, node: string) {
  return (await cluster.get("SriovNetworkNodeState", node))?.metadata;
}

describe.concurrent("the nodes of the SR-IOV operator", () => {
  it("get an empty node state, owned by the config, and their VFs once the NICs are known", async (context) => {
    const { cluster, operator } = await sriovFor(context, { config: null });
    const ownerReferences = [controlledBy(await cluster.create("SriovOperatorConfig", "default", { spec: {} }))];
    operator.start();

    await cluster.create("Node", "a", { metadata: { labels: WORKER } });
    await cluster.reaches("a", "Idle");
    await becomes(() => cluster.configOf("a"), WITHOUT_POLICY);
    await cluster.addPolicy("fast");
    await operator.policiesReconciled();

    await becomes(() => cluster.configOf("a"), { ...CONFIGURED, spec: {} });
    expect(await metadataOf(cluster, "a")).toMatchObject({ generation: 1, ownerReferences });
    expect((await metadataOf(cluster, "a"))?.annotations).toEqual({ [DESIRED]: "Idle", [CURRENT]: "Idle" });
    expect((await cluster.get("Node", "a"))?.metadata.annotations).toEqual({ [REQUEST]: "Idle" });
    expect((await cluster.get("ConfigMap", PLUGIN_MAP))?.metadata.ownerReferences).toEqual(ownerReferences);

    await cluster.setStatus("SriovNetworkNodeState", "a", { interfaces: NICS });

    await becomes(() => cluster.configOf("a"), CONFIGURED);
    expect((await metadataOf(cluster, "a"))?.generation).toBe(2);
  });

  it("get only the drain annotations until there is a config", async (context) => {
    const { cluster, operator } = await sriovFor(context, { config: null });
    await cluster.create("Node", "a", { metadata: { labels: WORKER } });
    await cluster.create("SriovNetworkNodeState", "a", { spec: {}, status: { interfaces: NICS } });
    await cluster.addPolicy("fast");

    operator.start();
    await cluster.reaches("a", "Idle");
    await operator.drainReconciled("a");

    expect(await cluster.configOf("a")).toEqual(UNTOUCHED);
    expect(await cluster.get("ConfigMap", PLUGIN_MAP)).toBeUndefined();
    expect((await cluster.get("Node", "a"))?.metadata.annotations).toEqual({ [REQUEST]: "Idle" });

    const config = await cluster.create("SriovOperatorConfig", "default", { spec: {} });

    await becomes(() => cluster.configOf("a"), CONFIGURED);
    expect((await metadataOf(cluster, "a"))?.ownerReferences).toEqual([controlledBy(config)]);
  });

  it("are the Linux workers, until configDaemonNodeSelector replaces that rule", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    await cluster.addNode("worker");
    await cluster.addNode("windows", { ...WORKER, "kubernetes.io/os": "windows" });
    await cluster.addNode("master", { "kubernetes.io/os": "linux", nics: "fast" });
    await cluster.addPolicy("fast");
    const all = (): Promise<unknown> => Promise.all(["worker", "windows", "master"].map((n) => cluster.configOf(n)));

    operator.start();
    await operator.policiesReconciled();
    await becomes(all, [CONFIGURED, UNTOUCHED, UNTOUCHED]);
    expect((await metadataOf(cluster, "master"))?.annotations).toHaveProperty([KEEP_UNTIL]);

    await cluster.patch("SriovOperatorConfig", "default", { spec: { configDaemonNodeSelector: { nics: "fast" } } });

    await becomes(all, [{ ...UNTOUCHED, spec: CONFIGURED.spec }, UNTOUCHED, CONFIGURED]);
    expect((await metadataOf(cluster, "master"))?.annotations).not.toHaveProperty([KEEP_UNTIL]);
  });

  it("get a policy when they have every label of its nodeSelector", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    await cluster.addNode("a", { ...WORKER, site: "north" });
    await cluster.addPolicy("fast", { nodeSelector: { site: "north", tier: "edge" } });
    operator.start();
    await operator.policiesReconciled();
    await becomes(() => cluster.configOf("a"), WITHOUT_POLICY);

    await cluster.patch("Node", "a", { metadata: { labels: { tier: "edge" } } });

    await becomes(() => cluster.configOf("a"), CONFIGURED);
  });

  it.for([
    { delay: "45", minutes: 45 },
    { delay: "-1", minutes: 30 },
    { delay: undefined, minutes: 30 },
    { delay: "0", minutes: 0 },
  ])("keep their state for $minutes minutes after they leave, if the delay is $delay", async (example, context) => {
    const { delay, minutes } = example;
    const env = delay === undefined ? {} : { STALE_NODE_STATE_CLEANUP_DELAY_MINUTES: delay };
    const { cluster, operator } = await sriovFor(context, { env });
    for (const node of ["stays", "relabelled", "deleted"]) await cluster.addNode(node);
    await cluster.addPolicy("fast");
    operator.start();
    await operator.policiesReconciled();

    const leftAt = Date.now();
    await cluster.patch("Node", "relabelled", { metadata: { labels: { [WORKER_LABEL]: null } } });
    await cluster.delete("Node", "deleted");

    for (const node of ["relabelled", "deleted"]) {
      await becomes(() => cluster.configOf(node), { ...UNTOUCHED, spec: minutes === 0 ? undefined : CONFIGURED.spec });
      if (minutes === 0) continue;
      const keptFor = async (): Promise<number> =>
        Math.round((Date.parse((await metadataOf(cluster, node))?.annotations[KEEP_UNTIL]) - leftAt) / 60_000);
      await becomes(keptFor, minutes);
    }
    expect(await cluster.configOf("stays")).toEqual(CONFIGURED);
  });

  it("get the RDMA mode of their pool, and lose it with the pool", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    for (const node of ["a", "b"]) await cluster.addNode(node);
    const specs = (): Promise<unknown> => Promise.all(["a", "b"].map(async (n) => (await cluster.configOf(n)).spec));
    const nodeSelector = { matchLabels: { name: "a" } };
    await cluster.create("SriovNetworkPoolConfig", "one", { spec: { nodeSelector, rdmaMode: "exclusive" } });

    operator.start();
    await operator.policiesReconciled();
    await becomes(specs, [{ system: { rdmaMode: "exclusive" } }, {}]);

    await cluster.delete("SriovNetworkPoolConfig", "one");
    await becomes(specs, [{}, {}]);

    await cluster.create("SriovNetworkPoolConfig", "all", { spec: { rdmaMode: "shared" } });
    await becomes(specs, [{ system: { rdmaMode: "shared" } }, { system: { rdmaMode: "shared" } }]);
  });

  it("do not wait for a node whose netFilter cannot be resolved yet", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    await cluster.addNode("a", WORKER, {});
    await cluster.addNode("b");
    await cluster.addPolicy("fast", { nodeSelector: { name: "b" } });
    const nicSelector = { netFilter: "openstack/NetworkID:eno2" };
    await cluster.addPolicy("virtual", { nodeSelector: { name: "a" }, nicSelector });

    operator.start();
    await becomes(() => cluster.configOf("b"), CONFIGURED);
    expect((await cluster.configOf("a")).plugin).toBeUndefined();

    await cluster.setStatus("SriovNetworkNodeState", "a", { interfaces: NICS });
    const expected = pluginText(resource("virtual", { pciAddresses: [ADDRESSES.eno2] }));
    await becomes(async () => (await cluster.configOf("a")).plugin, expected);
  });
});

describe.concurrent("the device plugin's configuration", () => {
  it("is restored after an edit or a deletion, and keeps the metadata of others", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    await cluster.addNode("a");
    await cluster.addPolicy("fast");
    operator.start();
    await becomes(() => cluster.configOf("a"), CONFIGURED);
    const metadata = { labels: { backup: "daily" }, annotations: { contact: "network team" } };

    await cluster.patch("ConfigMap", PLUGIN_MAP, { metadata, data: { a: "[]" } });
    await becomes(() => cluster.configOf("a"), CONFIGURED);
    expect((await cluster.get("ConfigMap", PLUGIN_MAP))?.metadata).toMatchObject(metadata);

    await cluster.delete("ConfigMap", PLUGIN_MAP);
    await becomes(() => cluster.configOf("a"), CONFIGURED);

    await operator.policiesReconciled();
    await cluster.patch("Node", "a", { metadata: { labels: { [PLUGIN_LABEL]: null } } });
    await becomes(() => cluster.configOf("a"), CONFIGURED);
  });

  it("follows an addition to supported-nic-ids without a restart of the operator", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    await cluster.addNode("a");
    await cluster.addPolicy("fast", { nicSelector: { vendor: "14e4", deviceID: "1750" } });
    const plugin = async (): Promise<unknown> => (await cluster.configOf("a")).plugin;
    operator.start();
    await operator.policiesReconciled();
    await becomes(plugin, pluginText(resource("fast", { vendors: ["14e4"] })));

    await cluster.patch("ConfigMap", "supported-nic-ids", { data: { thor: "14e4 1750 1806" } });

    await becomes(plugin, pluginText(resource("fast", { vendors: ["14e4"], devices: ["1806"] })));
  });

  it.for([
    { field: "excludeTopology", key: "excludeTopology" },
    { field: "needVhostNet", key: "NeedVhostNet" },
  ])("gets $field by a restart of that node's plugin, not of its NICs", async ({ field, key }, context) => {
    const { cluster, operator } = await sriovFor(context);
    const metadata = { labels: { app: "sriov-device-plugin" } };
    for (const node of ["a", "b"]) {
      await cluster.addNode(node);
      await cluster.addPolicy(node, { nodeSelector: { name: node }, ...onPorts("eno2") });
      await cluster.addPod(`plugin-${node}`, node, { metadata, spec: { containers: NO_DEVICES } });
    }
    operator.start();
    await operator.policiesReconciled();
    expect(await cluster.refs("Pod")).toEqual(["plugin-a", "plugin-b"]);
    const before = await metadataOf(cluster, "a");

    await cluster.patch("SriovNetworkNodePolicy", "a", { spec: { [field]: true } });
    await becomes(() => cluster.get("Pod", "plugin-a"), undefined);
    await operator.policiesReconciled();

    expect(await cluster.refs("Pod")).toEqual(["plugin-b"]);
    expect((await cluster.configOf("a")).plugin).toContain(`"${key}":true`);
    expect((await metadataOf(cluster, "a"))?.generation).toBe(before?.generation);
  });
});
