// A compact encoding for add-on statuses that do not fit into the status ConfigMap in full. Pure.
import { compareText } from "../../object/index.ts";
import { addonNamed } from "../config-maps/addon.ts";
import type { AddonGroup, AddonStatus, StatusReport } from "./status-reports.ts";

/** The size overhead in bytes of JSON quotes, brackets and indentation: for each entry, and for each group. */
const ENTRY_OVERHEAD = 12;
const GROUP_OVERHEAD = 120;

/** Encodes as many add-ons as fit into `bytes`, grouped by state. */
export function groupedAddons(addons: readonly AddonStatus[], bytes: number): readonly AddonGroup[] {
  const groups = new Map<string, AddonGroup & { readonly addons: string[] }>();
  let left = bytes;
  for (const addon of addons) {
    const { name, state, stage, asDeclared, healthy, pending, blocked, renamedTo, objects, converged, ready } = addon;
    const entry = `${objects} ${converged} ${ready} ${name}`;
    // Keep `renamedTo`: commands need it to find a pinned add-on by its new name.
    const shared = {
      state,
      asDeclared,
      healthy,
      ...(stage && { stage }),
      ...(pending && { pending }),
      ...(blocked && { blocked }),
      ...(renamedTo && { renamedTo }),
    };
    const id = JSON.stringify(shared);
    left -= Buffer.byteLength(entry) + ENTRY_OVERHEAD + (groups.has(id) ? 0 : Buffer.byteLength(id) + GROUP_OVERHEAD);
    if (left < 0) break;
    if (groups.get(id)?.addons.push(entry) === undefined) groups.set(id, { ...shared, addons: [entry] });
  }
  return [...groups.values()];
}

/** Decodes one of `AddonGroup.addons`. */
function decodeEntry(entry: string): Pick<AddonStatus, "name" | "objects" | "converged" | "ready"> {
  const [objects, converged, ready, ...name] = entry.split(" ");
  return { name: name.join(" "), objects: Number(objects), converged: Number(converged), ready: Number(ready) };
}

/** Decodes the compact entries in a stored status's `moreAddons`, and adds them to its `addons` list. */
export function withGroupedAddons({ moreAddons, ...report }: StatusReport): StatusReport {
  if (moreAddons === undefined) return report;
  const more = moreAddons.flatMap(({ addons, ...shared }) =>
    addons
      .map(decodeEntry)
      .map(({ name, ...counts }): AddonStatus => ({ ...addonNamed(name, []), ...shared, ...counts })),
  );
  const { leftOut: { addons: omitted = 0, ...others } = {}, ...rest } = report;
  const leftOut = { ...others, ...(omitted > more.length && { addons: omitted - more.length }) };
  return {
    ...rest,
    addons: [...(report.addons ?? []), ...more].sort((a, b) => compareText(a.name, b.name)),
    ...(Object.keys(leftOut).length > 0 && { leftOut }),
  };
}
