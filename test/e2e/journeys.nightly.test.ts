import { rmSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { describeWithControlPlane, eventually } from "../control-plane/index.ts";
import { configMap, RECONCILE, useFixture } from "./operate/fixture.ts";

/**
 * Tests the first commands that a new user runs. Migrating a real add-on directory is tested in corpus.nightly.test.ts
 * instead, because that suite already has such a directory and applies it with kubectl.
 */

const web = (replicas: number): string => `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: default
  labels: {${RECONCILE}}
spec:
  replicas: ${replicas}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: server, image: "localhost/web:v1"}]}
`;

// The controller manager runs without leader election, as on a single-server k3s.
describeWithControlPlane(
  "a new user",
  (plane) => {
    const fixture = useFixture(plane);
    const replicas = async (): Promise<number> =>
      (await plane().kubectlJson<{ spec: { replicas: number } }>("get", "deployment", "web")).spec.replicas;

    it("only has to start the service on a single-server k3s", async () => {
      const labels = { "node-role.kubernetes.io/control-plane": "true" };
      const node = { apiVersion: "v1", kind: "Node", metadata: { name: hostname(), labels } };
      await fixture.kubectl("create", "-f", "-", { input: JSON.stringify(node) });
      const path = fixture.directory("k3s", { "greeting.yaml": configMap("greeting", "hello") });

      const service = fixture.start("run", "--addon-path", path, "--http-address", "off", "--set", "k3s");

      await eventually("the log names the flag", () => service.output().includes("--leader-elect=false"));
      await eventually("the service leads without a Lease", () => fixture.kubectl("get", "configmap", "greeting"), {
        timeoutMs: 60_000,
      });
      expect(service.output()).toContain("this is the only control-plane node: running without leader election");
      await fixture.kubectl("patch", "configmap", "greeting", "--type=merge", "-p", '{"data":{"key":"bye"}}');
      await eventually("the drift is reverted", () => service.output().includes("drift: data.key changed"));
      expect(fixture.keelson("wait", "--set", "k3s", "--timeout", "30s").code).toBe(0);
    });

    it("finds the equivalents of kubectl's diff, apply, rollout undo and delete", async () => {
      const path = fixture.directory("first", { "web.yaml": web(0), "greeting.yaml": configMap("first", "one") });
      const file = join(path, "greeting.yaml");
      const text = async () => (await plane().kubectlJson<{ data: { key: string } }>("get", "cm", "first")).data.key;

      // The equivalents of `kubectl diff` and `kubectl apply`.
      const planned = fixture.inSet("first", "plan", path);
      expect(planned).toMatchObject({ code: 1, out: expect.stringMatching(/Deployment default\/web/) });
      expect(fixture.apply("first", path).code).toBe(0);
      expect(fixture.inSet("first", "plan", path).code).toBe(0);

      // Unlike kubectl, the daemon reverts drift unless the object is paused.
      const daemon = fixture.daemon("first", path);
      expect(fixture.keelson("wait", "--set", "first", "--timeout", "60s").code).toBe(0);
      await fixture.kubectl("scale", "deployment/web", "--replicas=3");
      await eventually("the scale is reverted", async () => (await replicas()) === 0);
      const paused = fixture.keelson("pause", "deploy/web", "--for", "1h", "--set", "first");
      expect(paused).toMatchObject({ code: 0 });
      await eventually("the pause is active", () => daemon.output().includes("Deployment default/web is paused until"));
      await fixture.kubectl("scale", "deployment/web", "--replicas=3");
      await fixture.kubectl("patch", "configmap", "first", "--type=merge", "-p", '{"data":{"key":"other"}}');
      await eventually("the drift of an object that is not paused is reverted", async () => (await text()) === "one");
      expect(await replicas()).toBe(3);
      expect(fixture.keelson("unpause", "deploy/web", "--set", "first").code).toBe(0);
      await eventually("the scale is reverted after the pause", async () => (await replicas()) === 0);

      // The equivalent of `kubectl rollout undo`, but for all objects in the directory.
      writeFileSync(file, configMap("first", "two"));
      await eventually("the change is applied", async () => (await text()) === "two");
      const revisions = () => fixture.keelson("history", "--set", "first").out;
      await eventually("the revision is stored", () => /^ *2\b/m.test(revisions()));
      expect(fixture.keelson("rollback", "1", "--yes", "--set", "first").code).toBe(0);
      await eventually("the first revision is applied", async () => (await text()) === "one");
      expect(fixture.keelson("resume", "--set", "first").code).toBe(0);
      await eventually("the directory is applied again", async () => (await text()) === "two");

      // The equivalent of `kubectl delete -f`.
      rmSync(file);
      const gone = async () => (await fixture.kubectl("get", "cm", "first", "--ignore-not-found")).stdout === "";
      await eventually("the object of the removed file is deleted", gone);
    });
  },
  { controllerManagerFlags: ["--leader-elect=false"] },
);
