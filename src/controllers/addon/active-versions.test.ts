import { basename } from "node:path";
import { describe, expect, it } from "vitest";
import { ManualClock } from "../../async/index.ts";
import type { DesiredInput, Engine, ObjectRow } from "../../engine/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import type { Revision } from "../../history/index.ts";
import { ChangeLog, silentLogger } from "../../log/index.ts";
import { ActiveVersions } from "./active-versions.ts";
import { LagCheck, type LagCheckPorts } from "./revisions/lag.ts";
import type { Lag } from "./revisions/node-lag.ts";
import { configMap, desiredSet, directoryOf, live } from "./samples.case.ts";
import { EMPTY_CONTROL, parseControl } from "./state/control.ts";
import { namesOf } from "./state/identity.ts";
import { AddonRecords, type RecordsPorts } from "./versions/records.ts";

const MODE = { "addonmanager.kubernetes.io/mode": "Reconcile" };
const AHEAD: Lag = { own: 1, newest: 2, node: "cp-1", has: "newest" };
const filesOf = (...paths: readonly string[]) =>
  directoryOf(Object.fromEntries(paths.map((path) => [`${path}.yaml`, configMap(basename(path), MODE)])));
const controlOf = (entries: Record<string, unknown>) =>
  parseControl({
    data: Object.fromEntries(Object.entries(entries).map(([key, value]) => [key, JSON.stringify(value)])),
    writers: new Map(),
  });
const pinned = (revision: unknown, at = "2030-01-01T00:00:00Z") =>
  controlOf({ "hold.json": { revision, by: "alice", at, reason: "why" } });

/**
 * Builds an `ActiveVersions` with a fake reconciliation engine, which records the desired objects that it is given and
 * never rejects them. `stored` maps each stored revision number to the names of the ConfigMaps that the revision declares.
 */
function fixture(stored: Readonly<Record<number, readonly string[]>>, nodes?: LagCheckPorts["nodes"]) {
  const [inputs, changes, clock] = [[] as DesiredInput[], [] as string[], new ManualClock()];
  const contentsOf = (names: readonly string[]) =>
    filesOf(...names).addons.input.declared.map((each) => ({
      ...each,
      key: `ConfigMap/default/${each.manifest.name}`,
    }));
  const revisions = Object.entries(stored).map(
    ([revision, names]) => ({ revision: Number(revision), contents: contentsOf(names) }) as unknown as Revision,
  );
  const load = async (number: number) =>
    revisions.find(({ revision }) => revision === number) ?? Promise.reject(new KeelsonError("NotFound", "not there"));
  const read: RecordsPorts["read"] = (what, request) =>
    request().catch(() => clock.sleep(500).then(() => read(what, request)));
  const common = {
    store: { load, list: async () => revisions, members: async () => new Map() },
    read,
    clock,
    healthy: new Map(),
    log: silentLogger,
    changeLog: new ChangeLog(silentLogger),
    signal: new AbortController().signal,
  };
  const records = new AddonRecords({ ...common, keepsRevisions: true });
  const state = { isSuspended: false, areLive: true };
  const versions: ActiveVersions = new ActiveVersions({
    ...common,
    engine: {
      declare: async (input) => void inputs.push(input),
      desired: desiredSet([]),
      health: { isSynced: true } as Engine["health"],
      object: () => (state.areLive ? ({ live: live({}) } as ObjectRow) : undefined),
    },
    records,
    lag: new LagCheck({ ...common, nodes, onEnd: () => void versions.declare() } as never),
    guards: { holdOf: () => undefined, isOrphaned: () => false, waitOf: () => undefined },
    evidence: { suspend: () => {} },
    pauses: {
      suspend: (_, suspended) => Object.assign(state, { isSuspended: suspended !== undefined }),
      suspendAlso: (_, suspended) => Object.assign(state, suspended && { isSuspended: true }),
    },
    names: namesOf(""),
    defaultNamespace: "default",
    installed: () => new Map(),
    followRejected: () => undefined,
    isSettled: () => true,
    onPinChange: ({ kind }) => changes.push(kind),
    onDeclared: () => {},
    onError: () => {},
  });
  const declared = () => inputs.map((input) => input.declared.map(({ manifest }) => manifest.name).join(" "));
  return { versions, records, inputs, declared, changes, clock, state };
}

describe("ActiveVersions", () => {
  it("declares nothing before the pins are known, so a restart never applies the directory for a moment", async () => {
    const { versions, inputs, declared, changes } = fixture({ 7: ["old"] });

    await versions.onDirectory(filesOf("a"));
    await versions.onControl(pinned(7), []);

    expect(declared()).toEqual(["old"]);
    expect(inputs[0]).toMatchObject({ cause: "rollback to 7 by alice, as claimed: why", isHeld: true });
    expect(changes).toEqual([]);
  });

  it.each([
    ["a pin that no leader has applied", [], ["pinned"]],
    ["no pin that is already active", [["", 7, false]], []],
  ] as const)("records %s when a term begins", async (_, active, expected) => {
    const { versions, changes } = fixture({ 7: ["old"] });
    await versions.onControl(EMPTY_CONTROL, []);

    await versions.onControl(pinned(7), active);

    expect(changes).toEqual(expected);
  });

  it("stores a rollback as the active version, and applies the directory on resume", async () => {
    const { versions, records, inputs, declared, changes } = fixture({ 7: ["old", "both"] });
    await versions.onControl(EMPTY_CONTROL, []);
    await versions.onDirectory(filesOf("a"));

    await versions.onControl(pinned(7));
    await versions.onControl(pinned(7));
    expect([records.activeRevisions, versions.isDue]).toEqual([[["", 7, false]], true]);
    await versions.onDirectory(filesOf("both", "b"));
    await versions.onControl(controlOf({ "resume.json": { by: "bob" } }));

    expect(declared()).toEqual(["a", "old both", "old both", "both b"]);
    expect([inputs.at(-1)?.cause, records.activeRevisions, changes]).toEqual([
      "resume by bob, as claimed",
      [],
      ["pinned", "resumed"],
    ]);
  });

  it.each([
    { name: "an invalid pin", control: pinned("7") },
    { name: "a pin whose revision is gone", control: pinned(6) },
    { name: "an invalid pin that names no add-on", control: controlOf({ "pin.mine.json": [] }) },
  ])("keeps the stored active version after a restart with $name, and deletes nothing", async ({ control }) => {
    const { versions, inputs, declared } = fixture({ 7: ["old"], 8: ["newest"] });

    await versions.onControl(control, [["", 7, false]]);
    await versions.onDirectory(filesOf("a"));

    expect(declared()).toEqual(["old"]);
    expect(inputs[0]?.policies?.of("a.yaml").keep).toContain("the active version stays");
  });

  it.each([
    { name: "keeps it", areLive: true, result: "k a" },
    { name: "does not create it again once it is gone", areLive: false, result: "a" },
  ])("$name if an object is missing for a while as it moves into a pinned add-on", async ({ areLive, result }) => {
    const { versions, declared, state } = fixture({ 7: ["db/a"] });
    const pin = { addon: "db/", revision: 7, objects: ["ConfigMap/default/a"] };
    await versions.onControl(controlOf({ "pin.mine.json": pin }), []);
    await versions.onDirectory(filesOf("db/a", "base/k"));

    await versions.onDirectory(filesOf("db/a"));
    state.areLive = areLive;
    await versions.onDirectory(filesOf("db/a", "db/k"));

    expect(declared()).toEqual(["k a", "a", result]);
  });

  it("keeps only the add-on of an invalid pin at the newest revision", async () => {
    const { versions, declared } = fixture({ 8: ["a"] });

    await versions.onControl(controlOf({ "pin.mine.json": { addon: "a.yaml", revision: "8" } }), []);
    await versions.onDirectory(filesOf("b"));

    expect(declared()).toEqual(["b a"]);
  });

  it("writes nothing while an entry is invalid and no revision shows the active version", async () => {
    const { versions, state } = fixture({});
    await versions.onDirectory(filesOf("a"));

    await versions.onControl(pinned("7"), []);
    expect(state.isSuspended).toBe(true);
    await versions.onControl(EMPTY_CONTROL);

    expect(state.isSuspended).toBe(false);
  });

  it("declares nothing until the cluster has said whether the directory lags", async () => {
    const answers = [() => Promise.reject(new KeelsonError("ServerError", "etcd has no leader")), async () => AHEAD];
    const { versions, declared, clock } = fixture({ 2: ["new"] }, { findLag: async () => answers.shift()?.() });

    const taken = versions.onDirectory(filesOf("old"));
    await versions.onControl(EMPTY_CONTROL, []);
    await clock.advance(400);
    expect(declared()).toEqual([]);
    await clock.advance(200);
    await taken;

    expect(declared()).toEqual(["new"]);
  });

  it("follows a lagging directory again once two checks in a row find no node ahead", async () => {
    const answers = [AHEAD, undefined, AHEAD, undefined, undefined];
    const { versions, declared, clock } = fixture({ 2: ["new"] }, { findLag: async () => answers.shift() });
    await versions.onControl(EMPTY_CONTROL, []);
    await versions.onDirectory(filesOf("old"));

    for (let checks = 0; checks < 3; checks += 1) await clock.advance(10_000);
    expect(declared()).toEqual(["new"]);
    await clock.advance(10_000);

    expect(declared()).toEqual(["new", "old"]);
  });

  it("follows a changed directory only if it no longer lags", async () => {
    const answers = [AHEAD, AHEAD, undefined];
    const { versions, declared, clock } = fixture({ 2: ["new"] }, { findLag: async () => answers.shift() });
    await versions.onControl(EMPTY_CONTROL, []);
    await versions.onDirectory(filesOf("old", "cut"));

    await versions.onDirectory(filesOf("old"));
    await clock.advance(10_000);
    expect(declared()).not.toContain("old");
    await versions.onDirectory(filesOf("newer"));
    await clock.advance(10_000);

    expect(declared().at(-1)).toBe("newer");
  });
});
