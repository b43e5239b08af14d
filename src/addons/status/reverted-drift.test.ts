import { describe, expect, it } from "vitest";
import { ChangeMemory } from "./change-memory.ts";
import { latestReverted } from "./reverted-drift.ts";

const record = (name: string, second: number, patch = '{"data":null}') => ({
  at: new Date(second * 1_000).toISOString(),
  object: { group: "", kind: "ConfigMap", namespace: "default", name },
  apiVersion: "v1",
  digest: "v1:a",
  patch,
});

describe("reverted drift", () => {
  it("survives a failover with the latest record of each object, and without damaged ones", () => {
    const memory = new ChangeMemory();

    memory.restore(JSON.stringify({ reverted: [record("a", 1), record("b", 2)] }));
    memory.restore(JSON.stringify({ reverted: [record("a", 3), null, { ...record("c", 4), patch: 1 }] }));

    expect(memory.patches).toEqual([record("a", 3), record("b", 2)]);
    expect(memory.all.reverted).toEqual(memory.patches.map((each) => ({ ...each, patch: undefined })));
  });

  it.each([
    [10, 20],
    [16_000, 2],
  ])("with patches of %i bytes keeps the newest %i", (bytes, count) => {
    const records = Array.from({ length: 30 }, (_, at) => record(`n${at}`, at, "x".repeat(bytes)));

    expect(latestReverted(records)).toEqual(records.toReversed().slice(0, count));
  });
});
