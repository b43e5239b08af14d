import { expect, it } from "vitest";
import { Decisions } from "../versions/decide.ts";
import { leavingCopies, withHidden } from "./hidden-objects.ts";

const object = (file: string, isLeaving?: true) => ({ key: "x", manifest: { origin: { file } }, isLeaving });
const leaving = { contents: [object("db/x.yaml", true)] };

it.each([
  { name: "a copy in the active revision", active: leaving, keys: ["x"] },
  { name: "not if another add-on declares the object now", active: leaving, file: "web/x.yaml", keys: [] },
  { name: "a copy that a lagging leader keeps beside a pin", active: { contents: [] }, lagging: leaving, keys: ["x"] },
  {
    name: "not if the pin restores the object",
    active: { contents: [object("db/x.yaml")] },
    lagging: leaving,
    keys: [],
  },
])("finds the leaving objects that have not returned: $name", ({ active, lagging, file = "db/x.yaml", keys }) => {
  const decisions = new Decisions(new Map([["db/", { version: { kind: "revision", revision: active } } as never]]));
  const desired = { objects: new Map([["x", object(file)]]) };

  expect(leavingCopies(desired as never, { decisions } as never, lagging as never)).toEqual(keys);
});

it.each([
  { hidden: "config", keys: ["config", "new"] },
  { hidden: "old", keys: ["old"] },
])("copies $keys of an unapplied add-on that is missing, if an error hides $hidden", async ({ hidden, keys }) => {
  const contents = ["config", "new", "old"].map((key) => ({ ...object("db/x.yaml", key === "old" || undefined), key }));
  const store = {
    list: async () => [{ revision: 1, unapplied: ["db/"] }],
    members: async () => new Map(contents.map(({ key, isLeaving }) => [key, { file: "db/x.yaml", isLeaving }])),
    load: async () => ({ contents }),
  };
  const context = { store, evidence: { invalidFiles: new Set(["web.yaml"]) }, found: [] };
  const missing = { hidden: new Set([hidden]), pending: new Set<string>() };

  const { objects } = await withHidden({ objects: new Map() } as never, missing, context as never);

  expect(objects.map(({ key }) => key)).toEqual(keys);
});
