// Upgrades without a trial whose faults show late, on a virtual clock.
import { describe, expect, it } from "vitest";
import { AGENT, agent, PODS } from "../integration/addon-fixture/agent-nodes.ts";
import { configMap, machine, withCluster } from "./agent-cluster.ts";
import { hasCommit, LAST_RELEASE } from "./machine/earlier-build.ts";

const NO_TRIAL = { "keelson.dev/first-node": "0" };

describe("an upgrade", { timeout: 120_000 }, () => {
  it("fails if its Pod is ready only for moments between its crashes", () =>
    withCluster(
      { annotations: NO_TRIAL, pod: {} },
      async (cluster) => {
        cluster.write("crash-6");
        await cluster.pass(30);

        expect(await cluster.status()).toContain("The new Pods of DaemonSet default/agent have crashed");
      },
      1,
    ));

  it.each(["1m", "0"])("returns past a version with the same crashing template (rollback-after: %s)", (time) => {
    const release = { isPackage: true, pod: {}, annotations: { ...NO_TRIAL, "keelson.dev/rollback-after": time } };
    return withCluster(
      release,
      async (cluster) => {
        cluster.write("crash-45");
        await cluster.pass(25);
        cluster.write("crash-45", { ...release, others: [configMap("unrelated")] });
        await cluster.pass(90);
        if (time === "0") await cluster.keelson("rollback", "net", "--yes");

        expect(await cluster.runs("1")).toBeLessThan(10);
        expect(await cluster.status()).toContain("pinned to revision 1");
      },
      1,
    );
  });

  it.each([
    ["2", "2"],
    ["unready", "1"],
  ])("to %s ends with %s while nodes join and reboot, and their Pods exit", (tag, last) =>
    withCluster({ pod: {}, annotations: { ...NO_TRIAL, "keelson.dev/rollback-after": "1m" } }, async (cluster) => {
      const { nodes } = cluster;
      cluster.write(tag);
      await cluster.pass(20);
      for (let at = 0; at < 24; at++) {
        await nodes.add(`new-${at}`);
        if (at > 2) await nodes.remove(`new-${at - 3}`);
        if (at === 6 || at === 9) nodes.reboot(`n${at / 3}`);
        await cluster.pass(7);
      }

      expect(nodes.reachedBy("1").some((node) => node.startsWith("new"))).toBe(last === "1");
      await cluster.endsWith(last);
    }),
  );

  it("fails if it leaves a Service without Pods, and not if another template matches", () => {
    const service = (app: string) => ({
      ...configMap("s"),
      kind: "Service",
      spec: { selector: { app }, ports: [{ port: 53 }] },
    });
    const idle = { ...agent("1", {}, {}), kind: "Deployment", metadata: { name: "idle", namespace: "default" } };
    const spec = JSON.parse(JSON.stringify({ ...idle.spec, replicas: 0 }).replaceAll('"agent"', '"idle"'));
    const release = (app: string) => ({ annotations: NO_TRIAL, pod: {}, others: [service(app), { ...idle, spec }] });
    return withCluster(
      release("agent"),
      async (cluster) => {
        const conditions = ["Available", "Progressing"].map((type) => ({
          type,
          status: "True",
          reason: "NewReplicaSetAvailable",
        }));
        const status = { observedGeneration: 1, conditions };
        await cluster.nodes.send("PATCH", "/apis/apps/v1/namespaces/default/deployments/idle/status", { status });
        cluster.write("1", release("typo"));
        await cluster.pass(15);
        expect(await cluster.status()).toContain("Service default/s no longer selects any Pod");

        cluster.write("1", release("idle"));
        await cluster.pass(15);
        expect(await cluster.status()).not.toContain("no longer selects");
      },
      1,
    );
  });

  it.skipIf(!hasCommit(LAST_RELEASE))("keeps its failure under the last release and after it", () =>
    withCluster(
      { annotations: NO_TRIAL, pod: {} },
      async (cluster) => {
        cluster.write("crash-30");
        await cluster.pass(85);

        for (const program of [machine.programAt(LAST_RELEASE), undefined]) {
          await cluster.stop();
          cluster.start({}, program);
          await cluster.pass(8);
          expect(await cluster.status()).toContain("The new Pods of DaemonSet default/agent have crashed");
        }
      },
      1,
    ),
  );

  it("is unproven once it has added or deleted an optional ConfigMap, until a Pod starts", () => {
    const envFrom = [{ configMapRef: { name: "extra", optional: true } }];
    const release = { annotations: NO_TRIAL, pod: { initContainers: [{ name: "i", image: "i", envFrom }] } };
    return withCluster(
      release,
      async (cluster) => {
        for (const [others, words] of [
          [[configMap("extra")], "with the new"],
          [[], "without"],
        ] as const) {
          cluster.write("1", { ...release, others });
          await cluster.pass(30);
          expect(await cluster.status()).toContain(`has started ${words} ConfigMap default/extra`);

          await cluster.nodes.send("DELETE", `${PODS}/${cluster.nodes.pods[0]?.metadata.name}?gracePeriodSeconds=0`);
          await cluster.pass(15);
          expect(await cluster.status()).not.toContain("No ready Pod");
        }
      },
      1,
    );
  });

  it("offers the deletion of a renamed workload after five minutes, whenever the daemon has started", () =>
    withCluster(
      { annotations: NO_TRIAL },
      async (cluster) => {
        const metadata = {
          name: "new",
          namespace: "default",
          labels: { "addonmanager.kubernetes.io/mode": "Reconcile" },
        };
        machine.write("/addons/net/all.yaml", JSON.stringify({ ...agent("2"), metadata }));
        await cluster.pass(100);
        await cluster.stop();
        cluster.start();
        await cluster.pass(60);
        const status = await cluster.status();
        expect(status).toContain("runs until its successor");
        expect(status).not.toContain("--confirm");

        await cluster.pass(160);

        const [, digest = ""] = /--confirm (\S+)/.exec(await cluster.status()) ?? [];
        await cluster.keelson("prune", "--confirm", digest);
        await cluster.pass(10);
        await expect(cluster.nodes.send("GET", AGENT)).rejects.toThrow("not found");
      },
      1,
    ));

  it("fails by a finalizer of a removed object only after five minutes", () => {
    const { metadata, ...rest } = configMap("old");
    const others = [{ ...rest, metadata: { ...metadata, finalizers: ["example.com/slow"] } }];
    return withCluster(
      { annotations: NO_TRIAL, others },
      async (cluster) => {
        cluster.write("1", { annotations: NO_TRIAL });
        await cluster.pass(60);
        const status = await cluster.status();
        expect(status).toContain("it is being deleted (finalizers: example.com/slow)");
        expect(status).not.toMatch(/failed|degraded|To check a fix/);

        await cluster.pass(300);

        expect(await cluster.status()).toContain("net/: failed");
      },
      1,
    );
  });
});
