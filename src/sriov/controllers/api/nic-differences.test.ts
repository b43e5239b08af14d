import { expect, it } from "vitest";
import { nicDifferences } from "./nic-differences.ts";
import { mayLeaveReboot, remainingWork } from "./remaining-work.ts";

const NIC = { name: "ens0", pciAddress: "a", numVfs: 2 };
const VF = { vfID: 1, driver: "iavf", mtu: 1500 };
const group = (more: object): object => ({ vfGroups: [{ vfRange: "1-1", deviceType: "netdevice", ...more }] });

it.each<[object | undefined, object, string | undefined, boolean]>([
  [group({ mtu: 1500 }), {}, undefined, false],
  [{ mtu: 1400 }, {}, undefined, false],
  [{}, { numVfs: 0 }, "has 0 VFs, not 2", true],
  [{}, { vendor: "15b3", totalvfs: 2 }, undefined, false],
  [{}, { vendor: "15b3", totalvfs: 8 }, undefined, true],
  [{ numVfs: 4 }, {}, "has 2 VFs, not 4", true],
  [undefined, {}, "has 2 VFs, not 0", true],
  [undefined, { externallyManaged: true }, undefined, false],
  [{ numVfs: 1, externallyManaged: true }, {}, undefined, true],
  [{ mtu: 9000 }, {}, "has MTU 1500, not 9000", true],
  [{ eSwitchMode: "switchdev" }, {}, "is in eSwitch mode legacy, not switchdev", true],
  [{ linkType: "ib" }, { linkType: "ETH" }, "has link type eth, not ib", true],
  [{}, { linkAdminState: "down" }, "is administratively down", true],
  [group({ deviceType: "vfio-pci" }), {}, "VF 1 has driver iavf, but deviceType is vfio-pci", true],
  [group({}), { Vfs: [{ ...VF, driver: "vfio-pci" }] }, "VF 1 has driver vfio-pci, but deviceType is netdevice", true],
  [group({ mtu: 1400 }), {}, "VF 1 has MTU 1500, not 1400", true],
  [group({ vdpaType: "vhost" }), {}, "VF 1 has vDPA type none, not vhost", true],
  [group({ isRdma: true }), { Vfs: [{ ...VF, guid: "0000:0000:0000:0000" }] }, "VF 1 has no GUID", true],
])("compares a spec of %j with a NIC of %j", (asked, reported, text, hasWork) => {
  const state = {
    spec: { interfaces: asked === undefined ? [] : [{ ...NIC, ...asked }] },
    status: { interfaces: [{ ...NIC, mtu: 1500, Vfs: [VF], ...reported }] },
  };

  expect(nicDifferences(state)[0]?.text).toBe(text && `ens0 ${text}`);
  expect(remainingWork(state) !== undefined).toBe(hasWork);
});

it("assumes work if the node has not reported its NICs or its RDMA mode", () => {
  const nics = { interfaces: [NIC] };

  expect(remainingWork({ spec: {}, status: {} })).toMatch(/no NIC/);
  expect(remainingWork({ spec: { ...nics, system: { rdmaMode: "shared" } }, status: nics })).toMatch(/no RDMA mode/);
});

const VFIO = { interfaces: [group({ deviceType: "vfio-pci" })] };

it.each([
  { spec: VFIO, hasVfio: false, expected: true },
  { spec: VFIO, hasVfio: true, expected: false },
  { spec: { system: { rdmaMode: "shared" } }, hasVfio: false, expected: true },
  { spec: { interfaces: [group({})] }, hasVfio: false, expected: false },
])("knows whether replacing $spec may leave a reboot (VFs with vfio-pci: $hasVfio)", ({ expected, ...state }) => {
  expect(mayLeaveReboot(state, {})).toBe(expected);
});

it("compares bridges and the RDMA mode", () => {
  const spec = { bridges: { ovs: [{ name: "br" }] }, system: { rdmaMode: "shared" } };

  expect(nicDifferences({ spec, status: { bridges: {}, system: { rdmaMode: "exclusive" } } })).toHaveLength(2);
  expect(nicDifferences({ spec, status: { ...spec, bridges: { ovs: [{ name: "br", bridge: {} }] } } })).toEqual([]);
});
