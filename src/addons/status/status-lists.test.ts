import { expect, it } from "vitest";
import { withGroupedAddons } from "./addon-groups.ts";
import { fittingLists } from "./status-lists.ts";
import type { AddonStatus, FileStatus, StatusReport } from "./status-reports.ts";

const COUNTS = { state: "ready", objects: 4, converged: 4, ready: 4 } as const;

/** Add-ons with one file each, which were written in the order of their numbers. */
function setOf(count: number) {
  const names = Array.from({ length: count }, (_, at) => `addon-${at}`);
  const addons = names.map(
    (name): AddonStatus => ({ name, kind: "package", ...COUNTS, stage: "current", asDeclared: true, healthy: true }),
  );
  const files = names.map((addon, at): FileStatus => {
    const object = { group: "", kind: "ConfigMap", namespace: "default", name: addon };
    const lastChange = { at: new Date(at * 1_000).toISOString(), object, text: "created" };
    return { file: `${addon}/objects.yaml`, addon, ...COUNTS, lastChange };
  });
  return { addons, files };
}

it("lists everything while all add-ons fit", () => {
  expect(fittingLists(setOf(200))).toEqual(setOf(200));
});

it("details only what needs attention or was written last, wherever it is in a large set", () => {
  const { addons, files } = setOf(2_000);
  Object.assign(addons[900] ?? {}, { warnings: ["a certificate expires"] });
  Object.assign(addons[901] ?? {}, { stage: "pinned" });
  for (const each of [addons[902], files[902]]) Object.assign(each ?? {}, { state: "failed" });

  const listed = fittingLists({ addons, files });

  expect(listed.addons).toEqual([addons[902], addons[900], addons[901], ...addons.slice(-20)]);
  expect(listed.files).toEqual([files[902], ...files.slice(-20).reverse()]);
  expect(JSON.stringify(listed).length).toBeLessThan(50_000);
});

it("keeps the state and the counts of each of 4,000 add-ons", () => {
  const all = setOf(4_000);

  const { addons } = withGroupedAddons(fittingLists(all) as StatusReport);

  expect(addons).toEqual(all.addons.toSorted((a, b) => (a.name < b.name ? -1 : 1)));
});
