// The policy rules that the upstream webhook added after version 1.6. Pure.
import type { NodePolicy } from "../api/index.ts";

/** Describes each of these rules that a policy violates. */
export function post16Errors(policy: NodePolicy): readonly string[] {
  const { resourceName, netFilter } = policy;
  return [
    ...(/^_|_$/.test(resourceName) ? [`resourceName "${resourceName}" must start and end with a letter or digit`] : []),
    ...(netFilter === "" ? [] : conflictsWithNetFilter(policy)).map(
      (field) => `nicSelector.netFilter cannot be combined with ${field}`,
    ),
  ];
}

function conflictsWithNetFilter(policy: NodePolicy): readonly string[] {
  const { vendor, deviceID, pfNames, rootDevices, eSwitchMode, bridge, linkType } = policy;
  return Object.entries({
    vendor: vendor !== "",
    deviceID: deviceID !== "",
    pfNames: pfNames.length > 0,
    rootDevices: rootDevices.length > 0,
    eSwitchMode: eSwitchMode !== "",
    bridge: bridge !== undefined,
    "a linkType other than eth": linkType !== "" && linkType.toLowerCase() !== "eth",
  }).flatMap(([field, isSet]) => (isSet ? field : []));
}
