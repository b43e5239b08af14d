import { execFile } from "node:child_process";
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { load } from "js-yaml";
import { afterAll, beforeAll, expect, it, type TestContext } from "vitest";
import { describeWithControlPlane, eventually, repositoryRoot } from "../control-plane/index.ts";
import {
  type Admin,
  adminOf,
  crd,
  custom,
  file,
  fresh,
  type Live,
  manifest,
  PATIENT,
  reconciled,
  startKeelson,
} from "../faults/fixture/index.ts";
import { mergeCases } from "./override/merge.case.ts";

const COREDNS = readFileSync(new URL("override/coredns.yaml", import.meta.url), "utf8");
const POD = "/spec/template/spec";
const EDIT = JSON.stringify([
  { op: "add", path: `${POD}/tolerations/-`, value: { key: "infra", operator: "Exists" } },
  { op: "remove", path: `${POD}/nodeSelector` },
  { op: "replace", path: `${POD}/volumes/0`, value: { name: "tmp", configMap: { name: "zones" } } },
  { op: "remove", path: `${POD}/containers/0/livenessProbe` },
  { op: "remove", path: `${POD}/containers/0/env/1` },
  { op: "add", path: `${POD}/containers/0/env/-`, value: { name: "C", value: "$(A)\n on: ü" } },
  { op: "replace", path: `${POD}/containers/0/ports/2/containerPort`, value: 9154 },
  { op: "remove", path: `${POD}/containers/0/ports/1` },
  { op: "add", path: `${POD}/containers/-`, value: { name: "sidecar", image: "sidecar:1" } },
]);

const pathOf = (name: string): string => `/apis/apps/v1/namespaces/kube-system/deployments/${name}`;
const specOf = ({ out, err }: { out: string; err: string }): unknown => (out === "" ? err : (load(out) as Live).spec);
const podWith = (container: object): object => ({
  template: { spec: { containers: [{ name: "dns", ...container }] } },
});

describeWithControlPlane(
  "keelson override",
  (plane) => {
    let admin: Admin;
    beforeAll(async () => {
      admin = await adminOf(plane());
      await plane().kubectl("create", "-f", "-", { input: file(crd("widget")) });
      await eventually("the CRD is served", () => plane().kubectl("get", "widgets"), PATIENT);
    });
    afterAll(() => admin?.close());

    mergeCases(plane, () => admin);

    const kubectl = async (...args: readonly string[]): Promise<Live> =>
      JSON.parse((await plane().kubectl("-n", "kube-system", ...args, "-o", "json")).stdout);

    /**
     * Starts a daemon with one object. The returned `keelson` helper runs commands with only a kubeconfig and the daemon's
     * `--set` name, as on a workstation that has no copy of the manifests.
     */
    async function start(context: TestContext, text: string, more: Record<string, string> = {}) {
      const name = fresh("dns");
      const overrides = mkdtempSync(join(tmpdir(), "keelson-override-"));
      context.onTestFinished(() => rmSync(overrides, { recursive: true, force: true }));
      const files = { "dns/dns.yaml": text.replace("NAME", name), ...more };
      const daemon = startKeelson(context, {
        kubeconfig: plane().kubeconfigFor("keelson"),
        set: name,
        files,
        env: { KEELSON_OVERRIDES: overrides },
      });
      const status = (claim: string, holds: (status: Record<string, unknown>) => boolean) =>
        daemon.statusWhere(admin, claim, (each) => holds({ ...each }));
      await status("has a revision", ({ revision, asDeclared }) => revision !== undefined && asDeclared === true);
      const env = { PATH: process.env.PATH, KUBECONFIG: plane().kubeconfigFor("admin"), KEELSON_SET: name };
      const keelson = (...args: readonly string[]) =>
        new Promise<{ code: unknown; out: string; err: string }>((resolve) => {
          execFile(join(repositoryRoot, "bin/keelson"), [...args, "-n", "kube-system"], { env }, (error, out, err) =>
            resolve({ code: error?.code ?? 0, out, err }),
          );
        });
      return {
        name,
        daemon,
        keelson,
        status,
        pause: async (target: string) => {
          await keelson("pause", target);
          await status("is paused", ({ pauses }) => pauses !== undefined);
        },
        /**
         * Saves the override and waits until it is applied. Then deletes the object, and checks that Keelson recreates it
         * with the edit.
         */
        expectRoundTrip: async (override: string, path: string, edited: Live) => {
          const digest = async () => (await admin.get(path))?.metadata.annotations["keelson.dev/applied"];
          const before = await digest();
          appendFileSync(join(overrides, "local.yaml"), override);
          await eventually("the override is applied", async () => (await digest()) !== before, PATIENT);
          expect((await admin.find(path)).spec).toEqual(edited.spec);
          await admin.delete(path);
          const recreated = await eventually("the object is recreated", () => admin.get(path), PATIENT);
          expect([recreated.spec, recreated.data]).toEqual([edited.spec, edited.data]);
        },
      };
    }

    it.concurrent("keeps a reverted scale, then a reverted image, and explains both origins", async (context) => {
      const { name, daemon, keelson, expectRoundTrip } = await start(context, COREDNS);
      const original = await admin.find(pathOf(name));

      await kubectl("scale", `deploy/${name}`, "--replicas=0");
      const scaled = await keelson("override", `deploy/${name}`);

      expect(scaled.out).toBe(
        `---\napiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: ${name}\n  namespace: kube-system\nspec:\n  replicas: 0\n`,
      );
      await expectRoundTrip(scaled.out, pathOf(name), { ...original, spec: { ...original.spec, replicas: 0 } });
      expect(await daemon.outputOf("plan", "--explain", `deploy/${name}`)).toMatch(
        /local\.yaml:8 \(\+\) changes dns\/dns\.yaml:1 \(-\):\n +@ spec\.replicas\n +- 2\n +\+ 0\n/,
      );

      const edited = await kubectl("set", "image", `deploy/${name}`, "dns=mirror/dns:1");
      const image = await keelson("override", "deploy", name);

      expect(specOf(image)).toEqual(podWith({ image: "mirror/dns:1" }));
      await expectRoundTrip(image.out, pathOf(name), edited);
    });

    it.concurrent.for(["paused", "reverted"])(
      "keeps added and removed fields and items that were %s",
      async (state, context) => {
        const { name, daemon, keelson, pause, status, expectRoundTrip } = await start(context, COREDNS);
        if (state === "paused") await pause("dns/");

        const edited = await kubectl(
          "patch",
          `deploy/${name}`,
          "--type=json",
          "--field-manager=kubectl-edit",
          "-p",
          EDIT,
        );
        if (state === "reverted") {
          await status("has the drift", ({ reverted }) => reverted !== undefined);
          await daemon.end();
          daemon.start();
        }
        const { out, err } = await keelson("override", `deploy/${name}`);

        expect(out, err).toContain("livenessProbe: null");
        expect(out).not.toMatch(/limits|hostNetwork|fieldRef|strategy|dnsPolicy|keelson/);
        if (state === "paused") await keelson("unpause", "dns/");
        await expectRoundTrip(out, pathOf(name), edited);
      },
    );

    it.concurrent("omits a controller's additions and an upgrade that waits for the pause", async (context) => {
      const text = COREDNS.replace("  replicas: 2\n", "");
      const { name, daemon, keelson, pause, status } = await start(context, text);
      await pause(`deploy/${name}`);
      await admin.patch(pathOf(name), { spec: { minReadySeconds: 7 } });
      daemon.write("dns/dns.yaml", text.replace("NAME", name).replace("dns:1", "dns:2"));
      await status("has the upgrade", ({ asDeclared }) => asDeclared === false);

      expect(await keelson("override", `deploy/${name}`)).toEqual({
        code: 3,
        out: "",
        err: expect.stringMatching(/no manual change.*spec\.minReadySeconds, added by admin/),
      });

      await kubectl("scale", `deploy/${name}`, "--replicas=4");

      expect(specOf(await keelson("override", `deploy/${name}`, "--include-manager=admin"))).toEqual({
        replicas: 4,
        minReadySeconds: 7,
      });
    });

    it.concurrent("keeps a change to a custom resource of a package", async (context) => {
      const widget = { ...custom("widget", "NAME"), spec: { a: "1", b: { c: 1, d: 2 }, list: [{ name: "a" }] } };
      const descriptor = file(
        manifest(
          "keelson.dev/v1alpha1",
          "Addon",
          { name: "widgets", namespace: "default" },
          { spec: { manifests: ["dns.yaml"] } },
        ),
      );
      const { name, keelson, expectRoundTrip } = await start(context, file(widget), { "dns/keelson.yaml": descriptor });
      const path = `/apis/faults.dev/v1/namespaces/default/widgets/${name}`;
      const spec = { b: { c: null, e: "no" }, list: [{ name: "b" }] };

      const edited = await admin.patch(path, { spec });
      const printed = await keelson("override", `widget/default/${name}`);

      expect(specOf(printed)).toEqual(spec);
      await expectRoundTrip(printed.out, path, edited);
    });

    it.concurrent("records no Secret data, and prints it only on request", async (context) => {
      const secret = reconciled(
        manifest("v1", "Secret", { name: "NAME", namespace: "kube-system" }, { stringData: { a: "old" } }),
      );
      const { name, daemon, keelson, pause, status } = await start(context, file(secret));
      const data = { a: btoa("edited by hand") };
      const edit = () => kubectl("patch", "secret", name, "-p", JSON.stringify({ data }));

      await edit();
      const stored = await status("has the drift", ({ reverted }) => reverted !== undefined);
      const reverted = await keelson("override", `secret/${name}`);
      await pause(`secret/${name}`);
      await edit();
      const hidden = await keelson("override", `secret/${name}`);
      const shown = await keelson("override", `secret/${name}`, "--show-secrets", "-o", "json");

      expect(reverted).toMatchObject({ code: 3, err: expect.stringContaining("keelson pause") });
      expect(hidden).toMatchObject({ code: 2, err: expect.stringContaining("--show-secrets") });
      expect(JSON.parse(shown.out).data).toEqual(data);
      const journal = readdirSync(daemon.stateDirectory)
        .filter((each) => each.endsWith(".jsonl"))
        .map((each) => readFileSync(join(daemon.stateDirectory, each), "utf8"));
      expect(journal.join()).toContain("drift");
      const everything = JSON.stringify([stored, reverted, hidden, journal, daemon.log()]);
      for (const value of [data.a, atob(data.a)]) expect(everything).not.toContain(value);
    });
  },
  { controllerManager: false },
);
