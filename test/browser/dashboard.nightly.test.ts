import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import type { ObjectDetail, ObjectRowView, Overview } from "../../src/commands/dashboard/index.ts";
import { describeWithControlPlane, eventually, FixtureError } from "../control-plane/index.ts";
import {
  clusterRole,
  configMap,
  DashboardDaemon,
  deployment,
  documents,
  findChromium,
  OpenPages,
  secret,
  seriousViolations,
  startBrowser,
} from "./fixture/index.ts";

const HOSTILE = '<img src=x onerror="alert(1)"><script>alert(2)</script>';
/** An object name with HTML in it. It has no slash, because a name must be a valid path segment. */
const HOSTILE_NAME = '<img src=x onerror="alert(1)">';
const ANSI = "\u001b[31mred\u001b[0m\u0007\u202e";
const LONG = `${HOSTILE}${ANSI}${"x".repeat(700_000)}`;
const SECRET = "hunter2-and-more";

const files = {
  "dns/dns.yaml": documents(configMap("dns", { zone: "cluster.local" }), deployment("dns", "dns:1", 2)),
  "web.yaml": configMap("web", { greeting: "hello" }),
  "keys.yaml": secret("keys", { password: SECRET }),
  "hostile.yaml": documents(
    clusterRole(HOSTILE_NAME, { note: `${HOSTILE}${ANSI}` }),
    configMap("long", { long: LONG }),
  ),
  "broken.yaml": `a: [${HOSTILE}\n`,
};

const chromium = findChromium();
if (chromium.kind === "missing") {
  process.stderr.write(`\n*** SKIPPED: the dashboard in a browser: ${chromium.why} ***\n\n`);
  describe.skip(`the dashboard (skipped: ${chromium.why})`, () => {
    it("is driven in a browser", () => {});
  });
} else {
  describeWithControlPlane("the dashboard", (plane) => {
    let browser: Browser;
    let daemon: DashboardDaemon;
    const pages = new OpenPages();

    const visit = async (path: string, options: BrowserContextOptions = {}): Promise<Page> =>
      pages.open(browser, await daemon.visit(path), options);

    beforeAll(async () => {
      browser = await startBrowser();
      daemon = new DashboardDaemon({ kubeconfig: plane().kubeconfigFor("admin"), set: "browser", files });
      await daemon.start();
      await eventually(
        "all are applied",
        async () => {
          const { counts, attention } = await daemon.get<Overview>("/overview");
          if (counts.converged === 6) return true;
          throw new FixtureError(JSON.stringify({ counts, attention }));
        },
        { timeoutMs: 30_000 },
      );
    });

    afterAll(async () => {
      await browser?.close();
      await daemon?.dispose();
    });

    afterEach(async () => {
      expect(await pages.close()).toEqual([]);
    });

    it("summarizes the status on the overview", async () => {
      const page = await visit("");

      await page.getByText("3 of 5 add-ons ready").waitFor();
      expect(await page.locator(".fact", { hasText: "In sync" }).textContent()).toContain("No");
      expect(await page.locator(".hero-title").textContent()).toBe("Degraded");
      expect(await page.getByRole("region", { name: "Needs attention" }).textContent()).toContain("broken.yaml");
      expect(await page.locator(".facts").textContent()).toContain("This instance");
    });

    it("names the cluster on every page and in its title", async () => {
      const { server } = (await daemon.get<Overview>("/overview")).cluster;
      const page = await visit("history");

      const words = await page.locator(".cluster").textContent();
      expect(words).toContain("Proving ground");
      expect(words).toContain(new URL(server).host);
      expect(await page.title()).toBe("History · Proving ground · Keelson");
    });

    it("shows drift and its field manager without a reload", async () => {
      const page = await visit("");
      await page.getByText("Recent changes").waitFor();

      const patch = plane().kubectl(
        "patch",
        "configmap",
        "web",
        "--type=merge",
        "-p",
        '{"data":{"greeting":"drifted"}}',
      );
      await patch;
      await page
        .locator(".entry", { hasText: /drift: data\.\S+ changed/ })
        .first()
        .waitFor();

      expect(await page.locator(".entry").first().textContent()).toContain("kubectl-patch");
      expect(await page.locator(".entry").first().textContent()).not.toMatch(/\d{4}-\d\d-\d\dT/);
      await eventually("the drift is reverted", async () => {
        const { stdout } = await plane().kubectl("get", "configmap", "web", "-o", "jsonpath={.data.greeting}");
        return stdout === "hello";
      });
    });

    it("shows an object with its fields, their owners, its manifest and its timeline", async () => {
      await plane().kubectl("annotate", "configmap", "web", "team=blue", "--overwrite");
      const page = await visit("object?key=ConfigMap%2Fdefault%2Fweb");
      await page.getByRole("heading", { name: "web" }).waitFor();

      const fields = page.getByRole("region", { name: "Fields" });
      expect(await fields.textContent()).toContain("data.greeting");
      await fields.getByText("Others’").click();
      expect(await fields.textContent()).toContain("team");
      expect(await fields.textContent()).toContain("kubectl-annotate");
      const manifest = await page.getByRole("region", { name: "Manifest" }).textContent();
      expect(manifest).toContain("web.yaml:1");
      expect(manifest).toContain("greeting: hello");
      const entry = page
        .getByRole("region", { name: "Timeline" })
        .locator(".entry", { hasText: "Drift reverted" })
        .first();
      expect(await entry.locator(".change-before").textContent()).toContain("***");
    });

    it("never exposes a Secret's values", async () => {
      const page = await visit("object?key=Secret%2Fdefault%2Fkeys");
      await page.getByRole("heading", { name: "keys" }).waitFor();
      await page.getByText("data.password").first().waitFor();

      const encoded = Buffer.from(SECRET).toString("base64");
      const reported = JSON.stringify(await daemon.get<ObjectDetail>("/object?key=Secret%2Fdefault%2Fkeys"));
      for (const text of [await page.content(), reported]) {
        expect(text).toContain("***");
        expect(text).not.toContain(SECRET);
        expect(text).not.toContain(encoded);
      }
    });

    it("shows hostile names, annotations and megabytes as harmless text", async () => {
      const rows = await daemon.get<readonly ObjectRowView[]>("/objects");
      const { key = "" } = rows.find(({ kind }) => kind === "ClusterRole") ?? {};
      const page = await visit(`object?key=${encodeURIComponent(key)}`);

      await page.getByRole("heading", { name: HOSTILE_NAME }).waitFor();
      const fields = page.getByRole("region", { name: "Fields" });
      await fields.getByText("\\u001b[31mred", { exact: false }).first().waitFor();
      expect(await page.locator("main img, main script").count()).toBe(0);

      const input = JSON.stringify({
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name: "long", namespace: "default" },
        data: { long: `!${LONG}` },
      });
      const intruder = ["--server-side", "--force-conflicts", `--field-manager=${HOSTILE_NAME}`];
      await plane().kubectl("apply", ...intruder, "-f", "-", { input });
      await page.goto(daemon.page("object?key=ConfigMap%2Fdefault%2Flong"));
      await page.locator(".entry", { hasText: "Drift reverted" }).first().waitFor();
      const text = (await page.locator("body").textContent()) ?? "";
      expect(text.length).toBeLessThan(200_000);
      expect(["\u0007", "\u001b", "\u202e"].filter((character) => text.includes(character))).toEqual([]);
      expect(await page.locator("main img, main script").count()).toBe(0);
      await page.goto(daemon.page(""));
      await page.locator(".entry", { hasText: "long" }).first().waitFor();
    });

    it("shows that it is disconnected, and reconnects when the daemon is back", async () => {
      const page = await visit("");
      await page.getByText("Recent changes").waitFor();

      await daemon.end("SIGKILL");
      await page.getByText("Disconnected", { exact: false }).waitFor({ timeout: 15_000 });
      await daemon.start();

      await page.getByText("Disconnected", { exact: false }).waitFor({ state: "detached", timeout: 30_000 });
      await eventually(
        "the page is live",
        async () => {
          await plane().kubectl("label", "configmap", "dns", `addonmanager.kubernetes.io/mode-`, "--overwrite");
          return (await page.locator(".entry", { hasText: "default/dns" }).count()) > 0;
        },
        { timeoutMs: 20_000, intervalMs: 500 },
      );
    });

    describe.each([
      ["light", 1280],
      ["dark", 1280],
      ["light", 360],
    ] as const)("in %s colours, %d pixels wide", (colorScheme, width) => {
      it.each([
        ["overview", "", ".hero"],
        ["add-ons", "addons", ".is-troubled"],
        ["objects", "objects", ".cell-name"],
        ["one object", "object?key=Deployment.apps%2Fdefault%2Fdns", ".fields"],
        ["history", "history", "h1"],
        ["no such page", "nowhere", ".empty"],
        ["no such object", "object?key=Pod%2F%2Fnone", ".empty"],
      ])("%s has no serious accessibility violation, and fits the window", async (_, path, settled) => {
        const page = await visit(path, { colorScheme, viewport: { width, height: 780 } });
        await page.locator(settled).first().waitFor();

        expect(await seriousViolations(page)).toEqual([]);
        expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(width);
      });
    });

    it("can be navigated with the keyboard alone", async () => {
      const page = await visit("objects");
      await page.locator(".cell-name").first().waitFor();

      await page.keyboard.press("/");
      await page.keyboard.type("configmap dns");
      await eventually(
        "the list is filtered",
        async () => (await page.locator(".grid-canvas .grid-row").count()) === 1,
      );
      await page.locator(".grid").focus();
      await page.keyboard.press("End");
      await page.keyboard.press("Enter");

      await page.getByRole("heading", { name: "dns" }).waitFor();
      expect(await page.title()).toContain("Object");

      await page.goBack();
      await page.locator(".grid:focus .is-active", { hasText: "dns" }).waitFor();
    });
  });
}
