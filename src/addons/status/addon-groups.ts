// A compact encoding for add-on statuses that do not fit into the status ConfigMap in full. Pure.
import { gunzipSync, gzipSync } from "node:zlib";
import { compareText } from "../../kubernetes/object/index.ts";
import { addonNamed } from "../state/config-maps/addon.ts";
import type { AddonGroup, AddonStatus, PackedAddonGroups, StatusReport } from "./status-reports.ts";

/** The bytes of JSON around the compressed text. */
const PACKED_OVERHEAD = 120;
const MAX_UNPACKED_BYTES = 64 << 20;

/** Encodes as many add-ons as fit into `bytes`, grouped by state and version, and compressed if not all fit otherwise. */
export function groupedAddons(
  addons: readonly AddonStatus[],
  bytes: number,
): readonly (AddonGroup | PackedAddonGroups)[] {
  const moreAddons = groupsOf(addons);
  if (Buffer.byteLength(JSON.stringify({ moreAddons }, undefined, 2)) <= bytes) return moreAddons;
  const room = bytes - PACKED_OVERHEAD;
  for (let count = addons.length; count > 0;) {
    const packed = gzipSync(JSON.stringify(groupsOf(addons.slice(0, count)))).toString("base64");
    if (packed.length <= room) return [{ addons: [], packed }];
    count = Math.floor((0.95 * count * room) / packed.length);
  }
  return [];
}

function groupsOf(addons: readonly AddonStatus[]): readonly AddonGroup[] {
  const groups = new Map<string, AddonGroup & { readonly addons: string[] }>();
  for (const addon of addons) {
    const { name, state, stage, asDeclared, healthy, pending, blocked, renamedTo, objects, converged, ready } = addon;
    const { version, chart, revision, versionPhase, unproven, paused } = addon;
    const entry = `${objects} ${converged} ${ready} ${name}`;
    // Keep `renamedTo`: commands need it to find a pinned add-on by its new name.
    const shared = {
      state,
      asDeclared,
      healthy,
      ...(stage && { stage }),
      ...(pending && { pending }),
      ...(blocked && { blocked }),
      ...(versionPhase && { versionPhase }),
      ...(unproven && { unproven }),
      ...(paused && { paused }),
      ...(renamedTo && { renamedTo }),
      ...(version !== undefined && { version }),
      ...(chart && { chart }),
      ...(revision !== undefined && { revision }),
    };
    const id = JSON.stringify(shared);
    if (groups.get(id)?.addons.push(entry) === undefined) groups.set(id, { ...shared, addons: [entry] });
  }
  return [...groups.values()];
}

/** Damaged text yields no groups, so the add-ons in that text count as left out. */
function unpacked(entry: AddonGroup | PackedAddonGroups): readonly AddonGroup[] {
  if (!("packed" in entry)) return [entry];
  try {
    const text = gunzipSync(Buffer.from(entry.packed, "base64"), { maxOutputLength: MAX_UNPACKED_BYTES });
    return JSON.parse(text.toString()) as readonly AddonGroup[];
  } catch {
    return [];
  }
}

/** Decodes one of `AddonGroup.addons`. */
function decodeEntry(entry: string): Pick<AddonStatus, "name" | "objects" | "converged" | "ready"> {
  const [objects, converged, ready, ...name] = entry.split(" ");
  return { name: name.join(" "), objects: Number(objects), converged: Number(converged), ready: Number(ready) };
}

/** Decodes the compact entries in a stored status's `moreAddons`, and adds them to its `addons` list. */
export function withGroupedAddons({ moreAddons, ...report }: StatusReport): StatusReport {
  if (moreAddons === undefined) return report;
  const more = moreAddons
    .flatMap(unpacked)
    .flatMap(({ addons, ...shared }) =>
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
