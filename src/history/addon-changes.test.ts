import { describe, expect, it } from "vitest";
import {
  changesByAddon,
  compareVersions,
  describeChange,
  leavingIn,
  type Members,
  revisionsOfVersions,
} from "./addon-changes.ts";
import { addonsOf } from "./renamed-addons.ts";
import type { RevisionSummary } from "./revision.ts";
import { readIndex, withLeaving, writeIndex } from "./revision-index.ts";
import { listedRevisions } from "./set-history.ts";

/** Builds a revision's objects from a short notation: `db/a=2` is version 2 of object a, in the folder db. */
const members = (text = ""): Members =>
  new Map(
    [...text.matchAll(/(\S+)\/(\S+)=(\S+)/g)].map(([, folder, key = "", digest = ""]) => [
      key,
      { mode: "Reconcile", digest, file: `${folder}/${key}.yaml`, line: 1, pack: 0 },
    ]),
  );
const kept = (...revisions: readonly string[]) => {
  const history = revisions.map((each, at) => ({
    revision: at + 1,
    unapplied: each.includes("paused") ? ["db/"] : [],
    ...compareVersions(members(revisions[at - 1]), members(each)),
  }));
  return [...revisionsOfVersions(history, addonsOf(members(revisions.at(-1))))].sort((a, b) => a - b);
};

describe("the changes of a revision", () => {
  it("count the return of a leaving object, unless it has only moved", () => {
    const before = withLeaving(members("db/a=1 db/x=1 web/c=1"), new Set(["x"]));

    expect(changesByAddon(before, members("db/a=1 db/x=1 web/c=1")).get("db/")?.added).toBe(1);
    expect(changesByAddon(before, members("db/a=1 web/x=1 web/c=1")).size).toBe(0);
  });

  it("name only each add-on's own files", () => {
    const changes = changesByAddon(members("db/a=1 db/b=1 web/c=1"), members("db/a=2 web/c=2"));

    expect([...changes].map(([addon, change]) => [addon, describeChange(change)])).toEqual([
      ["db/", "db/a.yaml changed; b removed from the directory"],
      ["web/", "web/c.yaml changed"],
    ]);
  });

  it("do not count an object that only moved", () => {
    expect(changesByAddon(members("db/a=1 db/b=1 web/c=1"), members("db/a=1 web/b=1 web/c=1")).size).toBe(0);
  });

  it("count the first version of an add-on that was split off another", () => {
    const changes = changesByAddon(members("db/a=1 db/b=1"), members("db/a=1 web/b=1"));

    expect([...changes].map(([addon, { added }]) => [addon, added])).toEqual([["web/", 1]]);
  });
});

describe("a late prune", () => {
  const prunedAfter = (edited: string) => {
    const waiting = members(edited);
    const entries = withLeaving(waiting, leavingIn(members("db/a=1 db/b=1"), waiting, new Set(["b"])));
    const stored = readIndex(writeIndex({ packs: [], entries })).entries;
    return changesByAddon(stored, new Map([...waiting].filter(([key]) => key !== "b"))).get("db/")?.removed;
  };

  it("is no version of its own if the edit that removed the object is one", () => {
    expect(prunedAfter("db/a=2 db/b=1")).toBeUndefined();
  });

  it("is a version if the removal was the only change", () => {
    expect(prunedAfter("db/a=1 db/b=1")).toEqual(["b"]);
  });
});

describe("retention", () => {
  it("keeps the last five versions of each add-on, however often another changes", () => {
    const busy = Array.from({ length: 30 }, (_, at) => `db/a=2 web/c=${at}`);

    expect(kept("db/a=1 web/c=0", ...busy)).toEqual([1, 2, 27, 28, 29, 30, 31]);
  });

  it("counts only versions that ran, from the revision in which they did", () => {
    const paused = [..."234567"].map((version) => `db/a=${version} paused`);

    expect(kept("db/a=1", ...paused)).toEqual([1]);
    expect(kept("db/a=1", ...paused, "db/a=7", "db/a=8")).toEqual([1, 8, 9]);
  });

  it("counts neither a removal nor the return of the same version", () => {
    const awayAndBack = Array.from({ length: 5 }, () => ["web/c=1", "db/a=2 web/c=1"]).flat();

    expect(kept("db/a=1 web/c=1", "db/a=2 web/c=1", ...awayAndBack)).toEqual([1, 2, 12]);
  });

  it("counts no version while only a chart's CRDs have left EnsureExists", () => {
    const entry = (mode: string) => ({
      mode,
      digest: mode,
      file: "db/a.yaml",
      package: { name: "db", isChart: true, mode },
    });
    const chart = (crd: string, rest: string) =>
      new Map(Object.entries({ crd: entry(crd), rest: entry(rest) })) as never;
    const ensured = chart("EnsureExists", "EnsureExists");

    expect(compareVersions(ensured, chart("Reconcile", "EnsureExists")).contents.has("db")).toBe(false);
    expect(compareVersions(ensured, chart("Reconcile", "Reconcile")).contents.has("db")).toBe(true);
  });

  it("follows a rename", () => {
    expect(kept("db/a=1", "db/a=2", "20-db/a=2", "20-db/a=2 web/c=1")).toEqual([1, 2]);
  });

  it("keeps nothing for an add-on that never changed, or was removed", () => {
    expect(kept("db/a=1 web/c=1", "db/a=1 web/c=2", "db/a=1")).toEqual([]);
  });
});

describe("the list of the set", () => {
  const all = [{}, {}, { continues: true, cause: "b changed" }, {}].map(
    (more, at) =>
      ({
        revision: at + 1,
        limit: 2,
        cause: "a changed",
        added: 0,
        changed: 1,
        removed: 0,
        ...more,
      }) as RevisionSummary,
  );

  it("has one place for each of the last changes", () => {
    expect(listedRevisions(all, new Set())).toMatchObject([
      { revision: 3, changed: 2, cause: "a changed; b changed" },
      { revision: 4 },
    ]);
  });

  it("also has every pinned revision", () => {
    expect(listedRevisions(all, new Set([1, 2])).map(({ revision }) => revision)).toEqual([1, 2, 3, 4]);
  });
});
