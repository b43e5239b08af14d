import { execFileSync, spawnSync } from "node:child_process";
import { closeSync, openSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { eventually, FixtureError, findFreePorts, repositoryRoot } from "../control-plane/index.ts";
import type { LocalFixture } from "./directory.case.ts";
import { configMap, configMapPath, file, fresh, numbered, PATIENT, type ProcessOptions } from "./fixture/index.ts";

const DAY_MS = 86_400_000;

/** Faults of the daemon's machine: its disk, its clock, and the reader of its output. */
export function machineCases({ admin, start }: LocalFixture): void {
  it.concurrent.for<readonly [string, Partial<ProcessOptions>]>([
    ["a full disk under its log file", { args: ["--log-file", "/dev/full"] }],
    ["a full disk behind its stdout", { outputPath: "/dev/full" }],
    ["an unwritable state directory", { args: ["--state-dir", "/proc/keelson/state"] }],
  ])("keeps working with %s", async ([what, options], context) => {
    const set = fresh(what.replaceAll(/\W+/g, "-"));
    const keelson = start(context, { set, files: { "a.yaml": file(configMap(`${set}-a`)) }, ...options });
    await keelson.converged(admin(), 1);

    await admin().delete(configMapPath(`${set}-a`));
    await eventually("the object is recreated", () => admin().get(configMapPath(`${set}-a`)), PATIENT);

    expect(keelson.isRunning).toBe(true);
    expect(await keelson.end()).toEqual({ code: 0, signal: null });
  });

  it.concurrent("does not block if its log is not read", async (context) => {
    const set = fresh("unread");
    const pipe = join(repositoryRoot, "test-logs", `${set}.pipe`);
    execFileSync("mkfifo", [pipe]);
    const reader = openSync(pipe, "r+");
    context.onTestFinished(() => {
      closeSync(reader);
      rmSync(pipe);
    });
    const [port = 0] = await findFreePorts(1);
    const address = `127.0.0.1:${port}`;
    // Declare enough objects to overflow the pipe's buffer: the daemon logs at least one line for each.
    const keelson = start(context, {
      set,
      files: { "a.yaml": file(...numbered(set, 1_000)) },
      args: ["--log-level=debug", "--http-address", address],
      outputPath: pipe,
    });

    await keelson.converged(admin(), 1_000);

    expect((await fetch(`http://${address}/livez`)).status).toBe(200);
  });

  it.concurrent("detects file changes if the kernel has no inotify resources left", async (context) => {
    const set = fresh("inotify");
    // Set the inotify limit to 0 in a new user namespace, so that the limit affects only the daemon.
    const limited = 'echo 0 >/proc/sys/user/max_inotify_instances && exec "$@"';
    const under = ["unshare", "--user", "--map-root-user", "sh", "-c", limited, "sh"];
    const tried = spawnSync(under[0] ?? "", [...under.slice(1), "true"], { encoding: "utf8" });
    if (tried.status !== 0) return context.skip(`there are no user namespaces: ${tried.stderr ?? tried.error}`);
    const keelson = start(context, { set, files: { "a.yaml": file(configMap(`${set}-a`)) }, under });
    await keelson.untilLogged(/^WRN: .*no file notifications/);
    await keelson.converged(admin(), 1);

    keelson.write("a.yaml", file(configMap(`${set}-a`, "2")));

    await eventually("the change is applied", async () => (await value(set)) === "2", PATIENT);
  });

  it.concurrent("keeps working and keeps its Lease through jumps of the wall clock", async (context) => {
    const set = fresh("jump");
    const clockFile = join(repositoryRoot, "test-logs", `clock-${set}`);
    writeFileSync(clockFile, "0");
    context.onTestFinished(() => rmSync(clockFile));
    const preload = join(repositoryRoot, "test/faults/preload/time.cjs");
    const env = {
      NODE_OPTIONS: `--require=${preload}`,
      KEELSON_TEST_CLOCK_FILE: clockFile,
      ADDON_MANAGER_LEADER_ELECTION: "lease",
    };
    const keelson = start(context, { set, files: { "a.yaml": file(configMap(`${set}-a`)) }, env });
    await keelson.converged(admin(), 1);
    const lease = `/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/keelson-addon-${set}`;

    for (const offset of [DAY_MS, -DAY_MS, 0]) {
      writeFileSync(clockFile, String(offset));
      // Wait until the Lease's renewTime shows that the daemon uses the shifted clock.
      await eventually(
        `the Lease is renewed at an offset of ${offset} ms`,
        async () => Math.abs(Date.parse((await admin().find(lease)).spec.renewTime) - Date.now() - offset) < DAY_MS / 2,
        PATIENT,
      );
      keelson.write("a.yaml", file(configMap(`${set}-a`, `at ${offset}`)));
      await eventually("a change is applied", async () => (await value(set)) === `at ${offset}`, PATIENT);
      await admin().patch(configMapPath(`${set}-a`), { data: { a: "drift" } });
      await eventually("drift is repaired", async () => (await value(set)) === `at ${offset}`, PATIENT);
    }

    expect(keelson.countInLog(/Elected leader/)).toBe(1);
    expect(keelson.log()).not.toMatch(/No longer the leader|^ERR/m);
  });

  it.concurrent("fails its liveness probe if its directory reader waits for a timer that never fires", async (context) => {
    const set = fresh("deaf");
    const deafFile = join(repositoryRoot, "test-logs", `deaf-${set}`);
    context.onTestFinished(() => rmSync(deafFile, { force: true }));
    const env = {
      NODE_OPTIONS: `--require=${join(repositoryRoot, "test/faults/preload/time.cjs")}`,
      // Speeds up all timers equally, so that minutes become seconds.
      KEELSON_TEST_SPEED: "30",
      KEELSON_TEST_DEAF_FILE: deafFile,
      TEST_ADDON_CHECK_INTERVAL_SEC: "60",
    };
    const keelson = start(context, { set, files: { "a.yaml": file(configMap(`${set}-a`)) }, env });
    await keelson.converged(admin(), 1);
    expect(await keelson.health("/livez")).toMatchObject({
      status: 200,
      body: expect.stringContaining("[+]source ok"),
    });

    writeFileSync(deafFile, "");

    const stuck = await eventually(
      "the probe reports that the daemon is stuck",
      async () => {
        const answer = await keelson.health("/livez");
        if (answer.status !== 503) throw new FixtureError(`${answer.status} ${answer.body}`);
        return answer.body;
      },
      PATIENT,
    );
    expect(stuck).toMatch(/^\[-\]\w+ failed: .*for too long$/m);
    await keelson.untilLogged(/^ERR: == The loop source is stuck: waiting for changes, for too long/);
    // The readiness probe still reports the source as ok, so only the liveness probe detects this hang.
    expect((await keelson.health("/readyz")).body).toContain("[+]source ok");
  });

  async function value(set: string): Promise<string | undefined> {
    return (await admin().get(configMapPath(`${set}-a`)))?.data?.a;
  }
}
