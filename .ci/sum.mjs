// Usage: node .ci/sum.mjs FOLDER STEP=EXIT_CODE|skipped...
// Adds up what the steps of .ci/run counted: vitest's JSON reports, and the lines of the acceptances: `ok NAME` and `FAIL NAME: …`,
// or `NAME ok` and `NAME DIFFERS`.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const [folder, ...outcomes] = process.argv.slice(2);

/** The vitest reports that a step leaves. */
const reports = {
  test: ["test.json"],
  "test-all": [
    "cluster.json",
    "faults.json",
    "node24.json",
    "model.json",
    "skew.json",
    "images-and-others.json",
    "browser.json",
    "node.json",
  ],
};

/** A suite that did not run counts as one skipped test. */
function notRun(what) {
  return { passed: 0, failed: 0, skipped: 1, why: [], notes: [`skipped: ${what}`] };
}

/** Lines about the tests of one file that were skipped, or passed only when retried. */
function notesOf({ name, assertionResults: tests }) {
  const retried = tests.filter((test) => test.status === "passed" && test.failureMessages?.length > 0);
  const skipped = tests.filter((test) => test.status !== "passed" && test.status !== "failed");
  return [
    ...retried.map((test) => `retried: ${name}: ${test.fullName}${messagesOf(test)}`),
    ...(skipped.length > 0
      ? [`skipped: ${name}: ${skipped.length} of ${tests.length}, first: ${skipped[0].fullName}`]
      : []),
  ];
}

function countReport(file) {
  if (existsSync(`${file}.skipped`)) return notRun(readFileSync(`${file}.skipped`, "utf8").trim());
  if (!existsSync(file)) {
    return { passed: 0, failed: 1, skipped: 0, why: [`${file}: the tests did not run to their end`] };
  }
  const report = JSON.parse(readFileSync(file, "utf8"));
  const count = { passed: report.numPassedTests, failed: 0, skipped: 0, why: [] };
  count.notes = report.testResults.flatMap(notesOf);
  count.skipped = report.numPendingTests + report.numTodoTests;
  for (const { name, status, message, assertionResults } of report.testResults) {
    const failures = assertionResults.filter((test) => test.status === "failed");
    for (const test of failures) count.why.push(`${name}: ${test.fullName}${messagesOf(test)}`);
    if (status !== "failed" && assertionResults.length === 0) {
      count.skipped += 1;
      count.notes.push(`skipped: ${name}: no test ran`);
    }
    // A file that cannot be loaded, or whose hooks fail, has no failed test of its own.
    if (status === "failed" && failures.length === 0) count.why.push(`${name}: ${message.split("\n")[0]}`);
  }
  count.failed = count.why.length;
  return count;
}

/** The first lines of what each try failed with. */
function messagesOf({ failureMessages = [] }) {
  const lines = failureMessages.flatMap((message) => message.split("\n").slice(0, 3));
  return lines.map((line) => `\n        ${line.trim().slice(0, 400)}`).join("");
}

function countLines(file) {
  const lines = readFileSync(file, "utf8").split("\n");
  const why = lines.filter((line) => /^(FAIL |\S+ +DIFFERS\b)/.test(line));
  return { passed: lines.filter((line) => /^(ok |\S+ +ok\b)/.test(line)).length, failed: why.length, skipped: 0, why };
}

function countStep(name, code) {
  const counts = (reports[name] ?? []).map((report) => countReport(join(folder, report)));
  if (name === "acceptance" || name.startsWith("sriov-operator")) counts.push(countLines(join(folder, `${name}.log`)));
  // Checks (format, types, layers, dead code) and crashes count nothing themselves.
  if (code !== 0 && counts.every(({ failed }) => failed === 0)) {
    counts.push({ passed: 0, failed: 1, skipped: 0, why: [`${name}: exit code ${code}`] });
  }
  return counts;
}

const sum = { passed: 0, failed: 0, skipped: 0 };
for (const outcome of outcomes) {
  const [name, code] = outcome.split("=");
  for (const count of code === "skipped" ? [notRun(`${name}: not available`)] : countStep(name, Number(code))) {
    for (const key of Object.keys(sum)) sum[key] += count[key];
    for (const line of count.notes ?? []) process.stdout.write(`${line}\n`);
    for (const line of count.why) process.stdout.write(`failed: ${line}\n`);
  }
}
process.stdout.write(`${sum.passed} passed, ${sum.failed} failed, ${sum.skipped} skipped\n`);
process.exitCode = sum.failed === 0 ? 0 : 1;
