import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { operands } from "../../src/sriov/controllers/config/samples.case.ts";
import { TemplateFolder } from "../../src/sriov/templates/index.ts";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { Admin, type Live } from "../integration/addon-fixture/index.ts";
import {
  CERTIFICATE,
  collection,
  conditionOf,
  definitionOf,
  ISSUER,
  isInSync,
  pathTo,
  podOf,
} from "../integration/sriov-fixture/index.ts";
import { DEPLOYMENTS, NAMESPACE, Reader, SECTIONS } from "./sriov-guide/reader.ts";

const CONFIG = pathTo("Config", "default", NAMESPACE);
const VALIDATING = pathTo("Validating", "sriov-operator-webhook-config", NAMESPACE);
const soon = (check: () => Promise<void>): Promise<void> => vi.waitFor(check, { timeout: 60_000, interval: 100 });

it("follows every section of the SR-IOV guide that has commands", () => {
  const source = readFileSync(import.meta.filename, "utf8");

  expect([...SECTIONS.keys()].filter((heading) => !source.includes(`"${heading}"`))).toEqual([]);
});

// Each test depends on the state that the previous test left. Admission webhooks are enabled, but their Services have no
// endpoints, so the API server opens no connections to them.
describeWithControlPlane(
  "the SR-IOV guide",
  (plane) => {
    let admin: Admin;
    let reader: Reader;
    beforeAll(async () => {
      admin = await Admin.of(plane());
      reader = new Reader(plane(), admin);
      for (const kind of [ISSUER, CERTIFICATE])
        await admin.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definitionOf(kind));
    });
    afterAll(() => admin.close());

    const daemonSets = (): Promise<readonly Live[]> => admin.list(collection("DaemonSet", NAMESPACE));
    const generations = async (): Promise<readonly number[]> =>
      (await daemonSets()).map(({ metadata }) => metadata.generation);
    const inSync = (): Promise<void> => soon(async () => expect(await admin.find(CONFIG)).toSatisfy(isInSync));

    async function useAndRemove(): Promise<void> {
      const stop = await reader.runKeelson();
      await reader.follow("Create the config");
      await inSync();

      const daemon = await admin.find(pathTo("DaemonSet", "sriov-network-config-daemon", NAMESPACE));
      expect(podOf(daemon).volumes).toContainEqual({ name: "cnibin", hostPath: { path: "/opt/cni/bin", type: "" } });
      expect(podOf(daemon).initContainers).toHaveLength(4);
      expect(conditionOf(await admin.find(CONFIG), "Ready")).toMatchObject({ status: "False", reason: "PodsNotReady" });
      const status = await reader.sh("keelson sriov status");
      expect(status).toMatch(
        /install Multus.*DaemonSet operator-webhook.*Secret operator-webhook-cert.*has no caBundle/s,
      );
      expect(status).not.toContain("Pod Security");

      await soon(() =>
        expect(reader.sh("kubectl create --dry-run=server -f examples/sriov/policy.yaml")).rejects.toThrow(
          "failed calling webhook",
        ),
      );
      await reader.follow("Disable a broken webhook");
      await soon(async () => expect(await admin.get(VALIDATING)).toBeUndefined());
      await reader.follow("Stop or remove Keelson");
      await stop();
      // Delete the operands explicitly, because the garbage collector takes up to 30 seconds to discover a new CRD.
      await reader.sh(
        `kubectl delete ds,svc,sa,cm,netpol,role,rolebinding -n ${NAMESPACE} -l keelson.dev/set --ignore-not-found --wait=false`,
      );
    }

    it("installs with Helm", async () => {
      await reader.follow("Install with Helm");

      await useAndRemove();

      await reader.sh(`helm uninstall keelson-sriov -n ${NAMESPACE}`);
      expect((await admin.find(`/api/v1/namespaces/${NAMESPACE}`)).status.phase).toBe("Active");
    });

    it("installs with kubectl", async () => {
      await reader.follow("Install with kubectl");

      await useAndRemove();

      await reader.sh("kubectl delete -k deploy/sriov -l app.kubernetes.io/part-of=keelson --wait=false");
    });

    /** Writes the operands as the upstream operator does: whole objects, under its own field manager. */
    async function writeAsUpstream(verb: "create" | "replace"): Promise<void> {
      const environment = await reader.variablesOf("sriov-network-operator");
      const { uid } = (await admin.find(CONFIG)).metadata;
      const items = [
        ...operands({
          environment,
          metadata: { namespace: NAMESPACE, uid },
          templates: new TemplateFolder(reader.upstreamTemplates),
        }).values(),
      ];
      const input = JSON.stringify({ apiVersion: "v1", kind: "List", items }, (key, value) =>
        key.startsWith("keelson.dev/") ? undefined : value,
      );
      await plane().kubectl(verb, "--field-manager=sriov-network-operator", "-f", "-", { input });
    }

    it("previews a migration, and opts in for an upstream newer than 1.6", async () => {
      const template = join(reader.upstreamTemplates, "plugins/sriov-device-plugin.yaml");
      writeFileSync(
        template,
        readFileSync(template, "utf8").replace("hostNetwork: true", "hostNetwork: true\n      hostIPC: true"),
      );
      await reader.sh(
        `helm install sriov-network-operator ${join(import.meta.dirname, "sriov-guide/upstream")} -n ${NAMESPACE}`,
      );
      await writeAsUpstream("create");
      const setVariable = `kubectl set env deployment/sriov-network-operator -n ${NAMESPACE} USE_EXTERNAL_DRAINER`;

      expect(await reader.sh("keelson sriov plan --manifests upstream-templates")).toContain(
        "21 objects would be adopted",
      );
      await expect(reader.sh("keelson sriov plan")).rejects.toMatchObject({
        code: 1,
        stdout: expect.stringContaining("hostIPC"),
      });
      const newer = await reader.sh(
        `${setVariable}=true; keelson sriov migrate --allow-newer --kustomize deploy/sriov --out newer; kubectl kustomize newer`,
      );
      expect(newer).toMatch(
        /newer than 1\.6.*SRIOV_COMPATIBILITY\s+value: post-1\.6.*image: registry.example\/operator/s,
      );
      expect(newer).not.toContain("not supported");
      await expect(
        reader.sh(`${setVariable}-; keelson sriov migrate --kustomize deploy/sriov --out newer`),
      ).rejects.toThrow("exists with other content");
    });

    it("warns of an upstream older than 1.6, and of an affinity that is not carried over", async () => {
      const upstream = `${DEPLOYMENTS}/sriov-network-operator`;
      const { containers } = podOf(await admin.find(upstream));
      const setPod = (spec: object): Promise<unknown> => admin.patch(upstream, { spec: { template: { spec } } });
      const term = { topologyKey: "kubernetes.io/hostname" };
      await setPod({
        containers: [{ ...containers[0], image: "registry.example:5000/operator:v1.5.0" }],
        affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
      });

      const printed = await reader.sh("keelson sriov migrate --out older");
      const status = await reader.sh("keelson sriov status");
      await setPod({ containers, affinity: null });

      expect(printed).toMatch(
        /Warning: .* older than 1\.6 .*v1\.5\.0.*\nWarning: the Pod's affinity is not carried over/,
      );
      expect(status).toContain("older than 1.6");
      expect(await reader.sh("keelson sriov migrate --out current")).not.toContain("Warning");
    });

    it("prints commands for the cluster that it was given", async () => {
      const printed = await reader.sh(
        'keelson sriov migrate --out current --kubeconfig "$KUBECONFIG" --context "$(kubectl config current-context)"',
      );

      const commands = printed.split("\n").filter((line) => line.startsWith("  "));
      expect(commands).toHaveLength(5);
      for (const command of commands)
        expect(command).toMatch(
          /^ {2}(helm .* --kubeconfig \S+ --kube-context|(kubectl|keelson) .* --kubeconfig \S+ --context) \S+$/,
        );
    });

    async function migrate(heading: string): Promise<void> {
      await reader.follow(heading);
      expect(await reader.variablesOf("keelson-sriov")).toEqual(await reader.variablesOf("sriov-network-operator"));
      expect(podOf(await admin.find(`${DEPLOYMENTS}/keelson-sriov`))).toMatchObject({
        imagePullSecrets: [{ name: "registry" }],
        initContainers: [{ image: "registry.example/operator:v1.6.0" }],
      });
      const stop = await reader.runKeelson();
      await reader.follow("Stop the upstream operator");

      await soon(async () => {
        for (const { metadata } of [...(await daemonSets()), await admin.find(VALIDATING)])
          expect(metadata.labels).toHaveProperty(["keelson.dev/set"]);
      });
      await soon(async () => expect(await reader.sh("keelson sriov plan")).toContain("Nothing would change"));
      expect(await generations()).toEqual([1, 1, 1, 1]);
      expect((await admin.find(VALIDATING)).webhooks[0].clientConfig.caBundle).toBe(btoa("the CA"));
      expect((await admin.find(pathTo("ConfigMap", "supported-nic-ids", NAMESPACE))).data).toEqual({
        own: "8086 158b 154c",
      });
      await stop();
    }

    it("migrates with kubectl and rolls back, restarting no Pod", async () => {
      await migrate("Migrate with kubectl");

      await reader.follow("Roll back");
      await writeAsUpstream("replace");
      await reader.sh("kubectl delete -k sriov-migration --wait=false");

      expect(await generations()).toEqual([1, 1, 1, 1]);
    });

    it("migrates with Helm, and retires the upstream release without losing an operand", async () => {
      await migrate("Migrate with Helm");
      await reader.follow("Run only the config controller");

      await reader.follow("Retire the upstream release");

      expect(await reader.sh(`helm list -q -n ${NAMESPACE}`)).toBe("keelson-sriov\n");
      expect((await admin.list(DEPLOYMENTS)).map(({ metadata }) => metadata.name)).toEqual(["keelson-sriov"]);
      expect((await admin.find(CONFIG)).metadata.deletionTimestamp).toBeUndefined();
      expect(await generations()).toEqual([1, 1, 1, 1]);
    });

    it("plans the operands while Keelson is scaled to zero, and writes nothing", async () => {
      const deployment = `${DEPLOYMENTS}/keelson-sriov`;
      const { replicas } = (await admin.find(deployment)).spec;
      const operand = pathTo("ConfigMap", "nri-control-switches", NAMESPACE);
      await admin.patch(deployment, { spec: { replicas: 0 } });
      await admin.delete(operand);

      const result = await reader.sh("keelson sriov plan").catch((error: unknown) => error);
      await admin.patch(deployment, { spec: { replicas } });

      expect(result).toMatchObject({
        code: 1,
        stdout: expect.stringMatching(/nri-control-switches: create.*compared with Keelson's own templates/s),
      });
      expect(await admin.get(operand)).toBeUndefined();
      expect(await generations()).toEqual([1, 1, 1, 1]);
    });

    it("rolls a DaemonSet after an upgrade only when that is confirmed", async () => {
      await reader.follow("Switch to Keelson's templates");
      await reader.runKeelson();
      await soon(async () =>
        expect(await admin.get(pathTo("ConfigMap", "keelson-sriov-plan", NAMESPACE))).toBeDefined(),
      );
      await expect(reader.sh("keelson sriov confirm ds/sriov-device-plugin typo")).rejects.toThrow(
        "typo has no held change",
      );
      await expect(reader.sh("keelson sriov confirm --digest v1:0")).rejects.toThrow("nothing was confirmed");
      expect(await generations()).toEqual([1, 1, 1, 1]);

      const printed = await reader.follow("Confirm held changes");

      expect(printed).toMatch(
        /sriov-device-plugin: waits for confirmation \(restarts its Pods\)\s+@ spec.template.spec.hostIPC/,
      );
      await soon(async () => expect(await generations()).toEqual([1, 1, 2, 1]));
    });

    it("opts in to upstream after 1.6 alike with Helm and with kustomize", async () => {
      const helm = `helm template x deploy/charts/keelson-sriov -n ${NAMESPACE}`;
      const scripts = [
        helm,
        `${helm} --set environment.SRIOV_COMPATIBILITY=post-1.6`,
        "kubectl kustomize deploy/sriov-post-1.6",
      ];

      const texts = await Promise.all(scripts.map((script) => reader.sh(script)));

      const count = (text: string): number =>
        text.match(/name: SRIOV_COMPATIBILITY|ec20 ec20|124[9a] 1889|1025 101e/g)?.length ?? 0;
      expect(texts.map(count)).toEqual([0, 5, 5]);
    });

    it("renders templates", async () => {
      const values = {
        Namespace: "sriov",
        NodeSelectorField: {},
        SRIOVDevicePluginImage: "i",
        ReleaseVersion: "v",
        ResourcePrefix: "p",
        ImagePullSecrets: [],
        UseCDI: false,
      };
      writeFileSync(join(reader.home, "values.yaml"), JSON.stringify(values));

      expect(await reader.follow("Use your own templates")).toContain("--resource-prefix=p");
    });

    it("needs no permission beyond the shipped ServiceAccount's", async () => {
      const requests = await plane().requests({ user: `system:serviceaccount:${NAMESPACE}:keelson-sriov` });

      expect(requests.length).toBeGreaterThan(0);
      expect(requests.filter(({ code }) => code === 403).map(({ verb, uri }) => `${verb} ${uri}`)).toEqual([]);
    });
  },
  { auditLog: true },
);
