import { afterAll, beforeAll, expect, it, type TestContext } from "vitest";
import { describeWithControlPlane, eventually, type FaultProxy, type User } from "../control-plane/index.ts";
import {
  type Admin,
  adminOf,
  configMap,
  configMapPath,
  FOLLOWED,
  file,
  fresh,
  holdFollowed,
  type KeelsonProcess,
  ledgerOf,
  numbered,
  PATIENT,
  type ProcessOptions,
  startKeelson,
} from "./fixture/index.ts";

const COUNT = 300;
/** How long the leader is frozen: longer than both the Lease duration and a follower's interval for checking the Lease. */
const PAUSE_MS = 20_000;

describeWithControlPlane(
  "failover between daemons",
  (plane) => {
    let admin: Admin;
    beforeAll(async () => {
      admin = await adminOf(plane());
    });
    afterAll(() => admin?.close());

    const start = (context: TestContext, user: User, options: Omit<ProcessOptions, "kubeconfig">): KeelsonProcess =>
      startKeelson(context, { kubeconfig: plane().kubeconfigFor(user), ...options });

    /** Acquires or renews the Lease, as this host's kube-controller-manager does. */
    const hold = (holder: string | null): Promise<void> => holdFollowed(admin, holder);

    async function makeNamespace(name: string): Promise<void> {
      await admin.create("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name } });
    }

    const isReady = (keelson: KeelsonProcess): Promise<true> =>
      eventually("the daemon is ready", async () => (await keelson.health("/readyz")).status === 200, PATIENT);

    it("writes nothing after it loses the Lease in mid-apply, and its successor does not relist", async (context) => {
      const set = fresh("handed");
      await makeNamespace(set);
      await hold("cp-1_a");
      const files = { "a.yaml": file(...numbered("cm", COUNT, set)) };
      const both = { set, files, env: { ADDON_MANAGER_LEADER_ELECTION: "true" } };
      const second = start(context, "controller-manager", { ...both, env: { ...both.env, HOSTNAME: "cp-2" } });
      await second.untilLogged(/^INFO: Not elected leader, going back to sleep\.$/);
      await isReady(second);
      const first = start(context, "keelson", { ...both, env: { ...both.env, KEELSON_LOG_FORMAT: "json" } });
      await eventually("the first is in mid-apply", () => first.countInLog(CREATED) >= COUNT / 6, QUICK);

      const before = (await requestsOf("controller-manager")).length;
      await hold("cp-2_b");
      await first.untilLogged(/"msg":"Not elected leader, going back to sleep\."/);
      await second.converged(admin, COUNT);

      const lost = lineTime(first.log(), "Not elected leader");
      const mine = (await ledgerOf(plane(), { user: "keelson", namespace: set })).writes;
      const theirs = (await ledgerOf(plane(), { user: "controller-manager", namespace: set })).writes;
      expect(mine.length).toBeLessThan(COUNT);
      expect(theirs.length).toBeGreaterThan(0);
      // Allow 500 ms, because a request that was in flight when leadership was lost may reach the server a little later.
      expect(mine.filter(({ receivedAt }) => Date.parse(receivedAt) > lost + 500)).toEqual([]);
      const since = (await requestsOf("controller-manager")).slice(before);
      const lists = since.filter(({ verb, uri }) => verb === "list" || uri.includes("sendInitialEvents"));
      // Check that the new leader did not relist the managed ConfigMaps. Ignore the list requests that are expected:
      // - A leader reads its revisions.
      // - It watches its status ConfigMap, through which other instances check that it is alive.
      // - A cluster's first leader lists kinds that are not in the source, to find leftover objects.
      const declared = lists.filter(({ uri }) => uri.includes("/configmaps"));
      expect(declared.filter(({ uri }) => !uri.includes("keelson"))).toEqual([]);
      expect([...mine, ...theirs].filter(({ verb }) => verb === "delete")).toEqual([]);
      expect(first.isRunning).toBe(true);
    });

    it.for<readonly [string, () => Promise<void>]>([
      ["is deleted", () => admin.delete(FOLLOWED)],
      ["loses its holder", () => hold(null)],
    ])(
      "stops writing when the Lease %s, logs an error, and resumes when the Lease is held again",
      async ([, lose], context) => {
        const set = fresh("nobody");
        await hold("cp-1_a");
        const env = { ADDON_MANAGER_LEADER_ELECTION: "true" };
        const keelson = start(context, "keelson", { set, files: { "a.yaml": file(configMap(set)) }, env });
        await keelson.converged(admin, 1);

        await lose();
        await keelson.untilLogged(/^ERR: == Not the leader: /);
        await admin.delete(configMapPath(set));
        // Write a broken file as a marker. Once the daemon has logged its error, the daemon has also seen the deletion
        // above.
        keelson.write("b.yaml", "this: [is, no, object");
        await keelson.untilLogged(/^ERR: .*b\.yaml/);
        expect(await admin.get(configMapPath(set))).toBeUndefined();
        await hold("cp-1_c");

        await eventually("the object is recreated", () => admin.get(configMapPath(set)), PATIENT);
      },
    );

    it.concurrent("writes nothing after it was frozen and another took over, with its own Lease or with the one that it follows", async (context) => {
      const modes = ["lease", "true"] as const;
      await hold("cp-1_a");
      // Keep renewing the Lease, as kube-controller-manager does every two seconds. The renewals stop when the daemon is
      // frozen, to simulate a freeze of the whole host.
      let renewing = true;
      const renewal = (async () => {
        while (renewing) {
          await hold("cp-1_a");
          await new Promise((resolve) => setTimeout(resolve, 1_000));
        }
      })();
      const pairs = await Promise.all(modes.map((mode) => startPair(context, mode)));
      for (const { first } of pairs) first.signal("SIGSTOP");
      const stopped = performance.now();
      renewing = false;
      await renewal;
      await hold("cp-2_b");
      for (const { second } of pairs) await second.converged(admin, COUNT);
      await eventually("the freeze has outlasted the Lease", () => performance.now() - stopped > PAUSE_MS, PATIENT);
      const before = pairs.map(({ through }) => writesThrough(through));

      for (const { first } of pairs) first.signal("SIGCONT");
      for (const { first } of pairs) {
        await eventually(
          "the former leader follows",
          async () => /\[\+\]leader ok: following/.test((await first.health("/readyz")).body),
          PATIENT,
        );
        await isReady(first);
      }
      // Cause drift. Any instance that still considers itself the leader would revert it.
      for (const { set } of pairs) await admin.delete(configMapPath("take-1", set));
      for (const { set } of pairs)
        await eventually("the object is recreated", () => admin.get(configMapPath("take-1", set)), PATIENT);

      expect(pairs.map(({ through }) => writesThrough(through))).toEqual(before);
      for (const count of before) expect(count).toBeLessThan(COUNT * 2);
    });

    /**
     * Starts two daemons that manage the same add-on set. A proxy slows the first one down, so that it is still applying
     * objects when this function returns.
     */
    async function startPair(
      context: TestContext,
      mode: "lease" | "true",
    ): Promise<{
      readonly set: string;
      readonly first: KeelsonProcess;
      readonly second: KeelsonProcess;
      readonly through: FaultProxy;
    }> {
      const set = fresh(`paused-${mode}`);
      await makeNamespace(set);
      // Create the objects as client-side `kubectl apply` does, so that adopting each takes several sequential requests.
      const objects = numbered("take", COUNT, set);
      for (let at = 0; at < COUNT; at += 8) {
        await Promise.all(
          objects.slice(at, at + 8).map((object) => clientSideApplied(admin, object.metadata.name, set)),
        );
      }
      const through = await plane().startFaultProxy();
      through.addFault({ path: new RegExp(`/${set}/configmaps`) }, { kind: "delay", ms: 250 });
      const env = { ADDON_MANAGER_LEADER_ELECTION: mode };
      const files = { "a.yaml": file(...objects) };
      const kubeconfig = plane().kubeconfigThrough(through, "keelson");
      const first = startKeelson(context, { set, files, env, kubeconfig });
      await eventually("the first is in mid-apply", () => first.countInLog(/ConfigMap \S+ configured: /) >= 20, QUICK);
      const second = start(context, "controller-manager", { set, files, env: { ...env, HOSTNAME: "cp-2" } });
      expect(first.countInLog(/ConfigMap \S+ configured: /)).toBeLessThan(COUNT);
      return { set, first, second, through };
    }

    it.concurrent("does not run beside a live daemon without an election, and takes over from a dead one", async (context) => {
      const set = fresh("guard");
      const first = start(context, "keelson", { set, files: { "a.yaml": file(configMap(`${set}-a`)) } });
      await first.converged(admin, 1);

      const second = start(context, "keelson", {
        set,
        files: { "a.yaml": file(configMap(`${set}-b`)) },
        env: { HOSTNAME: "cp-2" },
      });
      expect(await second.ended()).toEqual({ code: 5, signal: null });

      expect(second.log()).toMatch(/^ERR: == instance cp-1_\S+ already manages this set/m);
      expect(await admin.get(configMapPath(`${set}-b`))).toBeUndefined();
      expect(first.isRunning).toBe(true);
      await first.end("SIGKILL");
      second.start();
      await eventually("the second applies its object", () => admin.get(configMapPath(`${set}-b`)), PATIENT);
    });

    it.concurrent("exits on SIGTERM without touching an object while it checks whether another daemon is alive", async (context) => {
      const set = fresh("goodbye");
      const first = start(context, "keelson", { set, files: { "a.yaml": file(configMap(`${set}-a`)) } });
      await first.converged(admin, 1);
      const status = `/api/v1/namespaces/keelson-system/configmaps/keelson-status-${set}`;
      const before = (await admin.find(status)).data;
      first.signal("SIGSTOP");

      const second = start(context, "keelson", {
        set,
        files: { "a.yaml": file(configMap(`${set}-b`)) },
        env: { HOSTNAME: "cp-2" },
      });
      await eventually(
        "the daemon has sent its challenge",
        async () => (await admin.find(status)).metadata.annotations?.["keelson.dev/challenge"]?.startsWith("cp-2"),
        PATIENT,
      );
      expect(await second.end("SIGTERM")).toEqual({ code: 0, signal: null });

      expect((await admin.find(status)).data).toEqual(before);
      first.signal("SIGCONT");
      await first.converged(admin, 1);
    });

    async function requestsOf(user: User): ReturnType<ReturnType<typeof plane>["requests"]> {
      return (await plane().requests({ user })).filter(({ userAgent }) => userAgent === "keelson");
    }
  },
  { controllerManager: false, auditLog: true },
);

const CREATED = /"outcome":"created"/;
const QUICK = { ...PATIENT, intervalMs: 5 };

function writesThrough(proxy: FaultProxy): number {
  return proxy.requests().filter(({ method, path }) => method !== "GET" && path.includes("/configmaps/take-")).length;
}

async function clientSideApplied(admin: Admin, name: string, namespace: string): Promise<void> {
  const plain = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data: { a: "0", b: "0" } };
  const annotations = { "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify(plain) };
  const applied = { ...plain, metadata: { ...plain.metadata, annotations } };
  await admin.create(`/api/v1/namespaces/${namespace}/configmaps`, applied, "kubectl-client-side-apply");
}

/** The time in milliseconds of the last line of a JSON log that contains `text`. */
function lineTime(log: string, text: string): number {
  const line = log.split("\n").findLast((each) => each.includes(text)) ?? "{}";
  return Date.parse((JSON.parse(line) as { readonly time: string }).time);
}
