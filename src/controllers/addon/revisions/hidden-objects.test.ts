import { expect, it } from "vitest";
import { Decisions } from "../versions/decide.ts";
import { leavingCopies } from "./hidden-objects.ts";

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
