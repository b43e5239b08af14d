import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { describeWithControlPlane, eventually, repositoryRoot } from "../control-plane/index.ts";
import { DrainedNode, installDefinitions } from "../integration/sriov-fixture/index.ts";
import { type Admin, adminOf, PATIENT, startKeelson } from "./fixture/index.ts";

const NAMESPACE = "sriov-drains";
const STATES = `/apis/sriovnetwork.openshift.io/v1/namespaces/${NAMESPACE}/sriovnetworknodestates`;
const NAMES = ["n1", "n2", "n3"];
/** The node that an administrator has cordoned. */
const CORDONED = "n3";
const CURRENT = "sriovnetwork.openshift.io/current-state";
const WRITE = /fieldManager=keelson-sriov-drain/;
/**
 * How many writes each operator process makes before it is killed. Draining and uncordoning a node take six writes. A limit
 * of five therefore kills each process at a different step of a drain.
 */
const EACH_LIFE = 5;
/** The maximum number of operator processes to start. Three drains need fewer. */
const MAX_LIVES = 20;

describeWithControlPlane(
  "drains whose program is killed repeatedly",
  (plane) => {
    let admin: Admin;
    beforeAll(async () => {
      admin = await adminOf(plane());
      await installDefinitions(plane());
      await admin.create("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
      const account = { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default" } };
      await admin.create(`/api/v1/namespaces/${NAMESPACE}/serviceaccounts`, account);
    });
    afterAll(() => admin?.close());

    async function answers(): Promise<ReadonlyMap<string, string | undefined>> {
      const states = await admin.list(STATES);
      return new Map(states.map(({ metadata }) => [metadata.name, metadata.annotations?.[CURRENT]]));
    }

    it("never drain two nodes at once, and keep the cordons that existed before", async (context) => {
      const nodes = new Map(NAMES.map((name) => [name, new DrainedNode(admin, NAMESPACE, name)]));
      for (const [name, node] of nodes) {
        await node.create(name === CORDONED ? { unschedulable: true } : {});
        await node.runPod(`pod-${name}`);
        await node.require("Drain_Required");
      }
      const proxy = await plane().startFaultProxy();
      const env = { NAMESPACE, RESOURCE_PREFIX: "openshift.io", CLUSTER_TYPE: "kubernetes" };
      const manifests = join(repositoryRoot, "templates/sriov");
      const args = ["--controllers=sriov", "--sriov-leader-elect=false", `--manifests=${manifests}`];
      const keelson = startKeelson(context, { kubeconfig: plane().kubeconfigThrough(proxy), env, args });

      const seen = new Set<string>();
      let lives = 0;
      for (; lives < MAX_LIVES; lives += 1) {
        // Make the process hang at its last allowed write: the API server executes the write, but the response never
        // arrives.
        const fault = proxy.addFault({ query: WRITE, nth: EACH_LIFE }, { kind: "hang", when: "after" });
        const isOver = await eventually(
          "the operator writes, or has finished",
          async () => {
            if (fault.hits > 0) return "wrote";
            const now = await answers();
            for (const [name, node] of nodes) {
              if (now.get(name) !== "DrainComplete") continue;
              // Also handle drains that complete while this process is still running. That can happen for a node that was
              // already cordoned, because its drain needs fewer writes.
              seen.add(name);
              await node.finish();
            }
            return NAMES.every((name) => now.get(name) === "Idle" && seen.has(name)) ? "done" : undefined;
          },
          PATIENT,
        );
        await keelson.end("SIGKILL");
        proxy.restore();
        const unavailable = [...(await answers())].filter(([, answer]) => answer !== undefined && answer !== "Idle");
        expect(unavailable.length, JSON.stringify(unavailable)).toBeLessThanOrEqual(1);
        for (const [name] of unavailable) seen.add(name);
        if (isOver === "done") break;
        keelson.start();
      }

      expect(lives).toBeGreaterThan(3);
      const cordoned = await Promise.all([...nodes.values()].map((node) => node.isCordoned()));
      expect(cordoned).toEqual(NAMES.map((name) => name === CORDONED));
    });
  },
  { controllerManager: false },
);
