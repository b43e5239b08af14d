import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { describeWithControlPlane, eventually, findFreePorts, pause, repositoryRoot } from "../control-plane/index.ts";
import { findPrograms, PATIENCE, Processes } from "./processes.ts";
import { Terminal } from "./terminal.ts";

const BESIDE_MS = 5 * 60_000;
const ROUND_MS = 20_000;
const MODE = "addonmanager.kubernetes.io/mode: Reconcile";

const manifests = (version: number): string => `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: default, labels: {${MODE}}}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: c, image: "registry.example/web:${version}", resources: {limits: {cpu: 1000m}}}]}
---
apiVersion: v1
kind: Secret
metadata: {name: web, namespace: default, labels: {${MODE}, version: "${version}"}}
type: kubernetes.io/tls
data: {ca.crt: "", ca.key: "", tls.crt: "", tls.key: ""}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: web, labels: {${MODE}, version: "${version}"}}
webhooks:
  - name: web.example.dev
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: {caBundle: Cg==, service: {name: web, namespace: default}}
    rules: [{apiGroups: [none.example.dev], apiVersions: [v1], operations: [CREATE], resources: [nones]}]
`;

describeWithControlPlane(
  "beside the HorizontalPodAutoscaler controller and a certificate rotator",
  (plane) => {
    it("has no conflict in five minutes and through an upgrade, and sends no request meanwhile", async () => {
      const processes = new Processes(join(repositoryRoot, "test-logs/peers/controllers"));
      onTestFinished(({ task }) => processes.stop({ keepLogs: task.result?.state === "fail" }));
      const terminal = new Terminal(plane(), processes);
      const read = (object: string, path: string) => terminal.run(`kubectl get ${object} -o jsonpath='{${path}}'`);
      const replicas = async () => Number(await read("deployment/web", ".spec.replicas"));
      const certificates = () =>
        Promise.all([
          read("secret/web", ".data"),
          read("validatingwebhookconfiguration/web", ".webhooks[0].clientConfig.caBundle"),
        ]);
      // There are no metrics, so the bounds make the controller scale.
      const scaleTo = async (count: number) => {
        await terminal.run(`kubectl patch hpa web -p '{"spec":{"minReplicas":${count},"maxReplicas":${count}}}'`);
        await eventually(`it is scaled to ${count}`, async () => (await replicas()) === count, PATIENCE);
      };
      const requests = async () =>
        (await plane().requests({ user: "keelson" }))
          .filter(({ namespace, verb }) => namespace !== "keelson-system" && verb !== "watch")
          .map(({ verb, uri }) => `${verb} ${uri}`);
      const [port = 0] = await findFreePorts(1);
      terminal.write({ "web.yaml": manifests(1) });
      await terminal.startDaemon(`--kubeconfig=${plane().kubeconfigFor("keelson")}`);
      await eventually("it is installed", () => certificates(), PATIENCE);
      await processes.start("rotator", {
        command: [join(findPrograms("rotator"), "rotator"), "default", "web", `127.0.0.1:${port}`],
        port,
        environment: { KUBECONFIG: plane().kubeconfigPath },
      });
      await terminal.run("kubectl autoscale deployment web --min=2 --max=2");
      await eventually("the CA is injected", async () => (await certificates())[1].length > 100, PATIENCE);
      const issued = await certificates();
      await scaleTo(3);
      await pause(ROUND_MS);

      const rounds = async (counts: readonly number[]) => {
        const before = (await requests()).length;
        for (let round = 0; round * ROUND_MS < BESIDE_MS / 2; round += 1) {
          const count = counts[round % counts.length] ?? 0;
          await scaleTo(count);
          await pause(ROUND_MS);
          expect(await replicas()).toBe(count);
        }
        expect((await requests()).slice(before)).toEqual([]);
      };
      await rounds([5, 2, 4, 8]);
      terminal.write({ "web.yaml": manifests(2) });
      await eventually(
        "it is upgraded",
        async () => (await read("deployment/web", "..image")).endsWith(":2"),
        PATIENCE,
      );
      expect(await replicas()).toBe(8);
      await pause(ROUND_MS);
      await rounds([6, 1, 9]);

      expect(await certificates()).toEqual(issued);
      expect(await read("secret/web", ".metadata.labels.version")).toBe("2");
      const status = JSON.parse((await terminal.attempt("keelson status -o json")).stdout);
      expect(status).toMatchObject({ asDeclared: true, summary: { fighting: 0 } });
      expect(status.lastDrift).toBeUndefined();
      expect((await terminal.attempt("keelson plan")).exitCode).toBe(0);
    });
  },
  { auditLog: true },
);
