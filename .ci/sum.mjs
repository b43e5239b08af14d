// Usage: node .ci/sum.mjs FOLDER STEP=EXIT_CODE=SECONDS...
// Prints the summary of .ci/run from the reports that tools/run-suite.mjs wrote to FOLDER/STEP.json.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const [folder, ...outcomes] = process.argv.slice(2);

const SLOWEST_FILES = 15;

const print = (line) => process.stdout.write(`${line}\n`);
const readJson = (file) => JSON.parse(readFileSync(file, "utf8"));

/** A suite that did not run counts as one skipped test. */
function notRun(what) {
  return { passed: 0, failed: 0, skipped: 1, why: [], notes: [`skipped: ${what}`] };
}

/** One line for each failure in the result of a test file. */
function failuresOf({ name, status, message, assertionResults: tests }) {
  const failures = tests.filter((test) => test.status === "failed");
  // A file that cannot be loaded, or whose hooks fail, has no failed test of its own.
  if (status === "failed" && failures.length === 0) return [`${name}: ${message.split("\n")[0]}`];
  return failures.map((test) => `${name}: ${test.fullName}${messagesOf(test)}`);
}

/** Counts the last run of a test file, and lists what failed in an earlier one. */
function countFile(first, retry) {
  const { name, assertionResults: tests } = retry ?? first;
  const why = failuresOf(retry ?? first);
  if (why.length + tests.length === 0) return notRun(`${name}: no test ran`);
  const skipped = tests.filter((test) => test.status !== "passed" && test.status !== "failed");
  const notes = retry === undefined ? [] : failuresOf(first).map((line) => `retried: ${line}`);
  if (skipped.length > 0)
    notes.push(`skipped: ${name}: ${skipped.length} of ${tests.length}, first: ${skipped[0].fullName}`);
  const passed = tests.filter((test) => test.status === "passed").length;
  return { passed, failed: why.length, skipped: skipped.length, why, notes };
}

function countReport(file) {
  if (!existsSync(file)) return [{ passed: 0, failed: 1, skipped: 0, why: [`${file}: the tests did not finish`] }];
  const retries = existsSync(`${file}.retry`) ? readJson(`${file}.retry`).testResults : [];
  return readJson(file).testResults.map((first) =>
    countFile(
      first,
      retries.find(({ name }) => name === first.name),
    ),
  );
}

/** The first lines of each error. */
function messagesOf({ failureMessages = [] }) {
  const lines = failureMessages.flatMap((message) => message.split("\n").slice(0, 3));
  return lines.map((line) => `\n        ${line.trim().slice(0, 400)}`).join("");
}

function countStep({ name, code, report }) {
  const counts = ["test", "test-all"].includes(name) ? countReport(report) : [];
  // If the step failed without a failed test, count one failure. This covers crashes and the checks (format, types, layers,
  // dead code), which report no test results.
  if (code !== 0 && counts.every(({ failed }) => failed === 0)) {
    counts.push({ passed: 0, failed: 1, skipped: 0, why: [`${name}: exit code ${code}`] });
  }
  return counts;
}

const clock = (seconds) =>
  `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, "0")}`.padStart(6);

/** Prints the time of a step and of its slowest test files. Files run in parallel, so their sum can exceed the step's time. */
function printTimes({ name, seconds, report }) {
  print(`${clock(seconds)} make ${name}`);
  if (!existsSync(`${report}.times`)) return;
  const files = readJson(`${report}.times`).sort((a, b) => b.ms - a.ms);
  for (const project of new Set(files.map((file) => file.project))) {
    const own = files.filter((file) => file.project === project);
    print(`    ${clock(own.reduce((total, { ms }) => total + ms, 0) / 1000)} ${project}, sum of ${own.length} files`);
  }
  for (const { file, ms } of files.slice(0, SLOWEST_FILES)) print(`        ${clock(ms / 1000)} ${file}`);
}

const steps = outcomes.map((outcome) => {
  const [name, code, seconds] = outcome.split("=");
  return { name, code: Number(code), seconds: Number(seconds), report: join(folder, `${name}.json`) };
});
for (const step of steps) printTimes(step);
// The builds run beside `make test`.
const secondsOf = (...names) => steps.filter(({ name }) => names.includes(name)).map(({ seconds }) => seconds);
const overlap = Math.min(...secondsOf("test-setup", "test"));
print(`${clock(steps.reduce((total, { seconds }) => total + seconds, -overlap))} in total`);

const sum = { passed: 0, failed: 0, skipped: 0 };
for (const count of steps.flatMap(countStep)) {
  for (const key of Object.keys(sum)) sum[key] += count[key];
  for (const line of count.notes ?? []) print(line);
  for (const line of count.why) print(`failed: ${line}`);
}
print(`${sum.passed} passed, ${sum.failed} failed, ${sum.skipped} skipped`);
process.exitCode = sum.failed === 0 ? 0 : 1;
