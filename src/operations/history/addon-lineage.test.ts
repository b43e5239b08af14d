import { expect, it } from "vitest";
import type { Members } from "../../history/index.ts";
import { nameBefore } from "./addon-lineage.ts";

/** `db/a` is the object a, in the folder db. */
const membersOf = (paths: readonly string[]): Members =>
  new Map(
    paths.map((path) => [
      path.split("/")[1]!,
      { mode: "Reconcile", digest: "1", file: `${path}.yaml`, line: 1, pack: 0 },
    ]),
  );

it.each([
  { what: "a return under another name", revisions: ["old/a old/b old/c", "web/w", "new/a new/b new/d"], name: "old/" },
  { what: "a return under the same name", revisions: ["old/a", "new/a", "web/w", "new/a"], name: "new/" },
  {
    what: "a return with the objects of its predecessor",
    revisions: ["old/a old/b old/c", "new/a new/z", "web/w", "new/a new/b new/c"],
    name: "new/",
  },
  {
    what: "a return after another add-on had one object",
    revisions: ["old/a old/b old/c", "web/c", "web/w", "new/a new/b new/c"],
    name: "old/",
  },
  { what: "an unrelated replacement", revisions: ["old/a old/b old/c", "web/w", "new/a new/x new/y"], name: "new/" },
  { what: "a part of a removed add-on", revisions: ["old/a old/b old/c", "web/w", "new/a"], name: "new/" },
  { what: "a part of a renamed add-on", revisions: ["old/a", "core/a core/b", "new/a core/b"], name: "new/" },
])("takes $name for the earlier name after $what", ({ revisions, name }) => {
  const paths = revisions.map((each) => each.split(" "));
  const newest = paths.pop()!;
  const members = membersOf(newest.filter((path) => path.startsWith("new/")));
  const earlier = paths.map((each) => ({ all: membersOf(each) }));

  expect(nameBefore({ name: "new/", members, all: membersOf(newest) }, earlier)).toBe(name);
});
