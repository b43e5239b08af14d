import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import type { Overview } from "../../src/dashboard/index.ts";
import { createLoopbackCertificate, describeWithControlPlane, eventually } from "../control-plane/index.ts";
import { DashboardDaemon, deployment, findChromium, OpenPages, startBrowser } from "./bed/index.ts";

const KEY = "Deployment.apps/default/dns";
const PAGE = `object?key=${encodeURIComponent(KEY)}`;
const LAST_WORDS = "panic: no upstream\nGET / Authorization: Bearer abc.def";

/** Answers the API server's questions for logs as a node does. */
function startKubelet() {
  const { certificate: cert, key } = createLoopbackCertificate();
  const asked: string[] = [];
  const server = createServer({ cert, key }, ({ url = "" }, response) => {
    asked.push(url);
    response.end(LAST_WORDS);
  });
  return new Promise<{ readonly port: number; readonly asked: readonly string[]; close(): void }>((resolve) => {
    server.listen(0, "127.0.0.1", () => {
      resolve({ port: (server.address() as AddressInfo).port, asked, close: () => server.close() });
    });
  });
}

const chromium = findChromium();
if (chromium.kind === "missing") {
  process.stderr.write(`\n*** SKIPPED: Pods in the dashboard: ${chromium.why} ***\n\n`);
  describe.skip(`Pods in the dashboard (skipped: ${chromium.why})`, () => {
    it("are driven in a browser", () => {});
  });
} else {
  describeWithControlPlane(
    "the Pods of a workload in the dashboard",
    (plane) => {
      let browser: Browser;
      let daemon: DashboardDaemon;
      let kubelet: Awaited<ReturnType<typeof startKubelet>>;
      const pages = new OpenPages();

      const signIn = async (page: Page, token: string): Promise<void> => {
        await page.getByRole("button", { name: "Sign in to see why they do not run" }).click();
        await page.getByLabel("Token").fill(token);
        await page.getByRole("dialog").getByRole("button", { name: "Sign in" }).click();
      };
      const patchStatus = (object: string, status: object): Promise<unknown> =>
        plane().kubectl("patch", object, "--subresource=status", "--type=merge", "-p", JSON.stringify({ status }));

      beforeAll(async () => {
        browser = await startBrowser();
        kubelet = await startKubelet();
        const node = { apiVersion: "v1", kind: "Node", metadata: { name: "node-1" } };
        await plane().kubectl("create", "-f", "-", { input: JSON.stringify(node) });
        await patchStatus("node/node-1", {
          addresses: [{ type: "InternalIP", address: "127.0.0.1" }],
          daemonEndpoints: { kubeletEndpoint: { Port: kubelet.port } },
        });
        daemon = new DashboardDaemon({
          kubeconfig: plane().kubeconfigFor("keelson"),
          set: "pods",
          files: {
            "dns.yaml": deployment("dns", "dns:1", 1),
            // Its account does not exist: no Pod can be made.
            "refused.yaml": deployment("refused", "web:1", 1).replace('"containers"', '"serviceAccountName":"none",$&'),
          },
        });
        await daemon.start();
        const pod = await eventually("the Pod is there", async () => {
          const { stdout } = await plane().kubectl("get", "pods", "-l", "app=dns", "-o", "name");
          return stdout.trim() === "" ? undefined : stdout.trim();
        });
        const name = pod.slice("pod/".length);
        const binding = {
          apiVersion: "v1",
          kind: "Binding",
          metadata: { name },
          target: { kind: "Node", name: "node-1" },
        };
        await plane().kubectl("create", "--raw", `/api/v1/namespaces/default/pods/${name}/binding`, "-f", "-", {
          input: JSON.stringify(binding),
        });
        const lastState = { terminated: { exitCode: 2, reason: "Error" } };
        const state = { waiting: { reason: "CrashLoopBackOff", message: "back-off 5m0s" } };
        const container = {
          name: "main",
          image: "dns:1",
          imageID: "",
          ready: false,
          restartCount: 7,
          state,
          lastState,
        };
        await patchStatus(pod, { phase: "Running", containerStatuses: [container] });
        await eventually("it is applied", async () => (await daemon.get<Overview>("/overview")).counts.converged === 2);
      });

      afterAll(async () => {
        await browser?.close();
        await daemon?.dispose();
        kubelet?.close();
      });

      afterEach(async () => {
        expect(await pages.close()).toEqual([]);
      });

      it("lead to the cause, read with the rights of who looks and few requests", async () => {
        const page = await pages.open(browser, daemon.page(PAGE));
        await signIn(page, plane().tokenFor("admin"));

        const region = page.getByRole("region", { name: "Pods" });
        await region.getByText("CrashLoopBackOff").waitFor();
        const text = await region.textContent();
        expect(text).toContain("main ended with exit code 2");
        expect(text).toContain("7 restarts");
        expect(text).toContain("panic: no upstream");
        expect(text).not.toContain("abc.def");
        expect(text).toContain("ScalingReplicaSet");
        expect(kubelet.asked[0]).toMatch(/previous=true.*tailLines=30|tailLines=30.*previous=true/);
        const ours = await plane().requests({ user: "keelson" });
        expect(ours.filter(({ uri }) => /^\/api\/v1\/namespaces\/default\/(?:pods|events)/.test(uri))).toEqual([]);
      });

      it("are shown at once to who comes by keelson dashboard, and the address keeps no token", async () => {
        const address = `${daemon.origin}/?context=prod#token=${plane().tokenFor("admin")}`;
        const page = await pages.open(browser, address);
        await page.getByText("CrashLoopBackOff").waitFor();

        expect(page.url()).toBe(`${daemon.origin}/?context=prod#/`);
        expect(await page.locator(".cluster").textContent()).toContain("prod");
      });

      it("are none where none can be made, and it says why", async () => {
        const page = await pages.open(browser, daemon.page("object?key=Deployment.apps%2Fdefault%2Frefused"));
        await signIn(page, plane().tokenFor("admin"));

        const region = page.getByRole("region", { name: "Pods" });
        await region.getByText("error looking up service account default/none").first().waitFor();
        await region.getByText("No Pod").waitFor();
      });

      it("are told to nobody without a token or without the right, also on loopback", async () => {
        const ask = async (headers: Record<string, string>): Promise<number> =>
          (await fetch(`${daemon.origin}/api/v1/pods?key=${encodeURIComponent(KEY)}`, { headers })).status;

        expect(await ask({})).toBe(401);
        expect(await ask({ authorization: "Bearer wrong" })).toBe(401);
        expect(await ask({ authorization: `Bearer ${plane().tokenFor("someone")}` })).toBe(403);

        const page = await pages.open(browser, daemon.page(PAGE));
        await signIn(page, plane().tokenFor("someone"));
        await page.getByText("Not allowed").waitFor();
      });
    },
    { auditLog: true },
  );
}
