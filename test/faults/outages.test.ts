import { afterAll, beforeAll, expect, it, type TestContext } from "vitest";
import { type ControlPlane, describeWithControlPlane, eventually } from "../control-plane/index.ts";
import { itNightly } from "../it-nightly.ts";
import { generator, TEST_SEED } from "../seed.ts";
import {
  type Admin,
  adminOf,
  configMapPath,
  expectEachOnce,
  file,
  fresh,
  type KeelsonProcess,
  ledgerOf,
  numbered,
  PATIENT,
  type ProcessOptions,
  startKeelson,
} from "./fixture/index.ts";

const COUNT = 300;

describeWithControlPlane(
  "a control plane and a daemon that are killed",
  (plane) => {
    let admin: Admin;
    beforeAll(async () => {
      admin = await adminOf(plane());
    });
    afterAll(() => admin?.close());

    const start = (context: TestContext, options: Omit<ProcessOptions, "kubeconfig">): KeelsonProcess =>
      startKeelson(context, { kubeconfig: plane().kubeconfigFor("keelson"), ...options });

    /** Starts a daemon with many ConfigMaps in their own namespace, and returns in the middle of the apply. */
    async function inMidApply(
      context: TestContext,
      namespace: string,
      options: Partial<ProcessOptions> = {},
    ): Promise<KeelsonProcess> {
      await admin.create("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
      const files = { "a.yaml": file(...numbered("cm", COUNT, namespace)) };
      const keelson = start(context, { set: namespace, files, ...options });
      await created(keelson, COUNT / 6);
      return keelson;
    }

    it("waits for an API server that is down at startup, logs that, is live but not ready, and then converges", async (context) => {
      const set = fresh("down");
      await plane().stopApiServer();
      const keelson = start(context, { set, files: { "a.yaml": file(...numbered(set, 3)) } });

      // The daemon retries every half second and logs each attempt, as kube-addon-manager does.
      await keelson.untilLoggedTimes(/^WRN: == Error getting default service account, retry in 0.5 second error=/, 4);
      await eventually("the daemon is live", async () => (await keelson.health("/livez")).status === 200, PATIENT);
      const { status, body } = await keelson.health("/readyz");
      expect({ status, body }).toEqual({ status: 503, body: expect.stringContaining("[-]api failed: waiting for") });
      await plane().startApiServer();
      await keelson.converged(admin, 3);
      expect((await keelson.health("/readyz")).status).toBe(200);
    });

    it("resumes when the API server is killed in mid-apply and comes back", async (context) => {
      const set = fresh("killed");
      const keelson = await inMidApply(context, set, { kubectlOptions: "--request-timeout=5s" });

      await plane().stopApiServer("SIGKILL");
      await keelson.untilLogged(/^WRN: == The API server cannot be reached: waiting for it error=/);
      expect((await keelson.health("/readyz")).status).toBe(503);
      await plane().startApiServer();
      await keelson.converged(admin, COUNT);

      expectEachOnce(await ledgerOf(plane(), { namespace: set }), COUNT);
      expect((await keelson.health("/readyz")).status).toBe(200);
      expect(keelson.countInLog(/^ERR/)).toBe(0);
    });

    itNightly("resumes when etcd is killed in mid-apply and comes back", async (context) => {
      const set = fresh("etcd");
      const keelson = await inMidApply(context, set, { kubectlOptions: "--request-timeout=5s" });

      await plane().stopEtcd("SIGKILL");
      await keelson.untilLogged(/^WRN: /);
      await plane().startEtcd();
      await keelson.converged(admin, COUNT);

      expectEachOnce(await ledgerOf(plane(), { namespace: set }), COUNT);
    });

    itNightly("resumes when the API server hangs in mid-apply and recovers", async (context) => {
      const set = fresh("hangs");
      const keelson = await inMidApply(context, set, { kubectlOptions: "--request-timeout=3s" });

      plane().signalApiServer("SIGSTOP");
      try {
        await keelson.untilLogged(/^WRN: /);
      } finally {
        plane().signalApiServer("SIGCONT");
      }
      await keelson.converged(admin, COUNT);

      expectEachOnce(await ledgerOf(plane(), { namespace: set }), COUNT);
    });

    it("is not ready during an API server outage even if idle, and then reverts the drift of that time", async (context) => {
      const set = fresh("idle");
      const keelson = start(context, { set, files: { "a.yaml": file(...numbered(set, 2)) } });
      await keelson.converged(admin, 2);

      await plane().stopApiServer("SIGKILL");
      await eventually(
        "the daemon is not ready",
        async () => (await keelson.health("/readyz")).status === 503,
        PATIENT,
      );
      await plane().startApiServer();
      await admin.delete(configMapPath(`${set}-1`));

      await eventually("the deleted object is recreated", () => admin.get(configMapPath(`${set}-1`)), PATIENT);
      await eventually("the daemon is ready", async () => (await keelson.health("/readyz")).status === 200, PATIENT);
    });

    itNightly(
      "converges after being killed at random points of an apply, deleting nothing, creating nothing twice",
      async (context) => {
        const set = fresh("crash");
        const total = 500;
        const random = generator(TEST_SEED);
        const namespace = set;
        await admin.create("/api/v1/namespaces", {
          apiVersion: "v1",
          kind: "Namespace",
          metadata: { name: namespace },
        });
        const files = Object.fromEntries(
          Array.from({ length: 10 }, (_, index) => [
            `${index}.yaml`,
            file(...numbered(`f${index}`, total / 10, namespace)),
          ]),
        );
        // Create kube-controller-manager's Lease, which most clusters have. The daemon is the leader if its host holds that
        // Lease. With the Lease, a restarted daemon leads at once. Without it, the daemon would first check whether the
        // killed instance is still alive.
        await admin.create("/apis/coordination.k8s.io/v1/namespaces/kube-system/leases", {
          apiVersion: "coordination.k8s.io/v1",
          kind: "Lease",
          metadata: { name: "kube-controller-manager", namespace: "kube-system" },
          spec: { holderIdentity: "cp-1_a" },
        });
        const env = { ADDON_MANAGER_LEADER_ELECTION: "true" };
        const keelson = start(context, { set: namespace, files, env });

        const points: number[] = [];
        for (let done = 0, run = 1; run <= 5; run += 1) {
          const point = Math.floor(random() * (total - done) * 0.25);
          await created(keelson, done + point);
          await keelson.end("SIGKILL");
          points.push(point);
          done = keelson.countInLog(CREATED);
          keelson.start();
        }
        await keelson.converged(admin, total);

        const ledger = await ledgerOf(plane(), { namespace });
        const run = { seed: TEST_SEED, points };
        expect({ ...run, deleted: ledger.deleted }).toEqual({ ...run, deleted: [] });
        expectEachOnce(ledger, total);
        const live = await admin.list(`/api/v1/namespaces/${namespace}/configmaps`);
        expect(live.filter(({ metadata }) => metadata.labels?.["addonmanager.kubernetes.io/mode"])).toHaveLength(total);
      },
    );

    it("exits on SIGTERM in mid-apply, after the requests in flight have finished", async (context) => {
      const set = fresh("term");
      const keelson = await inMidApply(context, set);

      const end = await terminate(keelson);

      expect(end).toEqual({ code: 0, signal: null });
      const { created: made, writes } = await ledgerOf(plane(), { namespace: set });
      expect(made.size).toBeLessThan(COUNT);
      // Check that the daemon waited for the response to every write that it sent, and logged each create.
      expect(writes.filter(({ code }) => code !== 201)).toEqual([]);
      expect(keelson.countInLog(CREATED)).toBe(made.size);
    });

    it("exits on SIGTERM although the API server no longer responds", async (context) => {
      const set = fresh("term-hung");
      const keelson = await inMidApply(context, set);

      plane().signalApiServer("SIGSTOP");
      try {
        const end = await terminate(keelson);
        expect(end).toEqual({ code: 0, signal: null });
      } finally {
        plane().signalApiServer("SIGCONT");
      }
    });

    itNightly("exits on SIGTERM while it waits for an API server that is down", async (context) => {
      const set = fresh("term-down");
      await plane().stopApiServer();
      try {
        const keelson = start(context, { set });
        await keelson.untilLogged(/^WRN: == Error getting default service account/);
        const end = await terminate(keelson);
        expect(end).toEqual({ code: 0, signal: null });
      } finally {
        await restart(plane());
      }
    });
  },
  { controllerManager: false, auditLog: true },
);

const CREATED = /ConfigMap \S+ created: /;

function created(keelson: KeelsonProcess, count: number): Promise<true> {
  return eventually(`${count} are created`, () => keelson.countInLog(CREATED) >= count, { ...PATIENT, intervalMs: 5 });
}

async function terminate(keelson: KeelsonProcess): Promise<unknown> {
  keelson.signal("SIGTERM");
  await eventually("the daemon has exited", () => !keelson.isRunning);
  return keelson.ended();
}

function restart(plane: ControlPlane): Promise<void> {
  return plane.startApiServer();
}
