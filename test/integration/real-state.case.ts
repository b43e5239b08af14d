import { describe, expect, it, onTestFinished } from "vitest";
import { podsOf } from "../../src/addons/health/readers/workload-pods.ts";
import { KeelsonError } from "../../src/base/errors/index.ts";
import { readinessIn } from "../../src/engine/index.ts";
import type { KubeObject } from "../../src/kubernetes/object/index.ts";
import { eventually } from "../control-plane/index.ts";
import {
  type Admin,
  annotated,
  clientOf,
  clusterObject,
  deployment,
  file,
  gvk,
  MODE,
  object,
  type Plane,
  pathOf,
  reconciled,
  service,
  startEngine,
} from "./addon-fixture/index.ts";
import { beforeRequest } from "./addon-fixture/intercepted-client.ts";

const container = (name = "c") => ({ name, image: "registry.example/app:1" });
const pod = (name: string, spec: object): KubeObject =>
  object("v1", "Pod", name, { spec: { containers: [container()], ...spec } });
const job = (name: string, spec: object): KubeObject =>
  object("batch/v1", "Job", name, {
    spec: { template: { spec: { restartPolicy: "Never", containers: [container()] } }, ...spec },
  });
const RBAC = "rbac.authorization.k8s.io";

/** Objects that differ in an immutable field between releases 1 and 2. */
const immutables = (n: number): readonly KubeObject[] => [
  clusterObject("scheduling.k8s.io/v1", "PriorityClass", "priority", { value: n, globalDefault: true }),
  clusterObject("storage.k8s.io/v1", "StorageClass", "storage", { provisioner: `example.dev/p${n}` }),
  clusterObject("storage.k8s.io/v1", "CSIDriver", "driver", { spec: { attachRequired: n === 1 } }),
  clusterObject("node.k8s.io/v1", "RuntimeClass", "runtime", { handler: `h${n}` }),
  clusterObject("networking.k8s.io/v1", "IngressClass", "ingress", { spec: { controller: `example.dev/c${n}` } }),
  object(`${RBAC}/v1`, "RoleBinding", "binding", { roleRef: { apiGroup: RBAC, kind: "Role", name: `r${n}` } }),
  object("v1", "Secret", "typed", { type: `example.dev/t${n}` }),
  object("v1", "ResourceQuota", "quota", { spec: { scopes: [n === 1 ? "Terminating" : "BestEffort"] } }),
  object("discovery.k8s.io/v1", "EndpointSlice", "slice", { addressType: n === 1 ? "IPv4" : "IPv6" }),
  service("headless", n === 1 ? { clusterIP: "None" } : {}),
  service("balanced", {
    type: "LoadBalancer",
    loadBalancerClass: `example.dev/c${n}`,
    ports: [{ port: 80, nodePort: 30_007 }],
  }),
  job("indexed", { suspend: true, completionMode: "Indexed", parallelism: 1, completions: n + 1 }),
  pod("containers", { containers: ["a", "b"].slice(0, n).map(container) }),
  pod("tolerations", { tolerations: [{ key: `k${n}`, operator: "Exists" }] }),
  pod("deadline", { activeDeadlineSeconds: 1_000 * n }),
  pod("gates", { schedulingGates: [{ name: `g${n}` }] }),
];

/** Tests changes to immutable fields, and objects whose status looks healthier than they are. */
export function realStateCases(plane: () => Plane, admin: () => Admin): void {
  const podOf = (selector: string) =>
    eventually(
      "the Pod exists",
      async () => (await admin().list(`/api/v1/namespaces/default/pods?labelSelector=${selector}`))[0],
      { timeoutMs: 60_000 },
    );

  describe("the status", () => {
    it("reports a failed Job that its TTL removed, which runs again after the back-off", async () => {
      const failing = reconciled(job("failing", { backoffLimit: 0, ttlSecondsAfterFinished: 0 }));
      const key = "Job.batch/default/failing";
      const daemon = await startEngine(plane(), { set: "job" });
      await daemon.declare(failing);
      const { name } = (await podOf("job-name=failing")).metadata;

      await admin().patch(`/api/v1/namespaces/default/pods/${name}/status`, { status: { phase: "Failed" } });
      await eventually("the Job is gone", () => daemon.engine.object(key)?.live === undefined, { timeoutMs: 60_000 });

      expect(daemon.engine.status().blocked.get(key)).toContain("the Job failed");
      expect([...daemon.engine.objects].filter((row) => row.key === key).map(readinessIn)).toEqual(["Failed"]);
      const state = daemon.engine.state();
      daemon.stop();
      const retryAt = Date.now() + 2_000;
      const finished = (state.finished ?? []).map((each) => ({ ...each, retryAt }));
      const restarted = await startEngine(plane(), { set: "job", state: { ...state, finished } });
      await restarted.declare(failing);
      await restarted.converged();
      expect(restarted.changes.map(({ outcome, at }) => [outcome, at >= retryAt])).toEqual([["created", true]]);
    });

    it("reports a Service that stays headless, also after a restart, and retries within the interval", async () => {
      const daemon = await startEngine(plane(), { set: "db" });
      await daemon.declare(reconciled(service("db", { clusterIP: "None" })));
      await daemon.converged();
      await daemon.declare(reconciled(service("db")));
      await eventually("it fails", () => daemon.engine.status().failures.size === 1);
      daemon.stop();

      const restarted = await startEngine(plane(), { set: "db", maxRetryMs: 100 });
      await restarted.declare(reconciled(service("db")));
      await eventually("it is retried", () => restarted.changes.length > 4);

      expect(restarted.engine.status().failures.get("Service/default/db")?.error.message).toContain("still headless");
    });

    it("counts only a workload's own Pods if selectors overlap", async () => {
      const client = await clientOf(plane());
      onTestFinished(() => client.close());
      const web = deployment("web", {}, { spec: { replicas: 1 } });
      const canary = { ...web, metadata: { ...web.metadata, name: "web-canary" } };
      const workloads = [
        await admin().apply(pathOf(web), deployment("web"), "test"),
        await admin().apply(pathOf(canary), canary, "test"),
      ];
      await podOf("app=web");

      const pods = await Promise.all(
        workloads.map((live) => podsOf(client, { ...web, ...live }, new AbortController().signal)),
      );

      expect(pods.map(({ length }) => length)).toEqual([0, 1]);
    });

    it("does not list the ControllerRevision of a DaemonSet from kubectl apply", async () => {
      const labels = { app: "agent", [MODE]: "Reconcile" };
      const spec = {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [container()] } },
      };
      const agent = reconciled(object("apps/v1", "DaemonSet", "agent", { spec }));
      await plane().kubectl("apply", "-f", "-", { input: file(agent) });
      await eventually("the revision exists", async () => (await admin().list("/apis/apps/v1/controllerrevisions"))[0]);
      const daemon = await startEngine(plane(), {
        set: "agent",
        prune: { kinds: [gvk("apps/v1", "ControllerRevision")] },
      });

      await daemon.declare(agent);
      await daemon.converged();

      expect(
        [...daemon.engine.objects].find(({ key }) => key.startsWith("ControllerRevision"))?.live?.hasLastApplied,
      ).toBe(true);
      expect(daemon.kept()).toEqual({});
    });
  });

  it("recreates built-in kinds whose immutable fields change, if their manifests allow it", async () => {
    const daemon = await startEngine(plane(), { set: "recreate" });

    for (const n of [1, 2]) {
      await daemon.declare(
        ...immutables(n).map((each) => annotated(reconciled(each), { "keelson.dev/recreate": "allowed" })),
      );
      await daemon.converged();
    }

    const recreated = daemon.changes.filter(({ remarks }) => remarks.some((remark) => remark.startsWith("recreated")));
    expect(recreated.map(({ ref }) => ref.name).sort()).toEqual(
      immutables(2)
        .map(({ metadata }) => metadata.name)
        .sort(),
    );
  });

  it("finishes a recreation although an admission plugin still has the deleted object in its cache", async () => {
    const secret = (type: string): KubeObject =>
      annotated(reconciled(object("v1", "Secret", "cached", { type })), { "keelson.dev/recreate": "allowed" });
    let staleRequests = 0;
    const refuse = async (): Promise<void> => {
      if (staleRequests === 0) return;
      staleRequests -= 1;
      throw new KeelsonError("Forbidden", "only one can exist");
    };
    const outdateCache = async (): Promise<void> => {
      staleRequests = 2;
    };
    const daemon = await startEngine(plane(), {
      set: "cached",
      through: (client) => beforeRequest(beforeRequest(client, "apply", refuse), "delete", outdateCache),
    });

    for (const type of ["example.dev/old", "example.dev/new"]) {
      await daemon.declare(secret(type));
      await daemon.converged();
    }

    expect(daemon.changes.map(({ outcome, remarks }) => [outcome, ...remarks])).toEqual([
      ["created"],
      ["created", "recreated: an immutable field changed"],
    ]);
  });
}
