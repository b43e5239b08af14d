import { describe, expect, it } from "vitest";
import type { AddonDetails, AddonStatus, StatusReport } from "../../../addons/index.ts";
import { appearanceOfAddon } from "../../../base/appearance/index.ts";
import { outcomeText } from "../../operations/index.ts";
import type { ObjectRowView } from "../api/object-types.ts";
import { graphOf } from "./addon-detail.ts";
import { addonsOf, summaryOf } from "./addons.ts";
import { bringsFailureBack, lookOfRevision } from "./revision-outcomes.ts";

const COUNTS = { objects: 1, converged: 1, ready: 1 };
const NO_DETAILS: AddonDetails = {
  descriptor: undefined,
  hooks: [],
  overrides: [],
  values: () => undefined,
  pending: () => [],
  loadValueMasks: async () => {},
  secretObjects: () => [],
  dependencies: [],
};

function addon(name: string, given: Partial<AddonStatus> = {}): AddonStatus {
  return {
    name,
    kind: "package",
    state: "ready",
    stage: "current",
    asDeclared: true,
    healthy: true,
    ...COUNTS,
    ...given,
  };
}

function inputOf(given: Partial<StatusReport>, details: Partial<AddonDetails> = {}, rows: ObjectRowView[] = []) {
  const empty = { set: "", path: "/addons", objects: [], problems: [], held: { objects: [] } };
  return { status: { ...empty, ...given } as StatusReport, rows, details: () => ({ ...NO_DETAILS, ...details }) };
}

it("labels a revision whose hook has failed, in the words of keelson history", () => {
  const failed = { revision: 2, result: "applied", failed: 0, failedAddons: ["shop"] } as never;
  const history = { revisions: [failed, { revision: 3 } as never] };

  expect(lookOfRevision(failed, { history, status: undefined, isRejected: false })?.label).toBe("With failures");
  expect(bringsFailureBack(history, 2)).toBe(true);
  expect(bringsFailureBack({ revisions: [failed, failed] }, 2)).toBe(false);
  expect(outcomeText(failed)).toBe("applied; shop failed");
});

describe("the state of an add-on", () => {
  it.each([
    ["failed", "rolled-back", "bad", "Rolled back"],
    ["broken", "failed", "bad", "Failed"],
    ["failed", "pinned", "bad", "Pinned, failed"],
    ["progressing", "waiting", "busy", "Waiting"],
    ["progressing", "hooks", "busy", "Running hooks"],
    ["waiting", "current", "warn", "Not ready"],
    ["ready", "current", "good", "Ready"],
  ] as const)("%s in stage %s is %s: %s", (state, stage, tone, label) => {
    expect(appearanceOfAddon({ state, stage })).toEqual({ tone, label });
  });

  it("is that of the status, even if all of its objects are in sync", () => {
    const name = { group: "", kind: "ConfigMap", namespace: "default", name: "a" };
    const row = { ...name, key: "k", addon: "dns", state: "converged", readiness: "Current" } as const;
    const addons = [addon("cni"), addon("dns", { state: "failed", stage: "rolled-back" })];

    expect(addonsOf(inputOf({ addons }, {}, [row]))).toMatchObject([
      { path: "dns", state: "failed", readiness: "Current", states: { converged: 1 } },
      { path: "cni", state: "converged", causes: [] },
    ]);
  });
});

it.each([
  ["cni", ["cni"]],
  ["dns", undefined],
])("links a prune that waits for %s to that add-on, unless it is its own", (after, awaited) => {
  const object = { group: "", kind: "ConfigMap", namespace: "default", name: "a" };
  const objects = [{ addon: "dns", object, state: "waiting", message: "it will be deleted later", after }];

  const [dns] = addonsOf(inputOf({ addons: [addon("dns", { state: "progressing" })], objects }));

  expect(dns?.causes.map((cause) => cause.awaited)).toEqual([awaited]);
});

it("suggests commands for an object that the API server rejects", () => {
  const object = { group: "", kind: "ConfigMap", namespace: "default", name: "a" };
  const objects = [{ addon: "dns", object, state: "failed", message: "Invalid: data" }];

  const [dns] = addonsOf(inputOf({ addons: [addon("dns", { state: "failed" })], objects }));

  expect(dns?.causes[0]?.commands?.map(({ command }) => command)).toEqual([
    "keelson plan /addons dns",
    "keelson retry dns",
  ]);
});

it.each([
  ["failed", "A hook failed", "Retry…"],
  ["running", "A hook is running again", undefined],
])("says of a %s hook that has failed before: %s", (state, title, label) => {
  const hooks = [{ object: {}, event: "post-upgrade", state, failure: "the Job has failed" }] as never;

  const [dns] = addonsOf(inputOf({ addons: [addon("dns", { state: "failed" })] }, { hooks }));

  expect(dns?.causes.map((cause) => [cause.title, cause.action?.label])).toEqual([[title, label]]);
});

it("has a command for an add-on that is only not ready", () => {
  const object = { group: "apps", kind: "Deployment", namespace: "default", name: "a" };
  const unready = [{ object, readiness: "InProgress", message: "0 of 1 replicas are ready" }];
  const files = [{ addon: "dns", file: "dns/a.yaml", state: "waiting", ...COUNTS, unready }] as never;

  const [dns] = addonsOf(inputOf({ addons: [addon("dns", { state: "waiting", healthy: false })], files }));

  expect(dns?.causes[0]?.commands?.map(({ command }) => command)).toEqual(["keelson status dns"]);
});

it("offers the review of a prune below the object that it deletes, and not below a Namespace that is deleted later", () => {
  const objects = ["Namespace", "ConfigMap"].map((kind, at) => ({
    ...{ object: { group: "", kind, namespace: at === 0 ? "" : "dns", name: "dns" }, uid: kind, reason: kind },
    ...{ addon: "dns", confirmable: true, findings: [at] },
  }));
  const findings = objects.map(({ reason }) => ({ rule: "not-confirmed", effect: "confirm", message: reason }));
  const held = { objects, findings, digest: "v1:all", addons: [{ addon: "dns", digest: "v1:own" }] } as never;

  const [dns] = addonsOf(inputOf({ addons: [addon("dns", { state: "progressing" })], held }));

  expect(dns?.causes.map(({ detail, action }) => [detail, action?.request])).toEqual([
    ["Namespace", undefined],
    ["ConfigMap", { kind: "confirm-prune", digest: "v1:own" }],
  ]);
});

it("shows any reason with the title and the commands that the status has for it", () => {
  const next = [{ purpose: "To see why", args: ["status", "cni"] }];
  const dns = addon("dns", {
    state: "progressing",
    stage: "waiting",
    title: "It waits",
    message: "for a reason",
    next,
  });

  expect(addonsOf(inputOf({ addons: [dns] }))[0]?.causes).toMatchObject([
    { title: "It waits", detail: "for a reason", commands: [{ command: "keelson status cni" }] },
  ]);
});

describe("a folder of manifests", () => {
  it("has its files with their problems and pauses, and shell-quoted commands", () => {
    const name = "it's/";
    const file = "it's/a.yaml";
    const problem = { addon: name, file, line: 3, message: "invalid YAML" };
    const input = inputOf({
      set: "edge",
      addons: [addon(name, { kind: "folder", state: "broken" })],
      files: [{ addon: name, file, state: "broken", ...COUNTS }],
      problems: [problem],
      pauses: [{ file, until: "2026-11-30T10:00:00Z", by: "alice" }],
    });

    expect(addonsOf(input)).toMatchObject([
      {
        problems: [problem],
        files: [{ path: file, state: "failed", pause: { by: "alice" } }],
        causes: [{ file, line: 3, commands: [{ command: "keelson plan /addons 'it'\\''s/' --set edge" }] }],
      },
    ]);
  });
});

describe("a failed hook", () => {
  it.each([
    ["pre-upgrade", 1, "The previous version still runs."],
    ["pre-install", 0, "Keelson has not applied it."],
    ["post-upgrade", 1, "The new version is applied."],
  ] as const)("for %s with %d objects is one cause, which says: %s", (event, objects, running) => {
    const failure = `the ${event} hook Job migrate failed: deadline exceeded`;
    const object = { group: "batch", kind: "Job", namespace: "default", name: "migrate" };
    const reason = { message: failure, reasonKind: "error", failedHook: "the hook" } as const;
    const status = {
      addons: [addon("db", { state: "broken", stage: "failed", objects, ...reason })],
      problems: [{ addon: "db", file: "db/keelson.yaml", line: 0, message: failure }],
    };

    const [shown] = addonsOf(inputOf(status, { hooks: [{ object, event, state: "failed", failure }] }));

    expect(shown?.causes).toMatchObject([{ detail: failure, remedy: expect.stringContaining(running) }]);
  });
});

describe("the overview's add-ons", () => {
  it("are all counted, and the first of each state are named", () => {
    const waiting = [..."abcdefgh"].map((name) => addon(name, { state: "progressing", stage: "waiting" }));

    expect(summaryOf(inputOf({ addons: [...waiting, addon("z")] }))).toMatchObject({
      count: 9,
      ready: 1,
      groups: [{ look: { label: "Waiting" }, count: 8, names: [..."abcdef"] }],
    });
  });
});

describe("a new version", () => {
  const object = { group: "apps", kind: "Deployment", namespace: "default", name: "a" };

  it.each([
    [{ state: "progressing", stage: "waiting", versionPhase: "on-trial" }, "On trial"],
    [{ state: "waiting", versionPhase: "rolling-out" }, "Rolling out"],
    [{ state: "ready", versionPhase: "watched" }, "Ready, watched"],
    [{ state: "ready", versionPhase: "watched", unproven: true }, "Ready, unproven"],
    [{ state: "failed", stage: "waiting", versionPhase: "failed" }, "Failed"],
  ] as const)("with %j is labelled %s", (status, label) => {
    expect(appearanceOfAddon(status).label).toBe(label);
  });

  it.each([
    [{ versionPhase: "rolling-out" }, "The upgrade is rolling out"],
    [{ state: "failed" }, "The upgrade is not healthy"],
  ] as const)("that is not ready, with %j, reads: %s", (status, title) => {
    const upgrades = [{ addon: "dns", revision: 1, rollbackAfter: "5m", reason: "available: 0/1" }];

    expect(summaryOf(inputOf({ addons: [addon("dns", status)], upgrades })).troubled).toMatchObject([
      { cause: { title } },
    ]);
  });

  it("that is unproven needs attention although its add-on is ready, and its neighbour does not", () => {
    const verdicts = [
      { addon: "dns", revision: 2, verdict: "unproven", findings: [{ kind: "template", object }] },
    ] as const;

    const { troubled } = summaryOf(inputOf({ addons: [addon("cni"), addon("dns", { unproven: true })], verdicts }));

    expect(troubled).toMatchObject([{ status: { name: "dns" }, cause: { kind: "unproven" } }]);
  });
});

it("says where to check a fix if the source is no directory", () => {
  const problems = [{ addon: "dns", file: "dns/a.yaml", line: 3, message: "invalid YAML" }];
  const status = { path: "oci://registry.example/addons:main", addons: [addon("dns", { state: "broken" })], problems };

  expect(addonsOf(inputOf(status))[0]?.causes[0]?.commands).toEqual([
    { purpose: "To check a fix, in your add-on directory", command: "keelson plan . dns" },
  ]);
});

describe("the graph of an add-on", () => {
  const edges = Object.entries({ dns: ["cni"], csi: ["cni"], web: ["dns", "csi"], cni: ["typo"] }).map(
    ([name, after]) => ({ addon: name, after }),
  );

  it("has its dependencies and dependents, also indirect and missing ones, and no others", () => {
    expect(graphOf("dns", edges, [addon("cni")])).toEqual([
      { name: "dns", after: ["cni"] },
      { name: "cni", after: ["typo"], look: { tone: "good", label: "Ready" } },
      { name: "typo", after: [] },
      { name: "web", after: ["dns"] },
    ]);
  });

  it("is empty without dependencies", () => {
    expect(graphOf("alone", edges, [])).toEqual([]);
  });
});
