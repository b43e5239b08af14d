import { describe, expect, it } from "vitest";
import { packageRef } from "../../../engine/index.ts";
import type { ManifestSnapshot } from "../../../manifest/index.ts";
import { desiredSet, snapshotOf } from "../samples.case.ts";
import { factsOf } from "./source-facts.ts";
import { SourceMemory } from "./source-memory.ts";

const ignoring = (file: string) => ({ ignored: [{ file, reason: "" }] });
const secret = (name: string) => ({ group: "", kind: "Secret", namespace: "default", name });

/** The memory after these snapshots. In the last one, the chart `db` is missing. */
function memoryAfter(...snapshots: readonly Partial<ManifestSnapshot>[]) {
  const memory = new SourceMemory();
  for (const [at, parts] of snapshots.entries()) {
    const lost = new Set(at === snapshots.length - 1 ? ["Addon db", "Secret db"] : []);
    const facts = factsOf(
      snapshotOf({}, parts),
      { omitted: [], lost },
      { source: "here", defaultNamespace: "default" },
    );
    memory.advance({ ...desiredSet([]), isEmpty: false }, facts);
    if (lost.size === 0) for (const ref of [secret("db"), secret("other"), packageRef("db")]) memory.settle(ref);
  }
  return memory;
}

describe("a file of a package that has no descriptor", () => {
  it.each(["renamed/chart.tgz", "renamed/base/kustomization.yaml"])("%s holds only a missing package", (file) => {
    const memory = memoryAfter({}, ignoring(file));

    expect(memory.doubtOf(secret("db"))).toContain(file);
    expect(memory.doubtOf(packageRef("db"))).toContain(file);
    expect(memory.doubtOf(secret("other"))).toBeUndefined();
  });

  it.each([
    ["at the top level", {}, ignoring("chart.tgz")],
    ["of another type", {}, ignoring("renamed/notes.txt")],
    [
      "beside a descriptor",
      {},
      { ...ignoring("a/base/kustomization.yaml"), nested: new Map([["a/keelson.yaml", {} as never]]) },
    ],
    ["that was there before", ignoring("a/chart.tgz"), ignoring("a/chart.tgz")],
  ])("holds nothing if it is one %s", (_, before, now) => {
    expect(memoryAfter(before, now).doubtOf(secret("db"))).toBeUndefined();
  });
});
