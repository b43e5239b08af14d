import { expect, it } from "vitest";
import { ManualClock } from "../../base/async/index.ts";
import type { Engine } from "../../engine/index.ts";
import { desiredSet, live } from "../../engine/samples.case.ts";
import { type Addon, EMPTY_STATE, type Item, manifestsOf, type Reason, type State } from "../decide/index.ts";
import type { SetView } from "../situation/view.ts";
import { Findings } from "./findings.ts";

const OLD = live({ name: "old" });
const MEMBER = { digest: "v1:1", file: "old.yaml", role: "other" } as const;
const SETTINGS = { mode: "Reconcile", skipsHooks: false, rollsBack: false, after: [] } as const;
const REMOVED: Item = {
  addon: "old.yaml",
  member: MEMBER,
  since: 1,
  wasCreated: true,
  removal: { revision: 2, generation: 5, cause: "files" },
};

/** An add-on whose files, last edited in this generation, are not active. */
function edited(lastEdit: number, error?: string): Addon {
  const plain = manifestsOf([["ConfigMap/default/new", MEMBER]]);
  const source = {
    digest: "d",
    plain,
    overrides: "none",
    error,
    mentions: new Set<string>(),
    protects: new Set<string>(),
  };
  return { source, settings: SETTINGS, lastEdit, renders: [], history: [] };
}

interface Given extends Partial<State> {
  readonly other?: Addon;
  readonly reason?: Reason;
  readonly afterMs?: number;
  readonly invalid?: readonly string[];
}

/** The findings for `OLD`, which was removed in generation 5. */
function findingsWith({ other, reason = { kind: "paused" }, afterMs = 0, invalid = [], ...fields }: Given) {
  const { key } = OLD;
  const addons = new Map([["old.yaml", { settings: SETTINGS, lastEdit: 5, renders: [], history: [] } as Addon]]);
  if (other !== undefined) addons.set("new.yaml", other);
  const inventory = new Map([[key, REMOVED]]);
  const state = { ...EMPTY_STATE, generation: 9, settled: 9, digest: "files", addons, inventory, ...fields };
  const none = new Set();
  const requests = {
    pins: new Map(),
    pausedAddons: none,
    pausedFiles: none,
    pausedObjects: none,
    invalid: new Set(invalid),
  };
  const cluster = { stampOn: () => undefined, isProven: () => true, isProtected: () => false, blockedBy: () => [] };
  const situation = { state, requests, cluster, leader: { nodes: new Map(), files: { digest: "files", addons } } };
  const view = {
    control: {},
    state,
    situation,
    isLoaded: true,
    isDeclared: true,
    keyOf: String,
    choiceOf: () => ({ reason }),
  };
  const engine = { desired: desiredSet([]), object: () => ({ live: OLD }) };
  const clock = new ManualClock();
  const ports = {
    view: view as unknown as SetView,
    clock,
    engine: () => engine as unknown as Engine,
    packages: () => ({ viewOf: () => undefined, errorOf: () => undefined }),
    delayedAt: () => -Infinity,
    waitOf: () => undefined,
    settlesAt: () => 0,
    distrustsUntil: () => 0,
    scanNow: async () => {},
    searchError: () => undefined,
    isPlan: false,
    saved: undefined,
    onReported: () => {},
  };
  return new Findings(ports).of({ key, label: "old.yaml", sinceMs: clock.monotonic() - afterMs, reported: {} });
}

it.each<[string, Given]>([
  ["nothing else has changed", {}],
  ["an add-on has been stuck since before the removal", { other: edited(4) }],
  ["a file has had an error since before the removal", { other: edited(4, "new.yaml is broken") }],
  ["a file has been empty since before the removal", { suspects: { "new.yaml is empty": 4 } }],
  ["the source was empty before an earlier change", { doubt: { generation: 4, cause: "was empty" } }],
])("finds nothing if %s", (_, given) => {
  expect(findingsWith(given)).toEqual([]);
});

it.each<[string, Given, string, string]>([
  ["a later edit is paused", { other: edited(7) }, "change-incomplete", "keelson unpause new.yaml"],
  ["the same change broke a file", { other: edited(5, "new.yaml is broken") }, "doubtful-source", "new.yaml is broken"],
  ["the same change added an empty file", { suspects: { "it is empty": 5 } }, "doubtful-source", "it is empty"],
  [
    "another source took over",
    { doubt: { generation: 5, cause: "other source" } },
    "doubtful-source",
    "another source",
  ],
  ["its add-on has an invalid request", { invalid: ["old.yaml"] }, "switched-off", "invalid"],
  ["the object is in no inventory", { inventory: new Map() }, "not-confirmed", "no inventory"],
])("names the cause if %s", (_, given, rule, text) => {
  expect(findingsWith(given)).toMatchObject([{ rule, message: expect.stringContaining(text) }]);
});

it("lets no user confirm an object that is in no inventory while an add-on is unread", () => {
  const [first] = findingsWith({ inventory: new Map(), other: edited(1, "new.yaml is broken") });

  expect(first).toMatchObject({ rule: "doubtful-source", effect: "block" });
});

it("offers a confirmation once a prune has waited five minutes for a dependency", () => {
  const at = (afterMs: number) =>
    findingsWith({ other: edited(5), reason: { kind: "dependency", after: ["cni"] }, afterMs })[0];

  expect([at(299_000)?.isStuck, at(301_000)?.isStuck]).toEqual([undefined, true]);
});

it("offers no confirmation if an unread add-on mentions the object, although another cause could be confirmed", () => {
  const other = edited(4, "new.yaml is broken");
  const mentioning = { ...other, source: { ...other.source!, mentions: new Set([OLD.key]) } };

  const findings = findingsWith({ other: mentioning, suspects: { "it is empty": 5 } });

  expect(findings).toMatchObject([{ rule: "doubtful-source", effect: "block", message: "new.yaml is broken" }]);
});
