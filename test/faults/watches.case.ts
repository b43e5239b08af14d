import { join } from "node:path";
import { expect, it } from "vitest";
import { eventually, type FaultAction, repositoryRoot } from "../control-plane/index.ts";
import { firstOrAll } from "../nightly.ts";
import type { ProxiedFixture } from "./answers.case.ts";
import { configMap, configMapPath, ensured, file, fresh, PATIENT, uidsOf } from "./fixture/index.ts";

const GONE = {
  type: "ERROR",
  object: { kind: "Status", apiVersion: "v1", status: "Failure", code: 410, reason: "Expired", message: "too old" },
};

const END_OF_STALE_LIST = {
  type: "BOOKMARK",
  object: { metadata: { resourceVersion: "1", annotations: { "k8s.io/initial-events-end": "true" } } },
};

/** The faults that a ConfigMap watch may hit when it reconnects. */
const OBSTACLES: Readonly<Record<string, FaultAction>> = {
  "410 as an event (the history was compacted)": { kind: "respond", status: 200, body: `${JSON.stringify(GONE)}\n` },
  "events cut off in the middle": { kind: "truncate", bytes: 120 },
  "410 as a status": { kind: "respond", status: 410 },
  "status 429": { kind: "respond", status: 429, headers: { "retry-after": "1" } },
  "status 500": { kind: "respond", status: 500 },
  "a rejected credential": { kind: "respond", status: 401 },
  "cut connections": { kind: "cut", when: "before" },
  "an event that is not JSON": { kind: "respond", status: 200, body: "<html>who are you?</html>\n" },
  "a stream that ends at once": { kind: "respond", status: 200, body: "" },
  "no answer": { kind: "hang", when: "before" },
};

/** Matches the two ConfigMap watches that select by label. Watches of single objects have a namespace in their path. */
const WATCH = { path: /^\/api\/v1\/configmaps$/, query: /(^|&)watch=true(&|$)/ };

/** Tests that the daemon still detects changes that happen while its watches are cut, rejected or silent. */
export function watchCases({ admin, proxy, start }: ProxiedFixture): void {
  it.concurrent("repairs at once after all watches were cut, and after all were ended", async (context) => {
    const set = fresh("cut");
    const through = await proxy();
    const keelson = start(context, through, { set, files: { "a.yaml": file(configMap(set)) } });
    await keelson.converged(admin(), 1);

    for (const value of ["cut", "ended"]) {
      await eventually("the watches are open", () => through.openWatches > 4, PATIENT);
      if (value === "cut") through.cutWatches();
      else through.endWatches();
      await admin().patch(configMapPath(set), { data: { a: value } });
      await eventually(`repaired after the watches were ${value}`, () => isAsDeclared(set), PATIENT);
    }

    expect(keelson.isRunning).toBe(true);
  });

  it.concurrent("recreates an object that it wrote while its watch was broken, and that was deleted before the watch recovered", async (context) => {
    const set = fresh("unlisted");
    const through = await proxy();
    const env = { TEST_ADDON_CHECK_INTERVAL_SEC: "3600" };
    const keelson = start(context, through, { set, env, files: { "a.yaml": file(configMap(`${set}-a`)) } });
    await keelson.converged(admin(), 1);
    // Report the watch's resourceVersion as expired, and make the relist that follows fail.
    through.addFault({ ...WATCH, query: /watch=true&.*resourceVersion=\d/ }, { kind: "respond", status: 410 });
    const silent = through.addFault(WATCH, { kind: "respond", status: 503 });
    through.cutWatches();
    await eventually("the daemon requests a list", () => silent.hits > 0, PATIENT);

    keelson.write("b.yaml", file(configMap(`${set}-b`)));
    keelson.write("a.yaml", file(configMap(`${set}-a`, "2")));
    await keelson.untilLogged(/-b created/);
    await keelson.untilLogged(/-a configured/);
    for (const name of ["a", "b"]) await admin().delete(configMapPath(`${set}-${name}`));
    through.restore();

    for (const name of ["a", "b"])
      await eventually(`${name} is recreated`, () => admin().get(configMapPath(`${set}-${name}`)), PATIENT);
  });

  it.concurrent("recreates an object that was deleted before a relist, if the response to its write comes after that", async (context) => {
    const set = fresh("late");
    const [drifted, ...deleted] = ["drifted", "changed", "added", "ensured"].map((name) => `${set}-${name}`) as [
      string,
      string,
      string,
      string,
    ];
    const through = await proxy();
    const env = { TEST_ADDON_CHECK_INTERVAL_SEC: "3600" };
    const files = { "a.yaml": file(configMap(drifted), configMap(deleted[0])) };
    const keelson = start(context, through, { set, env, files, kubectlOptions: "--request-timeout=120s" });
    await keelson.converged(admin(), 2);
    const broken = through.addFault(WATCH, { kind: "respond", status: 410 });
    through.cutWatches();
    await eventually("the daemon requests a list", () => broken.hits > 2, PATIENT);
    let respond = (): void => {};
    const until = new Promise<void>((resolve) => {
      respond = resolve;
    });
    through.addFault({ method: "PATCH", path: /-(changed|added)$/, times: 2 }, { kind: "late", until });
    through.addFault({ method: "POST", path: /\/default\/configmaps$/, times: 1 }, { kind: "late", until });

    const written = [configMap(deleted[0], "2"), configMap(deleted[1], "2"), ensured(configMap(deleted[2], "2"))];
    keelson.write("a.yaml", file(configMap(drifted), ...written));
    const isWritten = async (name: string) => (await admin().get(configMapPath(name)))?.data.a === "2";
    for (const name of deleted) {
      await eventually(`${name} is written`, () => isWritten(name), PATIENT);
      await admin().delete(configMapPath(name));
    }
    await admin().patch(configMapPath(drifted), { data: { a: "drift" } });
    broken.remove();
    await eventually("the relist shows the drift", () => isAsDeclared(drifted), PATIENT);
    respond();

    for (const name of deleted) await eventually(`${name} is recreated`, () => isWritten(name), PATIENT);
  });

  it.concurrent("recreates an object that it read by name while its watch was broken, and that was deleted before the relist", async (context) => {
    const set = fresh("read");
    const names = [`${set}-prompt`, `${set}-late`];
    const through = await proxy();
    const env = { TEST_ADDON_CHECK_INTERVAL_SEC: "3600" };
    const files = { "a.yaml": file(...names.map((name) => configMap(name))) };
    const keelson = start(context, through, { set, env, files, kubectlOptions: "--request-timeout=120s" });
    await keelson.converged(admin(), 2);
    // This test delays the GET request that the daemon sends for an object that is missing from a list response. The daemon
    // sends that request only if the object has drifted before; otherwise it applies the object at once. So first cause
    // drift on each object.
    for (const name of names) {
      await admin().patch(configMapPath(name), { data: { a: "drift" } });
      await keelson.untilLogged(new RegExp(`${name} configured: drift`));
    }
    let respond = (): void => {};
    const until = new Promise<void>((resolve) => {
      respond = resolve;
    });
    const reads = [
      through.addFault({ method: "GET", path: /-prompt$/ }, { kind: "delay", ms: 0 }),
      through.addFault({ method: "GET", path: /-late$/, times: 1 }, { kind: "late", until }),
    ];
    const emptyList = through.addFault(
      { ...WATCH, query: /sendInitialEvents=true/ },
      { kind: "respond", status: 200, body: `${JSON.stringify(END_OF_STALE_LIST)}\n` },
    );
    const broken = through.addFault(WATCH, { kind: "respond", status: 410 });
    through.cutWatches();
    await eventually("both are read", () => reads.every(({ hits }) => hits > 0), PATIENT);
    emptyList.remove();
    const refused = broken.hits;
    await eventually("the daemon requests a list", () => broken.hits > refused + 1, PATIENT);

    for (const name of names) await admin().delete(configMapPath(name));
    broken.remove();

    await eventually("the first is recreated", () => admin().get(configMapPath(`${set}-prompt`)), PATIENT);
    await admin().patch(configMapPath(`${set}-prompt`), { data: { a: "drift" } });
    await eventually("the watch is back", () => isAsDeclared(`${set}-prompt`), PATIENT);
    respond();
    await eventually("the second is recreated", () => admin().get(configMapPath(`${set}-late`)), PATIENT);
  });

  it.concurrent.for(firstOrAll(4, Object.keys(OBSTACLES)))(
    "finds what was changed, deleted and added while its watch met %s",
    async (obstacle, context) => {
      const set = fresh("obstacle");
      const through = await proxy();
      const names = [`${set}-changed`, `${set}-deleted`, `${set}-left`];
      const files = {
        "a.yaml": file(...names.slice(0, 2).map((name) => configMap(name))),
        "b.yaml": file(configMap(`${set}-left`)),
      };
      // Use a longer resync interval, because the interval is also the maximum delay between retries. Retries every second
      // would overload a busy machine, and every request would then exceed the 2 s timeout below.
      const env = { TEST_ADDON_CHECK_INTERVAL_SEC: "5" };
      const keelson = start(context, through, { set, files, env, kubectlOptions: "--request-timeout=2s" });
      await keelson.converged(admin(), 3);
      const before = await uidsOf(admin(), [configMapPath(`${set}-deleted`)]);

      const fault = through.addFault(WATCH, OBSTACLES[obstacle]!);
      through.cutWatches();
      await admin().patch(configMapPath(`${set}-changed`), { data: { a: "drift" } });
      await admin().delete(configMapPath(`${set}-deleted`));
      await eventually("the watch has hit the fault twice", () => fault.hits >= 2, PATIENT);
      fault.remove();
      await eventually("drift is repaired", () => isAsDeclared(`${set}-changed`), PATIENT);
      await eventually("the deleted object is recreated", () => isAsDeclared(`${set}-deleted`), PATIENT);
      keelson.remove("b.yaml");
      await eventually(
        "the removed object is pruned",
        async () => !(await admin().get(configMapPath(`${set}-left`))),
        PATIENT,
      );

      expect(await uidsOf(admin(), Object.keys(before))).not.toEqual(before);
      await keelson.converged(admin(), 2);
    },
  );

  it.concurrent("notices that its watches are open but silent, also while they list, and recovers", async (context) => {
    const set = fresh("silent");
    const through = await proxy();
    const env = {
      NODE_OPTIONS: `--require=${join(repositoryRoot, "test/faults/preload/time.cjs")}`,
      KEELSON_TEST_SPEED: "20",
    };
    const stalled = through.addFault(
      { ...WATCH, query: /watch=true.*sendInitialEvents=true/, times: 2 },
      { kind: "stall", bytes: 0 },
    );
    const files = { "a.yaml": file(configMap(`${set}-a`)) };
    // With the sped-up clock, this timeout is ten real seconds. A silent watch then times out during the test, but normal
    // requests do not, even on a busy machine.
    const keelson = start(context, through, { set, files, env, kubectlOptions: "--request-timeout=200s" });
    await keelson.converged(admin(), 1);
    expect(stalled.hits).toBeGreaterThan(0);

    const again = through.addFault({ ...WATCH, times: 2 }, { kind: "stall", bytes: 0 });
    through.cutWatches();
    await eventually("its watches are silent", () => again.hits === 2, PATIENT);
    await admin().patch(configMapPath(`${set}-a`), { data: { a: "drift" } });
    await eventually("drift is still reverted", () => isAsDeclared(`${set}-a`), PATIENT);

    // Check that the watch caused the repair, not the daemon's periodic self-check, which would also find the drift.
    expect(keelson.log()).not.toMatch(/self-check/);
    expect(keelson.isRunning).toBe(true);
  });

  async function isAsDeclared(name: string): Promise<boolean> {
    return (await admin().get(configMapPath(name)))?.data?.a === "1";
  }
}
