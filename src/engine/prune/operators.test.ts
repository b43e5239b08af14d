import { expect, it } from "vitest";
import type { LiveRecord } from "../live/record.ts";
import { desired, desiredSet, judgeIn, live, pruneContext, verdictsAfter } from "../samples.case.ts";

const OBJECTS = {
  crd: { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition", namespace: "", name: "gadgets.example.dev" },
  gadget: { group: "example.dev", kind: "Gadget", name: "gadget" },
  operator: { group: "apps", kind: "Deployment", name: "operator" },
  web: { group: "apps", kind: "Deployment", name: "web" },
  config: { name: "config" },
} as const;

/**
 * Removes the objects from their add-ons in one change. Deleting the custom resource (a Gadget) hangs. Returns the names of
 * the objects whose deletion waits for it.
 */
function waiting(addons: Partial<Record<keyof typeof OBJECTS, string>>): readonly string[] {
  const placed = Object.entries(addons).map(([name, addon]) => {
    const ref = OBJECTS[name as keyof typeof OBJECTS];
    return { record: live(ref, addon.endsWith(".yaml") ? {} : { package: addon }), file: addon };
  });
  const rest = desiredSet([desired({ name: "rest" })]);
  const before = desiredSet(placed.map(({ record, file }) => desired(record.ref, { origin: { file, line: 1 } })));
  const verdictOf = verdictsAfter([
    [before, 0],
    [rest, 1],
  ]);
  const isGadget = ({ ref }: LiveRecord): boolean => ref.kind === "Gadget";
  const records = placed.map(({ record }) => record);
  const context = { ...pruneContext({ verdictOf, desired: rest }), pruneLimit: undefined, countOurs: () => 0 };
  const removals = judgeIn(
    records.filter((each) => !isGadget(each)),
    { ...context, leaving: records.filter(isGadget) },
  );
  return [...removals.values()].flatMap((each) => (each.kind === "waiting" ? [each.live.ref.name] : []));
}

it.each([
  [{ gadget: "a", operator: "a", web: "b", config: "c.yaml" }, ["operator"]],
  [{ gadget: "app", crd: "a", operator: "a", web: "b" }, ["operator"]],
  [{ gadget: "a.yaml", operator: "a.yaml", web: "b.yaml", config: "c" }, ["operator"]],
  [{ gadget: "a.yaml", operator: "b.yaml", config: "c.yaml", web: "d" }, ["operator"]],
  [{ gadget: "a", web: "b", config: "b" }, []],
])("lets only the add-on that may run the operator wait for a custom resource: %j", (addons, expected) => {
  expect(waiting(addons)).toEqual(expected);
});
