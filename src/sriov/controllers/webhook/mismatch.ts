import {
  isEmptySelector,
  type NicSelector,
  type NodeInterface,
  SUPPORTED_NICS,
  selectsInterface,
} from "../api/index.ts";

const MAX_NAMED = 3;
const EMPTY: NicSelector = { vendor: "", deviceID: "", pfNames: [], rootDevices: [], netFilter: "" };
/** Pairs of a `nicSelector` field and the NIC field that it is compared with. */
const PARTS = [
  ["vendor", "vendor"],
  ["deviceID", "deviceID"],
  ["pfNames", "name"],
  ["rootDevices", "pciAddress"],
  ["netFilter", "netFilter"],
] as const;

/**
 * Explains why a selector matches no NIC, using the NICs that come closest to matching. `reported` has the NICs of each
 * selected node. Pure.
 */
export function explainMismatch(
  selector: NicSelector,
  reported: ReadonlyMap<string, readonly NodeInterface[]>,
): string {
  const nics = [...reported].flatMap(([node, nodeNics]) =>
    nodeNics.map((nodeNic) => ({ node, nodeNic, misses: missesOf(selector, nodeNic) })),
  );
  if (nics.length === 0) return "none has reported a NIC; check that the config daemon runs there";
  const closest = nics.toSorted((a, b) => a.misses.length - b.misses.length).slice(0, MAX_NAMED);
  const lines = closest.map(({ node, nodeNic, misses }) => {
    const unsupported = `model ${nodeNic.vendor} ${nodeNic.deviceID} is not in ConfigMap ${SUPPORTED_NICS}`;
    return `${nodeNic.name} on ${node}: ${misses.join(", ") || unsupported}`;
  });
  return [...lines, ...(nics.length > MAX_NAMED ? [`${nics.length - MAX_NAMED} more`] : [])].join("; ");
}

function missesOf(selector: NicSelector, nodeNic: NodeInterface): readonly string[] {
  return PARTS.flatMap(([part, field]) => {
    const alone = { ...EMPTY, [part]: selector[part] };
    return isEmptySelector(alone) || selectsInterface(alone, nodeNic)
      ? []
      : [`${part} does not match "${nodeNic[field]}"`];
  });
}
