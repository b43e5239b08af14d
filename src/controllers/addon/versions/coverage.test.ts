import { describe, expect, it } from "vitest";
import type { Revision } from "../../../history/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import { configMap, directoryOf } from "../samples.case.ts";
import { declaredOf, isDroppedIn, movesOf } from "./coverage.ts";
import { Decisions, SOURCE } from "./decide.ts";
import { digestsOf } from "./digests.ts";

const keyOf = (name: string) => `ConfigMap/default/${name}`;
/** `db/a=2` is version 2 of ConfigMap a, in the folder db. */
const directory = (text: string) =>
  directoryOf(
    Object.fromEntries(
      text.split(" ").map((entry) => {
        const [, folder, name = "", version = ""] = /(.*)\/(.*)=(.*)/.exec(entry) ?? [];
        return [`${folder}/${name}.yaml`, configMap(name, { "addonmanager.kubernetes.io/mode": "Reconcile", version })];
      }),
    ),
  );
const declared = (text: string) => directory(text).addons.input.declared;

function pinned({
  target,
  covers,
  running,
  source,
}: Record<"target" | "running" | "source", string> & { covers?: string }) {
  const contents = declared(target).map((each) => ({ ...each, key: keyOf(each.manifest.name) }));
  const revision = { contents } as unknown as Revision;
  const version = { kind: "revision", revision, isAutomatic: false, covers: covers?.split(" ").map(keyOf) } as const;
  const files = directory(source);
  const objects = { source: files.addons.input.declared, running: declared(running), defaultNamespace: "default" };
  const moves = movesOf(new Map([["db/", version]]), objects);
  const decisions = new Decisions(
    new Map([
      ["", { version: SOURCE, stage: "current" }],
      ["db/", { version, stage: "pinned" }],
    ]),
  );
  const manifests = declaredOf(decisions, moves, objects).map(({ manifest }) => manifest);
  const enforced = manifests.map(({ name, labels }) => `${name}=${labels.version}`);
  const addons = manifests.map(addonOf);
  const digests = digestsOf("db/", files, moves, objects);
  return { addons, enforced: enforced.sort().join(" "), digest: digests?.input, moved: digests?.objects?.moved };
}

const UPGRADED = { target: "base/k=1 db/a=1", covers: "a new", running: "base/k=1 db/a=1" };

describe("the pin of an add-on", () => {
  it.each([2, 3])("gives up a new object that has moved out as version %i, and keeps its content", (version) => {
    const source = `base/k=1 db/a=2 web/new=${version}`;

    const { addons, enforced } = pinned({ ...UPGRADED, running: "base/k=1 db/a=2 db/new=2", source });

    expect([enforced, addons.toSorted()]).toEqual(["a=1 k=1 new=2", ["base/", "db/", "web/"]]);
  });

  it.each([
    { name: "removes what the undone change introduced", source: "base/k=1 db/a=2 db/new=2", result: "a=1 k=1" },
    { name: "lets other add-ons change", source: "base/k=2 db/a=2", result: "a=1 k=2" },
    { name: "withholds a new object", source: "base/k=1 db/a=2 db/later=3", result: "a=1 k=1" },
    {
      name: "withholds a copy of its files",
      source: "base/k=1 db/a=2 db/new=2 copy/a=2 copy/new=2",
      result: "a=1 k=1",
    },
    {
      name: "deletes nothing that a copy of its files declares",
      running: "base/k=1 db/a=2 db/new=2",
      source: "base/k=1 db/a=2 db/new=2 copy/a=2 copy/new=2",
      result: "a=1 k=1 new=2",
    },
    {
      name: "leaves an add-on alone that shares most objects, but has its own too",
      running: "base/k=1 app/own=1 db/a=2 db/new=2",
      source: "base/k=1 app/a=2 app/new=2 app/own=1 db/a=2 db/new=2",
      result: "a=2 k=1 new=2 own=1",
    },
    {
      name: "is not renamed by a fix that replaces some objects and moves the others",
      target: "db/conf1=1 db/a=1 db/b=1",
      running: "db/conf1=1 db/a=1 db/b=1",
      covers: "conf1 conf2 a b",
      source: "db/conf3=3 common/a=1 common/b=1 common/own=1",
      result: "a=1 b=1 conf1=1 own=1",
    },
    {
      name: "follows a rename although another add-on has taken the former name",
      running: "base/k=1 pg/a=2 pg/new=2 db/other=1",
      covers: "a new",
      source: "base/k=1 pg/a=2 pg/new=2 db/other=2",
      result: "a=1 k=1 other=1",
    },
    { name: "keeps an object that moves in as it runs", source: "db/k=2 db/a=2", result: "a=1 k=1" },
    {
      name: "keeps one that is newer than its revision, too",
      running: "base/k=1 base/claim=1 db/a=1",
      source: "base/k=1 db/claim=1 db/a=2",
      result: "a=1 claim=1 k=1",
    },
    { name: "covers objects that move out", source: "base/k=1 base/a=2 base/new=2 db/later=3", result: "a=1 k=1" },
    { name: "covers a renamed folder", source: "base/k=1 20-db/a=2 20-db/new=2 20-db/later=3", result: "a=1 k=1" },
    {
      name: "removes it also if the folder was renamed before",
      running: "base/k=1 20-db/a=2 20-db/new=2",
      source: "base/k=1 20-db/a=2 20-db/new=2",
      result: "a=1 k=1",
    },
    {
      name: "leaves an object alone that had moved out before",
      target: "db/k=1 db/a=1",
      source: "base/k=2 db/a=2",
      result: "a=1 k=2",
    },
  ])("$name", ({ result, name: _, ...given }) => {
    expect(pinned({ ...UPGRADED, ...given }).enforced).toBe(result);
  });

  it.each(["db/k=2 db/a=2", "20-db/k=2 20-db/a=2"])("takes an edited object from its former add-on: %s", (source) => {
    expect(pinned({ ...UPGRADED, source })).toMatchObject({ enforced: "a=1 k=1", addons: ["db/", "db/"] });
  });

  it("keeps an object that moved in, and covers a renamed folder, if an earlier release wrote it", () => {
    const { covers: _, ...old } = UPGRADED;

    expect(pinned({ ...old, source: "db/k=1 db/a=2 db/new=2" }).enforced).toBe("a=1 k=1");
    expect(pinned({ ...old, source: "base/k=1 20-db/a=2 20-db/new=2" }).enforced).toBe("a=1 k=1");
  });

  it("needs no list for an object that moves out, or that is newer than its revision and moves in", () => {
    const { covers: _, ...old } = { ...UPGRADED, running: "base/k=1 base/claim=1 db/a=1" };

    expect(pinned({ ...old, source: "base/k=1 base/a=2 db/claim=1 db/new=2" }).enforced).toBe("a=1 claim=1 k=1");
  });

  it("compares an object that has moved in with its version in the revision, so that an edit counts", () => {
    const [same, edited] = ["db/k=1", "db/k=2"].map((k) => pinned({ ...UPGRADED, source: `${k} db/a=2` }).moved);

    expect(same).toHaveLength(1);
    expect(edited).toEqual(same);
  });

  it("sees the rejected version in every layout, and a fix in a renamed folder", () => {
    const digestOf = (source: string) => pinned({ ...UPGRADED, source }).digest;
    const rejected = digestOf("base/k=1 db/a=2 db/new=2");

    for (const layout of ["base/k=1 20-db/a=2 20-db/new=2", "base/k=1 db/a=2 base/new=2", "db/k=1 db/a=2 db/new=2"])
      expect(digestOf(layout)).toBe(rejected);
    expect(digestOf("base/k=1 20-db/a=2 20-db/new=2 20-db/fix=1")).not.toBe(rejected);
  });
});

it("merging a pinned folder with another one changes neither the objects nor its version", () => {
  const [before, merged] = ["base/k=1 db/a=2 db/new=2", "all/k=1 all/a=2 all/new=2"];
  const { enforced, digest } = pinned({ ...UPGRADED, source: before });

  expect(pinned({ ...UPGRADED, source: merged })).toMatchObject({ enforced, digest });
});

it.each([
  ["its changed files do not name", {}, true],
  ["its changed files still name", { mayDeclare: () => true }, false],
  ["is in its current render", { rendered: "new" }, false],
  ["is in the last render of an invalid package", { keys: {} }, false],
])("tells whether a package has dropped an object that %s", (_, parts, isDropped) => {
  const view = { name: "db", input: "new", rendered: "old", keys: { files: "new" }, mayDeclare: () => false, ...parts };
  const [object] = declared("db/a=1");
  const manifest = { ...object!.manifest, package: { name: "db" } };

  expect(isDroppedIn([view] as never)({ ...object, manifest } as never)).toBe(isDropped);
});

it.each(["Namespace", "CustomResourceDefinition"])("never counts a %s as dropped by a package", (kind) => {
  const view = { name: "db", input: "new", rendered: "old", keys: { files: "new" }, mayDeclare: () => false };
  const manifest = { ...declared("db/a=1")[0]!.manifest, kind, package: { name: "db" } };

  expect(isDroppedIn([view] as never)({ manifest } as never)).toBe(false);
});
