import { describe, expect, it } from "vitest";
import type { ManifestSnapshot } from "../../../manifest/index.ts";
import { desiredSet, snapshotOf } from "../samples.case.ts";
import { doubtsOf, type Since } from "./source-doubts.ts";
import { factsOf } from "./source-facts.ts";

const ignoring = (file: string) => ({ ignored: [{ file, reason: "" }] });

/** The doubts of desired set number `set`. */
function doubts(parts: Partial<ManifestSnapshot>, lacksPackage: boolean, set = 1, before: Since = new Map()) {
  const identity = { source: "here", defaultNamespace: "default" };
  const facts = factsOf(snapshotOf({}, parts), { omitted: [], lacksPackage }, identity);
  const desired = { ...desiredSet([]), isEmpty: false };
  return doubtsOf({ desired, facts, set, before, mounts: new Set(), source: "here" });
}

describe("a file of a package that has no descriptor", () => {
  it.each([
    ["db/chart.tgz", true, true],
    ["db/base/kustomization.yaml", true, true],
    ["db/chart.tgz", false, false],
    ["chart.tgz", true, false],
    ["db/notes.txt", true, false],
  ])("%s, with a missing package: %s, holds prunes: %s", (file, lacksPackage, holds) => {
    const doubt = doubts(ignoring(file), lacksPackage).doubtOf({ files: [], set: 0 });

    expect(doubt).toEqual(holds ? expect.stringContaining(file) : undefined);
  });

  it("holds nothing beside a descriptor, also if that package is disabled", () => {
    const parts = { ...ignoring("db/base/kustomization.yaml"), nested: new Map([["db/keelson.yaml", {} as never]]) };

    expect(doubts(parts, true).doubtOf({ files: [], set: 0 })).toBeUndefined();
  });

  it("does not hold a later uninstall", () => {
    const { since } = doubts(ignoring("db/chart.tgz"), false);

    expect(doubts(ignoring("db/chart.tgz"), true, 2, since).doubtOf({ files: [], set: 1 })).toBeUndefined();
  });
});
