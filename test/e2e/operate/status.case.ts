import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { eventually } from "../../control-plane/index.ts";
import { configMap, type Fixture, RECONCILE } from "./fixture.ts";

/** A Deployment whose Pods never become ready, because there is no kubelet. */
const deployment = (replicas: number): string => `apiVersion: apps/v1
kind: Deployment
metadata:
  name: front
  namespace: default
  labels: {${RECONCILE}}
spec:
  replicas: ${replicas}
  selector: {matchLabels: {app: front}}
  template:
    metadata: {labels: {app: front}}
    spec: {containers: [{name: front, image: registry.example/front:1}]}
`;

/** `keelson status`, `keelson status --watch` and `keelson wait`. */
export function statusCases({ directory, daemon, keelson, start, kubectl }: Fixture): void {
  const of = (...args: readonly string[]) => keelson(...args, "--set", "status");
  const report = () => JSON.parse(of("status", "-o", "json").out);

  it("has one name for the leader in the status and in its Lease", async () => {
    const running = daemon(
      "named",
      directory("named", { "a.yaml": configMap("named-a", "one") }),
      "--leader-elect=lease",
    );
    const { instance, leader } = await eventually("a status", () =>
      JSON.parse(keelson("status", "-o", "json", "--set", "named").out),
    );

    const [namespace, name] = leader.lease.split("/");
    const { stdout } = await kubectl("get", "lease", name, "-n", namespace, "-o", "jsonpath={.spec.holderIdentity}");

    expect(stdout).toBe(instance);
    running.child.kill("SIGTERM");
    await running.ended;
  });

  it("reports add-ons by file, readiness, drift, problems and held prunes, and lets scripts wait", async () => {
    const path = directory("status", { "front.yaml": deployment(1), "map.yaml": configMap("status-a", "one") });
    const running = daemon("status", path);

    expect(of("wait", "--for", "converged", "--timeout", "60s").code).toBe(0);
    const late = of("wait", "--timeout", "1s");
    expect(late.code).toBe(4);
    expect(late.err).toMatch(/not ready within 1s: 1 of 2 are ready: Deployment front: /);

    writeFileSync(join(path, "front.yaml"), deployment(0));
    expect(of("wait", "--timeout", "60s").code).toBe(0);

    const watching = start("status", "--watch", "--set", "status");
    await eventually("status --watch prints its first line", () =>
      watching.output().includes("converged: 2 desired, 2 converged, 2 ready"),
    );
    await kubectl("patch", "cm", "status-a", "--type=merge", "-p", '{"data":{"key":"nine"}}');
    await eventually("the drift is reported", () =>
      /ConfigMap default\/status-a configured: drift: data\.key changed by kubectl-patch/.test(watching.output()),
    );
    expect(watching.output()).not.toContain("\u001b");
    watching.child.kill("SIGINT");

    writeFileSync(join(path, "bad.yaml"), "a: [1\n");
    rmSync(join(path, "map.yaml"));
    await eventually("the problem and the held prune are reported", () => {
      const { problems, held } = report();
      return problems.length === 1 && held.objects.length === 1;
    });
    const { files, lastDrift, leader, daemon: alive } = report();
    expect(files).toMatchObject([
      { file: "bad.yaml", state: "broken", objects: 0 },
      { file: "front.yaml", state: "ready", objects: 1, converged: 1, ready: 1 },
    ]);
    expect(files[1].lastChange.text).toBe("configured: file front.yaml:1 changed");
    expect(lastDrift).toMatchObject({ object: { name: "status-a" }, at: expect.stringMatching(/^20/) });
    expect(leader).toEqual({ election: "always" });
    expect(alive.state).toBe("running");
    const text = of("status").out;
    expect(text).toMatch(/bad\.yaml:\d+: /);
    expect(text).toContain("keelson prune --set status");
    expect(of("status", "--all").out).toMatch(
      /Fix the source first: .*\n.*anyway: keelson prune --confirm v1:[0-9a-f]+ --set status/,
    );

    running.child.kill("SIGKILL");
    await running.ended;
    await eventually("the status reports the stopped daemon", () => report().daemon.state === "stopped", {
      timeoutMs: 40_000,
    });
    expect(of("status").out).toMatch(/^The daemon is not running: no daemon responds/);
  });
}
