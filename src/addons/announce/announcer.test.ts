import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { systemClock } from "../../base/async/index.ts";
import { dialAny } from "../../kubernetes/client/index.ts";
import { withoutNames } from "../../kubernetes/secrets/index.ts";
import type { OwnConfigMap } from "../state/config-maps/own-config-map.ts";
import type { AddonStatus, StatusReport } from "../status/status-reports.ts";
import type { Channel, Sight } from "./channel.ts";
import { CommitStatus } from "./commit-status.ts";
import { Notifier } from "./notifier.ts";

const clock = systemClock;
const A = "a".repeat(40);
const B = "b".repeat(40);
const SECRET = "s3cr3t-t0ken";
const SECOND = 1_000;
const MINUTE = 60_000;
const READY = { name: "web", kind: "package", state: "ready", asDeclared: true, healthy: true, objects: 1 };
const REFUSED = {
  state: "failed",
  asDeclared: false,
  stage: "failed",
  reasonKind: "blocked",
  title: "The upgrade was refused",
  message: "the API server says: port 99999",
};

const WORKLOAD = { group: "apps", kind: "Deployment", namespace: "n", name: "w" };
const verdict = (kind: string, finding: object) => ({
  verdicts: [{ addon: "web", revision: 2, verdict: kind, findings: [{ object: WORKLOAD, ...finding }] }],
});
const UNPROVEN = verdict("unproven", { kind: "template" });
const CRASHED = verdict("failed", { kind: "crash", message: "Pod w-1: container c ended with exit code 1" });

/** A status in which each add-on differs from a ready one by these fields. */
function report(commit: string, changes: readonly object[] = [{}], more: object = {}): StatusReport {
  const addons = changes.map((change) => ({ ...READY, ...change }) as AddonStatus);
  return {
    set: "",
    phase: "converged",
    artifact: { digest: commit },
    generation: commit.charCodeAt(0),
    sources: [{ path: "", digest: commit }],
    asDeclared: addons.every(({ asDeclared }) => asDeclared),
    healthy: addons.every(({ healthy }) => healthy),
    summary: { desired: 1, converged: 1, ready: 1 },
    problems: [],
    objects: [],
    held: { objects: [] },
    addons,
    ...more,
  } as unknown as StatusReport;
}

/** A server that records what it accepts, and a function that shows a status to a channel at a time. */
async function open(path: string) {
  const host = {
    status: 201,
    text: "{}",
    headers: {},
    stalls: false,
    takesOnlyText: false,
    posts: [] as { url: string; token: unknown; body: Record<string, string> }[],
  };
  const server = createServer(async (request, response) => {
    const body = JSON.parse(Buffer.concat(await request.toArray()).toString());
    if (host.takesOnlyText && body.events) return void response.writeHead(400).end();
    if (host.status < 300) host.posts.push({ url: request.url!, token: request.headers.authorization, body });
    response.writeHead(host.status, { location: "/elsewhere", ...host.headers }).write(host.text);
    if (!host.stalls) response.end();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const folder = mkdtempSync(join(tmpdir(), "keelson-announce-"));
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`;
  const put = (text: string) => {
    writeFileSync(join(folder, "secret"), text);
    return join(folder, "secret");
  };
  return { host, url, put, dial: dialAny({}, undefined, systemClock) };
}

async function show(channel: Channel, now: number, status: StatusReport, more: Partial<Sight> = {}): Promise<number> {
  const yes = async () => true;
  const sight = { report: status, commit: status.artifact?.digest, now, unansweredAt: undefined, isWatching: false };
  const versionOf = () => `${status.generation}`;
  const excuseOf = async () => ({ kind: "lost", nodes: ["n"] }) as const;
  const againMs = await channel.see({ ...sight, versionOf, excuseOf, isAnswering: yes, ...more });
  if (channel.isDue) await channel.send(AbortSignal.timeout(20 * SECOND));
  return againMs;
}

function succeed<T extends Channel>(before: Channel, after: T): T {
  const annotations = { [before.annotation]: JSON.stringify(before.record) };
  after.restore({ annotations } as OwnConfigMap);
  return after;
}

describe("a commit's status", () => {
  async function statuses(path = "/api/v1/repos/o/r") {
    const { host, url, put, dial } = await open(path);
    const make = () =>
      new CommitStatus({ url, tokenFile: put(`\ufeff${SECRET}\r\n`), stableMs: 10 * MINUTE, dial, clock }, "staging");
    const states = () => host.posts.map((each) => `${each.url.at(-1)} ${each.body.state}`);
    return { host, put, make, states, channel: make() };
  }

  it("is success after ten minutes without a break, and is sent only when the state or the kind of cause changes", async () => {
    const { host, states, channel } = await statuses();

    expect(await show(channel, 0, report(A))).toBe(MINUTE);
    await show(channel, 8 * MINUTE, report(A, [{ healthy: false }]));
    await show(channel, 9 * MINUTE, report(A, [{ healthy: false }]));
    await show(channel, 10 * MINUTE, report(A));
    await show(channel, 20 * MINUTE - 1, report(A));
    expect(states()).toEqual(["a pending", "a pending", "a pending"]);
    await show(channel, 20 * MINUTE, report(A));
    await show(channel, 30 * MINUTE, report(A));

    expect(states().slice(3)).toEqual(["a success"]);
    expect(host.posts[3]).toEqual({
      url: `/api/v1/repos/o/r/statuses/${A}`,
      token: `Bearer ${SECRET}`,
      body: { state: "success", context: "keelson/staging", description: "In sync and ready for 10m" },
    });
  });

  const unready = {
    files: [
      {
        unready: [{ object: { group: "apps", kind: "DaemonSet", namespace: "a", name: "a" }, readiness: "InProgress" }],
      },
    ],
    summary: { desired: 1 },
  };
  it.each<[string, StatusReport, Partial<Sight>]>([
    ["a version that is still watched", report(A), { isWatching: true }],
    ["an unproven version", report(A, [{}], UNPROVEN), {}],
    ["a change of the add-ons", report(A, [{}], { generation: 9 }), {}],
    ["a request without an answer", report(A), { unansweredAt: 1 }],
    ["an API server that does not answer now", report(A), { isAnswering: async () => false }],
    ["a pause", report(A, [{ asDeclared: false, stage: "paused" }]), {}],
    ["a commit that is not accepted yet", report(B), { commit: A }],
    ["an unready Pod on a live node", report(A, [{ healthy: false }], unready), { excuseOf: async () => undefined }],
  ])("stays pending with %s", async (_, status, more) => {
    const { states, channel } = await statuses();

    await show(channel, 0, report(A));
    await show(channel, 10 * MINUTE, status, more);

    expect(new Set(states())).toEqual(new Set(["a pending"]));
  });

  it("does not count Pods on lost nodes, as keelson wait does not", async () => {
    const { states, channel } = await statuses();

    for (const now of [0, 10 * MINUTE]) await show(channel, now, report(A, [{ healthy: false }], unready));

    expect(states()).toEqual(["a pending", "a success"]);
  });

  const pin = { addon: "web", revision: 3, by: "keelson", automatic: true, reason: "a log line: 99999" };
  const rejected = { rejectedArtifacts: [{ digest: B, reason: "99999" }] };
  it.each<[string, StatusReport]>([
    ["web: The upgrade was refused", report(B, [REFUSED])],
    ["web: the pre-upgrade hook Job x failed", report(B, [{ ...REFUSED, failedHook: "the pre-upgrade hook Job x" }])],
    ["web: The new Pods of Deployment n/w have crashed", report(B, [{ state: "failed" }], CRASHED)],
    ["The commit was rejected: see keelson status", report(A, [{}], rejected)],
    [
      "Rolled back to revision 2 until keelson resume",
      report(A, [{}], { ...rejected, hold: { revision: 2, by: "alice" } }),
    ],
    [
      "web: Rolled back to revision 3 until keelson resume",
      report(B, [{}], {
        pins: [{ ...pin, automatic: false }],
        rejectedArtifacts: [{ digest: B, addon: "web", reason: "99999" }],
      }),
    ],
    [
      "web: Rolled back automatically to revision 3",
      report(B, [{}], { pins: [pin], rejectedArtifacts: [{ digest: B, addon: "web", reason: "99999" }] }),
    ],
  ])("is a failure, also after a success, without the server's words: %s", async (description, status) => {
    const { host, states, channel } = await statuses();
    for (const now of [0, 10 * MINUTE]) await show(channel, now, report(B));

    await show(channel, 11 * MINUTE, status, { commit: B });

    expect(states()).toEqual(["b pending", "b success", "b failure"]);
    expect(host.posts[2]?.body.description).toBe(description);
  });

  it("goes on to a commit that changes no add-on, with its time and its result", async () => {
    const { states, channel } = await statuses();
    const same = (commit: string) => report(commit, [{}], { generation: 1 });

    await show(channel, 0, same(A));
    await show(channel, 9 * MINUTE, same(B));
    await show(channel, 10 * MINUTE, same(B));
    await show(channel, 11 * MINUTE, same("c".repeat(40)));

    expect(states()).toEqual(["a pending", "b pending", "a error", "b success", "c success"]);
  });

  it("is pending for a fix that waits for a resume", async () => {
    const { host, channel } = await statuses();
    const rejectedArtifacts = [{ digest: B, addon: "web", reason: "99999" }];

    await show(
      channel,
      0,
      report(B, [{}], { pins: [{ ...pin, automatic: undefined, fixed: true }], rejectedArtifacts }),
    );

    expect(host.posts[0]?.body).toMatchObject({
      state: "pending",
      description: "web: The commit waits for keelson resume",
    });
  });

  it("does not use up the host's statuses while its cause flaps", async () => {
    const { states, channel } = await statuses();

    for (let at = 0; at < 200; at++) await show(channel, at * SECOND, report(A, [{ healthy: at % 2 === 0 }]));

    expect(states()).toHaveLength(50);
  });

  it("does not blame a new commit for the failure of the last one", async () => {
    const { states, channel } = await statuses();

    await show(channel, 0, report(A, [REFUSED]), { commit: B });

    expect(states()).toEqual(["b pending"]);
  });

  it("starts the time again for a new commit, counts none without a leader, and sends no success late", async () => {
    const { host, make, states, channel } = await statuses();
    await show(channel, 0, report(A));
    host.status = 503;
    await expect(show(channel, 10 * MINUTE, report(A))).rejects.toThrow("HTTP 503");
    host.status = 201;

    await show(channel, 11 * MINUTE, report(B));
    await show(succeed(channel, make()), 21 * MINUTE, report(B));

    expect(states()).toEqual(["a pending", "b pending", "a error", "b pending"]);
  });

  it("sends no pending between a crash and its rollback, and one if the failure has ended", async () => {
    const { states, channel } = await statuses();
    const crashed = report(A, [{ state: "failed" }], CRASHED);
    const unready = report(A, [{ healthy: false }]);

    await show(channel, 0, crashed);
    await show(channel, SECOND, unready);
    await show(channel, 2 * SECOND, crashed);
    await show(channel, 9 * SECOND, unready);
    expect(states()).toEqual(["a failure"]);
    await show(channel, MINUTE, unready);

    expect(states()).toEqual(["a failure", "a pending"]);
  });

  it("does not blame a fix that is being rendered, and sends a trial's countdown once", async () => {
    const { states, channel } = await statuses();

    await show(channel, 0, report(B, [{ state: "failed", stage: "rendering", asDeclared: false }], CRASHED));
    for (const left of [90, 60, 30]) {
      const trial = verdict("unproven", { kind: "trial", node: "n1", leftMs: left * SECOND, doing: "it is ready" });
      await show(channel, (100 - left) * SECOND, report(B, [{}], trial));
    }

    expect(states()).toEqual(["b pending", "b pending"]);
  });

  it("gives no error to a commit that has had a success", async () => {
    const { states, channel } = await statuses();
    for (const now of [0, 10 * MINUTE]) await show(channel, now, report(A));

    await show(channel, 11 * MINUTE, report(A, [{ healthy: false }]));
    await show(channel, 12 * MINUTE, report(B));

    expect(states()).toEqual(["a pending", "a success", "a pending", "b pending"]);
  });

  it("goes on with its time under a new leader, and after an outage", async () => {
    const { make, states, channel } = await statuses();
    for (const now of [0, 6 * MINUTE + SECOND]) await show(channel, now, report(A));
    const next = succeed(channel, make());

    await show(next, 0, report(A, [{ healthy: false }]));
    for (const now of [SECOND, 2 * MINUTE + SECOND]) await show(next, now, report(A));
    await show(next, 9 * MINUTE, report(A), { unansweredAt: 1 });
    for (const now of [10 * MINUTE, 12 * MINUTE - 1]) await show(next, now, report(A), { unansweredAt: 1 });
    expect(states()).not.toContain("a success");
    await show(next, 12 * MINUTE, report(A), { unansweredAt: 1 });

    expect(states().at(-1)).toBe("a success");
  });

  it.each([
    ["is ready again", report(A), []],
    ["stays unready", report(A, [{ healthy: false }]), ["a pending"]],
    ["has failed", report(A, [{ state: "failed" }], CRASHED), ["a failure"]],
  ])("keeps its success through a failover, unless the set has changed: it %s", async (_, later, expected) => {
    const { make, states, channel } = await statuses();
    for (const now of [0, 10 * MINUTE]) await show(channel, now, report(A));
    const next = succeed(channel, make());

    await show(next, 0, report(A, [{ healthy: false }]));
    await show(next, MINUTE, later, { isWatching: true });

    expect(states()).toEqual(["a pending", "a success", ...expected]);
  });

  it("leaves an undelivered failure to the next leader, and reads the token again", async () => {
    const { host, make, put, states, channel } = await statuses();
    Object.assign(host, { status: 401, text: JSON.stringify({ message: `bad token ${SECRET}` }) });
    await expect(show(channel, 0, report(A, [REFUSED]))).rejects.toThrow('HTTP 401: "bad token ***";');
    host.status = 201;
    const next = succeed(channel, make());
    put("rotated");

    await show(next, 0, report(B));

    expect(states()).toEqual(["b pending", "a failure"]);
    expect(host.posts[0]?.token).toBe("Bearer rotated");
  });

  it("ends a pending status in its own pipeline, also under the next leader, and keeps a result", async () => {
    const { host, make, channel } = await statuses("/api/v4/projects/1");
    host.text = '{"pipeline_id": 7}';
    await show(channel, 0, report(A));
    host.text = '{"pipeline_id": 8}';
    const next = succeed(channel, make());

    await show(next, 0, report(B));
    await show(next, 10 * MINUTE, report(B));
    await show(next, 11 * MINUTE, report("c".repeat(40)));

    expect(host.posts.map(({ url, body }) => `${url.at(-1)} ${body.state} ${body.pipeline_id}`)).toEqual([
      "a pending undefined",
      "b pending undefined",
      "a canceled 7",
      "b success 8",
      "c pending undefined",
    ]);
  });

  it.each([
    [422, {}, { code: "Invalid" }, false],
    [404, {}, { code: "Refused" }, true],
    [403, { "retry-after": "60" }, { retryAfterMs: MINUTE }, true],
    [429, { "retry-after": "86400" }, { retryAfterMs: 60 * MINUTE }, true],
  ])(
    "has the host's reason for a %i with %j, and is given up only if it is invalid",
    async (status, headers, error, isDue) => {
      const { host, channel } = await statuses();
      Object.assign(host, {
        status,
        headers,
        text: '{"message":"Failed","errors":[{"message":"the maximum number"}]}',
      });

      const thrown = await show(channel, 0, report(A, [REFUSED])).catch((each) => each);

      expect(thrown).toMatchObject({ ...error, message: expect.stringContaining("the maximum number") });
      expect(channel.isDue).toBe(isDue);
    },
  );

  it("follows GitLab's words, and no redirect", async () => {
    const { host, states, channel } = await statuses("/api/v4/projects/o%2Fr/");
    Object.assign(host, { status: 400, text: '{"message":"Cannot transition status via :enqueue from :pending"}' });
    await show(channel, 0, report(A));
    host.status = 307;
    await expect(show(channel, 1, report(A, [{ ...REFUSED, name: "\u{1f600}\n".repeat(200) }]))).rejects.toThrow(
      "HTTP 307",
    );
    host.status = 201;
    await show(channel, 2, report(A, [REFUSED], { artifact: { digest: A, revision: `release/1@sha1:${A}` } }));

    expect(states()).toEqual(["a failed"]);
    expect(host.posts[0]?.body.ref).toBe("release/1");
    expect(host.posts[0]?.url).toBe(`/api/v4/projects/o%2Fr/statuses/${A}`);
    expect(host.posts[0]?.body.description).toMatch(/^[ -~]{140}$/);
  });
});

describe("a message", () => {
  async function messages() {
    const { host, url, put, dial } = await open(`/hooks/${SECRET}`);
    const make = () => new Notifier({ urlFile: put(url), dial, clock }, "staging");
    const told = () =>
      host.posts.map(({ body }) =>
        (body.events as unknown as Record<string, string>[]).map((each) => `${each.addon} ${each.event}`).join(),
      );
    /** Shows a status for some seconds. */
    const during = async (channel: Channel, from: number, to: number, status: StatusReport) => {
      for (let second = from; second <= to; second++) await show(channel, second * SECOND, status);
    };
    return { host, put, make, told, during, channel: make() };
  }

  it("tells a failure and its end once each, also across a restart, and nothing of a brief one", async () => {
    const { host, make, told, during, channel } = await messages();
    await during(channel, 0, 9, report(A, [REFUSED]));
    await during(channel, 10, 30, report(A));
    expect(told()).toEqual([]);

    await during(channel, 31, 60, report(A, [REFUSED]));
    const next = succeed(channel, make());
    await during(next, 0, 30, report(A, [], { phase: "starting" }));
    await during(next, 31, 60, report(A, [REFUSED]));
    await during(next, 61, 300, report(B, [{ asDeclared: false, state: "progressing" }]));
    expect(told()).toEqual(["web failed"]);
    await during(next, 301, 330, report(B));

    expect(told()).toEqual(["web failed", "web ended"]);
    expect(host.posts[0]?.body).toEqual({
      text: "`staging`: `web` has failed (commit `aaaaaaaaaaaa`): `web has failed: the API server says: port 99999` Next: `keelson plan . web`",
      cluster: "staging",
      events: [{ event: "failed", addon: "web", commit: A, cause: expect.any(String), command: "keelson plan . web" }],
    });
  });

  it("tells each certificate that expires soon once, beside failures and their ends", async () => {
    const { host, make, told, during, channel } = await messages();
    const expiring = { object: "Secret tls", day: "2030-01-31" };
    await during(channel, 0, 30, report(A, [{ expiring }]));
    const next = succeed(channel, make());
    await during(next, 0, 30, report(A, [{ ...REFUSED, expiring }]));
    await during(next, 31, 90, report(B, [{ expiring }]));
    await during(next, 91, 120, report(B));
    await during(next, 121, 150, report(B, [{ expiring: { ...expiring, day: "2031-01-31" } }]));

    expect(told()).toEqual(["web expiring", "web failed", "web ended", "web expiring"]);
    expect(host.posts[0]?.body.text).toMatch(/Secret tls is valid until 2030-01-31.*keelson refresh web/);
  });

  it("and a commit's status quote no name that came from a secret", async () => {
    const { host, url, put, dial } = await open("/api/v1/repos/o/r");
    const published = (text: string) => withoutNames(text, [{ name: "99999" }]);
    const channels = [
      () => new Notifier({ urlFile: put(url), dial, clock }, "staging", published),
      () => new CommitStatus({ url, tokenFile: put(SECRET), stableMs: MINUTE, dial, clock }, "staging", published),
    ];
    const status = report(A, [{ ...REFUSED, title: "No port 99999" }]);
    for (const make of channels) {
      const channel = make();
      for (let second = 0; second <= 30; second++) await show(channel, second * SECOND, status);
    }

    const bodies = host.posts.map(({ body }) => JSON.stringify(body));
    expect(bodies).toEqual([expect.stringContaining("port ***"), expect.stringContaining("port ***")]);
    expect(bodies.join()).not.toContain("99999");
  });

  it("groups what happens together, and waits five minutes for readiness", async () => {
    const { told, during, channel } = await messages();
    const slow = { name: "slow", healthy: false };
    const held = {
      changes: [
        {
          addon: "crds",
          digest: "d",
          reason: "it drops a field",
          object: { group: "", kind: "X", namespace: "", name: "x" },
        },
      ],
      objects: [],
    };
    const pins = [{ addon: "dns", revision: 1, by: "keelson", automatic: true }];
    const addons = [REFUSED, slow, { name: "dns" }, { name: "crds", state: "failed", asDeclared: false }];

    await during(channel, 0, 0, report(A, [REFUSED, slow]));
    await during(channel, 1, 299, report(A, addons, { held, pins }));
    expect(told()).toEqual(["web failed,dns rolled-back,crds needs-confirmation"]);
    await during(channel, 300, 400, report(A, addons, { held, pins }));

    expect(told().slice(1)).toEqual(["slow not-ready"]);
  });

  it("tells a failure that began and ended while the chat was down, with its commit", async () => {
    const { host, told, during, channel } = await messages();
    host.status = 503;
    await during(channel, 0, 5, report(A, [REFUSED], { generation: 1 }));
    await expect(during(channel, 6, 20, report(B, [REFUSED], { generation: 1 }))).rejects.toThrow("HTTP 503");
    host.status = 201;

    expect(await show(channel, 100 * SECOND, report(B))).toBeLessThan(MINUTE);
    await during(channel, 101, 130, report(B));

    expect(told()).toEqual(["web failed", "web ended"]);
    expect(host.posts[0]?.body.events).toMatchObject([{ commit: A }]);
  });

  it("tells a crash loop once, and nothing of restarts that are minutes apart", async () => {
    const { told, during, channel } = await messages();
    const play = async (from: number, readySeconds: number) => {
      for (let at = from; at < from + 1_000; at += 60 + readySeconds) {
        await during(channel, at, at + 59, report(A, [{ healthy: false }]));
        await during(channel, at + 60, at + 59 + readySeconds, report(A));
      }
    };

    await play(0, 140);
    expect(told()).toEqual([]);
    await play(1_000, 40);
    expect(told()).toEqual(["web not-ready"]);
    await during(channel, 2_000, 2_030, report(A));

    expect(told()).toEqual(["web not-ready", "web ended"]);
  });

  it("tells the failure of each version, also after an entry that names none", async () => {
    const { told, during, channel } = await messages();
    const annotations = { [channel.annotation]: JSON.stringify({ entries: [{ addon: "web", events: ["failed"] }] }) };
    channel.restore({ annotations } as OwnConfigMap);

    await during(channel, 0, 30, report(A, [REFUSED]));
    expect(told()).toEqual([]);
    await during(channel, 31, 60, report(B, [{ state: "failed" }], CRASHED));

    expect(told()).toEqual(["web failed"]);
  });

  it("tells each outage of a pinned add-on, and its end", async () => {
    const { told, during, channel } = await messages();
    const pinned = (healthy: boolean) =>
      report(A, [{ healthy }], { pins: [{ addon: "web", revision: 1, by: "alice" }] });

    for (const [at, healthy] of [true, false, true, false].entries())
      await during(channel, at * 400, at * 400 + 399, pinned(healthy));

    expect(told()).toEqual(["web rolled-back", "web not-ready", "web ended", "web not-ready"]);
  });

  it("starts the five minutes again for a new version after a ready one", async () => {
    const { told, during, channel } = await messages();

    for (let at = 0; at < 900; at += 45) {
      await during(channel, at, at + 4, report(A, [{ healthy: false }], { generation: at }));
      await during(channel, at + 5, at + 44, report(A, [{}], { generation: at }));
    }

    expect(told()).toEqual([]);
  });

  it("starts them again if the edit makes the add-on unready just before its version changes", async () => {
    const { told, during, channel } = await messages();

    for (let edit = 0; edit < 10; edit++) {
      const of = (generation: number, change: object) => report(A, [change], { generation });
      await during(channel, 45 * edit, 45 * edit, of(edit, { asDeclared: false }));
      await during(channel, 45 * edit + 1, 45 * edit + 3, of(edit + 1, { healthy: false }));
      await during(channel, 45 * edit + 4, 45 * edit + 44, of(edit + 1, {}));
    }

    expect(told()).toEqual([]);
  });

  it("tells of a source that cannot be read for five minutes", async () => {
    const { host, told, during, channel } = await messages();

    const problems = [
      { file: "", message: "the token has expired" },
      { addon: "web", file: "web/keelson.yaml", message: "unread" },
    ];

    await during(
      channel,
      0,
      310,
      report(A, [{ state: "broken", asDeclared: false }], { problems, sources: [{ path: "" }] }),
    );

    expect(told()).toEqual(["undefined not-ready"]);
    expect(host.posts[0]?.body.text).toContain("the token has expired");
  });

  it("keeps a text about many add-ons within Discord's limit, and has all of them as fields", async () => {
    const { host, during, channel } = await messages();
    const many = Array.from({ length: 40 }, (_, at) => ({ ...REFUSED, name: `a${at}`, message: "x".repeat(900) }));

    await during(channel, 0, 12, report(A, many));

    expect(host.posts[0]?.body.text?.length).toBeLessThanOrEqual(2_000);
    expect(host.posts[0]?.body.text).toMatch(/\nand 3\d more/);
    expect(host.posts[0]?.body.events).toHaveLength(40);
  });

  it.each([{ stalls: true }, { takesOnlyText: true }])("arrives once at a chat with %j", async (quirk) => {
    const { host, during, channel } = await messages();
    Object.assign(host, quirk);

    await during(channel, 0, 20, report(A, [REFUSED]));

    expect(host.posts).toMatchObject([{ body: { text: expect.stringContaining("has failed") } }]);
  });

  it("shows the chat's reason without the address, and is not repeated if it is invalid", async () => {
    const { host, during, channel } = await messages();
    Object.assign(host, { status: 400, text: JSON.stringify({ error: { code: 400, message: `no hook ${SECRET}` } }) });

    await expect(during(channel, 0, 12, report(A, [REFUSED]))).rejects.toThrow('HTTP 400: "no hook ***"');
    await during(channel, 13, 60, report(A, [REFUSED]));
  });

  it("names no secret that was given in place of its file", async () => {
    const { dial } = await open("");
    const channel = new Notifier({ urlFile: `https://chat.example/${SECRET}`, dial, clock }, "staging");
    await show(channel, 0, report(A, [REFUSED]));

    const thrown = await show(channel, MINUTE, report(A, [REFUSED])).catch(String);

    expect(thrown).toContain("--notify-url-file cannot be read (ENOENT)");
    expect(thrown).not.toContain(SECRET);
  });

  it("tells each rejected commit", async () => {
    const { told, channel } = await messages();
    const rejecting = (digest: string) =>
      report(A, [{}], {
        rejectedArtifacts: [{ digest, reason: "unsigned" }],
        problems: [{ file: "", message: "unsigned" }],
      });

    for (const [second, commit] of [
      [0, B],
      [20, B],
      [40, B],
      [41, A],
      [60, A],
    ] as const)
      await show(channel, second * SECOND, rejecting(commit), { commit });

    expect(told()).toEqual(["undefined rejected", "undefined rejected"]);
  });

  it("keeps users' text from mentioning anyone and from making a link", async () => {
    const { host, during, channel } = await messages();
    const message = "` <!channel> @here [a](https://evil.example) www.evil.example &lt;!here&gt;\n# a";

    await during(channel, 0, 12, report(A, [{ ...REFUSED, message }]));

    const { text = "" } = host.posts[0]?.body ?? {};
    expect(text).not.toMatch(/[<>\n]|[@&]\w|:\/\/|\.example/);
    expect(text.replace(/`[^`]*`/g, "")).toBe(":  has failed (commit ):  Next: ");
  });

  it.each([
    ["http://127.0.0.1:1/", "has not responded"],
    ["http://chat.example/", "must begin with https://"],
    ["", "has no URL"],
  ])("names no part of the address %s in an error, and is sent later", async (start, error) => {
    const { put, make, told, during, channel } = await messages();
    put(start + SECRET);

    const thrown = await during(channel, 0, 12, report(A, [REFUSED])).catch(String);
    make();
    await during(channel, 13, 20, report(A, [REFUSED]));

    expect(thrown).toContain(error);
    expect(thrown).not.toMatch(/s3cr3t|127\.0|chat\./);
    expect(told()).toEqual(["web failed"]);
  });
});
