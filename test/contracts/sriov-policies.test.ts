// How policies are turned into a node's spec and device plugin configuration. One operator serves all cases, and each case
// has its own node.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  ADDRESSES,
  type Fields,
  group,
  type Nic,
  onPorts,
  pluginText,
  port,
  resource,
} from "./fixture/sriov-objects.ts";
import { openSriov, type SriovFixture } from "./fixture/sriov-operator.ts";

interface Case {
  readonly name: string;
  /** The policies by name. Each has only the fields that differ from the default (six VFs of eno1). */
  readonly policies: Readonly<Record<string, Fields>>;
  readonly spec: Fields;
  readonly resources: readonly Fields[];
}

const named = (name: string, ...pfNames: readonly string[]): Fields => resource(name, { pfNames });
const allOf = (policy: string, ...nics: readonly Nic[]): Fields => ({
  interfaces: nics.map((nic) => port(nic, 6, group(policy, "0-5"))),
});
const BRIDGED = {
  eSwitchMode: "switchdev",
  bridge: { ovs: { bridge: { externalIDs: { team: "ran" } }, uplink: { interface: { mtuRequest: 2100 } } } },
};

function bridgeOn(name: Nic, bridge: string): Fields {
  const uplink = { name, pciAddress: ADDRESSES[name], interface: { mtuRequest: 2100 } };
  return { name: bridge, bridge: { externalIDs: { team: "ran" } }, uplinks: [uplink] };
}

const SELECTION: readonly Case[] = [
  { name: "no policy", policies: {}, spec: {}, resources: [] },
  { name: "a NIC name", policies: { p: {} }, spec: allOf("p", "eno1"), resources: [named("p", "eno1")] },
  {
    name: "PCI addresses, in the daemon's order for the spec and in the policy's for the plugin",
    policies: { p: { nicSelector: { rootDevices: [ADDRESSES.ib0, ADDRESSES.eno2] } } },
    spec: allOf("p", "eno2", "ib0"),
    resources: [resource("p", { rootDevices: [ADDRESSES.ib0, ADDRESSES.eno2] })],
  },
  {
    name: "a selector whose parts must all match",
    policies: {
      p: { nicSelector: { vendor: "15b3", deviceID: "1017", pfNames: ["ib0", "ib1"], rootDevices: [ADDRESSES.ib1] } },
    },
    spec: allOf("p", "ib1"),
    resources: [
      resource("p", { vendors: ["15b3"], devices: ["1018"], pfNames: ["ib0", "ib1"], rootDevices: [ADDRESSES.ib1] }),
    ],
  },
  {
    name: "a selector that matches no NIC, which still makes a resource",
    policies: { p: { nicSelector: { vendor: "8086", pfNames: ["ib0"] } } },
    spec: {},
    resources: [resource("p", { vendors: ["8086"], pfNames: ["ib0"] })],
  },
  { name: "an empty selector", policies: { p: { nicSelector: {} } }, spec: {}, resources: [resource("p", {})] },
  {
    name: "a netFilter, which the plugin gets as addresses",
    policies: { p: { nicSelector: { netFilter: "openstack/NetworkID : eno2" } } },
    spec: allOf("p", "eno2"),
    resources: [resource("p", { pciAddresses: [ADDRESSES.eno2] })],
  },
  {
    name: "VF ranges, which the plugin gets as written",
    policies: { p: onPorts("eno1#1-2", "eno2#", "ib0#8-11", "ib1#4-2") },
    spec: {
      interfaces: [
        port("eno1", 6, group("p", "1-2")),
        port("eno2", 6, group("p", "0-5")),
        port("ib0", 6, group("p", "8-11")),
        port("ib1", 6, group("p", "4-2")),
      ],
    },
    resources: [named("p", "eno1#1-2", "eno2#", "ib0#8-11", "ib1#4-2")],
  },
];

const SETTINGS: readonly Case[] = [
  {
    name: "vfio-pci, with settings that only the plugin gets",
    policies: { p: { deviceType: "vfio-pci", linkType: "eth", needVhostNet: true, excludeTopology: true } },
    spec: { interfaces: [{ ...port("eno1", 6, group("p", "0-5", { deviceType: "vfio-pci" })), linkType: "eth" }] },
    resources: [
      {
        resourceName: "p",
        excludeTopology: true,
        ...resource("p", { drivers: ["vfio-pci"], pfNames: ["eno1"] }, { NeedVhostNet: true }),
      },
    ],
  },
  {
    name: "link types, which the plugin spells differently",
    policies: { p: { linkType: "eth" }, q: { ...onPorts("ib0"), linkType: "IB", isRdma: true } },
    spec: {
      interfaces: [
        { ...port("eno1", 6, group("p", "0-5")), linkType: "eth" },
        { ...port("ib0", 6, group("q", "0-5", { isRdma: true })), linkType: "IB" },
      ],
    },
    resources: [
      resource("p", { pfNames: ["eno1"], linkTypes: ["ether"] }),
      resource("q", { pfNames: ["ib0"], linkTypes: ["infiniband"] }, { IsRdma: true }),
    ],
  },
  {
    name: "a bridge on several NICs, sorted by name",
    policies: { p: { ...BRIDGED, ...onPorts("eno2", "ib1") } },
    spec: {
      interfaces: [port("eno2", 6, group("p", "0-5")), port("ib1", 6, group("p", "0-5"))].map((each) => ({
        ...each,
        eSwitchMode: "switchdev",
      })),
      bridges: { ovs: [bridgeOn("ib1", "br-0000_04_00.1"), bridgeOn("eno2", "br-0000_17_00.1")] },
    },
    resources: [named("p", "eno2", "ib1")],
  },
];

const PRECEDENCE: readonly Case[] = [
  {
    name: "four policies for one NIC: by descending priority, then by name, and the last one wins",
    policies: { a: {}, b: { priority: 30 }, c: { priority: 30 }, d: { priority: 70, numVfs: 12 } },
    spec: allOf("a", "eno1"),
    resources: ["d", "b", "c", "a"].map((name) => named(name, "eno1")),
  },
  {
    name: "a higher-priority policy without VFs, which only makes a resource",
    policies: { p: { priority: 80 }, q: { priority: 2, numVfs: 0 } },
    spec: allOf("p", "eno1"),
    resources: [named("p", "eno1"), named("q", "eno1")],
  },
  {
    name: "overlapping ranges of equal priority: the later group, with the larger VF count and MTU",
    policies: {
      p: { ...onPorts("eno1#3-9"), numVfs: 10, mtu: 4000, linkType: "eth", priority: 7 },
      q: { ...onPorts("eno1#0-4"), priority: 7 },
    },
    spec: { interfaces: [{ ...port("eno1", 10, group("q", "0-4")), mtu: 4000 }] },
    resources: [resource("p", { pfNames: ["eno1#3-9"], linkTypes: ["ether"] }), named("q", "eno1#0-4")],
  },
  {
    name: "three disjoint ranges, listed from the highest priority to the lowest",
    policies: {
      p: { ...onPorts("eno1#2-3"), priority: 60 },
      q: { ...onPorts("eno1#5-5"), priority: 40 },
      r: { ...onPorts("eno1#0-1"), priority: 20 },
    },
    spec: { interfaces: [port("eno1", 6, group("r", "0-1"), group("q", "5-5"), group("p", "2-3"))] },
    resources: [named("p", "eno1#2-3"), named("q", "eno1#5-5"), named("r", "eno1#0-1")],
  },
  {
    name: "two ranges of one resource: one group, but the plugin selects both",
    policies: {
      p: { ...onPorts("eno1#4-5"), priority: 60, resourceName: "shared" },
      q: { ...onPorts("eno1#0-2"), priority: 20, resourceName: "shared" },
    },
    spec: { interfaces: [port("eno1", 6, group("q", "0-2", { resourceName: "shared" }))] },
    resources: [named("shared", "eno1#4-5", "eno1#0-2")],
  },
];

const MALFORMED: readonly Case[] = Object.entries({
  "a range of words": onPorts("eno2#first-last"),
  "one number as its range": onPorts("eno2#3"),
  "a bad range for a NIC that the node lacks": onPorts("eth7#?-?", "eno2"),
  "a bridge but no switchdev": { ...onPorts("eno2"), bridge: BRIDGED.bridge },
}).map(([fault, bad]) => ({
  name: `a valid policy, and ignores one with ${fault}`,
  policies: { bad, good: {} },
  spec: allOf("good", "eno1"),
  resources: [named("good", "eno1")],
}));

const CASES = [...SELECTION, ...SETTINGS, ...PRECEDENCE, ...MALFORMED].map((each, index) => ({
  ...each,
  node: `node${index}`,
}));

describe("the SR-IOV operator", () => {
  let fixture: SriovFixture;
  beforeAll(async () => {
    fixture = await openSriov({ config: { featureGates: { manageSoftwareBridges: true } } });
    for (const { node, policies } of CASES) {
      await fixture.cluster.addNode(node);
      for (const [name, spec] of Object.entries(policies)) {
        await fixture.cluster.addPolicy(`${node}-${name}`, {
          resourceName: name,
          nodeSelector: { name: node },
          ...spec,
        });
      }
    }
    // This policy selects every node but must have no effect, because it is outside the operator's namespace.
    await fixture.cluster.addPolicy("default/foreign", onPorts("ib1"));
    fixture.operator.start();
    await fixture.operator.policiesReconciled();
  });
  afterAll(() => fixture?.close());

  for (const { name, node, spec, resources } of CASES) {
    it(`configures a node from ${name}`, async () => {
      const live = await fixture.cluster.configOf(node);

      expect(JSON.parse(JSON.stringify(live.spec).replaceAll(`${node}-`, ""))).toEqual(spec);
      expect(live.plugin).toBe(pluginText(...resources));
      expect(live.label).toBe(resources.length > 0 ? "Enabled" : "Disabled");
    });
  }
});
