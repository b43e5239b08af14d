import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { eventually, pause } from "../../control-plane/index.ts";
import { itNightly } from "../../it-nightly.ts";
import { configMap, type Fixture, RECONCILE } from "./fixture.ts";

const job = (name: string) => `apiVersion: batch/v1
kind: Job
metadata: {name: ${name}, namespace: default, labels: {${RECONCILE}}}
spec:
  ttlSecondsAfterFinished: 0
  template:
    spec: {restartPolicy: Never, containers: [{name: c, image: registry.example/c:1}]}
`;

const descriptor = (name: string, mode: string) =>
  `apiVersion: keelson.dev/v1alpha1\nkind: Addon\nmetadata: {name: ${name}}\nspec: {manifests: [a.yaml], mode: ${mode}}\n`;

/** Tests `keelson wait`, `apply --wait`, and the reported status while Keelson makes no changes, such as during a pause. */
export function waitingCases({ directory, daemon, keelson, inSet, apply, start, kubectl }: Fixture): void {
  const statusOf = (set: string) => JSON.parse(keelson("status", "--set", set, "-o", "json").out);
  const wait = (set: string, ...args: string[]) => keelson("wait", ...args, "--set", set, "--timeout", "60s").code;

  /** Marks the Job's Pod as succeeded, as a kubelet would. The real controllers then complete the Job and delete it. */
  async function completeJob(name: string) {
    const pod = await eventually(
      "the Job has a Pod",
      async () => (await kubectl("get", "pods", "-l", `job-name=${name}`, "-o", "name")).stdout.trim() || false,
      { timeoutMs: 60_000 },
    );
    await kubectl("patch", pod, "--subresource=status", "-p", '{"status":{"phase":"Succeeded"}}');
  }

  it("fails apply --wait at the timeout, and names the object", () => {
    const { code, out } = apply("late", directory("late", { "job.yaml": job("late") }), "--wait", "--timeout", "1s");

    expect(out).toMatch(/job\.yaml:1 +timed out: Job default\/late is not ready/);
    expect(code).toBe(1);
  });

  it("limits the wait for a dependency by --timeout", () => {
    const dependent = configMap("slow", "one").replace(
      "metadata:",
      "metadata:\n  annotations: {keelson.dev/after: job}",
    );

    const { code, out, err } = apply(
      "slow",
      directory("slow", { "job.yaml": job("slow"), "map.yaml": dependent }),
      "--timeout",
      "1s",
    );

    expect(err).toContain("waits up to 1s for job.yaml");
    expect(out).toContain("ConfigMap default/slow still waits for job.yaml");
    expect(code).toBe(1);
  });

  it("recreates an object that is deleted during the wait, and counts it once", async () => {
    const path = directory("lost", { "job.yaml": job("lost"), "map.yaml": configMap("lost", "one") });
    apply("lost", path);
    writeFileSync(join(path, "new.yaml"), configMap("lost-new", "one"));
    const running = start("apply", path, "--set", "lost", "--leader-elect=false", "--wait");
    await eventually("apply has written", () => kubectl("get", "cm", "lost-new"));

    await kubectl("delete", "cm", "lost");
    await eventually("the object is recreated", () => kubectl("get", "cm", "lost"));
    await completeJob("lost");

    expect(await running.ended).toBe(0);
    expect(running.output()).toContain("Done: 2 created, 1 unchanged");
  });

  it.each([
    ["ttl-wait", "a: b", ["--wait"]],
    ["ttl-after", "keelson.dev/after: job", []],
  ])("sees a Job succeed that its TTL removes at once (%s)", async (set, annotation, flags) => {
    const dependent = configMap(set, "one").replace("metadata:", `metadata:\n  annotations: {${annotation}}`);
    const path = directory(set, { "job.yaml": job(set), "map.yaml": dependent });
    const running = start("apply", path, "--set", set, "--leader-elect=false", ...flags);

    await completeJob(set);

    expect(await running.ended, running.output()).toBe(0);
    expect(running.output()).toContain(`Job default/${set} created (job.yaml:1): not in the cluster`);
    expect(statusOf(set)).toMatchObject({ phase: "converged", summary: { desired: 2, ready: 2 } });
    expect(apply(set, path).out).toContain("Done: 2 unchanged");
  });

  it("reports drift of a paused object without a periodic pass, and in plan and apply", async () => {
    const path = directory("still", { "a.yaml": configMap("still", "one") });
    const running = daemon("still", path, "--interval", "1h");
    expect(wait("still")).toBe(0);
    keelson("pause", "a", "--for", "2d", "--set", "still");
    await eventually("the pause is active", () => statusOf("still").pauses?.length === 1);

    await kubectl("patch", "cm", "still", "-p", '{"data":{"key":"two"}}');

    await eventually("the drift is reported", () => statusOf("still").phase === "paused");
    expect(statusOf("still").addons).toMatchObject([{ objects: 1, converged: 0 }]);
    expect(inSet("still", "plan", path).out).toMatch(/ConfigMap default\/still +paused until .*data\.key changed/);
    running.child.kill("SIGTERM");
    await running.ended;
    expect(apply("still", path).out).toMatch(/ConfigMap default\/still +paused until/);
  });

  it("suggests a confirmation that can be pasted, for a named set", () => {
    const path = directory("paste", { "a.yaml": configMap("paste-a", "one"), "b.yaml": configMap("paste-b", "one") });
    apply("paste", path);
    writeFileSync(join(path, "b.yaml"), "");

    for (const { out } of [inSet("paste", "plan", path), apply("paste", path)]) {
      const command = /keelson (prune --confirm .*)/.exec(out)?.[1] ?? "";
      expect(keelson(...command.split(" ")).out).toMatch(/Confirmed.*paste-b/s);
    }
  });

  itNightly("stores no revision for a missing directory, and waits until a package is Unmanaged", async () => {
    const path = directory("away", {
      "p/keelson.yaml": descriptor("away", "Reconcile"),
      "p/a.yaml": configMap("away-a", "one", ""),
      "b.yaml": configMap("away-b", "one", "addonmanager.kubernetes.io/mode: EnsureExists"),
    });
    const running = daemon("away", path, "--interval", "1s");
    expect(wait("away")).toBe(0);
    const { revision } = statusOf("away");

    renameSync(path, `${path}.moved`);
    await eventually("the missing directory is reported", () => statusOf("away").problems.length > 0);
    await pause(1_000);
    renameSync(`${path}.moved`, path);
    expect(wait("away")).toBe(0);
    expect(statusOf("away").revision).toBe(revision);

    writeFileSync(join(path, "p/keelson.yaml"), descriptor("away", "Unmanaged"));
    await eventually("the descriptor is read", () => statusOf("away").summary.desired === 1);
    expect(wait("away", "away")).toBe(0);
    expect(keelson("status", "away", "--set", "away").out).toContain("unmanaged: you can remove its folder");
    expect((await kubectl("get", "cm", "away-a", "-o", "json")).stdout).not.toContain("keelson.dev/");
    running.child.kill("SIGTERM");
  });
}
