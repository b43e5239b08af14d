import { describe, expect, it } from "vitest";
import { desired, desiredSet } from "../samples.case.ts";
import { Changes, type ChangesState, packageKey, type Version } from "./changes.ts";
import { Inventory } from "./inventory.ts";
import { sameChangeAs } from "./unapplied.ts";

const old = desired({ name: "old" });
const version = (addon: string, digest: string, key = packageKey(addon)): Version => ({ key, addon, digest });

interface Commit {
  /** The versions that are still unapplied after this commit. */
  readonly unapplied: readonly Version[];
  /** The commit removes an object of the package `a`. */
  readonly removes?: true;
  /** The objects that the source declares after this commit. If undefined, the test does not call `takeInputs`. */
  readonly declares?: readonly (typeof old)[];
}

/**
 * Returns the add-ons that the object's prune waits for after the last commit. `stored` simulates saving and reloading the
 * state between commits.
 */
function awaited(commits: readonly Commit[], stored = (state?: ChangesState) => state): readonly unknown[] {
  const inventory = new Inventory();
  const changes = new Changes(inventory);
  const manifest = { ...old.manifest, package: { name: "a", namespace: "default", mode: "Reconcile" } } as const;
  inventory.advance(desiredSet([{ ...old, manifest }]), 0);
  let before: readonly Version[] = [];
  for (const { unapplied, removes, declares } of commits) {
    changes.begin(stored(changes.state(inventory.keys(), before)));
    if (declares)
      changes.takeInputs({ ...desiredSet(declares), policies: { of: () => ({}), isSuspended: false, pending: [] } });
    if (removes) inventory.advance(desiredSet([]), 0, (of) => changes.ofRemoval(of));
    before = unapplied;
  }
  return before.filter(sameChangeAs({ key: old.key, addon: "a" }, changes)).map(({ addon }) => addon);
}

describe("a removal waits", () => {
  const [b1, b2] = [version("b", "1"), version("b", "2")];
  const [first, second] = [desired({ name: "first" }), desired({ name: "second" })];
  const [inB, inC] = [version("b", "1", first.key), version("c", "1", second.key)];
  const removal = (...unapplied: Version[]): Commit => ({ removes: true, unapplied });

  it.each<[string, readonly Commit[], readonly string[]]>([
    ["for an add-on of the same change", [removal(b1)], ["b"]],
    ["not for an earlier failure", [{ unapplied: [b1] }, removal(b1)], []],
    ["not for a later failure", [removal(), { unapplied: [b1] }], []],
    ["for a later change of its own add-on", [removal(), { unapplied: [version("a", "1")] }], ["a"]],
    ["for a failing add-on that the change edits", [{ unapplied: [b1] }, removal(b2)], ["b"]],
    ["through a fix that fails too", [removal(b1), { unapplied: [b2] }, { unapplied: [b2] }], ["b"]],
    [
      "for the objects of a package that renders later",
      [removal(b1), { unapplied: [version("b", "3", "Pod/b/b")] }],
      ["b"],
    ],
    [
      "for a failing object that is renamed together with its add-on",
      [removal(inB), { unapplied: [inC], declares: [second] }, { unapplied: [inC], declares: [second] }],
      ["c"],
    ],
    [
      "not for a later failure beside an object that still fails",
      [removal(inB), { unapplied: [inB, inC], declares: [first, second] }],
      ["b"],
    ],
    ["no longer once that change was applied", [removal(b1), { unapplied: [] }, { unapplied: [b2] }], []],
    ["for the change in which its own package failed", [{ unapplied: [version("a", "1"), b1] }, removal(b1)], ["b"]],
  ])("%s", (_, commits, expected) => {
    expect(awaited(commits, (state) => state && JSON.parse(JSON.stringify(state)))).toEqual(expected);
  });

  it("for an object of its own package, if that package is rendered during a later change", () => {
    const [inventory, failing] = [new Inventory(), version("a", "2", first.key)];
    const changes = new Changes(inventory);
    const policies = { of: () => ({ input: "1" }), isSuspended: false, pending: [] };
    changes.takeInputs({ ...desiredSet([old]), policies });
    inventory.advance(desiredSet([old]), 0);
    changes.begin(changes.state([], [version("a", "1")]));

    inventory.advance(desiredSet([first]), 0, () => changes.ofRemoval("a"));

    expect(sameChangeAs({ key: old.key, addon: "a" }, changes)(failing)).toBe(true);
  });

  it("for the change that fixes an error, if the error hid the object while Keelson was not running", () => {
    const changes = new Changes(new Inventory());
    changes.begin(changes.state([old.key], []));

    changes.includeHidden([old.key]);

    expect(sameChangeAs({ key: old.key, addon: "a" }, changes)(b1)).toBe(true);
  });

  it("for a later failure that an earlier release has stored, as it did there", () => {
    const asEarlier = (state?: ChangesState) => state && { removed: state.removed, unapplied: state.unapplied };

    expect(awaited([removal(), { unapplied: [b1] }, { unapplied: [b1] }], asEarlier)).toEqual(["b"]);
  });
});

it("does not let an old failure of an add-on hold a removal after a resume", () => {
  const [changes, failing] = [new Changes(new Inventory()), version("a", "1", "ConfigMap/default/failing")];
  const [failedIn, resumedIn] = [1, 3];

  changes.begin({
    removed: [resumedIn, failedIn].map((change) => [change, [old.key]]),
    unapplied: [[failing.key, failing.digest, failedIn]],
    joined: [["a", [failedIn]]],
  });

  expect(sameChangeAs({ key: old.key, addon: "a" }, changes)(failing)).toBe(false);
});

it.each([
  { what: "a pin that begins", before: [], waits: false },
  { what: "an edit of a pinned add-on", before: [version("b", "1")], waits: true },
])("a hidden object waits for $what as its error ends: $waits", ({ before, waits }) => {
  const changes = new Changes(new Inventory());
  changes.begin(changes.state([old.key], []));
  changes.begin(changes.state([old.key], before));
  changes.includeHidden([old.key]);

  expect(sameChangeAs({ key: old.key, addon: "a" }, changes)({ ...version("b", "2"), isBehindPin: true })).toBe(waits);
});

describe("the removal of a delayed upgrade", () => {
  const [a, b] = [version("a", "1"), version("b", "1")];

  /** Change 1 edits the package `a`. The errors after each change are given, and the last change also edits `b`. */
  function waitsForLast(errors: readonly string[], { input = "1", isUnrelated = true, stored = "" } = {}): boolean {
    let changes = new Changes(new Inventory());
    const policies = {
      of: (addon?: string) => ({ input: addon === "a" ? input : "" }),
      isSuspended: false,
      pending: [],
    };
    for (const [at, error] of errors.entries()) {
      const state = changes.state([], at === 0 ? [] : [a]);
      if (stored === "" || state === undefined || (stored === "without errors" && at > 1)) changes.begin(state);
      else {
        const { errors: _, ...older } = state;
        changes = new Changes(new Inventory());
        changes.takeOver(stored === "whole" ? state : older, () => true);
      }
      changes.takeInputs({ ...desiredSet([]), policies: { ...policies, of: () => ({ input: "1" }) } });
      changes.takeErrors(new Set(error === "" ? [] : [error]));
    }
    changes.takeInputs({ ...desiredSet([]), policies });
    return changes.ofRemoval("a", old.key, isUnrelated).some((change) => changes.joinedBy(b).includes(change));
  }

  it.each([
    { edit: "is unrelated", errors: ["", ""], waits: false },
    { edit: "fixes a later error", errors: ["", "typo", ""], waits: false },
    { edit: "leaves the upgrade's error as it is", errors: ["typo", "typo"], waits: false },
    { edit: "fixes an error that came with the upgrade", errors: ["typo", ""], waits: true },
    { edit: "fixes such an error at the second attempt", errors: ["typo", "another typo", ""], waits: true },
    { edit: "fixes a later error after a restart", errors: ["", "typo", ""], stored: "whole", waits: false },
    { edit: "fixes the upgrade's error after a restart", errors: ["typo", "typo", ""], stored: "whole", waits: true },
    { edit: "fixes an error of unknown age", errors: ["", "typo", ""], stored: "without errors", waits: true },
    { edit: "changes the package again", errors: ["", ""], input: "2", waits: true },
    { edit: "is in progress", errors: ["", ""], isUnrelated: false, waits: true },
  ])("waits for a later edit that $edit: $waits", ({ errors, waits, ...options }) => {
    expect(waitsForLast(errors, options)).toBe(waits);
  });
});
