import { expect, it } from "vitest";
import type { Clock } from "../../../base/async/index.ts";
import type { DesiredRow } from "../readers/addon-rows.ts";
import { RevisionMemory } from "./revision-memory.ts";

const HOUR = 3_600_000;

/**
 * Feeds a StatefulSet's states to a RevisionMemory, one word per second. Each word is `UPDATE/CURRENT` (the two revisions),
 * followed by `+` if the StatefulSet is ready and `!` if the revision is rejected.
 */
function play(words: string, { ageMs = HOUR, isWatching = true } = {}): { memory: RevisionMemory; row: DesiredRow } {
  const memory = new RevisionMemory(isWatching);
  const rows = words.split(" ").map((word, second) => {
    const [updateRevision, currentRevision] = word.split(/\W/);
    const pods = { updateRevision, currentRevision, createdAt: HOUR - ageMs };
    const row = {
      key: "k",
      live: { uid: "u", readiness: word.includes("+") ? "Current" : "InProgress", pods },
    } as DesiredRow;
    memory.observe(row, 2_000, { now: () => HOUR + second * 1_000, monotonic: () => second * 1_000 } as Clock);
    if (word.includes("!")) memory.reject(row);
    return row;
  });
  return { memory, row: rows[0] as DesiredRow };
}

it.each<[string, string, string, string, Parameters<typeof play>[1]?]>([
  ["a ready revision from before Keelson looked is healthy", "a/a+", "a", ""],
  ["an unready one is unknown", "a/a a/a b/a", "", "b"],
  ["a first revision that never starts has failed", "a/a a/a", "", "a", { ageMs: 0 }],
  ["a new revision is healthy once it stays ready", "a/a+ b/a b/b+ b/b+ b/b+", "a,b", ""],
  ["ready moments between crashes are no health", "a/a+ b/a b/b+ b/b+ b/b b/b+ b/b", "a", "b"],
  ["a healthy revision stays so when it becomes unready", "a/a+ a/a b/a a/a", "a", "b"],
  ["a healthy revision that returns stays so", "a/a+ b/a b/b+ b/b+ b/b+ a/b", "a,b", ""],
  ["a rejected revision has failed although it was healthy", "a/a+ b/a b/b+ b/b+ b/b+ b/b! a/b", "a", "b"],
  ["a single pass condemns no revision that it leaves unready", "a/a b/a", "", "", { ageMs: 0, isWatching: false }],
])("%s", (_, words, healthy, failed, options) => {
  const { memory, row } = play(words, options);

  expect([memory.of(row)?.healthy.join() ?? "", memory.of(row)?.failed.join() ?? ""]).toEqual([healthy, failed]);
});

it("passes to a successor, but not to a recreated StatefulSet", () => {
  const { memory, row } = play("a/a+ b/a");

  const successor = new RevisionMemory(true);
  successor.restore(memory.state);

  expect(successor.of(row)).toMatchObject({ healthy: ["a"], failed: ["b"] });
  expect(successor.of({ ...row, live: { ...row.live, uid: "other" } } as DesiredRow)).toBeUndefined();
});
