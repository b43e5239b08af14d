import { expect, it } from "vitest";
import { advance, EMPTY_STATE, type Member, manifestsOf, type Situation, type State } from "../../decide/index.ts";
import { type Control, EMPTY_CONTROL } from "../config-maps/control.ts";
import { ownCause } from "./causes.ts";
import { limitsOf } from "./listed.ts";
import { type NoteContext, withNotes } from "./notes.ts";
import { Revisions } from "./revisions.ts";

/** The content of each ConfigMap, by file and name. */
type Directory = Record<string, Record<string, string>>;

const AUTHOR = { by: "alice", at: 1, reason: undefined };
const BODIES = { get: () => undefined, load: async () => [] };

/** A set of plain add-ons in a cluster that applies and deletes everything at once, unless `isApplied` is false. */
function fixture(limit = 20) {
  const set = { state: EMPTY_STATE as State, control: EMPTY_CONTROL as Control, isApplied: true, updates: 0 };
  const apply = (directory: Directory, progress?: NoteContext["progress"]): void => {
    for (let before: State | undefined; before !== set.state;) {
      before = set.state;
      const context = { now: 0, set: "", instance: "a", limit, control: set.control, bodies: BODIES, progress };
      set.state = withNotes(before, advance(situationOf(set, directory, limit)), context);
      if (set.state !== before) set.updates += 1;
    }
  };
  return { set, apply, revisions: () => new Revisions({ state: set.state, bodies: BODIES }) };
}

function situationOf(
  { state, control, isApplied }: ReturnType<typeof fixture>["set"],
  directory: Directory,
  limit: number,
): Situation {
  const settings = { mode: "Reconcile", skipsHooks: false, rollsBack: false, after: [] } as const;
  const addons = Object.entries(directory).map(([file, objects]) => {
    const plain = manifestsOf(
      Object.entries(objects).map(([name, digest]): [string, Member] => [
        `ConfigMap/a/${name}`,
        { digest, file, role: "other" },
      ]),
    );
    const source = {
      digest: plain.digest,
      plain,
      overrides: "none",
      mentions: new Set<string>(),
      protects: new Set<string>(),
    };
    return [file, { source, settings }] as const;
  });
  const none = new Set<string>();
  const nothing = new Map<never, never>();
  const pins = new Map(control.pins?.map(({ addon = "", revision }) => [addon, revision]));
  return {
    state,
    limits: limitsOf(state, limit),
    merge: ({ manifests }) => manifests,
    requests: {
      ...{ pins, setPin: control.setPin?.revision, refresh: nothing, unchecked: nothing, adopted: nothing },
      ...{ pausedAddons: none, pausedFiles: none, pausedObjects: none, invalid: none, allowed: none, confirmed: none },
    },
    cluster: {
      checkResultOf: () => ({ rejections: [], unanswered: [] }),
      ...{ uidOf: (key) => state.inventory.get(key) && key, matches: () => isApplied, isManaged: () => false },
      ...{
        hasOtherValues: () => false,
        isReady: () => true,
        isProven: () => true,
        isProtected: () => false,
        blockedBy: () => [],
        outcomeOf: () => "due" as const,
        stampOn: () => undefined,
      },
      ...{ labelledAs: () => [], jobs: nothing, rulingOn: () => ({ health: "unknown" }), apis: "" },
    },
    leader: {
      files: { digest: JSON.stringify(directory), addons: new Map(addons) },
      ...{ node: undefined, nodes: nothing, isSettled: true, isComplete: () => true, isRevisionOpen: false },
    },
  };
}

it("a revision has the counts and the cause of its change", () => {
  const { apply, revisions } = fixture();

  apply({ "a.yaml": { a: "1", old: "1" }, "b.yaml": { b: "1" } });
  apply({ "a.yaml": { a: "2", new: "1" }, "b.yaml": { b: "1" } });

  expect(revisions().list()).toMatchObject([
    { revision: 1, cause: "first revision", objects: 3, added: 3, result: "applied" },
    {
      revision: 2,
      cause: "a.yaml changed; ConfigMap/a/old removed from the directory",
      added: 1,
      changed: 1,
      removed: 1,
    },
  ]);
});

it("an object that moves to another add-on is neither added to the set nor removed", () => {
  const { apply, revisions } = fixture();

  apply({ "a.yaml": { a: "1", moving: "1" }, "b.yaml": { b: "1" } });
  apply({ "a.yaml": { a: "1" }, "b.yaml": { b: "1", moving: "1" } });

  expect(revisions().summary(2)).toMatchObject({
    objects: 3,
    added: 0,
    removed: 0,
    cause: "files changed, objects did not",
  });
});

it("a rollback and its resume are causes, but an edit after the resume is its own", () => {
  const { set, apply, revisions } = fixture();
  const first = { "a.yaml": { a: "1" } };
  const second = { "a.yaml": { a: "2" } };
  const rollBackAndResume = (files: Directory): void => {
    set.control = { ...EMPTY_CONTROL, pins: [{ ...AUTHOR, addon: "a.yaml", revision: 1 }] };
    apply(files);
    set.control = { ...EMPTY_CONTROL, resumed: { ...AUTHOR, generation: set.state.generation } };
    apply(files);
  };
  apply(first);
  apply(second);

  rollBackAndResume(second);
  rollBackAndResume(first);
  apply({ "a.yaml": { a: "3" } });

  const rollback = "rollback of a.yaml to 1 by alice";
  expect(
    revisions()
      .list()
      .slice(2)
      .map(({ cause }) => cause),
  ).toEqual([rollback, "resume of a.yaml by alice", rollback, "a.yaml changed"]);
});

it("an add-on keeps five versions before its active one however often another changes, and their revisions are incomplete", () => {
  const { set, apply, revisions } = fixture(3);

  for (let at = 1; at <= 7; at++) apply({ "a.yaml": { a: `${at}` }, "b.yaml": { b: "0" } });
  for (let at = 1; at <= 9; at++) apply({ "a.yaml": { a: "7" }, "b.yaml": { b: `${at}` } });

  expect(
    revisions()
      .list()
      .map(({ revision }) => revision),
  ).toEqual([14, 15, 16]);
  expect(set.state.addons.get("a.yaml")?.history.map(({ revision }) => revision)).toEqual([2, 3, 4, 5, 6, 7]);
  expect(revisions().summary(3).incomplete).toEqual(["b.yaml"]);
  expect(revisions().summary(3, "a.yaml").incomplete).toBeUndefined();
  expect(() => revisions().summary(1)).toThrow("revision 1 does not exist: the stored revisions are 2, 3");
});

it("a failure is the result of the newest revision until its version is applied, and success costs no update", () => {
  const { set, apply, revisions } = fixture();
  const directory = { "a.yaml": { a: "1" }, "b.yaml": { b: "1" } };
  const failing = {
    rowOf: (key: string) => (key.endsWith("/a") ? { failure: {} } : undefined),
    errorOf: () => undefined,
  } as never;
  set.isApplied = false;

  apply(directory, failing);
  expect([undefined, "a.yaml", "b.yaml"].map((addon) => revisions().summary(1, addon).failed)).toEqual([1, 1, 0]);

  set.isApplied = true;
  apply(directory, failing);
  expect(revisions().summary(1).result).toBe("applied");
  const { updates } = set;
  apply(directory, failing);
  expect(set.updates).toBe(updates);
});

it("with --revisions 0 there is no history", () => {
  const { apply, revisions } = fixture(0);

  apply({ "a.yaml": { a: "1" } });

  expect(revisions().list()).toEqual([]);
  expect(() => revisions().summary(1)).toThrow("no revisions are stored yet");
});

it("an add-on's cause names no other add-on", () => {
  const cause = "a.yaml, b.yaml changed; rollback of c to 1 by x: slow; very; resume of d by y";
  const change = { files: ["a.yaml"], removed: [] };

  expect(["a.yaml", "c", "d"].map((name) => ownCause(cause, name, change))).toEqual([
    "a.yaml changed",
    "rollback of c to 1 by x: slow; very",
    "resume of d by y",
  ]);
});
