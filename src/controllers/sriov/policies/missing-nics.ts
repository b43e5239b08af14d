// A NIC can drop out of a config daemon's report for a while, for example during a firmware reset. Removing it from the spec
// would cost a drain if it returns with its VFs, and in systemd mode two reboots.
import { fieldOf, type JsonObject } from "../../../object/index.ts";
import { type NodePolicy, parsePfName, textOf, withoutEmptyContainers } from "../api/index.ts";
import { inLiveOrder, objectsOf } from "./lists.ts";
import type { NodeSpecInput } from "./node-spec.ts";

interface Input extends Pick<NodeSpecInput, "policies" | "nodeNics" | "managesBridges"> {
  readonly live: JsonObject;
}

/** Adds the live entries and bridges of NICs that are no longer reported, as long as a policy still asks for them. Pure. */
export function retainMissingNics(desired: JsonObject, input: Input): JsonObject {
  const { live, managesBridges } = input;
  const [planned, before] = [objectsOf(desired.interfaces), objectsOf(live.interfaces)];
  const missing = before.filter((nic) => !includesNic(planned, nic) && isMissing(nic, input));
  if (missing.length === 0) return desired;
  const bridgesOf = (spec: JsonObject): readonly JsonObject[] => objectsOf(fieldOf(spec.bridges, "ovs"));
  const kept = bridgesOf(live).filter(
    ({ name, uplinks }) =>
      managesBridges &&
      objectsOf(uplinks).some((uplink) => includesNic(missing, uplink)) &&
      !bridgesOf(desired).some((bridge) => bridge.name === name),
  );
  return withoutEmptyContainers({
    ...desired,
    interfaces: inLiveOrder([...planned, ...missing], before, "pciAddress"),
    bridges: { ovs: inLiveOrder([...bridgesOf(desired), ...kept], bridgesOf(live), "name") },
  });
}

function includesNic(nics: readonly JsonObject[], { pciAddress }: JsonObject): boolean {
  return nics.some((nic) => nic.pciAddress === pciAddress);
}

function isMissing(nic: JsonObject, { nodeNics, policies }: Input): boolean {
  // The same name at another address is a NIC that was moved.
  if (nodeNics.some(({ pciAddress, name }) => pciAddress === nic.pciAddress || name === nic.name)) return false;
  const authors = objectsOf(nic.vfGroups).map(({ policyName }) => policyName);
  return policies.some((policy) => authors.includes(policy.name) && maySelect(policy, nic));
}

/** A spec has only the name and the address of a NIC, so selectors by vendor or device count as matching. */
function maySelect({ numVfs, pfNames, rootDevices }: NodePolicy, nic: JsonObject): boolean {
  return (
    numVfs > 0 &&
    (pfNames.length === 0 || pfNames.some((text) => parsePfName(text)?.name === nic.name)) &&
    (rootDevices.length === 0 || rootDevices.includes(textOf(nic, "pciAddress")))
  );
}
