import { describe, expect, it } from "vitest";
import { desired, desiredSet } from "../samples.case.ts";
import { Inventory } from "./inventory.ts";

const a = desired({ name: "a" }, { origin: { file: "a.yaml", line: 1 } });
const b = desired({ name: "b" }, { origin: { file: "b.yaml", line: 1 } });
const KEY = a.key;

/** The inventory after a restart, with the objects `live` in the cluster. */
function restarted(tracker: Inventory, ...live: readonly string[]): Inventory {
  return new Inventory().open(JSON.parse(JSON.stringify(tracker.state(live, true))));
}

describe("behind an unreadable document", () => {
  it("holds an object that was removed when a document broke", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b]), 0);

    tracker.advance(desiredSet([b], { broken: ["a.yaml@1"] }), 1);

    expect(tracker.holdersOf(KEY)).toEqual(["a.yaml@1"]);
  });

  it("holds an object that was missing before the document broke", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b]), 0);
    tracker.advance(desiredSet([b]), 1);

    tracker.advance(desiredSet([b], { broken: ["c.yaml@1"] }), 2);

    expect(tracker.holdersOf(KEY)).toEqual(["c.yaml@1"]);
  });

  it("does not hold for a document that was broken with the same bytes when the object was last seen", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b], { broken: ["old.yaml@1"] }), 0);

    tracker.advance(desiredSet([b], { broken: ["old.yaml@1"] }), 1);

    expect(tracker.holdersOf(KEY)).toEqual([]);
  });

  it("holds for a document that was broken before, with other bytes", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b], { broken: ["old.yaml@1"] }), 0);

    tracker.advance(desiredSet([b], { broken: ["old.yaml@2"] }), 1);

    expect(tracker.holdersOf(KEY)).toEqual(["old.yaml@2"]);
  });

  it.each([
    { name: "reads again", broken: [] },
    { name: "is gone, another one stays as it was", broken: ["old.yaml@1"] },
  ])("ends the hold when the document $name", ({ broken }) => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b], { broken: ["old.yaml@1"] }), 0);
    tracker.advance(desiredSet([b], { broken: ["old.yaml@1", "a.yaml@1"] }), 1);
    expect(tracker.holdersOf(KEY)).toEqual(["a.yaml@1"]);

    tracker.advance(desiredSet([b], { broken }), 2);

    expect(tracker.holdersOf(KEY)).toEqual([]);
  });

  it("judges an object that returned and was removed again by its last appearance", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b]), 0);
    tracker.advance(desiredSet([b], { broken: ["x.yaml@1"] }), 1);
    tracker.advance(desiredSet([a, b], { broken: ["x.yaml@1"] }), 2);

    tracker.advance(desiredSet([b], { broken: ["x.yaml@1"] }), 3);

    expect(tracker.holdersOf(KEY)).toEqual([]);
  });

  describe("across a restart", () => {
    it("still holds the held objects", () => {
      const before = new Inventory();
      before.advance(desiredSet([a, b]), 0);
      before.advance(desiredSet([b], { broken: ["a.yaml@1"] }), 1);

      const after = restarted(before, KEY);
      after.advance(desiredSet([b], { broken: ["a.yaml@1"] }), 0);

      expect(after.holdersOf(KEY)).toEqual(["a.yaml@1"]);
    });

    it("holds an object that was removed while a document broke during the restart", () => {
      const before = new Inventory();
      before.advance(desiredSet([a, b]), 0);

      const after = restarted(before);
      after.advance(desiredSet([b], { broken: ["a.yaml@1"] }), 0);

      expect(after.holdersOf(KEY)).toEqual(["a.yaml@1"]);
    });

    it("does not hold an object that was removed during the restart because of an old error", () => {
      const before = new Inventory();
      before.advance(desiredSet([a, b], { broken: ["old.yaml@1"] }), 0);

      const after = restarted(before);
      after.advance(desiredSet([b], { broken: ["old.yaml@1"] }), 0);

      expect(after.holdersOf(KEY)).toEqual([]);
    });

    it("holds everything for any error if nothing is stored", () => {
      const tracker = new Inventory();

      tracker.advance(desiredSet([b], { broken: ["old.yaml@1"] }), 0);

      expect(tracker.holdersOf(KEY)).toEqual(["old.yaml@1"]);
    });
  });
});

describe("since the directory was missing or empty", () => {
  it("holds the objects that were declared until the directory emptied", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b]), 0);

    tracker.advance(desiredSet([]), 1);

    expect(tracker.of(KEY).sinceEmpty).toBe(true);
  });

  it("keeps holding each object while the directory fills again", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b]), 0);
    tracker.advance(desiredSet([]), 1);

    tracker.advance(desiredSet([b]), 2);

    expect(tracker.of(KEY).sinceEmpty).toBe(true);
    tracker.advance(desiredSet([a, b]), 3);
    tracker.advance(desiredSet([b]), 4);
    expect(tracker.of(KEY).sinceEmpty).toBe(false);
  });

  it("holds an object that was removed before the directory emptied", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b]), 0);
    tracker.advance(desiredSet([b]), 1);
    expect(tracker.of(KEY).sinceEmpty).toBe(false);

    tracker.advance(desiredSet([]), 2);

    expect(tracker.of(KEY).sinceEmpty).toBe(true);
  });

  it("holds everything if a process first finds an empty directory, even once half of it is back", () => {
    const tracker = new Inventory();

    tracker.advance(desiredSet([]), 0);
    tracker.advance(desiredSet([b]), 1);

    expect(tracker.of(KEY).sinceEmpty).toBe(true);
  });

  it("survives a restart, from a full directory too", () => {
    const before = new Inventory();
    before.advance(desiredSet([a, b]), 0);
    before.advance(desiredSet([]), 1);

    const after = restarted(before, KEY, b.key);
    after.advance(desiredSet([b]), 0);

    expect(after.of(KEY).sinceEmpty).toBe(true);
    expect(restarted(after, KEY).of(KEY).sinceEmpty).toBe(true);
  });

  it("does not hold an object that was removed while no process ran, if the directory was never empty", () => {
    const before = new Inventory();
    before.advance(desiredSet([a, b]), 0);

    const after = restarted(before);
    after.advance(desiredSet([b]), 0);

    expect(after.of(KEY).sinceEmpty).toBe(false);
  });

  it("forgets an object that is gone from the cluster", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b]), 0);
    tracker.advance(desiredSet([b], { broken: ["a.yaml@1"] }), 7);
    expect(tracker.of(KEY).sinceMs).toBe(7);

    tracker.retain(new Set([b.key]));

    expect(tracker.of(KEY).sinceMs).toBe(0);
  });
});

describe("the file that an object was removed from, and when", () => {
  it("is the file of the last snapshot that had it", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b]), 0);
    tracker.advance(desiredSet([b]), 1_234);
    tracker.advance(desiredSet([b]), 5_000);

    expect(tracker.of(KEY)).toMatchObject({ files: ["a.yaml"], sinceMs: 1_234 });
  });

  it("is unknown, since the first snapshot, for an object that was removed before this process", () => {
    const tracker = new Inventory();

    tracker.advance(desiredSet([b]), 500);
    tracker.advance(desiredSet([b]), 900);

    expect(tracker.of(KEY).files).toEqual([]);
    expect(tracker.of(KEY).sinceMs).toBe(500);
  });
});

describe("the stored state", () => {
  it("is stable: sorted, and without objects that are gone", () => {
    const tracker = new Inventory();
    tracker.advance(desiredSet([a, b]), 0);
    tracker.advance(desiredSet([], { broken: ["z@1", "y@1"] }), 1);

    expect(tracker.state([b.key, KEY], true)).toEqual({
      broken: ["y@1", "z@1"],
      wasEmpty: false,
      missing: [
        { key: KEY, knownBroken: [], sinceEmpty: true },
        { key: b.key, knownBroken: [], sinceEmpty: true },
      ],
    });
    expect(tracker.state([KEY], true).missing).toHaveLength(1);
  });

  describe("before the cluster has been scanned", () => {
    const before = (): Inventory => {
      const tracker = new Inventory();
      tracker.advance(desiredSet([a, b], { broken: ["old.yaml@1"] }), 0);
      tracker.advance(desiredSet([b], { broken: ["old.yaml@1", "a.yaml@1"] }), 1);
      return tracker;
    };

    it("keeps every hold that it was given", () => {
      const early = restarted(before(), KEY);
      early.advance(desiredSet([b], { broken: ["old.yaml@1", "a.yaml@1"] }), 0);

      // The process stops again before it has listed any objects in the cluster.
      const again = new Inventory().open(early.state([], false));
      again.advance(desiredSet([b], { broken: ["old.yaml@1", "a.yaml@1"] }), 0);

      expect(again.holdersOf(KEY)).toEqual(["a.yaml@1"]);
    });

    it("does not mistake a new error for an old one", () => {
      const first = new Inventory();
      first.advance(desiredSet([a, b]), 0);
      const early = restarted(first);
      early.advance(desiredSet([b], { broken: ["a.yaml@1"] }), 0);

      const again = new Inventory().open(early.state([], false));
      again.advance(desiredSet([b], { broken: ["a.yaml@1"] }), 0);

      expect(again.holdersOf(KEY)).toEqual(["a.yaml@1"]);
    });

    it("remembers that the directory was empty", () => {
      const early = new Inventory();
      early.advance(desiredSet([]), 0);

      const again = new Inventory().open(early.state([], false));
      again.advance(desiredSet([b]), 0);

      expect(again.of(KEY).sinceEmpty).toBe(true);
    });
  });
});

describe("a failover", () => {
  it("keeps the previous leader's holds and this instance's own", () => {
    const before = new Inventory();
    before.advance(desiredSet([a, b]), 0);
    before.advance(desiredSet([]), 1);
    const ours = new Inventory();
    ours.advance(desiredSet([b]), 0);

    ours.merge(before.state([KEY], true));

    expect(ours.of(KEY).sinceEmpty).toBe(true);
  });

  it("forgets a stored hold of an object that is in the directory here", () => {
    const before = new Inventory();
    before.advance(desiredSet([a]), 0);
    before.advance(desiredSet([]), 1);
    const ours = new Inventory();
    ours.advance(desiredSet([a]), 0);

    ours.merge(before.state([KEY], true));
    ours.advance(desiredSet([b]), 1);

    expect(ours.of(KEY).sinceEmpty).toBe(false);
  });

  it.each([
    { origin: "open", newer: false, expected: false },
    { origin: "merge", newer: false, expected: false },
    { origin: "open", newer: true, expected: true },
    { origin: "note", newer: false, expected: true },
  ])("replaces only a stored need for a confirmation: %j", ({ origin, newer, expected }) => {
    const stored = (needsConfirmation: boolean) => {
      const leader = new Inventory();
      leader.note(KEY, { needsConfirmation });
      return leader.state([KEY], true);
    };
    const ours = new Inventory().open(origin === "merge" ? undefined : stored(true));
    if (origin === "merge") ours.merge(stored(true));
    if (origin === "note") ours.note(KEY, { needsConfirmation: true });

    ours.merge(stored(newer));

    expect(ours.of(KEY).needsConfirmation).toBe(expected);
  });
});

describe("a leftover", () => {
  const first = (): Inventory => new Inventory().open(undefined, { isInitialSearch: true });

  it("is any removed object that the first cluster scan finds, even after a restart, and none that is found later", () => {
    const tracker = first();
    tracker.advance(desiredSet([b]), 0);
    tracker.endInitialSearch([KEY]);

    const again = restarted(tracker, KEY, "ConfigMap/default/later");

    for (const each of [tracker, again])
      expect([each.of(KEY).isLeftOver, each.of("ConfigMap/default/later").isLeftOver]).toEqual([true, false]);
  });

  it("is an object that was removed while its kind was not pruned", () => {
    const tracker = new Inventory().open(undefined, { isPruned: (key) => key !== KEY });
    tracker.advance(desiredSet([a, b]), 0);
    tracker.advance(desiredSet([]), 1);

    expect(restarted(tracker, KEY).of(KEY).isLeftOver).toBe(false);
    for (const key of [KEY, b.key]) tracker.note(key, { isRemoved: true });
    const again = restarted(tracker, KEY, b.key);

    expect([again.of(KEY).isLeftOver, again.of(b.key).isLeftOver]).toEqual([true, false]);
  });
});
