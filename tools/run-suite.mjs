// Usage: node tools/run-suite.mjs VITEST_ARGUMENT...
// Runs vitest, then runs each failed file of a suite with servers once more; its report is OUTPUT_FILE.retry.
// vitest's own retry repeats a test on the same API server, where the objects of its first attempt make it fail again.
import { rmSync } from "node:fs";
import { parseCLI, startVitest } from "vitest/node";

/** Any failure in these projects is final. */
const NEVER_RETRIED = new Set(["unit", "model", "soak"]);

const { filter, options } = parseCLI(["vitest", "run", ...process.argv.slice(2)]);
const outputFile = options.outputFile && `${options.outputFile}.retry`;
if (outputFile) rmSync(outputFile, { force: true });

let vitest = await startVitest("test", filter, structuredClone(options));
const failed = vitest.state.getTestModules().filter((file) => !file.ok());
const isFinal =
  vitest.state.getUnhandledErrors().length > 0 || failed.some((file) => NEVER_RETRIED.has(file.project.name));
if (failed.length > 0 && !isFinal) {
  const files = failed.map((file) => file.moduleId);
  process.stdout.write(`Retrying with new servers: ${files.join(", ")}\n`);
  process.exitCode = 0;
  vitest = await startVitest("test", files, { ...options, outputFile });
}
await vitest.exit();
