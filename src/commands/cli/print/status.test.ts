import { describe, expect, it } from "vitest";
import type { StatusReport } from "../../../addons/index.ts";
import { createProgress } from "../terminal/progress.ts";
import { runCli } from "../test-host.case.ts";
import { progressOn } from "./addons.ts";
import { createPaint } from "./report.ts";
import { type PrintStatusOptions, printStatus } from "./status.ts";

type Addon = NonNullable<StatusReport["addons"]>[number];

const plain = createPaint(false);
const now = Date.parse("2030-01-01T00:03:20Z");
const since = "2030-01-01T00:00:00Z";
const refOf = (name: string) => ({ group: "", kind: "ConfigMap", namespace: "web", name });
const chart = (name: string, version: string) => ({ name, version });

function addon(name: string, fields: Partial<Addon> = {}): Addon {
  const counts = { objects: 4, converged: 4, ready: 4 };
  return {
    name,
    kind: "package",
    state: "ready",
    stage: "current",
    asDeclared: true,
    healthy: true,
    ...counts,
    ...fields,
  };
}

const RENDER = `helm: template: ingress/templates/a.yaml:1:10: ${"nil pointer ".repeat(12)}evaluating replicas`;
const HOOK = "the pre-upgrade hook Job migrate failed: backoff limit; see kubectl logs -n certs job/migrate";
const platform: StatusReport = {
  version: 1,
  set: "",
  instance: "cp-1_1",
  leader: { election: "always" },
  updated: since,
  path: "/nowhere/addons",
  phase: "degraded",
  asDeclared: false,
  healthy: true,
  summary: { desired: 100, converged: 100, ready: 100 },
  addons: [
    ...Array.from({ length: 20 }, (_, at) => addon(`a${at}`, { chart: chart("a", "1.0.0") })),
    addon("certs", {
      state: "broken",
      stage: "failed",
      reasonKind: "error",
      message: `certs/keelson.yaml: ${HOOK}`,
      next: [{ purpose: "To retry as it is", args: ["retry", "certs"] }],
      chart: chart("certs", "1.0.0"),
      nextChart: chart("certs", "2.0.0"),
    }),
    addon("dns", {
      state: "failed",
      stage: "rolled-back",
      reasonKind: "rollback",
      message:
        "rolled back to revision 3: fix its files or overrides, or retry without automatic rollback: keelson resume dns",
      revision: 3,
    }),
    addon("external", {
      state: "progressing",
      stage: "waiting",
      reasonKind: "dependency",
      message: `waiting for certs since ${since}`,
    }),
    addon("ingress", {
      state: "broken",
      stage: "failed",
      reasonKind: "error",
      message: RENDER,
      chart: chart("ingress", "4.1.0"),
    }),
    addon("my web/", { state: "failed", held: 2 }),
  ],
  objects: [],
  problems: [
    { addon: "certs", file: "certs/keelson.yaml", line: 0, message: HOOK },
    { addon: "ingress", file: "ingress/keelson.yaml", line: 0, message: RENDER },
  ],
  dependencies: [{ addon: "external", after: ["certs"], reason: "certs has an error", since }],
  pins: [{ addon: "dns", revision: 3, by: "keelson", since, automatic: true, reason: "Deployment dns is not ready" }],
  held: {
    digest: "v1:all",
    addons: [{ addon: "my web/", digest: "v1:web" }],
    objects: ["a", "b"].map((uid) => ({
      object: refOf(uid),
      uid,
      addon: "my web/",
      reason: "its file is empty",
      confirmable: true,
      findings: [0],
    })),
    findings: [{ rule: "doubtful-source", effect: "wait", message: "its file is empty" }],
  },
};

const printed = (report: Partial<StatusReport>, options: PrintStatusOptions = {}): string =>
  printStatus({ ...platform, ...report }, plain, { now, ...options });
const blockOf = (text: string, name: string): string | undefined =>
  text.split("\n\n").find((block) => block.startsWith(`${name}: `));

describe("the status of 24 add-ons with one reason", () => {
  const names = Array.from({ length: 24 }, (_, at) => `app${at}`);
  const quiet = { problems: [], dependencies: [], pins: [], held: { objects: [] } };
  const addons = names.map((name) => addon(name, { state: "progressing", ready: 3 }));
  const unready = (why: (name: string) => string) =>
    names.map((name) => ({
      ...{ file: `${name}/a.yaml`, addon: name, state: "progressing" as const, objects: 4, converged: 4, ready: 3 },
      unready: [{ object: refOf(name), readiness: "InProgress" as const, message: "0 of 1 ready", why: why(name) }],
    }));

  it.each<[string, Partial<StatusReport>]>([
    ["untolerated taint", { files: unready((name) => `Pod ${name}-x: Unschedulable: untolerated taint`) }],
    ["ImagePullBackOff", { files: unready((name) => `Pod ${name}-x: ImagePullBackOff: container ${name}`) }],
    [
      "webhook is down",
      {
        objects: names.map((name) => ({
          addon: name,
          object: refOf(name),
          state: "failed",
          message: "webhook is down",
        })),
      },
    ],
    [
      "cni is not ready",
      {
        addons: names.map((name) =>
          addon(name, { stage: "waiting", reasonKind: "dependency", message: "waiting for cni" }),
        ),
        dependencies: names.map((name) => ({ addon: name, after: ["cni"], reason: "cni is not ready", since })),
      },
    ],
  ])("prints %s once, names everything that it affects, and fits 60 lines", (reason, report) => {
    const text = printed({ ...quiet, addons, ...report });

    expect(text.split(reason)).toHaveLength(2);
    for (const name of names) expect(blockOf(text, "24 add-ons")).toMatch(new RegExp(`${name}\\b`));
    expect(text.split("\n").length).toBeLessThanOrEqual(60);
  });
});

describe("the status of 25 add-ons", () => {
  it("starts with one line for each, failures first", () => {
    const lines = printed({}).split("\n\n")[0]?.split("\n");

    expect(lines).toHaveLength(26);
    expect(lines?.slice(0, 7)).toEqual([
      "ADD-ON    VERSION     STATE        READY  LAST CHANGE",
      "certs     1.0.0       failed       4/4    -",
      "ingress   4.1.0       failed       4/4    -",
      "dns       revision 3  rolled back  4/4    -",
      "my web/   -           prune held   4/4    -",
      "external  -           waiting      4/4    -",
      "a0        1.0.0       ready        4/4    -",
    ]);
  });

  it.each([
    ["ingress", "ingress 4.1.0 is still active", "evaluating replicas", "keelson plan . ingress"],
    ["certs", "certs 1.0.0 is still active, not 2.0.0", "hook Job migrate failed", "keelson retry certs"],
    ["external", "waiting", "waited 3m20s for certs: certs has an error", "keelson status certs"],
    ["dns", "revision 3 is active", "Deployment dns is not ready", "keelson resume dns"],
    ["my web/", "prune held", "web/a and 1 other object is held: its file is empty", "keelson prune 'my web/'"],
  ])("shows the version, cause and command for %s, each once", (name, ...texts) => {
    const block = blockOf(printed({}), name);

    for (const text of texts) expect(block?.split(text), block).toHaveLength(2);
  });

  it("says that the number before a revision is a version", () => {
    const text = printed({
      addons: [addon("dns", { stage: "pinned", state: "progressing", version: "2", revision: 3 })],
    });

    expect(text).toContain("version 2 of revision 3 is active");
  });

  it.each([80, 120])("fits %i columns, and breaks no command", (columns) => {
    const lines = printed({}, { columns }).split("\n");

    expect(lines.filter(({ length }) => length > columns)).toEqual([]);
    expect(lines.length).toBeLessThan(65);
    expect(lines.join("\n")).toContain("kubectl logs -n certs job/migrate");
  });

  it("prints a digest only with the list that it confirms", async () => {
    const status = async () => ({ ...platform, daemon: { state: "running", message: "it responds" } as const });
    const out = async (...args: string[]) => (await runCli(["status", ...args], { operations: { status } })).out;

    expect(await out()).not.toContain("v1:");
    expect(await out("--all")).toMatch(/ConfigMap web\/a\n.*ConfigMap web\/b\n[\s\S]*--confirm v1:all/);
  });

  it("suggests commands for an object that the API server rejects", () => {
    const objects = [{ addon: "a0", object: refOf("a"), state: "failed", message: "Invalid: spec.replicas" }];

    expect(blockOf(printed({ objects }), "a0")).toMatch(/keelson plan \. a0\n.*keelson retry a0/);
  });

  it("cuts a long list of causes, and points to the rest", () => {
    const objects = [..."abcde"].map((name) => ({
      addon: "a0",
      object: refOf(name),
      state: "failed",
      since,
      message: "forbidden",
    }));

    expect(blockOf(printed({ objects }), "a0")).toMatch(/web\/b: failed for 3m20s\n +forbidden\n +and 3 more\n/);
    expect(blockOf(printed({ objects }), "a0")).toContain("keelson status a0");
    expect(printed({ objects }, { isWhole: true }).match(/forbidden/g)).toHaveLength(5);
  });

  it("shows a cause that affects the whole set once", () => {
    const addons = platform.addons?.map(({ name }) => addon(name, { stage: "lagging", message: "older files" })) ?? [];
    const problems = [{ file: "", line: 0, message: "the directory is missing" }];

    const text = printed({ addons, problems, hold: { revision: 2, by: "alice" } });

    for (const part of ["older files", "directory is missing", "rollback by alice", "keelson resume\n"])
      expect(text.split(part), text).toHaveLength(2);
  });
});

it.each([
  ['secrets "a" is forbidden: User "keelson" cannot patch resource "secrets" in API group ""', true],
  ['roles "a" is forbidden: user "keelson" (groups=["a"]) is attempting to grant RBAC permissions not held', true],
  ['configmaps "a" is forbidden: exceeded quota: none', false],
])("says how to grant permissions only after an RBAC denial: %s", (message, isSuggested) => {
  const parts: Partial<StatusReport>[] = [
    { problems: [{ file: "", line: 0, message }] },
    { objects: [{ object: refOf("a"), state: "failed", message }] },
    { addons: [addon("a", { state: "broken", stage: "failed", message })] },
  ];

  const texts = parts.map((part) => printStatus({ ...platform, ...part }, plain, { now }));

  expect(texts.map((text) => /keelson kubeconfig .* keelson rbac/.test(text))).toEqual(parts.map(() => isSuggested));
});

it("shows the progress of unfinished add-ons first, within the terminal, and erases it", () => {
  const written: string[] = [];
  const progress = createProgress({ isTerminal: true, rows: 8, columns: 60, write: (text) => written.push(text) });

  progressOn({ progress })(platform.addons ?? []);
  progress.clear();

  const lines = written[0]?.replace("\r\u001b[K", "").split("\n") ?? [];
  expect(lines[4]).toMatch(/^external +- +waiting +4\/4 applied, 4 ready/);
  expect(lines.slice(6)).toEqual(["… 19 more"]);
  expect(lines.filter(({ length }) => length >= 60)).toEqual([]);
  expect(written[1]?.split("\u001b[A")).toHaveLength(7);
});
