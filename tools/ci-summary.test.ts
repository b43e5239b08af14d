import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { firstOrAll } from "../test/nightly.ts";

const FLAKY = `
  import { existsSync, writeFileSync } from "node:fs";
  let leftovers = 0;
  it("flaky", () => {
    const isRetry = existsSync("ran");
    writeFileSync("ran", "");
    expect([leftovers++, isRetry]).toEqual([0, true]);
  });`;

/** Runs a test file in a real vitest project, then runs the CI summary script on the results. */
function summarise(project: string, tests: string, nightly = "") {
  const cwd = mkdtempSync(join(tmpdir(), "keelson-summary-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const node = (file: string, ...args: string[]) =>
    spawnSync(process.execPath, [join(import.meta.dirname, "..", file), ...args], {
      cwd,
      env: { ...process.env, KEELSON_NIGHTLY: nightly },
      encoding: "utf8",
    });
  writeFileSync(join(cwd, "vitest.config.mjs"), `export default { test: { name: "${project}", globals: true } };`);
  writeFileSync(join(cwd, "a.test.js"), tests);
  const { status } = node("tools/run-suite.mjs", "--reporter=json", "--outputFile=test.json");
  const summary = node(".ci/sum.mjs", cwd, "test-setup=0=5", `test=${status}=65`);
  return { stdout: summary.stdout, exitCodes: [status, summary.status] };
}

it("retries a file from a clean state, lists its failure, and counts what did not run", { timeout: 120_000 }, () => {
  const { stdout, exitCodes } = summarise("e2e", `${FLAKY} it("stable", () => {}); it.skip("absent", () => {});`);

  expect(stdout.match(/^retried: .*/gm)).toEqual([expect.stringMatching(/flaky$/)]);
  expect(stdout).toMatch(/1:05 make test\n.* e2e, sum of 1 files\n +\d+:\d\d a\.test\.js\n +1:05 in total\n/);
  expect(stdout).toMatch(/skipped: .*absent\n2 passed, 0 failed, 1 skipped\n$/);
  expect(exitCodes).toEqual([0, 0]);
});

it("fails the nightly run for a retry", { timeout: 120_000 }, () => {
  const { stdout, exitCodes } = summarise("e2e", FLAKY, "1");

  expect(stdout).toMatch(/^retried: .*flaky$/m);
  expect(exitCodes).toEqual([1, 1]);
});

it.each(
  firstOrAll(1, [
    ["a test that fails twice", "e2e", 'it("broken", () => expect(1).toBe(2));', 0],
    ["a flaky unit test", "unit", FLAKY, 0],
    [
      "an unhandled error in the first run",
      "e2e",
      `${FLAKY} if (!existsSync("ran")) Promise.reject(new Error("lost"));`,
      1,
    ],
  ] as const),
)("fails for %s", { timeout: 120_000 }, (_, project, tests, passed) => {
  const { stdout, exitCodes } = summarise(project, tests);

  expect(stdout.split("\n").at(-2)).toBe(`${passed} passed, 1 failed, 0 skipped`);
  expect(exitCodes).toEqual([1, 1]);
});
