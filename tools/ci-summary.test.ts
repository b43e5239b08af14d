import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

it("lists retried tests and counts suites that did not run, from a real vitest report", { timeout: 120_000 }, () => {
  const root = join(import.meta.dirname, "..");
  const cwd = mkdtempSync(join(tmpdir(), "keelson-summary-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const node = (file: string, ...args: string[]) =>
    spawnSync(process.execPath, [join(root, file), ...args], { cwd, encoding: "utf8" });
  const tests =
    'let n = 0; it("flaky", () => expect(++n).toBe(2)); it("stable", () => {}); it.skip("absent", () => {});';
  writeFileSync(join(cwd, "a.test.js"), tests);
  node("node_modules/vitest/vitest.mjs", "run", "--globals", "--retry=1", "--reporter=json", "--outputFile=test.json");

  const { stdout, status } = node(".ci/sum.mjs", cwd, "test=0", "acceptance=skipped");

  expect(stdout.match(/^retried: .*/gm)).toEqual([expect.stringMatching(/flaky$/)]);
  expect(stdout).toMatch(/skipped: .*absent\nskipped: acceptance.*\n2 passed, 0 failed, 2 skipped\n$/);
  expect(status).toBe(0);
});
