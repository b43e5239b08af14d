// How SriovNetworks, SriovIBNetworks and OVSNetworks are turned into NetworkAttachmentDefinitions.
import { describe, expect, it } from "vitest";
import { becomes } from "./fixture/becomes.ts";
import type { Cluster } from "./fixture/sriov-cluster.ts";
import {
  cniText,
  LAST_NAMESPACE,
  NETWORK_FINALIZER,
  RESOURCE_ANNOTATION,
  RESOURCE_PREFIX,
  sriovPlugin,
} from "./fixture/sriov-objects.ts";
import { sriovFor } from "./fixture/sriov-operator.ts";

const NAD = "NetworkAttachmentDefinition";
const KINDS = ["SriovNetwork", "SriovIBNetwork", "OVSNetwork"] as const;
const ANNOTATIONS = { [RESOURCE_ANNOTATION]: `${RESOURCE_PREFIX}/fast` };
const FOREIGN_FINALIZER = "backup.example/wait";
const resourceName = "fast";

async function configOf(cluster: Cluster, ref: string): Promise<unknown> {
  return (await cluster.get(NAD, ref))?.spec.config;
}

async function marksOf(cluster: Cluster, kind: (typeof KINDS)[number], ref: string): Promise<unknown> {
  const { finalizers = [], annotations = {} } = (await cluster.find(kind, ref)).metadata;
  return { finalizers, annotations };
}

describe.concurrent("the SR-IOV operator", () => {
  it("renders each kind of network, and leaves its spec as written", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    const zeros = { vlan: 0, vlanQoS: 0, minTxRate: 0, maxTxRate: 0, logLevel: "" };
    const networks = [
      ["SriovNetwork", zeros, { type: "sriov", vlan: 0, vlanQoS: 0, min_tx_rate: 0, max_tx_rate: 0, ipam: {} }],
      ["SriovIBNetwork", { linkState: "enable" }, { type: "ib-sriov", link_state: "enable", ipam: {} }],
      ["OVSNetwork", { bridge: "br-ex", mtu: 9100 }, { type: "ovs", bridge: "br-ex", mtu: 9100, ipam: {} }],
    ] as const;
    operator.start();

    for (const [kind, spec, plugin] of networks) {
      const name = kind.toLowerCase();
      await cluster.create(kind, name, { spec: { resourceName, ...spec } });

      const annotations = { [LAST_NAMESPACE]: cluster.namespace };
      await becomes(() => marksOf(cluster, kind, name), { finalizers: [NETWORK_FINALIZER], annotations });
      expect((await cluster.get(kind, name))?.spec).toEqual({ resourceName, ...spec });
      expect(await configOf(cluster, name)).toBe(cniText(name, plugin));
      const { labels, ownerReferences, annotations: own } = (await cluster.find(NAD, name)).metadata;
      expect([labels, ownerReferences, own]).toEqual([undefined, undefined, ANNOTATIONS]);
    }
  });

  it("follows the edit, move and deletion of a network, and keeps the metadata of others", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    for (const name of ["blue", "green"]) await cluster.create("Namespace", name);
    const metadata = { annotations: { contact: "ran team" }, finalizers: [FOREIGN_FINALIZER] };
    const marks = (): Promise<unknown> => marksOf(cluster, "SriovNetwork", "uplink");
    const finalizers = [FOREIGN_FINALIZER, NETWORK_FINALIZER];
    await cluster.create("SriovNetwork", "uplink", { metadata, spec: { resourceName, networkNamespace: "blue" } });
    operator.start();
    await becomes(marks, { finalizers, annotations: { contact: "ran team", [LAST_NAMESPACE]: "blue" } });

    await cluster.patch("SriovNetwork", "uplink", { spec: { vlan: 310 } });
    await becomes(() => configOf(cluster, "blue/uplink"), cniText("uplink", sriovPlugin(310)));

    await cluster.patch("SriovNetwork", "uplink", { spec: { networkNamespace: "green" } });
    const annotations = { contact: "ran team", [LAST_NAMESPACE]: "green" };
    await becomes(marks, { finalizers, annotations });
    await becomes(() => cluster.refs(NAD), ["green/uplink"]);

    await cluster.delete("SriovNetwork", "uplink");
    await becomes(marks, { finalizers: [FOREIGN_FINALIZER], annotations });
    expect(await cluster.refs(NAD)).toEqual([]);
  });

  it("restores a deleted or edited NetworkAttachmentDefinition, and keeps the metadata of others", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    await cluster.create("SriovNetwork", "uplink", { spec: { resourceName } });
    const isRestored = (): Promise<void> =>
      becomes(() => configOf(cluster, "uplink"), cniText("uplink", sriovPlugin()));
    operator.start();
    await isRestored();
    await operator.networksReconciled();

    await cluster.delete(NAD, "uplink");
    await isRestored();

    const metadata = { labels: { tier: "gold" }, annotations: { contact: "ran" }, finalizers: [FOREIGN_FINALIZER] };
    await cluster.patch(NAD, "uplink", { metadata, spec: { config: "edited" } });
    await isRestored();
    const annotations = { ...metadata.annotations, ...ANNOTATIONS };
    expect((await cluster.get(NAD, "uplink"))?.metadata).toMatchObject({ ...metadata, annotations });
  });

  it("replaces a NetworkAttachmentDefinition that has the name of a new network", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    await cluster.create(NAD, "uplink", { metadata: { labels: { made: "by-hand" } }, spec: { config: "manual" } });
    await cluster.create("SriovNetwork", "uplink", { spec: { resourceName } });

    operator.start();

    await becomes(() => configOf(cluster, "uplink"), cniText("uplink", sriovPlugin()));
    const { labels, annotations } = (await cluster.find(NAD, "uplink")).metadata;
    expect([labels, annotations]).toEqual([undefined, ANNOTATIONS]);
  });

  it("creates nothing for invalid JSON or a missing namespace, until that is fixed", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    await cluster.create("SriovNetwork", "typo", { spec: { resourceName, ipam: '{"type": dhcp}' } });
    await cluster.create("SriovNetwork", "early", { spec: { resourceName, networkNamespace: "tenant" } });
    await cluster.create("OVSNetwork", "switch", { spec: { resourceName, networkNamespace: "tenant" } });

    operator.start();
    await cluster.reports("SriovNetwork", "typo", { reason: "InvalidNetwork" });
    await cluster.reports("OVSNetwork", "switch", { reason: "NamespaceMissing" });
    for (const name of ["typo", "early"]) {
      await becomes(() => marksOf(cluster, "SriovNetwork", name), { finalizers: [NETWORK_FINALIZER], annotations: {} });
    }
    expect(await cluster.refs(NAD)).toEqual([]);

    await cluster.create("Namespace", "tenant");
    await cluster.patch("SriovNetwork", "typo", { spec: { ipam: '{"type": "dhcp"}' } });

    await becomes(() => cluster.refs(NAD), ["tenant/early", "tenant/switch", "typo"]);
  });

  it("does not touch a network outside its namespace", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    const created = await cluster.create("SriovNetwork", "default/stray", { spec: { resourceName } });

    operator.start();
    await operator.networksReconciled();

    expect(await cluster.refs(NAD)).toEqual([]);
    expect(await cluster.get("SriovNetwork", "default/stray")).toEqual(created);
  });

  it("does not rewrite a NetworkAttachmentDefinition for a second network with its name", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    await cluster.create("SriovNetwork", "uplink", { spec: { resourceName } });
    operator.start();
    await becomes(() => cluster.refs(NAD), ["uplink"]);
    await operator.networksReconciled();
    const before = await cluster.get(NAD, "uplink");

    await cluster.create("SriovIBNetwork", "uplink", { spec: { resourceName } });
    await cluster.reports("SriovIBNetwork", "uplink", { reason: "NameTaken" });
    await operator.networksReconciled();

    expect(await cluster.get(NAD, "uplink")).toEqual(before);
  });

  it("cleans up after a network that was moved and deleted while it was down", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    await cluster.create("SriovNetwork", "uplink", { spec: { resourceName, networkNamespace: "default" } });
    operator.start();
    await becomes(() => cluster.refs(NAD), ["default/uplink"]);
    await operator.end("SIGKILL");

    await cluster.patch("SriovNetwork", "uplink", { spec: { networkNamespace: "kube-public" } });
    await cluster.delete("SriovNetwork", "uplink");
    operator.start();

    await becomes(() => cluster.get("SriovNetwork", "uplink"), undefined);
    expect(await cluster.refs(NAD)).toEqual([]);
  });

  it("removes only the finalizers of SriovNetworks on SIGTERM, and restores them at its next start", async (context) => {
    const { cluster, operator } = await sriovFor(context);
    for (const kind of KINDS) await cluster.create(kind, kind.toLowerCase(), { spec: { resourceName } });
    const marks = (): Promise<unknown> => Promise.all(KINDS.map((kind) => marksOf(cluster, kind, kind.toLowerCase())));
    const held = { finalizers: [NETWORK_FINALIZER], annotations: { [LAST_NAMESPACE]: cluster.namespace } };
    operator.start();
    await becomes(marks, [held, held, held]);
    await operator.networksReconciled();

    expect(await operator.end("SIGTERM")).toEqual({ code: 0, signal: null });
    expect(await marks()).toEqual([{ ...held, finalizers: [] }, held, held]);
    expect(await cluster.refs(NAD)).toHaveLength(3);

    operator.start();
    await becomes(marks, [held, held, held]);
  });
});
