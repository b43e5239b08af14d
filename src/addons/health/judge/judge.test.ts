import { describe, expect, it } from "vitest";
import type { PodFacts } from "../../../kubernetes/readiness/index.ts";
import type { Subject } from "../../state/config-maps/saved-watches.ts";
import type { ObjectFacts } from "./facts.ts";
import { COUNTS, exit, KEY, node, pods, SECOND, version } from "./judge.case.ts";

describe("a version", () => {
  it("passes once it has been watched from its readiness on", () => {
    const at = version();

    expect([at(100, {}, false), at(200), at(799), at(800)]).toEqual(["watched", "watched", "watched", "passed"]);
  });

  it("does not fail by the crashes of its start", () => {
    const at = version();
    const restarted = { pods: pods([exit(101, 105, true), {}]) };

    expect([at(106, restarted, false), at(110, restarted), at(710, restarted)]).toEqual([
      "watched",
      "watched",
      "passed",
    ]);
  });

  it.each([
    [108, "watched"],
    [114, "failed crash"],
  ])("that is ready only for moments, and crashes a second time at %i s, is %s", (second, expected) => {
    const at = version({}, 90);
    at(100);
    at(104, { pods: pods([exit(100, 104, false)]) }, false);

    expect(at(115, { pods: pods([exit(105, second, true)]) })).toBe(expected);
  });

  it("is watched again from its first crash, fails by the second, and recovers after the whole time", () => {
    const at = version();
    const twice = { pods: pods([exit(691, 1_200, true)]) };

    expect([at(100), at(690, { pods: pods([exit(100, 690, false)]) }), at(1_199)]).toEqual([
      "watched",
      "watched",
      "watched",
    ]);
    expect([at(1_201, twice, false), at(1_300, twice), at(1_899, twice)]).toEqual(Array(3).fill("failed crash"));
    expect(at(1_900, twice)).toBe("passed");
  });

  it.each([
    [230, "failed crash rollback"],
    [260, "failed crash"],
  ])("with a rollback-after of 90 s, and crashes at 160 s and %i s, is %s", (second, expected) => {
    const at = version({}, 90);
    at(100);
    at(160, { pods: pods([exit(100, 160, false)]) });

    expect(at(second, { pods: pods([exit(161, second, true)]) })).toBe(expected);
  });

  it.each<[string, Partial<Subject>, Partial<PodFacts>]>([
    ["its workload has crashed as often before", { crashedBefore: true }, {}],
    ["the Pod has an earlier template", {}, { revision: "old" }],
  ])("does not fail by a crash if %s", (_, subject, pod) => {
    const at = version(subject);
    at(100);

    expect(at(200, { pods: pods([{ ...exit(150, 190, true), ...pod }, {}]) })).toBe("watched");
  });

  it("fails without a rollback while its rollout is past its deadline", () => {
    const at = version({}, 90);

    expect([at(100, { isPastDeadline: true }, false), at(200)]).toEqual(["failed deadline", "watched"]);
  });

  it("blocks nothing if it has only taken an object over", () => {
    const at = version({ isNew: true, isApplied: undefined });

    expect(at(100, { existedBefore: () => true, counts: { ...COUNTS, updated: 0, outdated: 2 } })).toBe("watched");
  });
});

describe("a DaemonSet without a node", () => {
  const counts = { ...COUNTS, wanted: 0, ready: 0, updated: 0 };

  it("fails the version that has moved it, until it has a Pod again", () => {
    const at = version({ ranOn: ["n0"] }, 300);

    expect(at(100, { counts, hasFormerNode: true })).toBe("failed no-nodes");
    expect(at(110, { counts, hasFormerNode: true })).toBe("failed no-nodes rollback");
    expect(at(5_000, { counts, hasFormerNode: false })).toBe("failed no-nodes rollback");
    expect(at(5_001)).toBe("watched");
  });

  it.each<[string, Partial<Subject>, Partial<ObjectFacts>]>([
    ["it has had none before", {}, {}],
    ["its nodes are gone", { ranOn: ["n0"] }, { hasFormerNode: false }],
    ["it has ready-when", { ranOn: ["n0"] }, { hasFormerNode: true, hasReadyWhen: true }],
  ])("blocks nothing if %s", (_, subject, object) => {
    const at = version(subject);

    expect([100, 700].map((second) => at(second, { counts, ...object }))).toEqual(["watched", "passed"]);
  });
});

describe("a version is unproven", () => {
  it("until one ready Pod has its template, and is watched from then on", () => {
    const at = version();
    const none = { counts: { ...COUNTS, updated: 0, outdated: 2 }, hasReadyWhen: true };
    const one = (isReady: boolean) => ({
      counts: { ...COUNTS, ready: 1, updated: 1, outdated: 1 },
      pods: pods([{ isReady }, { revision: "old", isReady: !isReady }]),
    });

    expect([at(100, none), at(5_000, none), at(5_001, one(false))]).toEqual(Array(3).fill("unproven template"));
    expect([at(5_002, one(true)), at(5_601, one(true)), at(5_602, one(true))]).toEqual([
      "watched",
      "watched",
      "passed",
    ]);
  });

  it("until one ready Pod has started with its configuration", () => {
    const at = version({ kind: "config", config: KEY, base: 1 });
    const started = (isReady: boolean) => ({ pods: pods([{}, { startedAt: 200 * SECOND, isReady }]) });

    expect([at(100, { pods: pods([{}]) }), at(201, started(false))]).toEqual(Array(2).fill("unproven config"));
    expect([at(202, { ignoresConfig: true }), at(203, started(true))]).toEqual(["watched", "watched"]);
  });

  it.each<[string, number, Partial<Subject>, boolean]>([
    ["unproven lost-node", 150, {}, true],
    ["passed", 150, {}, false],
    ["passed", 50, {}, true],
    ["passed", 150, { unreadyOn: ["n1"] }, true],
  ])(
    "or else %s with a node that was lost at %i s (%j, host network: %s)",
    (expected, second, subject, isHostNetwork) => {
      const at = version(subject);
      const lost = pods([{}, { isReady: false }], node({ lostAt: second * SECOND }));
      at(100);
      const facts = { pods: lost, template: { isHostNetwork, isManual: false, tolerates: () => true } };
      at(150, facts);

      expect(at(900, facts)).toBe(expected);
    },
  );

  it("if a Job of its CronJob fails or cannot start, even later, until one succeeds", () => {
    const at = version({ kind: "cron-job" });
    const job = (second: number, outcome: "running" | "failed" | "succeeded", cannotStart = false) => ({
      jobs: [{ name: "j", createdAt: second * SECOND, outcome, cannotStart }],
    });

    expect([at(100, job(50, "failed")), at(700), at(900, job(900, "running"))]).toEqual([
      "watched",
      "passed",
      "passed",
    ]);
    expect([at(901, job(900, "running", true)), at(902, job(900, "failed")), at(903, { jobs: [] })]).toEqual(
      Array(3).fill("unproven cron-job"),
    );
    expect([at(990, job(980, "succeeded")), at(999, job(995, "failed"))]).toEqual(["passed", "passed"]);
  });

  it("if its CronJob keeps no failed Job, and its status has no success", () => {
    const runs = (succeededAt: number) => ({
      jobs: [],
      runs: { scheduledAt: 120 * SECOND, succeededAt, isActive: false },
    });

    expect([0, 130 * SECOND].map((time) => version({ kind: "cron-job" })(200, runs(time)))).toEqual([
      "unproven cron-job",
      "watched",
    ]);
  });

  it("while a resource lacks its status", () => {
    const at = version({ kind: "resource" });

    expect([at(100, { lacksStatus: true }), at(900, { lacksStatus: true }), at(901)]).toEqual([
      "unproven no-status",
      "unproven no-status",
      "watched",
    ]);
  });
});

describe("a restart", () => {
  it.each([
    ["twice with exit code 0", exit(150, 190, true, true), "failed crash"],
    ["with exit code 0, the second since before the upgrade", exit(50, 190, true, true), "watched"],
    ["once after a reboot", { ...exit(150, 590, true), rebootedAt: 150 * SECOND }, "watched"],
  ])("%s leaves a Deployment %#", (_, pod, expected) => {
    const at = version();
    at(100);

    expect(at(600, { pods: pods([{}, pod], { kind: "Deployment" }) })).toBe(expected);
  });

  it.each([
    ["DaemonSet", 400, "watched"],
    ["DaemonSet", 600, "watched"],
    ["Deployment", 400, "watched"],
    ["Deployment", 600, "failed crash"],
  ])("of a Pod of a %s on a node that has joined at 200 s, at %i s, leaves it %s", (kind, second, expected) => {
    const at = version();
    at(100);
    const facts = pods([{}, exit(second - 20, second, true)], { kind, ...node({ createdAt: 200 * SECOND }) });

    expect(at(second, { pods: facts })).toBe(expected);
  });

  it("in a node's first minutes delays the pass until the Pod is ready", () => {
    const at = version();
    at(100);
    const stumbling = (isReady: boolean) => ({
      pods: pods([{}, { ...exit(660, 670, true), isReady }], {
        kind: "Deployment",
        ...node({ createdAt: 650 * SECOND }),
      }),
    });

    expect([at(670, stumbling(false)), at(720, stumbling(false)), at(721, stumbling(true))]).toEqual([
      "watched",
      "watched",
      "passed",
    ]);
  });
});

describe("the watched time", () => {
  const BLIND = { outage: { isBlind: true, blindAt: 400 * SECOND, endedAt: Infinity, suspension: "no answer" } };
  const AFTERWARDS = {
    outage: { isBlind: false, blindAt: 999 * SECOND, endedAt: SECOND * SECOND, suspension: undefined },
  };

  it("stops while the API server does not answer, and excuses the restarts of that time", () => {
    const at = version();
    const restarted = { pods: pods([exit(500, 600, true), {}]) };
    at(100);
    at(400, {}, true, BLIND);

    expect([1_000, 1_250, 1_370].map((second) => at(second, restarted, true, AFTERWARDS))).toEqual([
      "watched",
      "watched",
      "passed",
    ]);
  });

  it.each([
    ["has failed", false, true, "watched"],
    ["is forbidden", true, true, "watched"],
    ["is forbidden, and no commit waits", true, false, "passed"],
  ])("while the list of Pods %s: %s, %s, leaves it %s", (_, isForbidden, needsEvidence, expected) => {
    const at = version();
    const unread = { pods: undefined, unread: { why: "no", isForbidden } };
    at(100, unread, true, { needsEvidence });

    expect(at(900, unread, true, { needsEvidence })).toBe(expected);
  });
});

describe("configuration that a Pod reads only a day later", () => {
  const DAY = 86_400;
  const restarted = (pod: Partial<PodFacts>) => ({
    pods: pods([{}, { startedAt: DAY * SECOND, isReady: false, ...pod }]),
  });

  it.each([
    ["crashes", exit(DAY + 5, DAY + 6, true), DAY + 6, "failed crash rollback"],
    ["is starting", {}, DAY + 89, "watched"],
    ["never becomes ready", {}, DAY + 91, "watched rollback"],
  ])("is judged then: the Pod %s", (_, pod, second, expected) => {
    const at = version({ kind: "config", config: KEY, base: 1 }, 90);
    expect([at(100), at(DAY - 1)]).toEqual(Array(2).fill("unproven config"));
    at(DAY, restarted({}), false);

    expect(at(second, restarted(pod), false)).toBe(expected);
  });
});

describe("a Service whose selector has changed", () => {
  const service = { kind: "resource", service: { selector: "a=b" } } as const;

  it("fails the version once the workloads are ready, until it has a Pod", () => {
    const at = version(service, 300);
    const emptied = {
      selection: "emptied",
      template: { isHostNetwork: false, isManual: false, tolerates: () => true },
    } as const;

    expect([at(100, emptied, false), at(110, emptied), at(120, emptied)]).toEqual([
      "watched",
      "failed no-pods",
      "failed no-pods rollback",
    ]);
    expect(at(130, { selection: "fine" })).toBe("watched");
  });

  it.each<[string, Partial<ObjectFacts>, string]>([
    ["it has ready-when", { selection: "emptied", hasReadyWhen: true }, "passed"],
    ["its Pods are not known", {}, "watched"],
  ])("if %s (%j) leaves it %s", (_, object, expected) => {
    const at = version(service);
    at(100, object);

    expect(at(900, object)).toBe(expected);
  });
});

it.each([
  [1, 800, "passed"],
  [2, 499, "watched"],
  [2, 800, "unproven new-nodes"],
])(
  "a DaemonSet with unready Pods on %i nodes that joined at 200 s is at %i s %s, and stays",
  (count, second, expected) => {
    const at = version({}, 90);
    const joined = ["n1", "n2"].map((name) => [name, { createdAt: 200 * SECOND }] as const);
    const all = pods([{}, { isReady: false }, { isReady: count < 2 }], {
      wanted: 3,
      updated: 3,
      nodes: new Map(joined) as never,
    });
    at(100);
    at(200, { pods: all, lacksSomePods: true }, false);

    expect(at(second, { pods: all, lacksSomePods: true }, false)).toBe(expected);
  },
);
